package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// maxOutage is how long event delivery is retried while the rollout's callback URL is unavailable.
	maxOutage = 24 * time.Hour
	// maxRetryDelay is the longest delay between two attempts to deliver an event.
	maxRetryDelay = 5 * time.Minute
)

// flush saves the rollout's progress (the replay log), and then sends the new events to the run log and to the callback URL. Which events
// were sent is recorded only by the next save, so a crash can cause them to be sent again. Both destinations ignore duplicates.
func (t *turn) flush(ctx context.Context) error {
	for {
		if err := t.j.Save(ctx); err != nil {
			return err
		}
		if err := t.log().Append(ctx, t.order.ID, t.j.Events[t.j.Logged:]...); err != nil {
			return err
		}
		for _, e := range t.j.Events[t.j.Logged:] {
			if open := t.summary.Approval; t.Notify != nil && open != nil && e.Type == rollout.ApprovalRequested && e.Data.Reply == open.Reply {
				if err := t.announce(ctx, e); err != nil {
					return err
				}
			}
			t.announceOutcome(ctx, e)
		}
		t.j.Logged = len(t.j.Events)
		if err := t.deliver(ctx); err != nil || t.j.Logged == len(t.j.Events) {
			return err
		}
	}
}

// announceOutcome passes an event to Finished if it ends the rollout or a revert.
func (t *turn) announceOutcome(ctx context.Context, e eventlog.Event) {
	o := announce.Outcome{Rollout: t.order.ID, Caller: t.order.Caller, Result: e.Result}
	where := e.Data
	switch e.Type {
	case eventlog.Ended:
		o.Commit = t.summary.Commit
		where = *cmp.Or(t.summary.Failure, &rollout.Data{})
	case eventlog.RevertSucceeded:
		o.Result = string(runlog.ResultSucceeded)
		o.RevertedTo = e.Version
	case eventlog.RevertFailed:
		o.Result = string(runlog.ResultFailed)
		o.RevertedTo = e.Version
	default:
		return
	}
	o.Stage = where.Stage
	o.Environment = where.Environment
	o.Reason = where.Reason[strings.LastIndexByte(where.Reason, '.')+1:]
	reverted := ""
	if o.RevertedTo != "" {
		reverted = o.Environment
	}
	o.Stacks = t.stacksIn(reverted)
	if t.Finished != nil {
		t.Finished(ctx, o)
	}
}

// stacksIn returns the rollout's stacks in an environment, or in all environments if the name is empty.
func (t *turn) stacksIn(environment string) (stacks []addrs.StackRef) {
	for _, target := range t.order.Targets() {
		if environment == "" || target.Environment == environment {
			stacks = append(stacks, target.Place)
		}
	}
	return stacks
}

// deliver sends the rollout's events to the receiver in order. It stops if the receiver is unavailable or this invocation runs out of
// time. An unavailable receiver never blocks or fails a step.
func (t *turn) deliver(ctx context.Context) error {
	j := t.j
	if t.order.Callback == "" || !slices.ContainsFunc(j.Events[j.Sent:], eventlog.Event.Reported) {
		j.Sent = len(j.Events)
		return nil
	}
	if t.now().Before(j.Retry) {
		return nil
	}
	if err := t.mayReport(ctx, t.order); err != nil {
		if _, refused := errors.AsType[diag.Diagnostics](err); !refused {
			return err
		}
		t.giveUp(err)
		return nil
	}
	secrets, err := t.secrets(ctx)
	if err != nil {
		return err
	}
	to := receiver{Client: t.Web, URL: t.order.Callback, Rollout: t.order.PublicID(), Token: secrets.Token}
	for ; j.Sent < len(j.Events) && !t.outOfTime(); j.Sent++ {
		e := j.Events[j.Sent]
		if !e.Reported() {
			continue
		}
		switch err := to.Send(ctx, fmt.Sprintf("slipway-%s-%d", t.order.ID, e.Number), rollout.Event{Type: e.Type, Data: e.Data}); {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, errEventRefused):
			j.Partial = true
			t.warn("%s was not reported: %v", e.Type, err)
		case err != nil:
			t.postpone(err)
			return nil
		}
		j.UnavailableSince = time.Time{}
	}
	return nil
}

// postpone schedules the next delivery with exponential backoff: the delay is as long as the outage has lasted so far.
func (t *turn) postpone(why error) {
	if t.j.UnavailableSince.IsZero() {
		t.j.UnavailableSince = t.now()
		t.warn("the receiver is unavailable, and its events are kept for a day: %v", why)
	}
	outage := t.now().Sub(t.j.UnavailableSince)
	t.j.Retry = t.now().Add(min(max(outage, time.Second), maxRetryDelay))
	if outage > maxOutage {
		t.giveUp(why)
	}
}

func (t *turn) giveUp(why error) {
	t.warn("the events from number %d up to here were not reported: %v", t.j.Sent+1, why)
	t.j.Sent = len(t.j.Events)
	t.j.Partial = true
}
