package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/eventlog"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/plane"
)

func newRollout(env *environment, global *globalFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rollout",
		Short: "Deploy one version to several environments, in stages",
		Long: `A rollout deploys one version of an app to several environments. A flow file defines its stages, steps and approvals.
Steps that deploy stacks are built in, and Starlark drivers add others. For a single environment, use "slipway deploy".

To look at a rollout, follow it, decide its approval or stop it, give its whole ID to "slipway runs show", "runs watch",
"runs approve", "runs reject" or "slipway cancel". "rollout retry" also takes the last digits of an ID, or "latest".`,
		Example: `  slipway rollout run flow.yaml --environments environments.yaml --local
  slipway rollout list --local`,
	}
	subcommandsOnly(cmd)
	cmd.AddCommand(newRolloutValidate(env, global), newRolloutAssemble(env), newRolloutRun(env, global), newRolloutRetry(env, global), newRolloutRevert(env, global),
		newRolloutList(env, global), newRolloutShow(env, global), newRolloutWatch(env, global), newRolloutCancel(env, global),
		newRolloutDecide(env, global, spec.Approve, "Approve a rollout that is waiting for approval"),
		newRolloutDecide(env, global, spec.Reject, "Reject a rollout that is waiting for approval"))
	return cmd
}

// requireRollouts returns an error if the command's backend, such as an older control plane, does not support rollouts.
func requireRollouts(p Plane) error {
	if p.Capabilities().Rollouts != nil {
		return nil
	}
	return usage("this control plane has no rollouts", "`slipway bootstrap` upgrades it.")
}

// rolloutQueriesOf returns the Go interface through which a command queries rollouts and the versions that they have deployed. It returns
// an error if the control plane is too old to support those queries.
func rolloutQueriesOf(p Plane) (plane.RolloutQueries, error) {
	if q := p.Capabilities().RolloutQueries; q != nil {
		return q, nil
	}
	return nil, usage("this control plane does not remember the versions of rollouts", "`slipway bootstrap` upgrades it.")
}

// withRollout configures cmd to load the rollout given as its argument and pass that rollout to the callback.
func (env *environment) withRollout(cmd *cobra.Command, global *globalFlags, do func(context.Context, Plane, *views.RolloutDocument) error) *cobra.Command {
	cmd.Args = oneArgument("a ROLLOUT")
	cmd.ValidArgsFunction = cobra.NoFileCompletions
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx := cmd.Context()
		return env.withPlane(ctx, global, func(p Plane) error {
			if err := requireRollouts(p); err != nil {
				return err
			}
			id, err := findRollout(ctx, p, args[0])
			if err != nil {
				return err
			}
			r := views.NewRolloutDocument(id)
			if err := env.readNewRolloutEvents(ctx, p, r); err != nil {
				return err
			}
			return do(ctx, p, r)
		})
	}
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

func findRollout(ctx context.Context, p Plane, word string) (string, error) {
	ids, err := eventlog.Log{Store: p.Log()}.IDs(ctx)
	if err != nil {
		return "", fmt.Errorf("listing the rollouts: %w", err)
	}
	if word == "latest" && len(ids) > 0 {
		return ids[0], nil
	}
	switch ids = slices.DeleteFunc(ids, func(id string) bool { return word == "" || !strings.HasSuffix(id, word) }); len(ids) {
	case 0:
		return "", usage(fmt.Sprintf("there is no rollout %q here", word), "`slipway rollout list` shows the rollouts.")
	case 1:
		return ids[0], nil
	}
	return "", usage(fmt.Sprintf("%d rollouts end with %s", len(ids), word), "Give more digits; `slipway rollout list` shows them.")
}

// readNewRolloutEvents appends the events that a rollout has emitted since it was last read.
func (env *environment) readNewRolloutEvents(ctx context.Context, p Plane, r *views.RolloutDocument) error {
	events, err := eventlog.Log{Store: p.Log()}.Events(ctx, r.ID, len(r.Events))
	r.Events = append(r.Events, events...)
	r.Add(events...)
	r.Reverts = append(r.Reverts, eventlog.Reverts(events)...)
	r.Expire(cmp.Or(p.Capabilities().Clock, env.clock).Now())
	return err
}

// notePaused sets r.Paused if the rollout has not ended but no process is executing it.
func notePaused(ctx context.Context, p Plane, r *views.RolloutDocument) (err error) {
	if paused := p.Capabilities().RolloutPaused; paused != nil && r.Status == eventlog.Running {
		r.Paused, err = paused(ctx, r.ID)
	}
	return err
}

// readPlans adds to r the plans that are awaiting approval.
func readPlans(ctx context.Context, p Plane, r *views.RolloutDocument) error {
	queries := p.Capabilities().RolloutQueries
	if r.Approval == nil || queries == nil {
		return nil
	}
	request, err := queries.Plans(ctx, r.ID)
	if err == nil && request.Reply == r.Approval.Reply {
		r.Plans = request.Plans
		r.Reverted = request.Reverted
	}
	return err
}
