package lock

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// InTheWay says why a run can't have the lock: who holds it, and how many came before.
func (desk Locker) InTheWay(ctx context.Context, stack string, no Result) *diag.Diagnostic {
	holder := desk.holdingRun(ctx, no.Held)
	d := &diag.Diagnostic{Severity: diag.Error, Stack: stack, Summary: "stack " + stack + " is locked", Next: "Run the command again when the other run is done, or let it wait with --wait-for-lock 10m."}
	switch {
	case holder != "":
		d.Detail = no.Held.Summary()
	case no.Held != nil:
		d.Detail = no.Held.Error()
	case no.Ahead > 0:
		d.Summary = "it is not this run's turn on stack " + stack
	}
	if no.Ahead > 0 {
		d.Detail = strings.TrimPrefix(d.Detail+"; "+others(no.Ahead), "; ")
		d.Next = "Run the command again with --wait-for-lock 10m: it takes its place in the line."
	}
	if no.Late {
		d.Summary += ", and the time to wait is over"
		d.Next = "Run the command again when the other run is done, or give it more time with --wait-for-lock."
	}
	if holder != "" {
		d.Next += " To stop the run that has the lock, run `slipway cancel " + holder + "`."
	}
	return d
}

// holdingRun returns the run that holds a lock, or its deployment if it has one. The result is "" unless this engine knows that run. It
// then recovers the run if it dies, so the lock never has to be removed by hand.
func (desk Locker) holdingRun(ctx context.Context, held *state.LockedError) string {
	if held == nil {
		return ""
	}
	runID, ours := state.RunOfOwner(held.Holder.Owner)
	if !ours {
		return ""
	}
	h, err := desk.Header(ctx, runID)
	if err != nil {
		return "" // the lock's own message is true of any holder
	}
	return cmp.Or(h.Root, runID)
}

func others(n int) string {
	if n == 1 {
		return "1 run is waiting for its lock"
	}
	return fmt.Sprintf("%d runs are waiting for its lock", n)
}
