package command

import (
	"cmp"
	"context"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

func newRolloutWatch(env *environment, global *globalFlags) *cobra.Command {
	untilApproval := false
	cmd := &cobra.Command{
		Use:   "watch ROLLOUT",
		Short: "Follow a rollout, and resume it if it is paused",
		Long: `Watch shows the events of a rollout as they happen, and has the exit codes of "rollout run". With --local and
--direct it resumes a rollout whose process has ended.`,
		Example: `  slipway rollout watch latest --local`,
	}
	untilApprovalFlag(cmd, &untilApproval)
	return env.withRollout(cmd, global, func(ctx context.Context, p Plane, r *views.RolloutDocument) error {
		return env.followRollout(ctx, p, r, untilApproval)
	})
}

func untilApprovalFlag(cmd *cobra.Command, into *bool) {
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(into, "until-approval", false, "return when the rollout waits for an approval")
	})
}

// pollInterval returns the interval at which a rollout is polled.
func pollInterval(p Plane) time.Duration {
	return cmp.Or(p.Capabilities().FollowEvery, 100*time.Millisecond)
}

// followRollout shows a rollout's progress until it ends, and returns an exitError if it failed.
func (env *environment) followRollout(ctx context.Context, p Plane, r *views.RolloutDocument, untilApproval bool) error {
	for shown := 0; ; shown = len(r.Events) {
		busy, err := p.Capabilities().Rollouts.Attend(ctx, r.ID)
		if err == nil {
			err = env.readNewRolloutEvents(ctx, p, r)
		}
		env.streams.RolloutProgress(r, shown)
		if err == nil && !busy && (r.Over() || untilApproval && r.Approval != nil) {
			break
		}
		if err == nil {
			err = env.clock.Sleep(ctx, pollInterval(p))
		}
		if err != nil {
			env.streams.Notice("No longer following rollout %s, which has not ended. Resume with `slipway runs watch %s`.", r.ID, r.ID)
			return err
		}
	}
	env.offerPlans(ctx, p, r)
	switch err := env.streams.RolloutResult(r, env.json); {
	case err != nil || !r.Over() && r.Failure == nil:
		return err
	case !r.Over(): // the rollout has failed, and is waiting for approval to revert its changes
		return exitError{exitFailed}
	}
	return exitOf(runlog.Result(r.Status))
}

// offerPlans adds to r the plans that are awaiting approval. If they can't be read, it only prints a warning, because the command can
// continue without them.
func (env *environment) offerPlans(ctx context.Context, p Plane, r *views.RolloutDocument) {
	if err := readPlans(ctx, p, r); err != nil {
		env.streams.Diagnostics(diag.Diagnostics{{Severity: diag.Warning, Summary: "the plans of the approval can't be read", Detail: err.Error()}})
	}
}

// leaveRollout lets the rollout continue without this process. It prints "Rollout <ID> ", followed by the text in done.
//
// answered identifies the approval request that the user has just approved or rejected, if any. leaveRollout waits up to 30 seconds for
// that request to close, so that the next command does not see it as pending.
func (env *environment) leaveRollout(ctx context.Context, p Plane, r *views.RolloutDocument, done, answered string) error {
	if !env.json {
		env.streams.Text("Rollout %s %s.", r.ID, done)
	}
	if err := p.Capabilities().Rollouts.Detach(ctx, r.ID); err != nil {
		return err
	}
	for until := env.clock.Now().Add(30 * time.Second); ; {
		if err := env.readNewRolloutEvents(ctx, p, r); err != nil {
			return err
		}
		if r.Approval == nil || r.Approval.Reply != answered || env.clock.Now().After(until) {
			break
		}
		if err := env.clock.Sleep(ctx, pollInterval(p)); err != nil {
			return err
		}
	}
	if env.json {
		r.Simulated = env.streams.Simulated
		return views.WriteJSON(env.streams.Out, r)
	}
	env.streams.Notice("`slipway runs watch %s` follows it.", r.ID)
	return nil
}
