package command

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func handoverAllFlag(cmd *cobra.Command, in *tasks.HandoverInput) {
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.BoolVar(&in.All, "all", false, "all stacks of the app")
	})
}

// handOver migrates or exports the selected stacks, and never their dependencies. t and question are those for a single stack.
func handOver(ctx context.Context, inv *invocation, f ownershipFlags, args []string, t taskCall, question string) (err error) {
	in := t.input.(tasks.HandoverInput)
	forOne := in.Abort || in.Name != ""
	notForSeveral := usage("--abort and --cfn-stack-name are for one stack at a time", "Name only that stack.")
	if forOne && in.All {
		return notForSeveral
	}

	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)

	d, err := b.desired(ctx, args, f.app, selectionFlags{All: in.All, Exclusively: true, oneStack: forOne, stages: assembly.OneStage}, f.values)
	switch {
	case err != nil:
		return err
	case len(d.stacks) == 1 && !in.All:
		return changeState(ctx, b, t.on(d), f.task, question, d.printEdits)
	case forOne:
		return notForSeveral
	}
	in.All = true
	return handOverSeveral(ctx, b, d, f, t.command, in)
}

// handOverSeveral hands over each stack in a run of its own. It checks all stacks before it changes one. The run of a stack that was handed
// over earlier changes nothing, so the command can be repeated.
func handOverSeveral(ctx context.Context, b *backend, d desired, f ownershipFlags, command runlog.Command, in tasks.HandoverInput) error {
	d.stacks = assembly.SourcesFirst(b.selector.WithoutEmpty(d.stacks), func(s *assembly.Stack) addrs.StackRef { return locate.TargetOf(s, b.selector.Home) })
	h := appHandover{backend: b, in: in, call: taskCall{command: command, changes: !f.task.DryRun}.on(d), manager: "CloudFormation"}
	h.call.options.WaitForLock = int(f.task.given.LockTimeout.Seconds())
	question := "Migrate these to CloudFormation?"
	if command == tasks.Migrate {
		slices.Reverse(d.stacks)
		h.manager = "Slipway"
		question = "Migrate these, and delete their stacks in CloudFormation?"
	}
	out, due, err := h.check(ctx, d.stacks)
	if err != nil {
		return err
	}
	if out.stops() {
		b.Streams.Notice("Nothing was changed.")
		return out.end(b.Streams, f.task.JSON)
	}
	if command == tasks.Migrate && len(d.stacks) > 0 && out.absent() == len(d.stacks) {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: codes.StackNotFound, Summary: "neither CloudFormation nor Slipway has any of the selected stacks",
			Next: "Check --region and --profile.",
		}}
	}
	w := b.Streams.Out
	if f.task.JSON {
		w = b.Streams.Err
	}
	if !d.printEdits(w, *out.Report) || f.task.DryRun {
		b.Streams.Notice("Nothing was changed.")
		return out.end(b.Streams, f.task.JSON)
	}
	if f.task.Yes {
		// Only the dry runs know which consumers are selected.
		b.Streams.Diagnostics(slices.DeleteFunc(out.Header.Diagnostics, func(d diag.Diagnostic) bool { return d.Code != codes.ExportInUse }))
	} else {
		b.Streams.Diagnostics(out.Header.Diagnostics)
		if err := confirm(ctx, b.Streams, question); err != nil {
			return err
		}
	}
	if out, err = h.execute(ctx, due); err != nil {
		return err
	}
	return out.end(b.Streams, f.task.JSON)
}

// appHandover is the migration or export of several stacks. manager is the tool that gets them.
type appHandover struct {
	*backend
	call    taskCall
	in      tasks.HandoverInput
	manager string
}

// edits is the outcome of several runs.
type edits struct{ taskOutcome[tasks.EditReport] }

func (e *edits) stops() bool { return e.interrupted || e.Header.Result == runlog.ResultFailed }

// absent counts the stacks that neither tool has deployed.
func (e *edits) absent() (n int) {
	for _, d := range e.Header.Diagnostics {
		if d.Code == codes.StackNotFound {
			n++
		}
	}
	return n
}

func (e *edits) add(next taskOutcome[tasks.EditReport]) {
	found := slices.Concat(e.Header.Diagnostics, headerDiagnostics(next.Header))
	if !e.stops() {
		e.Header = next.Header
	}
	e.Header.Diagnostics = found
	e.dryRun = next.dryRun
	e.interrupted = e.interrupted || next.interrupted
	if e.Report == nil {
		e.Report = &tasks.EditReport{Edits: []tasks.Edit{}}
	}
	if next.Report != nil {
		e.Report.Edits = append(e.Report.Edits, next.Report.Edits...)
	}
}

// check makes a dry run for each stack, and returns the calls that carry them out.
func (h appHandover) check(ctx context.Context, stacks []*assembly.Stack) (all edits, due []handoverCall, err error) {
	names := collections.Map(stacks, func(s *assembly.Stack) string { return s.Name })
	dryRuns := make([]handoverCall, len(stacks))
	for i, s := range stacks {
		assumed := h.in
		assumed.After = names[:i]

		t := h.call
		t.stacks = []*assembly.Stack{s}
		t.parameters = map[string]map[string]string{s.ID: t.parameters[s.ID]}
		t.input = assumed
		t.dryRun = true
		dryRuns[i].taskCall = t
		if i > 0 && t.command != tasks.Migrate {
			dryRuns[i].after = []int{i - 1} // An export takes one stack at a time.
		}
	}

	ended := h.runAll(ctx, dryRuns, func(r handoverResult) bool { return r.err == nil && !r.interrupted })
	for _, r := range ended {
		all.add(r.taskOutcome)
		err = cmp.Or(err, r.err)
	}
	if err != nil || all.stops() {
		return all, nil, err
	}

	predecessors := h.predecessors(stacks, ended)
	for i, c := range dryRuns {
		c.input = h.in
		c.dryRun = false
		c.seen = ended[i].seen
		c.after = append(c.after, predecessors[i]...)
		due = append(due, c)
	}
	return all, due, nil
}

// predecessors returns for each stack the indexes of the earlier ones that use it. The app shows most of those, and the dry runs have found
// the stacks that import from it in CloudFormation.
func (h appHandover) predecessors(stacks []*assembly.Stack, dryRuns []handoverResult) [][]int {
	place := func(s *assembly.Stack) addrs.StackRef { return locate.TargetOf(s, h.selector.Home) }
	links := collections.Set(assembly.Links(stacks, place))

	all := make([][]int, len(stacks))
	for i, source := range stacks {
		for k, reader := range stacks[:i] {
			if links[assembly.Link{Reader: place(reader), Source: place(source)}] || slices.Contains(dryRuns[i].Report.After, reader.Name) {
				all[i] = append(all[i], k)
			}
		}
	}
	return all
}

// execute hands over the stacks. After a failure it begins no further one, and waits for those that have begun.
func (h appHandover) execute(ctx context.Context, due []handoverCall) (all edits, err error) {
	ended := h.runAll(ctx, due, func(r handoverResult) bool {
		if !r.stops() && len(r.Report.Edits) > 0 {
			h.Streams.Notice("%s now manages %s.", h.manager, subject(r.stacks))
		}
		return !r.stops()
	})

	for _, r := range ended {
		all.add(r.taskOutcome)
		err = cmp.Or(err, r.err)
		if !r.stops() {
			continue
		}

		advice := "Run it again to continue from there."
		if r.Report != nil && slices.ContainsFunc(r.Report.Edits, func(e tasks.Edit) bool { return e.Action == tasks.Aborted }) {
			advice = "That stack was rolled back. Resolve the error before you run the command again."
		}
		h.Streams.Notice("The command has stopped at %s. %s", subject(r.stacks), advice)
	}
	return all, err
}
