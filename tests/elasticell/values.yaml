# Copyright 2026 The Cell Operator Authors.
# SPDX-License-Identifier: Apache-2.0
#
# Values of the chart cell-cluster for the stand-in, whose images `make standin-images` builds. Keep no data in it.
pd:
  image: cell-operator/standin-pd:test
store:
  image: cell-operator/standin-cell:test
proxy:
  image: cell-operator/standin-proxy:test
