package lock

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/waits"
)

// Diagnostic explains why a run can't have the lock. It names the holder, and says how many runs are ahead.
func (l Locker) Diagnostic(ctx context.Context, ref addrs.StackRef, result Result) *diag.Diagnostic {
	stack := ref.Name
	holder, unreleased := l.holdingRun(ctx, result.Held)
	d := &diag.Diagnostic{
		Severity: diag.Error, Code: codes.StackLocked, Stack: stack, Summary: "stack " + stack + " is locked",
		Next: "Run the command again when the other run is done, or let it wait with --wait-for-lock 10m.",
	}
	switch {
	case len(unreleased) > 0:
		d.Detail = "run " + holder + " has ended, but its lock can't be released: " + unreleased[0].Detail
		*d = d.WithNext(unreleased[0].NextText())
		return d
	case holder != "":
		d.Detail = result.Held.Summary()
	case result.Held != nil:
		held := *result.Held
		held.Stack = addrs.StackRef{Account: ref.Account, Region: held.Region, Name: held.Stack}.WholeAddress()
		*d = d.WithDetail(&held)
	case result.Ahead > 0:
		d.Summary = "it is not this run's turn on stack " + stack
	}
	if result.Ahead > 0 {
		d.Detail = strings.TrimPrefix(d.Detail+"; "+others(result.Ahead), "; ")
		d.Next = "Run the command again with --wait-for-lock 10m: it takes its place in the line."
	}
	if result.TimedOut {
		d.Summary += ", and the time to wait is over"
		d.Next = "Run the command again when the other run is done, or give it more time with --wait-for-lock."
	}
	if holder != "" {
		wayOut := diag.Say("To stop the run that has the lock, run ", diag.Slipway("cancel", holder), ".")
		if l.Log != nil {
			if why := waits.WhyStillLocked(ctx, l.Log, result.Held.Holder.Owner); why.Plain != "" {
				wayOut = why
			}
		}
		*d = d.WithNext(d.Next, " ", wayOut)
	}
	return d
}

// holdingRun returns the run that holds a lock, or its deployment if it has one. The result is "" unless this engine knows that run. The
// engine recovers a run that it knows if the run dies, so its lock never has to be removed by hand. The exception is a run that has failed
// to release it, whose warnings are the second result.
func (l Locker) holdingRun(ctx context.Context, held *state.LockedError) (runID string, unreleased diag.Diagnostics) {
	if held == nil {
		return "", nil
	}
	runID, ours := layout.RunOfOwner(held.Holder.Owner)
	if !ours {
		return "", nil
	}
	h, err := l.Header(ctx, runID)
	if err != nil {
		return "", nil // the lock's own message is true of any holder
	}
	return cmp.Or(h.Root, runID), stackstate.UnreleasedLocks(h.Diagnostics)
}

func others(n int) string {
	if n == 1 {
		return "1 run is waiting for its lock"
	}
	return fmt.Sprintf("%d runs are waiting for its lock", n)
}
