package command

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/eventlog"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
)

// newRolloutDecide returns the command for `slipway rollout approve` or `slipway rollout reject`.
func newRolloutDecide(env *environment, global *globalFlags, result, short string) *cobra.Command {
	d := spec.Decision{Result: result}
	yes := false
	cmd := &cobra.Command{
		Use:   result + " ROLLOUT",
		Short: short,
		Long: short + `. The first decision is final, and is recorded with your name.
"slipway rollout show" prints the request with its plans. "latest" is an error while several rollouts are waiting.`,
		Example: `  slipway rollout ` + result + ` latest --comment "seen in staging" --local`,
	}
	if result == spec.Approve {
		cmd.Long += `

Approve prints the plans of the steps up to the next approval. In a terminal it then asks. The rollout deploys those plans, and
fails as stale if anything else changes one of their stacks first.`
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.StringVar(&d.Comment, "comment", "", "`TEXT` to record with the decision")
		fs.StringVar(&d.Reply, "reply", "", "decide only the request with this reply `CHANNEL` (default: the open request)")
		if result == spec.Approve {
			fs.BoolVarP(&yes, "yes", "y", false, "don't ask in a terminal")
			fs.BoolVar(&d.AllowStale, "allow-stale", false, "approve although an earlier stage has been reverted")
		}
	})
	return env.withRollout(cmd, global, func(ctx context.Context, p Plane, r *views.RolloutDocument) error {
		if cmd.Flags().Arg(0) == "latest" {
			if err := env.checkOnlyWaiting(ctx, p, result); err != nil {
				return err
			}
		}
		asks := env.streams.InTerminal && !yes && !env.json && d.Reply == ""
		switch {
		case d.Reply != "":
		case r.Approval == nil:
			return usage("rollout "+r.ID+" is not waiting for approval: it is "+r.Status, "`slipway runs watch "+r.ID+" --until-approval` returns when it does.")
		default:
			d.Reply = r.Approval.Reply
		}
		if result == spec.Approve && r.Status == eventlog.Waiting && d.Reply == r.Approval.Reply {
			if err := env.reviewPlans(ctx, p, r, asks); err != nil {
				return err
			}
			d.AllowStale = d.AllowStale || asks && len(r.Reverted) > 0
		}
		d.Name = caller(env.getenv)
		d.ID = d.Name
		if err := p.Capabilities().Rollouts.Decide(ctx, r.ID, d); err != nil {
			return err
		}
		return env.leaveRollout(ctx, p, r, "is "+strings.TrimSuffix(result, "e")+"ed", d.Reply)
	})
}

// maxRolloutsSearched is how many of the newest rollouts checkOnlyWaiting reads.
const maxRolloutsSearched = 100

// checkOnlyWaiting returns an error if several rollouts are waiting for approval. In that case, "latest" might not refer to the rollout
// that the user reviewed.
func (env *environment) checkOnlyWaiting(ctx context.Context, p Plane, command string) error {
	list, err := env.newestRollouts(ctx, p, maxRolloutsSearched)
	if err != nil {
		return fmt.Errorf("listing the rollouts: %w", err)
	}
	var waiting []string
	for _, r := range list {
		if r.Status == eventlog.Waiting {
			waiting = append(waiting, fmt.Sprintf("%s (%s, by %s)", r.ID, r.Flow, r.Caller))
		}
	}
	if len(waiting) < 2 {
		return nil
	}
	return usage(fmt.Sprintf("%d rollouts are waiting for approval: %s", len(waiting), strings.Join(waiting, ", ")),
		"Name one: `slipway runs "+command+" ROLLOUT`. `slipway runs show ROLLOUT` prints its plans.")
}

// reviewPlans prints the plans that are awaiting approval. If asks is true, it then prompts for confirmation, but only if there is
// something to review: a plan, or an environment that was reverted while the rollout waited.
func (env *environment) reviewPlans(ctx context.Context, p Plane, r *views.RolloutDocument, asks bool) error {
	if err := readPlans(ctx, p, r); err != nil {
		return err
	}
	if !env.json {
		env.streams.RolloutPlans(r)
	}
	switch {
	case !asks || len(r.Plans)+len(r.Reverted) == 0:
		return nil
	case len(r.Reverted) > 0:
		return env.confirm(ctx, "Approve rollout "+r.ID+" although an earlier stage has been reverted?")
	}
	return env.confirm(ctx, "Approve rollout "+r.ID+"?")
}

func newRolloutCancel(env *environment, global *globalFlags) *cobra.Command {
	return env.withRollout(&cobra.Command{
		Use:   "cancel ROLLOUT",
		Short: "Stop a rollout after its current operations",
		Long: `Cancel stops a rollout. Its current runs are cancelled, its step and stage are reported as failed, and nothing is
rolled back. The command returns at once.`,
		Example: `  slipway rollout cancel latest --local`,
	}, global, func(ctx context.Context, p Plane, r *views.RolloutDocument) error {
		if err := p.Capabilities().Rollouts.Cancel(ctx, r.ID, caller(env.getenv)); err != nil {
			return err
		}
		return env.leaveRollout(ctx, p, r, "is being cancelled", "")
	})
}
