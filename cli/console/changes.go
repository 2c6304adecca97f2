package console

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/mode/runchanges"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// runDiff is what a run and the runs below it have changed.
type runDiff struct {
	Changes []pastChange `json:"changes"`
	// Note says why there are no changes, or why some lack their values.
	Note string `json:"note,omitempty"`
}

// pastChange is a change of a run. Its Stack is empty if that is the run's own.
type pastChange struct {
	change
	// Key is "{run}/{operation}". It is empty for an output and for a move of a deploy, which have no operation.
	Key string `json:"key,omitempty"`
	// Effect is empty if the change was applied.
	Effect runchanges.Effect `json:"effect,omitempty"`

	// formerName is the Name that a moved resource had.
	formerName string
}

const (
	planWithheld  = "Some values are not shown. The run's plan has expired, or you neither requested it nor have state-pull in your admission rule."
	driftWithheld = "The values are not shown. Only the caller who ran the check sees them, and only until its report expires."
)

// diff returns the redacted changes of a run.
func (s *Server) diff(ctx context.Context, r *http.Request) (any, error) {
	w, release, err := s.watch(ctx, r.PathValue("id"))
	defer release()
	if err != nil {
		return nil, err
	}

	list := changeList{log: s.history, timeline: w.Timeline, root: w.root}
	if list.values, err = runchanges.Read(ctx, s.plane, w.Runs, w.changes); err != nil {
		return nil, err
	}
	if isCheck(w.Runs[0].Command) {
		list.report = s.driftReport(ctx, w.root)
	}
	return list.read(ctx)
}

// changeList builds a runDiff. Without values and a report, that has only names.
type changeList struct {
	log      timeline.Log
	timeline *timeline.Timeline
	// root is the header of the timeline's deployment.
	root   runlog.Header
	values runchanges.Values
	report driftReport

	out     runDiff
	names   *constructnames.Index
	stacks  *addrs.Set
	effects runchanges.Effects
	// at has the index in out.Changes of each operation.
	at map[resourceKey]int
}

// resourceKey names a resource, or an operation of a stack.
type resourceKey struct {
	stack addrs.StackRef
	id    string
}

func (l *changeList) read(ctx context.Context) (runDiff, error) {
	runs := l.timeline.Runs
	l.out.Changes = []pastChange{}
	l.at = map[resourceKey]int{}
	l.effects = runchanges.NewEffects(l.log, runs...)
	l.stacks = l.timeline.Stacks()
	l.names = &constructnames.Index{}
	// The run that rolls a nested stack back is no change of its own. The effects show what it has done.
	reverting := map[string]bool{}
	for _, run := range runs {
		for _, op := range run.Ops {
			l.names.Add(run.Stack, op.LogicalID, op.Origin) // A value may come from another stack of the deployment.
			if reverting[run.RunID] || (op.Role().Undo && run.Command != runlog.CommandRollback) {
				reverting[op.Child] = true
			}
		}
	}

	if err := l.addMoves(ctx); err != nil {
		return runDiff{}, err
	}
	for _, run := range runs {
		if run.Kind != runlog.KindStack || reverting[run.RunID] {
			continue
		}
		if err := cmp.Or(l.addOperations(ctx, run), l.addOutputs(ctx, run)); err != nil {
			return runDiff{}, err
		}
		l.addDrift(run)
		if l.values.Lacks(run) {
			l.out.Note = planWithheld
		}
	}

	if len(l.out.Changes) == 0 {
		l.out.Note = whyNoChanges(runs[0])
	}
	return l.out, nil
}

func whyNoChanges(run *timeline.Run) string {
	counted := run.Counts != runlog.Counts{Unchanged: run.Counts.Unchanged}
	switch {
	case run.Result == "":
		return "The run has not changed anything yet."
	case counted:
		return "The run's changes are not recorded, or its events have expired."
	}
	return "The run changed nothing."
}

// title returns the name of a stack, or "" for the timeline's own.
func (l *changeList) title(stack addrs.StackRef) string {
	if stack == l.timeline.Runs[0].Stack {
		return ""
	}
	return l.names.Title(l.stacks.Label(stack))
}

// addMoves adds the moves from and to the timeline's stacks. Those of a deploy are among the events of its deployment.
func (l *changeList) addMoves(ctx context.Context) error {
	top := l.timeline.Runs[0]
	runs := l.timeline.Runs
	if top.RunID != top.Root && runchanges.HasMoves(l.root) {
		root, err := timeline.Alone(ctx, l.log, l.root)
		if err != nil {
			return err
		}
		runs = append([]*timeline.Run{root}, runs...)
	}

	seen := map[[2]resourceKey]bool{}
	for _, run := range runs {
		for _, e := range run.Moves {
			from := runlog.StackOf(e)
			to := runlog.StackOf(e)
			from.Name, to.Name = e.Move.From.Stack, e.Move.To.Stack
			key := [2]resourceKey{{from, e.Move.From.LogicalID}, {to, e.Move.To.LogicalID}}
			concerns := top.Stack.Name == "" || isWithin(from, top.Stack) || isWithin(to, top.Stack)
			if seen[key] || !concerns {
				continue
			}
			seen[key] = true

			shown := cmp.Or(top.Stack, to)
			former := runchanges.NameOf(e.Move.From, shown.Name)
			l.out.Changes = append(l.out.Changes, pastChange{formerName: former, change: change{
				Stack: l.title(shown), Name: runchanges.NameOf(e.Move.To, shown.Name), Type: e.ResourceType, Action: tasks.Moved,
				LogicalID: e.Move.To.LogicalID, Notes: []string{"from " + former},
			}})
		}
	}
	return nil
}

func (l *changeList) addOperations(ctx context.Context, run *timeline.Run) error {
	options := fullValues
	options.Names = l.names
	stored := planview.Properties(l.values[run.RunID].Changes, options)

	for _, op := range runchanges.Changes(run) {
		// A second run of a nested stack performs its cleanup, after the parent has succeeded.
		_, replaced := l.at[resourceKey{run.Stack, op.LogicalID}]
		if runchanges.IsMove(run, op) || (replaced && op.ID == operation.OldID(op.LogicalID)) {
			continue
		}

		effect, err := l.effects.Of(ctx, run, op)
		if err != nil {
			return err
		}
		c := pastChange{
			change: change{Stack: l.title(run.Stack), Name: op.Name, Type: op.Type, Action: string(op.Action), LogicalID: op.LogicalID},
			Key:    run.RunID + "/" + op.ID, Effect: unlessApplied(effect),
		}
		if op.Role().Old {
			c.Notes = []string{"an old resource"}
		} else {
			c.Properties = propertiesOf(op, stored[op.LogicalID])
		}
		if runchanges.ResolvesDrift(op) {
			l.addDriftValues(&c.change, run.Stack)
		}

		key := resourceKey{run.Stack, op.ID}
		if i, planned := l.at[key]; planned && l.out.Changes[i].Effect == runchanges.Skipped {
			l.out.Changes[i] = c
			continue
		}
		l.at[key] = len(l.out.Changes)
		l.out.Changes = append(l.out.Changes, c)
	}
	return nil
}

func unlessApplied(e runchanges.Effect) runchanges.Effect {
	if e == runchanges.Applied {
		return ""
	}
	return e
}

// propertiesOf returns the stored differences of an operation, and the names of the properties that have none.
func propertiesOf(op *timeline.Op, stored []planview.Property) []difference {
	list := collections.Map(stored, differenceOf)
	for _, name := range runchanges.PropertiesOf(op) {
		inTemplate := slices.Contains(op.Properties, name)
		isStored := slices.ContainsFunc(list, func(d difference) bool { return topLevel(d.Path) == name })
		switch {
		case isStored || (inTemplate && len(stored) > 0):
		case inTemplate || runchanges.ResolvesDrift(op):
			list = append(list, difference{Path: name})
		default:
			list = append(list, difference{Path: name, Note: diff.ChangedOutside})
		}
	}
	return list
}

// addDriftValues gives a change the name and the values that the report of its check has. A revert leads from the live value to the
// expected one.
func (l *changeList) addDriftValues(c *change, stack addrs.StackRef) {
	reported := l.report[resourceKey{stack, c.LogicalID}]
	c.Name = cmp.Or(reported.name, c.Name)
	if len(reported.differences) == 0 {
		if len(c.Properties) > 0 {
			l.out.Note = driftWithheld
		}
		return
	}

	c.Properties = collections.Map(reported.differences, func(d difference) difference {
		if c.Action == "revert" {
			d.Old, d.New = d.New, d.Old
		}
		return d
	})
}

// addDrift adds what a run of `slipway drift` has found.
func (l *changeList) addDrift(run *timeline.Run) {
	for _, op := range driftedOps(run) {
		c := change{
			Stack: l.title(run.Stack), Name: op.Name, Type: op.Type, Action: string(op.Action), LogicalID: op.LogicalID,
			Properties: collections.Map(op.Properties, func(name string) difference { return difference{Path: name} }),
		}
		l.addDriftValues(&c, run.Stack)
		l.out.Changes = append(l.out.Changes, pastChange{change: c, Key: run.RunID + "/" + op.ID})
	}
}

func (l *changeList) addOutputs(ctx context.Context, run *timeline.Run) error {
	if len(run.Outputs) == 0 {
		return nil
	}
	effect, err := l.effects.OfOutputs(ctx, run)
	if err != nil {
		return err
	}

	stored := l.values.OutputsOf(run)
	changes := collections.Map(stored, func(o diff.OutputChange) change { return outputChange(l.title(run.Stack), o) })
	if len(stored) == 0 {
		for _, name := range collections.SortUnique(slices.Clone(run.Outputs)) {
			changes = append(changes, change{Stack: l.title(run.Stack), Name: name, Type: "output", Action: "change"})
		}
	}
	for _, c := range changes {
		l.out.Changes = append(l.out.Changes, pastChange{change: c, Effect: unlessApplied(effect)})
	}
	return nil
}

// isWithin reports whether a stack is another one, or is nested in it.
func isWithin(stack, outer addrs.StackRef) bool {
	return stack.Account == outer.Account && stack.Region == outer.Region && strings.HasPrefix(stack.Name+"~", outer.Name+"~")
}

// topLevel returns the name of the top-level property in a path.
func topLevel(path string) string {
	return path[:strings.IndexAny(path+".", ".[")]
}
