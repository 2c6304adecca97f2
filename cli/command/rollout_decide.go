package command

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
)

// newRolloutDecide is `slipway rollout approve` and `slipway rollout reject`.
func newRolloutDecide(env *environment, global *globalFlags, result, short string) *cobra.Command {
	d := spec.Decision{Result: result}
	cmd := &cobra.Command{
		Use:   result + " ROLLOUT",
		Short: short,
		Long: short + `. The first decision is final, and is recorded with your name.
"slipway rollout show" prints the request.`,
		Example: `  slipway rollout ` + result + ` latest --comment "seen in staging" --local`,
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.StringVar(&d.Comment, "comment", "", "`TEXT` to record with the decision")
		fs.StringVar(&d.Reply, "reply", "", "decide only the request with this reply `CHANNEL` (default: the open request)")
	})
	return env.aboutRollout(cmd, global, func(ctx context.Context, p Plane, r *views.RolloutDocument) error {
		switch {
		case d.Reply != "":
		case r.Approval == nil:
			return usage("rollout "+r.ID+" is not waiting for approval: it is "+r.Status, "`slipway rollout watch "+r.ID+" --until-approval` returns when it does.")
		default:
			d.Reply = r.Approval.Reply
		}
		d.Name = caller(env.getenv)
		d.ID = d.Name
		if err := p.Capabilities().Rollouts.Decide(ctx, r.ID, d); err != nil {
			return err
		}
		return env.leaveRollout(ctx, p, r, "is "+strings.TrimSuffix(result, "e")+"ed", d.Reply)
	})
}

func newRolloutCancel(env *environment, global *globalFlags) *cobra.Command {
	return env.aboutRollout(&cobra.Command{
		Use:   "cancel ROLLOUT",
		Short: "Stop a rollout after its current operations",
		Long: `Cancel stops a rollout. Its current run is cancelled, its step and stage are reported as failed, and nothing is
rolled back. The command returns at once.`,
		Example: `  slipway rollout cancel latest --local`,
	}, global, func(ctx context.Context, p Plane, r *views.RolloutDocument) error {
		if err := p.Capabilities().Rollouts.Cancel(ctx, r.ID, caller(env.getenv)); err != nil {
			return err
		}
		return env.leaveRollout(ctx, p, r, "is being cancelled", "")
	})
}
