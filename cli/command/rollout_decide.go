package command

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// decideFlags are the flags of `slipway rollout approve` and `slipway rollout reject`.
type decideFlags struct {
	decision spec.Decision
	Yes      bool
}

// newRolloutDecide returns the command for `slipway rollout approve` or `slipway rollout reject`.
func newRolloutDecide(inv *invocation, result, short string) *cobra.Command {
	f := &decideFlags{decision: spec.Decision{Result: result}}
	cmd := &cobra.Command{
		Use:   result + " ROLLOUT",
		Short: short,
		Long: short + `. The first decision is final, and is recorded with your name.
"slipway rollout show" prints the request with its plans. "latest" is an error while several rollouts are waiting.`,
		Example: `  slipway rollout ` + result + ` latest --comment "seen in staging" --local`,
		RunE:    func(cmd *cobra.Command, args []string) error { return runRolloutDecide(cmd.Context(), inv, f, args) },
	}
	if result == spec.Approve {
		cmd.Long += `

Approve prints the plans of the steps up to the next approval. In a terminal it then asks. The rollout deploys those plans, and
fails as stale if anything else changes one of their stacks first.`
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.decision.Comment, "comment", "", "`TEXT` to record with the decision")
		fs.StringVar(&f.decision.Reply, "reply", "", "decide only the request with this reply `CHANNEL` (default: the open request)")
		if result == spec.Approve {
			fs.BoolVarP(&f.Yes, "yes", "y", false, "don't ask in a terminal")
			fs.BoolVar(&f.decision.AllowStale, "allow-stale", false, "approve although an earlier stage has been reverted")
		}
	})
	return takesRollout(cmd)
}

func runRolloutDecide(ctx context.Context, inv *invocation, f *decideFlags, args []string) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	r, err := b.rollouts().load(ctx, args[0])
	if err != nil {
		return err
	}
	d := f.decision
	result := d.Result
	if inv.cmd.Flags().Arg(0) == "latest" {
		if err := b.rollouts().checkOnlyWaiting(ctx, result); err != nil {
			return err
		}
	}
	asks := inv.streams.InTerminal && !f.Yes && !inv.json && d.Reply == ""
	switch {
	case d.Reply != "":
	case r.Approval == nil:
		if noteRunWait(ctx, b.plane, r) == nil && r.RunWait != nil && r.RunWait.For == runlog.ForApproval {
			return refusal("not_awaiting_approval", "rollout "+r.ID+" is not at an approval step, but its run "+r.RunWait.RunID+" waits for approval",
				"Run `slipway runs "+result+" "+r.RunWait.RunID+"`.")
		}
		return refusal("not_awaiting_approval", "rollout "+r.ID+" is not waiting for approval: it is "+r.Status,
			"`slipway runs watch "+r.ID+" --until-approval` returns when it does.")
	default:
		d.Reply = r.Approval.Reply
	}
	if result == spec.Approve && r.Status == eventlog.Waiting && d.Reply == r.Approval.Reply {
		if err := b.rollouts().reviewPlans(ctx, r, asks); err != nil {
			return err
		}
		d.AllowStale = d.AllowStale || asks && len(r.Reverted) > 0
	}
	d.Name = caller(inv.getenv)
	d.ID = d.Name
	if err := b.plane.Capabilities().Rollouts.Decide(ctx, r.ID, d); err != nil {
		return err
	}
	return b.rollouts().leaveRollout(ctx, r, "is "+strings.TrimSuffix(result, "e")+"ed", d.Reply)
}

// maxRolloutsSearched is how many of the newest rollouts checkOnlyWaiting reads.
const maxRolloutsSearched = 100

// checkOnlyWaiting returns an error if several rollouts are waiting for approval. In that case, "latest" might not refer to the rollout
// that the user reviewed.
func (rc rolloutClient) checkOnlyWaiting(ctx context.Context, command string) error {
	list, err := rc.newestRollouts(ctx, maxRolloutsSearched)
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
	return refusal("ambiguous_run", fmt.Sprintf("%d rollouts are waiting for approval: %s", len(waiting), strings.Join(waiting, ", ")),
		"Name one: `slipway runs "+command+" ROLLOUT`. `slipway runs show ROLLOUT` prints its plans.")
}

// reviewPlans prints the plans that are awaiting approval. If asks is true, it then prompts for confirmation, but only if there is
// something to review: a plan, or an environment that was reverted while the rollout waited.
func (rc rolloutClient) reviewPlans(ctx context.Context, r *views.RolloutDocument, asks bool) error {
	if err := readPlans(ctx, rc.plane, r); err != nil {
		return err
	}
	if !rc.json {
		rc.streams.RolloutPlans(r)
	}
	switch {
	case !asks || len(r.Plans)+len(r.Reverted) == 0:
		return nil
	case len(r.Reverted) > 0:
		return confirm(ctx, rc.streams, "Approve rollout "+r.ID+" although an earlier stage has been reverted?")
	}
	return confirm(ctx, rc.streams, "Approve rollout "+r.ID+"?")
}

func newRolloutCancel(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cancel ROLLOUT",
		Short: "Stop a rollout",
		Long: `Cancel stops a rollout. Its current runs are cancelled, its step and stage are reported as failed, and nothing is
rolled back. The command returns at once.`,
		Example: `  slipway rollout cancel latest --local`,
		RunE:    func(cmd *cobra.Command, args []string) error { return runRolloutCancel(cmd.Context(), inv, args) },
	}
	return takesRollout(cmd)
}

func runRolloutCancel(ctx context.Context, inv *invocation, args []string) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	r, err := b.rollouts().load(ctx, args[0])
	if err != nil {
		return err
	}
	if err := b.plane.Capabilities().Rollouts.Cancel(ctx, r.ID, caller(inv.getenv)); err != nil {
		return err
	}
	return b.rollouts().leaveRollout(ctx, r, "is being cancelled", "")
}
