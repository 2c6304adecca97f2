package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/mode/runchanges"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

func newRunsShow(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show RUN|ROLLOUT",
		Short: "Show the progress or the result of a run or a rollout",
		Long: `Show prints who requested and approved a run, and its progress or result, and its diff. A control plane shows the values
to the caller who planned the run, and to callers who may use "state pull". If the run waits for an approval, they see the
plan that its approver gets. --verbose lists every operation.
For the root cause of a failure, use "slipway diagnose". To follow a run in progress, use "slipway runs watch".

RUN is a run ID, a prefix or suffix of one, or a stack, which means its latest run.
` + subjectHelp + `
"latest" is the newest run or rollout. For a rollout, show prints the events, what the rollout is waiting for, and
the plans that an approval would release.`,
		Example: `  slipway runs show guestbook-web --local
  slipway runs show latest --local
  slipway runs show 20261129T213124236Z-9d519276 --json --local`,
		Args:              oneArgument("a RUN"),
		ValidArgsFunction: completeRuns(inv),
		RunE:              func(cmd *cobra.Command, args []string) error { return runRunsShow(cmd.Context(), inv, args) },
	}
	jsonFlag(cmd, new(bool), "print the run as one JSON document")
	return cmd
}

func runRunsShow(ctx context.Context, inv *invocation, args []string) (err error) {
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
		return b.rollouts().show(ctx, s.rollout)
	}

	history := runchanges.NewHistory(b.plane)
	searched := map[string]bool{}
	h, err := byRunOrStack(ctx, b, s.run, func(within locate.Scope, word string) (runlog.Header, error) {
		if b.plane.Capabilities().Queries != nil && !searched[word] {
			if h, err := history.Header(ctx, word); !errors.Is(err, runlog.ErrNotFound) {
				return h, err
			}
			searched[word] = true
			b.findDirectRuns(ctx, history, []addrs.StackRef{{Account: within.Account, Name: word}}, word)
		}
		return within.ResolveRun(ctx, b.plane, locate.WithUnbegun(b.plane, history), word)
	})
	if errors.Is(err, locate.ErrNoRun) {
		h, err = expiredRun(ctx, b, s.run, err)
	}
	if err != nil {
		return err
	}

	changes := func() (pastChanges, error) { return readChanges(ctx, b, history, h) }
	if h.Status == runlog.StatusClosed && h.Command != runlog.CommandPlan && !history.IsDirect(h.RunID) {
		reading := parallel.Start(changes)
		defer reading.Wait()
		changes = reading.Result
	}

	doc, err := describeRun(ctx, history, h)
	if err != nil {
		return err
	}
	doc.Direct = history.IsDirect(h.RunID)
	noteInterrupted(ctx, b, &doc)
	if err := addChanges(ctx, b, history, &doc, changes); err != nil {
		inv.Streams.Diagnostics(diag.Diagnostics{{Severity: diag.Warning, Code: "plan_unreadable", Summary: "the run's diff can't be read", Detail: err.Error()}})
	}
	if request, known := inv.requests.Load(h.Root); known {
		withRequest := func(advised diag.Command) diag.Command { return request.Complete(inv.cmd.Root(), advised) }
		doc.SetNext(doc.Advised.Of(doc.Next).Complete(withRequest))
	}
	if inv.json {
		doc.Simulated = inv.Streams.Simulated
		return views.WriteJSON(inv.Streams.Out, doc)
	}
	inv.Streams.RunDetail(doc)
	if h.Root != "" && h.Root != h.RunID {
		inv.Streams.Notice("This is one stack's part of run %s.", h.Root)
	}
	return nil
}

// noteInterrupted updates the description of an unfinished run whose process has ended.
func noteInterrupted(ctx context.Context, b *backend, doc *views.RunDetailDocument) {
	if doc.Result != "" {
		return
	}

	dead := findDeadRuns(ctx, b.plane)
	dead.mark(&doc.RunEntry)
	for i := range doc.Runs {
		dead.mark(&doc.Runs[i].RunEntry)
	}
	if doc.Standing == standing.Interrupted {
		doc.SetNext(diag.Say("Its process has ended. Run its command again, or recover it with ", diag.Slipway("cancel", doc.RunID), "."))
	}
}

// describeRun reads a run, the runs of its stacks and all their operations.
func describeRun(ctx context.Context, log runlog.Store, h runlog.Header) (views.RunDetailDocument, error) {
	stacks := []runlog.Header{h}
	var err error
	if h.Kind == runlog.KindStack {
		if stacks, err = withNested(ctx, log, h); err != nil {
			return views.RunDetailDocument{}, err
		}
	}
	if h.Kind == runlog.KindDeployment {
		list, err := log.ListRuns(ctx, runlog.Filter{Root: h.RunID})
		if err != nil {
			return views.RunDetailDocument{}, fmt.Errorf("listing the runs of %s: %w", h.RunID, err)
		}
		stacks = slices.DeleteFunc(list, func(c runlog.Header) bool { return c.RunID == h.RunID })
	}
	doc := views.RunDetailDocument{RunEntry: runEntry(h, stacks), Runs: []views.StackRunDocument{}}
	doc.SetNext(nextStep(h, stacks))
	if h.Cancelled() {
		doc.SetNext(diag.Join("\n", cancellationAdvice(h, stacks)...))
	}

	reading := parallel.Start(func() ([]views.StackRunDocument, error) {
		return parallel.Map(stacks, func(listed runlog.Header) (views.StackRunDocument, error) { return describeStackRun(ctx, log, listed) })
	})
	defer reading.Wait()

	entry := []views.RunEntry{doc.RunEntry}
	if err := withRequesters(ctx, log, entry, []runlog.Header{h}); err != nil {
		return doc, err
	}
	doc.RunEntry = entry[0]

	runs, err := reading.Result()
	doc.Runs = append(doc.Runs, runs...)
	return doc, err
}

// describeStackRun reads the operations of a stack's run.
func describeStackRun(ctx context.Context, log runlog.Store, h runlog.Header) (views.StackRunDocument, error) {
	// Read an open run's header again, because the listing may be out of date. The operations follow it, so that they are complete if the
	// run has ended. Only Header has the unmasked failure for the caller of a control plane.
	if h.Status != runlog.StatusClosed || h.Failure != nil {
		current, err := log.Header(ctx, h.RunID)
		if err != nil {
			return views.StackRunDocument{}, fmt.Errorf("reading the header of run %s: %w", h.RunID, err)
		}
		h = current
	}

	ops, err := log.Ops(ctx, h.RunID)
	if err != nil {
		return views.StackRunDocument{}, fmt.Errorf("reading the journal of run %s: %w", h.RunID, err)
	}
	return views.NewStackRunDocument(h, ops), nil
}

// pastChanges is what the events and the stored plans say about a run and its child runs.
type pastChanges struct {
	// runs is nil if the events can't be read.
	runs   []*timeline.Run
	values runchanges.Values
}

// readChanges returns the runs even if their values can't be read.
func readChanges(ctx context.Context, b *backend, log runlog.Store, h runlog.Header) (pastChanges, error) {
	past := timeline.Of(h)
	if err := past.Refresh(ctx, log); err != nil {
		return pastChanges{}, err
	}

	values, err := runchanges.Read(ctx, b.plane, past.Runs, runchanges.Values{})
	return pastChanges{runs: past.Runs, values: values}, err
}

// addChanges adds a run's diff to its description, and to each operation the construct path, the changed properties and the effect.
func addChanges(ctx context.Context, b *backend, log runlog.Store, doc *views.RunDetailDocument, read func() (pastChanges, error)) (err error) {
	if doc.Command == runlog.CommandPlan {
		doc.Plan, err = runchanges.Plans(ctx, b.plane, doc.RunID)
		return err
	}
	if doc.Waiting.Kind() == runlog.ForApproval {
		return addWaitingPlan(ctx, b, doc)
	}
	if len(doc.Runs) == 0 {
		return nil
	}
	past, err := read()
	if past.runs == nil {
		return err
	}
	byID := map[string]*timeline.Run{}
	for _, run := range past.runs {
		byID[run.RunID] = run
	}
	effects := runchanges.NewEffects(log, past.runs...)
	lacking := false
	for _, r := range doc.Runs {
		run := byID[r.RunID]
		if run == nil {
			continue
		}
		for i, o := range r.Operations {
			op := run.Op(o.Operation)
			if op == nil {
				continue
			}
			effect, err := effects.Of(ctx, run, op)
			if err != nil {
				return err
			}
			r.Operations[i].ConstructPath = op.ConstructPath
			r.Operations[i].Properties = runchanges.PropertiesOf(op)
			r.Operations[i].Effect = effect
		}
		if view, ok := past.values.View(run); ok {
			doc.Plan = append(doc.Plan, view)
		}
		lacking = lacking || past.values.Lacks(run)
	}
	switch {
	case err != nil || !lacking:
	case b.plane.Capabilities().Reports != nil:
		b.Streams.Notice("The properties' values have expired, or they need the command state-pull in your admission rule.")
	default:
		b.Streams.Notice("The properties' values are no longer stored.")
	}
	return err
}

// addWaitingPlan adds the plan that waits for an approval. Once a deployment has begun, that is the plan of one of its stacks.
func addWaitingPlan(ctx context.Context, b *backend, doc *views.RunDetailDocument) (err error) {
	waiter := doc.RunID
	if i := slices.IndexFunc(doc.Runs, func(r views.StackRunDocument) bool { return r.Waiting.Kind() == runlog.ForApproval }); i >= 0 {
		waiter = doc.Runs[i].RunID
	}
	doc.Plan, doc.Warnings, err = runchanges.Waiting(ctx, b.plane, waiter)
	if i := slices.IndexFunc(doc.Warnings, func(d diag.Diagnostic) bool { return d.Code == codes.ApprovalFrozen }); i >= 0 {
		frozen := doc.Warnings[i]
		doc.SetNext(diag.Say(strings.ToUpper(frozen.Summary[:1]), frozen.Summary[1:], " (", frozen.Detail, "). ", frozen.NextText()))
		doc.Warnings = slices.Delete(doc.Warnings, i, i+1)
	}

	// A command that edits the state has no plan.
	hasPlan := slices.Contains([]runlog.Command{runlog.CommandDeploy, runlog.CommandDestroy, runlog.CommandRollback}, doc.Command)
	if !hasPlan {
		doc.Plan = nil
		return nil
	}
	if err == nil && len(doc.Plan) == 0 {
		b.Streams.Notice("The plan is shown to the run's requester, and to callers with the command state-pull for all of its stacks. "+
			"An approver reads it with %s.", diag.Slipway("runs approve", waiter).Flags("--dry-run"))
	}
	return err
}

// nextStep returns the suggested next step for a run. The stacks argument holds the runs of the individual stacks.
func nextStep(h runlog.Header, stacks []runlog.Header) diag.Text {
	command := diag.Slipway(string(h.Command))
	waiter := timeline.WaitingRun(h, stacks)
	switch w := waiter.Waiting; {
	case w.Kind() == runlog.ForApproval:
		return diag.Say("An approver can run ", diag.Slipway("runs approve", waiter.RunID), " until ", w.ApprovalUntil.Format(time.RFC3339), ".")
	case w != nil && w.Reason != "":
		return diag.Say("It waits: ", w.Advised.Of(w.Reason), ". ", diag.Slipway("runs watch", h.RunID), " follows it, ",
			diag.Slipway("cancel", h.RunID), " ends it.")
	case h.Audit != nil && h.Audit.Rollout != "" && h.Result != "" && h.Result != runlog.ResultSucceeded && len(stacks) == 0:
		return diag.Say(diag.Slipway("runs show", h.Audit.Rollout), " shows its rollout, and how to go on.")
	// The run was skipped, because a newer deploy or upload has superseded it.
	case h.Result == runlog.ResultPartial && h.Epoch == 0 && len(h.Diagnostics) > 0:
		return h.Diagnostics[0].NextText()
	case h.Status != runlog.StatusClosed:
		return diag.Say(diag.Slipway("runs watch", h.RunID), " follows it, ", diag.Slipway("cancel", h.RunID), " ends it.")
	case h.Command == runlog.CommandPlan || h.Result == runlog.ResultSucceeded:
		return diag.Text{}
	case h.Command == tasks.Approve:
		return diag.Say("Fix the cause, then approve or reject the run again.")
	case h.Result == runlog.ResultPartial:
		return diag.Say("Run ", command, " again to finish what was left behind.")
	case h.Command == runlog.CommandDeploy && h.Kind == runlog.KindDeployment && h.Waves == 0 && len(stacks) == 0:
		return diag.Say("Nothing was deployed. Fix the cause, then run ", diag.Slipway("deploy"), " again, or repeat the upload if an inbox started the run.")
	}
	return diag.Say("Run ", command, " again after you have fixed the cause. It continues from the saved state.")
}
