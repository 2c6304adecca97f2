package command

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func newForceUnlock(env *environment, global *globalFlags) *cobra.Command {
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
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			return env.withStack(ctx, global, args[0], func(plane Plane, stack string) error {
				states := statesOf(plane)
				locks, err := env.scope.locks(ctx, states, stack)
				if err := cmp.Or(err, unambiguous(stack, identities(locks))); err != nil {
					return err
				}
				var held *state.StandingLock
				if len(locks) > 0 {
					if err := env.scope.oneAccount(ctx, states, stack, locks); err != nil {
						return err
					}
					env.revokeHolder(ctx, plane, locks[0])
					if held, err = states.Of(locks[0]).ForceUnlock(ctx); err != nil {
						return err
					}
				}
				if held == nil {
					return diag.Diagnostics{{
						Severity: diag.Error,
						Summary:  fmt.Sprintf("stack %q is not locked", stack),
						Detail:   "there is no lock of that name" + env.scope.String(),
						Next:     "Check the name: `slipway state list` shows the stacks and their locks.",
					}}
				}
				where := scope{region: locks[0].Region}
				if locks[0].Account != states.Account() || env.scope.account != "" {
					where.account = locks[0].Account
				}
				env.streams.Text("Unlocked stack %s%s, which was held by %s.", stack, where, describeLock(*held))
				return nil
			})
		},
	}
}

// revokeHolder fences the run that holds a lock. The lock is removed even if that fails, because the run notices its loss before each wave.
func (env *environment) revokeHolder(ctx context.Context, plane Plane, at runlog.StateAddress) {
	revoke := plane.Capabilities().Revoke
	held, err := statesOf(plane).Of(at).ReadLock(ctx)
	runID, ours := state.RunOfOwner(held.Owner)
	if revoke == nil || err != nil || !ours {
		return
	}
	if err := revoke(ctx, runID); err != nil {
		env.streams.Diagnostics(diag.Diagnostics{{Severity: diag.Warning, Stack: at.Name, Summary: "run " + runID + " could not be stopped", Detail: err.Error()}})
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
