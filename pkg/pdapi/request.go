// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdapi

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/internal/panics"
)

// noForwardingHeader forbids forwarding. A follower then answers HTTP 500. The value of the header does not
// matter.
const noForwardingHeader = "PD-Redirector"

const apiPath = "/pd/api/v1"

// request is a request to PD, independent of the member that receives it.
type request struct {
	// op is the name in metrics. Errors show op and target.
	op, target string
	method     string
	// path is relative to the endpoint and may include a query.
	path string
	body []byte
	// noForwarding makes a member answer for itself.
	noForwarding bool
	// isWrite is set if the request changes something.
	isWrite bool
	// timeout limits the request. Default Options.Timeout.
	timeout time.Duration
}

func getRequest(op, path string) request { return request{op: op, method: http.MethodGet, path: path} }

// name returns the request's name in errors.
func (r *request) name() string { return strings.TrimSpace(r.op + " " + r.target) }

// callError returns the error of a request that got no valid answer from PD.
func (r *request) callError(endpoint string, kind, cause error) *CallError {
	return &CallError{Op: r.name(), Endpoint: endpoint, Kind: kind, Err: cause}
}

// answer is the response to a request.
type answer struct {
	status int
	body   *boundedBody
	// date is the clock of the server, or zero if the response has no date.
	date time.Time
	// server is the Server header.
	server string
}

// decoder decodes an answer. Its errors say whether PD refused the request or the answer is invalid.
type decoder[T any] func(request, string, answer) (T, error)

// askAnyEndpoint asks one endpoint after another until PD answers, even if it refuses the request. A write is
// sent to a single endpoint: the first one may have carried it out despite the failure, and the next one may
// already belong to another cluster.
func askAnyEndpoint[T any](ctx context.Context, c *client, r request, decode decoder[T]) (T, error) {
	var none T
	if len(c.endpoints) == 0 {
		return none, r.callError("(none)", ErrUnreachable, errors.New("no endpoint is known"))
	}
	attempts := make([]error, 0, 1)
	for _, i := range c.endpointOrder() {
		err := c.verifyIdentity(ctx, i)
		if err == nil {
			var value T
			value, err = askEndpoint(ctx, c, r, c.endpoints[i], decode)
			var refused *APIError
			if err == nil || errors.As(err, &refused) {
				c.preferred.Store(int32(i))
				return value, err
			}
			if r.isWrite {
				return none, err
			}
		}
		if attempts = append(attempts, err); ctx.Err() != nil {
			break
		}
	}
	return none, newAttemptsError(r.name(), attempts)
}

// askEndpoint sends a request to one endpoint, once, and calls Observe.
func askEndpoint[T any](ctx context.Context, c *client, r request, endpoint string, decode decoder[T]) (T, error) {
	begin := c.Now()
	var value T
	err := c.send(ctx, r, endpoint, func(a answer) error {
		err := panics.Recover(func() (err error) {
			value, err = decode(r, endpoint, a)
			return err
		})
		if panicked := (*panics.Panic)(nil); errors.As(err, &panicked) {
			return garbageError(r, endpoint, a, err)
		}
		return err
	})
	if err != nil {
		var none T
		value = none
	}
	c.observe(r.op, begin, err)
	return value, err
}

// send sends a request and reads the answer, within the timeout.
func (c *client) send(ctx context.Context, r request, endpoint string, read func(answer) error) error {
	timeoutCtx, cancel := context.WithTimeout(ctx, cmp.Or(r.timeout, c.Timeout))
	defer cancel()
	req, err := http.NewRequestWithContext(timeoutCtx, r.method, endpoint+r.path, bytes.NewReader(r.body))
	if err != nil {
		return r.callError(endpoint, ErrUnreachable, err)
	}
	if c.UserAgent != "" {
		req.Header.Set("User-Agent", c.UserAgent)
	}
	if r.body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if r.noForwarding {
		req.Header.Set(noForwardingHeader, "probe")
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return noAnswerError(ctx, r, endpoint, err)
	}
	defer resp.Body.Close()
	a := answer{status: resp.StatusCode, body: newBoundedBody(resp.Body, c.MaxBody), server: resp.Header.Get("Server")}
	if date, err := http.ParseTime(resp.Header.Get("Date")); err == nil {
		a.date = date
	}
	err = read(a)
	if broken := a.body.source.err; err != nil && broken != nil {
		if errors.As(broken, new(tooLongError)) {
			return r.callError(endpoint, ErrGarbage, broken)
		}
		return noAnswerError(ctx, r, endpoint, broken)
	}
	return err
}

// noAnswerError distinguishes a member that did not answer from a caller that gave up.
func noAnswerError(ctx context.Context, r request, endpoint string, err error) error {
	e := r.callError(endpoint, ErrUnreachable, err)
	var u *url.Error
	switch {
	case errors.Is(ctx.Err(), context.Canceled):
		e.Kind, e.Err = context.Canceled, nil
	case errors.Is(err, context.DeadlineExceeded):
		e.Detail, e.Err = "no answer in time", context.DeadlineExceeded
		if r.isWrite {
			e.Detail += ", but it may have been carried out"
		}
	case errors.As(err, &u):
		e.Err = u.Err // the message already contains the URL
	}
	return e
}

// checkStatus returns an error for every status except 200. PD only uses 200, 500, and 404 for unknown paths.
func (a *answer) checkStatus(r *request, endpoint string) error {
	if a.status == http.StatusOK {
		return nil
	}
	kind := ErrGarbage
	if a.status >= http.StatusInternalServerError {
		kind = ErrUnknown
	}
	e := r.callError(endpoint, kind, nil)
	e.Status, e.Detail = a.status, a.body.excerpt()
	return e
}
