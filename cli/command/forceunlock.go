package command

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func newForceUnlock(inv *invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "force-unlock STACK",
		Short: "Remove a stack's lock after its owner has stopped",
		Long: `Force-unlock removes the lock of a stack, regardless of who holds it. Use it only if the owner is no longer running,
because two concurrent deploys of one stack can lose track of resources.

It is meant for the locks of other tools, such as cdkd. The next deploy recovers an interrupted Slipway run by itself,
and "slipway cancel" stops a running one.`,
		Example:           `  slipway force-unlock guestbook-web --local`,
		Args:              oneArgument("the name of a STACK"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runForceUnlock(cmd.Context(), inv, args) },
	}
}

func runForceUnlock(ctx context.Context, inv *invocation, args []string) (err error) {
	b, stack, err := inv.connectToStack(ctx, args[0])
	if err != nil {
		return err
	}
	defer b.close(&err)
	states := locate.StatesOf(b.plane)
	locks, err := b.selector.Scope.Locks(ctx, states, stack)
	if err := cmp.Or(err, locate.Unambiguous(stack, locate.Identities(locks))); err != nil {
		return err
	}
	var held *state.StandingLock
	if len(locks) > 0 {
		if err := b.selector.Scope.OneAccount(ctx, states, stack, locks); err != nil {
			return err
		}
		revokeHolder(ctx, b, locks[0])
		if held, err = states.Of(locks[0]).ForceUnlock(ctx); err != nil {
			return err
		}
	}
	if held == nil {
		return diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "stack_not_locked",
			Summary:  fmt.Sprintf("stack %q is not locked", stack),
			Detail:   "there is no lock of that name" + b.selector.Scope.String(),
			Next:     "Check the name: `slipway state list` shows the stacks and their locks.",
		}}
	}
	where := locate.Scope{Region: locks[0].Region}
	if locks[0].Account != states.Account() || b.selector.Scope.Account != "" {
		where.Account = locks[0].Account
	}
	inv.streams.Text("Unlocked stack %s%s, which was held by %s.", stack, where, describeLock(*held))
	return nil
}

// revokeHolder fences the run that holds a lock. The lock is removed even if that fails, because the run notices its loss before each wave.
func revokeHolder(ctx context.Context, b *backend, at runlog.StateAddress) {
	revoke := b.plane.Capabilities().Revoke
	held, err := locate.StatesOf(b.plane).Of(at).ReadLock(ctx)
	runID, ours := state.RunOfOwner(held.Owner)
	if revoke == nil || err != nil || !ours {
		return
	}
	if err := revoke(ctx, runID); err != nil {
		b.streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "cancel_failed", Stack: at.Name, Summary: "run " + runID + " could not be stopped",
			Detail: err.Error(),
		}})
	}
}

// describeLock describes a lock's holder, operation and expiry.
func describeLock(l state.StandingLock) string {
	if l.Unreadable {
		return "an unreadable lock"
	}
	who := cmp.Or(l.Owner, "an unknown owner")
	if l.Operation != "" {
		who += " for " + l.Operation
	}
	return who + " until " + time.UnixMilli(l.ExpiresAt).UTC().Format("2006-01-02 15:04:05 UTC")
}
