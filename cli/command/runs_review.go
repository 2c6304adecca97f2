package command

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// reviewFlags are the flags of `slipway runs approve` and `slipway runs reject`.
type reviewFlags struct {
	taskFlags
	decision approval.Decision
	// forRollout has the flags that apply only to a rollout.
	forRollout spec.Decision
}

// newRunsReview returns the command for `slipway runs approve` or `slipway runs reject`.
func newRunsReview(inv *invocation, verdict string) *cobra.Command {
	f := &reviewFlags{decision: approval.Decision{Verdict: verdict}, forRollout: spec.Decision{Result: spec.Reject}}
	cmd := &cobra.Command{
		Use:   "reject RUN|ROLLOUT",
		Short: "Reject a run or a rollout that waits for approval",
		Long: `Reject shows the plan of a run that waits for the approval which an admission rule demands, and ends the run without a
change. Only the rule's approvers may do that. To withdraw your own run, use "slipway cancel".

For a rollout, it ends the rollout at the step that it waits at.`,
		Example:           `  slipway runs reject 20261129T213124236Z-9d519276 --comment "this replaces the database"`,
		Args:              oneArgument("a RUN"),
		ValidArgsFunction: completeRuns(inv),
		RunE:              func(cmd *cobra.Command, args []string) error { return runRunsReview(cmd.Context(), inv, f, args) },
	}
	if verdict == approval.Approve {
		f.forRollout.Result = spec.Approve
		cmd.Use = "approve RUN|ROLLOUT"
		cmd.Short = "Approve a run or a rollout that waits for approval"
		cmd.Long = `Approve shows the plan of a run that waits for the approval which an admission rule demands, and approves it. The control
plane then deploys exactly that plan, or refuses the run as stale. Only the rule's approvers may approve, and never the
principal who requested the run.

For a rollout, it approves the step that the rollout waits at. It prints the plans of the steps up to the next
approval, and asks in a terminal. The rollout fails as stale if anything else changes one of their stacks first.`
		cmd.Example = `  # Read the plan, then decide
  slipway runs approve 20261129T213124236Z-9d519276
  # Only read it
  slipway runs approve 20261129T213124236Z-9d519276 --dry-run

  # The rollout whose ID ends with these digits
  slipway runs approve 878845 --comment "seen in staging" --local`
	}
	cmd.Long += `
The first decision is final, and is recorded with your name.

` + subjectHelp + `
"latest" is the only run or rollout that waits for approval. It is an error if several are waiting.`

	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVarP(&f.Yes, "yes", "y", false, "don't ask")
		fs.BoolVar(&f.DryRun, "dry-run", false, "show the plan and stop")
		fs.StringVar(&f.decision.Comment, "comment", "", "`TEXT` to record with the decision; all callers can read it")
		fs.StringVar(&f.forRollout.Reply, "reply", "", "for a rollout: decide only the request with this reply `CHANNEL` (default: the open request)")
		if verdict == approval.Approve {
			fs.BoolVar(&f.forRollout.AllowStale, "allow-stale", false, "for a rollout: approve although an earlier stage has been reverted")
		}
	})
	f.registerReading(cmd)
	return cmd
}

func runRunsReview(ctx context.Context, inv *invocation, f *reviewFlags, args []string) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)

	s, err := b.findSubject(ctx, args[0], onlyWaiting)
	if err != nil {
		return err
	}
	if s.rollout != nil && f.DryRun {
		return showRolloutPlans(ctx, b, s.rollout)
	}
	if s.rollout != nil {
		f.forRollout.Comment = f.decision.Comment
		return decideRollout(ctx, b, s.rollout, f.forRollout, f.Yes)
	}

	h, err := b.findRun(ctx, s.run)
	if err != nil {
		return err
	}
	return reviewRun(ctx, b, h, f.taskFlags, f.decision)
}

// reviewRun shows the plan of a run that is waiting for approval, asks for confirmation, and submits the decision.
func reviewRun(ctx context.Context, b *backend, h runlog.Header, f taskFlags, decision approval.Decision) error {
	queries := b.plane.Capabilities().Queries
	if queries == nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "not_awaiting_approval", Summary: "run " + h.RunID + " is not waiting for approval",
			Detail: "only a control plane demands approvals",
		}}.WithNext("To approve a step of a rollout, give the rollout's ID. ", diag.Slipway("rollout list"), " shows it.")
	}
	h, err := runToReview(ctx, b.plane.Log(), h)
	if err != nil {
		return err
	}
	first := decision
	if f.DryRun || !f.Yes {
		first = approval.Decision{}
	}
	asked, err := queries.Review(ctx, h.RunID, caller(b.Getenv), first)
	if err != nil {
		return err
	}
	w := b.Streams.Out
	if f.JSON {
		w = b.Streams.Err
	}
	if err := b.Streams.Review(w, h, asked); err != nil {
		return err
	}
	if !f.DryRun && !f.Yes {
		if err := asked.Actions.Check(decision.Verdict == approval.Approve); err != nil {
			return err
		}
		if err := confirm(ctx, b.Streams, strings.ToUpper(decision.Verdict[:1])+decision.Verdict[1:]+" this run?"); err != nil {
			return err
		}
		decision.Digest = asked.Digest
		if asked, err = queries.Review(ctx, h.RunID, caller(b.Getenv), decision); err != nil {
			return err
		}
	}
	doc := views.NewReviewDocument(h, asked)
	b.Streams.ReviewOutcome(doc)
	if f.JSON {
		return views.WriteJSON(b.Streams.Out, doc)
	}
	return nil
}

// runToReview returns the run to approve or reject. h may be a parent run, which has a child run for each stack. If such a parent has
// already started, the result is the child that is waiting for approval. A child run is returned with its parent's audit record,
// and the time of its request.
func runToReview(ctx context.Context, log runlog.Store, h runlog.Header) (runlog.Header, error) {
	if h.Kind == runlog.KindDeployment && h.Status == runlog.StatusOpen {
		stacks, err := log.ListRuns(ctx, runlog.Filter{Root: h.RunID})
		if err != nil {
			return h, fmt.Errorf("listing the runs of %s: %w", h.RunID, err)
		}
		if waiter := timeline.WaitingRun(h, stacks); waiter.Waiting.Kind() == runlog.ForApproval {
			h = waiter
		}
	}
	if h.Kind != runlog.KindStack {
		return h, nil
	}
	root, err := log.Header(ctx, h.Root)
	if err != nil {
		return h, fmt.Errorf("reading the header of run %s: %w", h.Root, err)
	}
	h.Audit = root.Audit
	h.CreatedAt = root.CreatedAt
	return h, nil
}

// noticeApproval tells the user if the run with the given ID has to wait for approval. It returns when the run starts or the done channel
// is closed.
func noticeApproval(ctx context.Context, streams *views.Streams, log runlog.Store, runID string, done <-chan struct{}) {
	every := time.NewTicker(2 * time.Second)
	defer every.Stop()
	for {
		h, err := log.Header(ctx, runID)
		if err != nil || h.Status != runlog.StatusNew {
			return // the code that waits for the run reports any error
		}
		if h.Waiting.Kind() == runlog.ForApproval {
			streams.Notice("Run %s needs an approval. An approver can run %s. Ctrl-C cancels the run.", runID, diag.Slipway("runs approve", runID))
			return
		}
		select {
		case <-done:
			return
		case <-every.C:
		}
	}
}
