package command

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func newRunsWatch(inv *invocation) *cobra.Command {
	var untilApproval bool
	cmd := &cobra.Command{
		Use:   "watch RUN|ROLLOUT",
		Short: "Follow a run or a rollout until it ends",
		Long: `Watch shows the progress of a run as "slipway deploy" does, and then its result. For a finished run it replays the
events. Ctrl-C stops watching, and the run continues.

RUN is a run ID, a prefix or suffix of one, or a stack, which means its current run.
` + subjectHelp + `
"latest" is the newest run or rollout. For a rollout, watch has the exit codes of "slipway rollout run". With --local
and --direct, it also resumes a rollout whose process has ended.`,
		Example: `  slipway runs watch guestbook-web --local
  slipway runs watch latest --local

  # Wait for the end of a deploy that was started with --detach
  slipway runs watch 20261129T213124236Z-9d519276 --json --local`,
		Annotations:       map[string]string{jsonShape: jsonResult},
		Args:              oneArgument("a RUN"),
		ValidArgsFunction: completeRuns(inv),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runRunsWatch(cmd.Context(), inv, args, untilApproval)
		},
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&untilApproval, "until-approval", false, "for a rollout: return when the rollout waits for an approval")
	})
	jsonFlag(cmd, new(bool), "print one JSON document when the run has ended")
	return cmd
}

func runRunsWatch(ctx context.Context, inv *invocation, args []string, untilApproval bool) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)

	s, err := b.findSubject(ctx, args[0], latestStarted.find)
	if err != nil {
		return err
	}
	if s.rollout != nil {
		return b.rollouts().followRollout(ctx, s.rollout, untilApproval)
	}

	h, err := b.findRun(ctx, s.run)
	if err != nil {
		return err
	}
	family, err := b.plane.Log().ListRuns(ctx, runlog.Filter{Root: h.RunID})
	if err != nil {
		return fmt.Errorf("listing the runs of %s: %w", h.RunID, err)
	}
	pr := newProgress(b, "Run "+h.RunID, views.Expectation{})
	views.SetStacks(pr.view, runlog.StacksOf(family))
	root, err := watch(ctx, readOnlyPlane{b.plane, inv.Streams}, pr.follower, h.RunID)
	if err != nil {
		if errors.Is(context.Cause(ctx), ErrInterrupted) {
			inv.Streams.Notice("No longer watching run %s, which continues.", h.RunID)
		}
		return err
	}
	outcomes, err := completeOutcomes(ctx, b.plane, nil, root, pr.follower.Runs(), nil)
	if err != nil {
		return err
	}
	return pr.report(ctx, root, outcomes, inv.json, nil)
}
