package board

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
)

// defaultColumn has the stacks that are neither in an environment nor in a Stage.
const defaultColumn = "default"

// column is an environment of an app.
type column struct {
	name string
	// stacks has those that the caller may see, also if a rollout has not deployed them yet.
	stacks   []addrs.StackRef
	deployed []deployed.Stack
}

// columnOf returns the name of a stack's column.
func (r *reader) columnOf(s deployed.Stack) string {
	record := cmp.Or(s.Record, &deployed.Record{})
	unconfirmed, _ := r.unconfirmed(s)
	return cmp.Or(r.newest[s.StackRef].environment, record.Environment, unconfirmed.Target.Environment, record.Stage, defaultColumn)
}

// columns returns the environments of an app's deployed stacks, of its open rollouts and of its newest one.
func (r *reader) columns(a *app) []*column {
	var list []*column
	named := func(name string) *column {
		i := slices.IndexFunc(list, func(c *column) bool { return c.name == name })
		if i < 0 {
			i = len(list)
			list = append(list, &column{name: name})
		}
		return list[i]
	}

	for _, s := range a.stacks {
		c := named(r.columnOf(s))
		c.stacks = append(c.stacks, s.StackRef)
		c.deployed = append(c.deployed, s)
	}

	newest := true
	for _, f := range slices.Backward(a.rollouts) {
		if f.isRevert() || (!newest && f.summary.Over()) {
			continue
		}
		newest = false

		for _, e := range f.visible {
			c := named(e.Name)
			c.stacks = append(c.stacks, e.Stacks...)
		}
		if f.Environments == nil {
			for _, name := range f.environmentsOfSteps() {
				named(name)
			}
		}
	}

	order := flowOrder(a)
	position := func(c *column) int {
		if i := slices.Index(order, c.name); i >= 0 {
			return i
		}
		return len(order)
	}
	slices.SortFunc(list, func(x, y *column) int {
		return cmp.Or(cmp.Compare(position(x), position(y)), cmp.Compare(strings.ToLower(x.name), strings.ToLower(y.name)), cmp.Compare(x.name, y.name))
	})
	return list
}

// flowOrder returns the environments of all of an app's flows. A newer flow decides only the order of its own environments, so one that
// has only production leaves that last.
func flowOrder(a *app) (order []string) {
	for _, e := range slices.Backward(a.entries) {
		if e.isRevert() {
			continue
		}

		var flow []string
		for _, environment := range e.Environments {
			flow = append(flow, environment.Name)
		}
		if i := slices.IndexFunc(a.rollouts, func(f followed) bool { return f.entry == e }); i >= 0 && flow == nil {
			flow = a.rollouts[i].environmentsOfSteps()
		}
		order = mergeOrder(order, flow)
	}
	return order
}

// mergeOrder rearranges those names of order that flow has too, and inserts each other name of flow before its successor. Neither list has
// a name twice.
func mergeOrder(order, flow []string) []string {
	known := slices.DeleteFunc(slices.Clone(flow), func(name string) bool { return !slices.Contains(order, name) })
	for i, name := range order {
		if slices.Contains(flow, name) {
			order[i] = known[0]
			known = known[1:]
		}
	}

	successor := len(order)
	for _, name := range slices.Backward(flow) {
		if i := slices.Index(order, name); i >= 0 {
			successor = i
		} else {
			order = slices.Insert(order, successor, name)
		}
	}
	return order
}

// environmentsOfSteps returns a rollout's environments in order. Release 0.10.0 has recorded them only in the steps.
func (f followed) environmentsOfSteps() (names []string) {
	for _, step := range f.steps() {
		for _, name := range environmentsOf(step.Environment) {
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// environmentsOf splits the environments of an element of eventlog.Event.Steps.
func environmentsOf(joined string) []string {
	if joined == "" {
		return nil
	}
	return strings.Split(joined, ", ")
}
