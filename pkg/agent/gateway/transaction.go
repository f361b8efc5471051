// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

const transactionError = "ERR Elasticell has no transactions; nothing between MULTI and EXEC is carried out"

// trackTransaction notes where a transaction begins and ends. MULTI is an unknown command, but most clients send the
// whole transaction before they read that error. The commands up to EXEC must then fail too, or a client that retries
// the transaction would write twice. A client that waits for the reply to MULTI sends no EXEC, and may go on.
func (s *session) trackTransaction(t *task) {
	switch name := t.args[0]; {
	case t.command == nil && isWord(name, "multi"):
		s.inTransaction = t != &s.tasks[len(s.tasks)-1] || s.hasMoreInput()
	case s.inTransaction && (isWord(name, "exec") || isWord(name, "discard") || isWord(name, "reset")):
		s.inTransaction = false
	}
}
