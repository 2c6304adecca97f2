// Package waits lists the operations that a run has begun and not ended. It serves the commands that depend on a run without following its
// progress: those that recover it, cancel it, wait for its lock, or remove its lock.
package waits

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Log is the part of a run log that Of reads.
type Log interface {
	Header(ctx context.Context, runID string) (runlog.Header, error)
	Ops(ctx context.Context, runID string) ([]runlog.Op, error)
	Events(ctx context.Context, runID, after string) ([]runlog.Event, error)
}

// Wait is an open operation on a resource.
type Wait struct {
	runlog.Op
	// Stack is the resource's stack, which may be a nested one.
	Stack  addrs.StackRef
	Origin construct.Origin
}

// Of returns the open operations of a run, and of the runs of its stacks and nested stacks. The error is runlog.ErrNotFound if the log does
// not have the run.
func Of(ctx context.Context, log Log, runID string) ([]Wait, error) {
	h, err := log.Header(ctx, runID)
	if err != nil || h.Result != "" {
		return nil, err
	}
	ops, err := log.Ops(ctx, runID)
	if err != nil {
		return nil, fmt.Errorf("reading the operations of run %s: %w", runID, err)
	}

	var own, nested []Wait
	for _, op := range ops {
		switch {
		case op.Status.Ended():
		case op.ChildRun != "":
			more, err := Of(ctx, log, op.ChildRun)
			if err != nil && !errors.Is(err, runlog.ErrNotFound) { // A parent names its child before that exists.
				return nil, err
			}
			nested = append(nested, more...)
		case h.Kind == runlog.KindStack:
			own = append(own, Wait{Op: op, Stack: h.Stack})
		}
	}

	addOrigins(ctx, log, runID, own)
	return append(own, nested...), nil
}

// addOrigins finds the construct paths in the run's events. Without them, a resource is named by its logical ID.
func addOrigins(ctx context.Context, log Log, runID string, list []Wait) {
	if len(list) == 0 {
		return
	}

	events, _ := log.Events(ctx, runID, "")
	origins := map[string]construct.Origin{}
	for _, e := range events {
		origins[e.LogicalID] = cmp.Or(e.Origin, origins[e.LogicalID])
	}
	for i := range list {
		list[i].Origin = origins[list[i].LogicalID]
	}
}

// Name names the operation, such as "the update of Shop/Web (AWS::ECS::Service)".
func (w Wait) Name() string {
	resource := addrs.Of(w.Stack).Address(addrs.Resource{Stack: w.Stack, LogicalID: w.LogicalID, Path: w.Origin.ConstructPath})
	return "the " + string(w.Action) + " of " + resource + " (" + w.Type + ")"
}

// String names the operation, and says what it waits for if that is known.
func (w Wait) String() string { return texts.JoinNonEmpty(": ", w.Name(), w.Waiting) }

// maxListed limits the operations that one message describes.
const maxListed = 5

// Describe describes the first few operations, and counts the others.
func Describe(list []Wait, describe func(Wait) string) diag.Text {
	var parts []string
	var advised diag.Advised
	for _, w := range list[:min(len(list), maxListed)] {
		parts = append(parts, describe(w))
		advised = advised.And(w.Advised)
	}

	if more := len(list) - maxListed; more > 0 {
		parts = append(parts, "and "+texts.Plural(more, "other operation"))
	}
	return advised.Of(strings.Join(parts, "; "))
}

// WhyStillLocked returns a sentence about the waits that the stopping holder of a lock keeps, which name the way out. It is empty if there
// are none, or if they can't be read.
func WhyStillLocked(ctx context.Context, log Log, owner string) diag.Text {
	runID, ours := layout.RunOfOwner(owner)
	if !ours {
		return diag.Text{}
	}

	open, _ := Of(ctx, log, runID)
	kept := slices.DeleteFunc(open, func(w Wait) bool { return w.StoppingSince.IsZero() })
	if len(kept) == 0 {
		return diag.Text{}
	}
	return diag.Say("The run that has the lock still waits for ", Describe(kept, Wait.String), ".")
}

// repeatAfter is when an unchanged description is due again, because CI systems kill a job that prints nothing.
const repeatAfter = 5 * time.Minute

// News decides when a command that polls describes the open operations. The zero value is ready to use.
type News struct {
	last string
	at   time.Time
}

// Of describes the operations. The result is empty if there are none, or if it has recently returned the same description.
func (n *News) Of(list []Wait, now time.Time) diag.Text {
	text := Describe(list, Wait.String)
	if text.Plain == "" || (text.Plain == n.last && now.Sub(n.at) < repeatAfter) {
		return diag.Text{}
	}

	n.last = text.Plain
	n.at = now
	return text
}
