package board

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
)

// app has the stacks and the rollouts of one row.
type app struct {
	stacks []deployed.Stack
	// entries are those of the app's rollouts, newest first.
	entries []*entry
	// rollouts are those whose events have been read, oldest first.
	rollouts []followed
}

// member is a stack or a rollout.
type member struct {
	stack   addrs.StackRef
	rollout string
}

// groups is a disjoint-set forest.
type groups map[member]member

func (g groups) root(m member) member {
	parent, has := g[m]
	if !has {
		return m
	}

	root := g.root(parent)
	if root != parent {
		g[m] = root
	}
	return root
}

// join ignores a zero b.
func (g groups) join(a, b member) {
	if b == (member{}) {
		return
	}
	if ours, theirs := g.root(a), g.root(b); ours != theirs {
		g[theirs] = ours
	}
}

// apps groups the stacks and the rollouts. Stacks are one app if they come from one assembly or run one version, or if a current rollout
// has them. Two apps that have once shared a stack therefore part when both have been rolled out again.
func (r *reader) apps() []*app {
	g := groups{}
	present := map[addrs.StackRef]bool{}
	for _, s := range r.Stacks {
		present[s.StackRef] = true
		r.joinSources(g, s)
	}

	var current []*entry
	for _, e := range r.entries {
		joinCopies(g, e)
		if r.isCurrent(e, present) {
			current = append(current, e)
			for _, stack := range e.stacks {
				g.join(member{stack: stack}, member{rollout: e.ID})
			}
		}
	}

	var apps []*app
	byRoot := map[member]*app{}
	appOf := func(m member) *app {
		root := g.root(m)
		if byRoot[root] == nil {
			byRoot[root] = &app{}
			apps = append(apps, byRoot[root])
		}
		return byRoot[root]
	}
	for _, s := range r.Stacks {
		a := appOf(member{stack: s.StackRef})
		a.stacks = append(a.stacks, s)
	}
	for _, e := range current {
		appOf(member{rollout: e.ID})
	}

	for _, e := range r.entries {
		// An entry without stacks, as release 0.10.0 wrote it, belongs to the app that has its version.
		candidates := []member{{rollout: e.ID}, {rollout: e.Version}}
		for _, stack := range e.stacks {
			candidates = append(candidates, member{stack: stack})
		}
		if i := slices.IndexFunc(candidates, func(m member) bool { return byRoot[g.root(m)] != nil }); i >= 0 {
			a := appOf(candidates[i])
			a.entries = append(a.entries, e)
		}
	}
	return apps
}

// joinSources joins a stack with its assembly and its version.
func (r *reader) joinSources(g groups, s deployed.Stack) {
	stack := member{stack: s.StackRef}
	if s.Record != nil {
		g.join(stack, member{stack: s.Record.App})
	}
	if has := s.Has(); has != nil {
		g.join(stack, member{rollout: has.Version})
	}

	if record := r.Versions[s.StackRef]; record != nil {
		for _, v := range record.All() {
			g.join(stack, member{rollout: v.ID})
		}
	}
}

// joinCopies joins the stacks of one name in a rollout's environments. They stay one app if later flows have only one of the environments.
func joinCopies(g groups, e *entry) {
	first := map[string]addrs.StackRef{}
	for _, stack := range e.stacks {
		g.join(member{stack: stack}, member{stack: first[stack.Name]})
		first[stack.Name] = stack
	}
}

// isCurrent reports whether a rollout says which stacks belong together. It does while it is open, or is the newest one of a stack that is
// deployed, or of all its stacks.
func (r *reader) isCurrent(e *entry, present map[addrs.StackRef]bool) bool {
	ofAll := len(e.stacks) > 0
	for _, stack := range e.stacks {
		newest := r.newest[stack].rollout == e
		if r.open[e.ID] || (newest && present[stack]) {
			return true
		}
		ofAll = ofAll && newest
	}
	return ofAll
}
