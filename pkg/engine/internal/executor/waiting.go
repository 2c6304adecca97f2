package executor

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The error of a repeated request is not reported if the next request is sent this soon after the attempt began. A new resource is often
// not found at first, and a large deploy is often throttled for a moment.
const (
	quietErrors     = 5 * time.Second
	quietThrottling = 30 * time.Second
)

// maxWaiting limits a sentence, in bytes. It has room for the validation records of a certificate with dozens of names.
const maxWaiting = 8 << 10

// reportWait emits what an unfinished operation waits for, unless that is what it has reported last. op.NotBefore must be the time of
// its next request.
func (e Executor) reportWait(ctx context.Context, o Invocation, c *providerCall, op runlog.Op, progress provider.Progress) runlog.Op {
	kept := c.keptWait(o, op, progress)
	sentence := e.waitingFor(c.req, op, progress, kept.Plain)
	if sentence != op.Waiting {
		op.Waiting = sentence
		op.Advised = op.Advised.And(kept.Advised).In(op.Reason, op.Waiting)
		op.Reports++
		e.Events.Progress(ctx, o.RunID, c.input, op)
	}
	return op
}

// reportUnknownOutcome is reportWait for an error after which the executor repeats the call.
func (e Executor) reportUnknownOutcome(ctx context.Context, o Invocation, c *providerCall, op runlog.Op, cause error) runlog.Op {
	perr, ok := errors.AsType[*provider.Error](cause)
	if !ok {
		return op
	}
	return e.reportWait(ctx, o, c, op, provider.Progress{Retrying: perr})
}

// waitingFor returns the sentence for a provider's response. The last sentence stays if the response says nothing about the resource.
// kept is the result of keptWait.
func (e Executor) waitingFor(req provider.Request, op runlog.Op, progress provider.Progress, kept string) string {
	perr := progress.Retrying
	switch {
	case perr == nil && progress.Throttled:
		return op.Waiting
	case perr == nil:
		return texts.JoinNonEmpty("; ", texts.Clip(progress.Waiting, maxWaiting), kept)
	}
	quiet := quietErrors
	if perr.Kind == provider.KindThrottled {
		quiet = quietThrottling
	}
	if op.NotBefore.Sub(op.StartedAt) < quiet {
		return op.Waiting
	}
	perr = secrets.RedactPasswords(perr, req.Schema(), req.Properties, req.Previous)
	if e.PublicEvents {
		perr = secrets.RedactQuoted(perr, req.Schema(), req.Properties, req.Previous)
	}
	repeating := texts.Clip("repeating a request after "+texts.JoinNonEmpty(": ", cmp.Or(perr.Code, string(perr.Kind)), perr.Message), maxWaiting)
	return texts.JoinNonEmpty("; ", repeating, kept)
}
