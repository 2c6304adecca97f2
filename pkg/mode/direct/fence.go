package direct

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
)

// fencedClient refuses to send a request if this process's last heartbeat is too old, because another process may have taken over its
// runs. The check is made for each request, so it also stops a process that was suspended just before sending one.
//
// If a request gets no response, the client returns the error only when the network is back. An outage therefore costs each caller one
// attempt, and never uses up its retries. A longer outage ends the heartbeat, and nothing can be stored after that.
type fencedClient struct {
	next      aws.HTTPClient
	heartbeat *heartbeater
	// reads is true if requests that only read from S3 are always sent.
	reads bool
}

// Do implements aws.HTTPClient.
func (g fencedClient) Do(r *http.Request) (*http.Response, error) {
	if r.Context().Value(heartbeatKey{}) != nil {
		return g.next.Do(r)
	}
	exempt := g.reads && (r.Method == http.MethodGet || r.Method == http.MethodHead)
	if !exempt && !g.heartbeat.Fresh() {
		return nil, finalError{ErrSilent}
	}
	response, err := g.next.Do(r)
	network := g.heartbeat.network
	switch {
	case err == nil && g.reads:
		network.responded(r.URL)
	case err != nil && errors.Is(network.await(r.Context(), g.heartbeat.Fresh), errOfflineTooLong):
		return nil, finalError{fmt.Errorf("%w: %w", errOfflineTooLong, err)}
	}
	return response, err
}

// finalError is an error that the SDK does not retry.
type finalError struct{ error }

func (e finalError) Unwrap() error      { return e.error }
func (finalError) RetryableError() bool { return false }

type heartbeatKey struct{}

// ofHeartbeat marks the removal of the heartbeat, which must neither be refused nor wait for the network.
func ofHeartbeat(ctx context.Context) context.Context {
	return context.WithValue(ctx, heartbeatKey{}, true)
}

// guard returns the configuration for requests about resources.
func (p *heartbeater) guard(cfg aws.Config) aws.Config {
	cfg.HTTPClient = fencedClient{next: connections.Shared(cfg.HTTPClient), heartbeat: p}
	return cfg
}

// guardWrites returns the configuration for the state bucket.
func (p *heartbeater) guardWrites(cfg aws.Config) aws.Config {
	cfg.HTTPClient = fencedClient{next: connections.Shared(cfg.HTTPClient), heartbeat: p, reads: true}
	return cfg
}

// explain gives a command's error the reason for which this process has given up its runs, if it has.
func (p *heartbeater) explain(err error) error {
	if err == nil || p.Fresh() {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	d := diag.Diagnostic{
		Severity: diag.Error, Code: codes.ProcessSuspended, Summary: "the run was interrupted", Detail: ErrSilent.Error(),
		Next: "Run the command again. It recovers the interrupted run and continues.",
	}
	said, isDiagnostic := errors.AsType[diag.Diagnostics](err)
	switch {
	case isDiagnostic && len(said) == 1 && said[0].Code == codes.ProcessSuspended:
		d = said[0]
	case !awscall.Unanswered(err) && !errors.Is(err, ErrSilent) && !errors.Is(err, p.failure):
		return err
	}
	if awscall.Code(p.failure) != "" {
		d.Detail = "the state bucket can't be written: " + p.failure.Error()
	}
	return diag.Diagnostics{d}
}
