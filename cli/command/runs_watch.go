package command

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// runsWatchFlags are the flags of `slipway runs watch`.
type runsWatchFlags struct {
	UntilApproval bool
	ObjectVersion string
}

func newRunsWatch(inv *invocation) *cobra.Command {
	f := &runsWatchFlags{}
	cmd := &cobra.Command{
		Use:   "watch RUN|ROLLOUT",
		Short: "Follow a run or a rollout until it ends",
		Long: `Watch shows the progress of a run as "slipway deploy" does, and then its result. For a finished run it replays the
events. Ctrl-C stops watching, and the run continues.

RUN is a run ID, a prefix or suffix of one, or a stack, which means its current run.
` + subjectHelp + `
"latest" is the newest run or rollout. For a rollout, watch has the exit codes of "slipway rollout run". With --local
and --direct, it also resumes a rollout whose process has ended.

With --object-version, watch waits for the run of an upload to an inbox. If a run starts a rollout, watch follows
that rollout.`,
		Example: `  slipway runs watch guestbook-web --local
  slipway runs watch latest --local

  # Wait for the end of a deploy that was started with --detach
  slipway runs watch 20261129T213124236Z-9d519276 --json --local

  # Follow an upload to an inbox, by the version that S3 has returned
  slipway runs watch --object-version "$(jq -r .VersionId upload.json)"`,
		Annotations: map[string]string{jsonShape: jsonResult},
		Args: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("object-version") {
				return checkObjectVersion(f.ObjectVersion, args)
			}
			return oneArgument("a RUN")(cmd, args)
		},
		ValidArgsFunction: completeRuns(inv),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runRunsWatch(cmd.Context(), inv, f, args)
		},
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.ObjectVersion, "object-version", "", "follow the upload to an inbox that has this S3 version `ID`, in place of a RUN")
		fs.BoolVar(&f.UntilApproval, "until-approval", false, "return when the run or the rollout waits for an approval")
	})
	jsonFlag(cmd, new(bool), "print one JSON document when the run has ended")
	return cmd
}

func runRunsWatch(ctx context.Context, inv *invocation, f *runsWatchFlags, args []string) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)

	var s runOrRollout
	if f.ObjectVersion != "" {
		s.run, err = b.awaitUpload(ctx, f.ObjectVersion)
	} else {
		s, err = b.findSubject(ctx, args[0], latestStarted.find)
	}
	if err != nil {
		return err
	}
	if s.rollout != nil {
		return b.rollouts().followRollout(ctx, s.rollout, f.UntilApproval)
	}

	h, err := b.findRun(ctx, s.run)
	if err != nil {
		return err
	}
	family, err := b.plane.Log().ListRuns(ctx, runlog.Filter{Root: h.RunID})
	if err != nil {
		return fmt.Errorf("listing the runs of %s: %w", h.RunID, err)
	}
	pending := standing.PendingOf(timeline.WaitingRun(h, family))
	if pending == nil && f.UntilApproval {
		if pending, err = awaitApprovalOf(ctx, b, h); err != nil {
			return err
		}
	}
	if pending != nil {
		inv.Streams.Diagnostics(freezeOfApproval(ctx, b.plane, pending.Run))
	}
	if pending != nil && f.UntilApproval {
		return reportPending(b, h, pending)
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
	if id := audit.StartedRollout(root.Audit); id != "" {
		inv.Streams.Diagnostics(root.Diagnostics)
		inv.Streams.Notice("Run %s has started rollout %s.", root.RunID, id)
		started, err := b.rollouts().read(ctx, id)
		if err != nil {
			return err
		}
		return b.rollouts().followRollout(ctx, started, f.UntilApproval)
	}

	outcomes, err := completeOutcomes(ctx, b.plane, nil, root, pr.follower.Runs(), nil)
	if err != nil {
		return err
	}
	return pr.report(ctx, root, outcomes, inv.json, nil)
}

// awaitApprovalOf returns the approval that a run comes to wait for, or nil once it has ended. Only a control plane demands one.
func awaitApprovalOf(ctx context.Context, b *backend, h runlog.Header) (*standing.Pending, error) {
	for b.plane.Capabilities().Queries != nil && h.Status != runlog.StatusClosed {
		if err := b.Clock.Sleep(ctx, pollInterval(b.plane)); err != nil {
			return nil, err
		}

		now, err := b.plane.Log().Header(ctx, h.RunID)
		if err != nil {
			return nil, fmt.Errorf("reading the header of run %s: %w", h.RunID, err)
		}
		family, err := b.plane.Log().ListRuns(ctx, runlog.Filter{Root: h.RunID})
		if err != nil {
			return nil, fmt.Errorf("listing the runs of %s: %w", h.RunID, err)
		}

		h = now
		if pending := standing.PendingOf(timeline.WaitingRun(h, family)); pending != nil {
			return pending, nil
		}
	}
	return nil, nil
}

// reportPending ends `runs watch --until-approval` for a run that waits.
func reportPending(b *backend, h runlog.Header, pending *standing.Pending) error {
	if b.json {
		doc := views.NewStartedDocument(h.RunID, h.Command, collections.Map(audit.Stacks(h.Audit), func(s addrs.StackRef) string { return s.Name }))
		doc.Runs[0].NeedsApproval = true
		return views.WriteJSON(b.Streams.Out, doc)
	}

	b.Streams.Text("Run %s: NEEDS APPROVAL.", h.RunID)
	b.Streams.Notice("An approver can run %s.", diag.Slipway("runs approve", pending.Run))
	return nil
}
