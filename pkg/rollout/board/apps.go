package board

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
)

// app has the versions and the rollouts that are connected by the stacks that the caller may see.
type app struct {
	deployed []versions.Deployed
	// entries are those of the app's rollouts, newest first.
	entries []eventlog.Entry
	// rollouts are those whose events have been read, oldest first.
	rollouts []followed
}

// groups is a disjoint-set forest. Its elements are stacks and the IDs of rollouts.
type groups map[string]string

func (g groups) root(element string) string {
	parent, has := g[element]
	if !has {
		return element
	}
	g[element] = g.root(parent)
	return g[element]
}

func (g groups) join(element string, others ...string) {
	root := g.root(element)
	for _, other := range others {
		if theirs := g.root(other); theirs != root {
			g[theirs] = root
		}
	}
}

func stacksOf(d versions.Deployed) []addrs.StackRef {
	return collections.Map(d.Stacks, func(name string) addrs.StackRef {
		return addrs.StackRef{Account: d.Account, Region: d.Region, Name: name}
	})
}

// visible returns an environment's stacks that the caller may see.
func (r *reader) visible(e eventlog.Environment) []addrs.StackRef {
	return slices.DeleteFunc(slices.Clone(e.Stacks), func(s addrs.StackRef) bool { return !r.Sees(s) })
}

// apps groups the versions and the rollouts. An entry without stacks, as release 0.10.0 wrote it, belongs to the app that has its version.
func (r *reader) apps(entries []eventlog.Entry) []*app {
	g := groups{}
	var known []string
	for _, d := range r.Versions {
		g.join(d.Version, slices.Concat(d.Earlier, d.Reverted, collections.Map(stacksOf(d), addrs.StackRef.String))...)
		known = append(known, d.Version)
	}
	for _, e := range entries {
		g.join(cmp.Or(e.Version, e.ID), e.ID)
		for _, environment := range r.entries[e.ID].Environments {
			for _, stack := range r.visible(environment) {
				g.join(stack.String(), e.ID)
				known = append(known, e.ID)
			}
		}
	}

	var apps []*app
	byRoot := map[string]*app{}
	for _, id := range known {
		if root := g.root(id); byRoot[root] == nil {
			byRoot[root] = &app{}
			apps = append(apps, byRoot[root])
		}
	}

	for _, d := range r.Versions {
		a := byRoot[g.root(d.Version)]
		a.deployed = append(a.deployed, d)
	}
	for _, e := range entries {
		if a := byRoot[g.root(e.ID)]; a != nil {
			a.entries = append(a.entries, r.entries[e.ID].Entry)
		}
	}
	return apps
}

// environments returns the columns of an app, with the stacks that the caller may see. Those of its newest flow come first.
func (r *reader) environments(a *app) []eventlog.Environment {
	var list []eventlog.Environment
	add := func(name string, stacks []addrs.StackRef) {
		i := slices.IndexFunc(list, func(e eventlog.Environment) bool { return e.Name == name })
		if i < 0 {
			i = len(list)
			list = append(list, eventlog.Environment{Name: name})
		}
		list[i].Stacks = append(list[i].Stacks, stacks...)
	}

	newest := true
	for _, f := range slices.Backward(a.rollouts) {
		if isRevert(f.Entry) || (!newest && f.summary.Over()) {
			continue
		}
		newest = false

		for _, e := range f.Environments {
			if stacks := r.visible(e); len(stacks) > 0 {
				add(e.Name, stacks)
			}
		}
		if f.Environments == nil {
			for _, step := range f.steps() {
				for _, name := range environmentsOf(step.Environment) {
					add(name, nil)
				}
			}
		}
	}

	for _, d := range a.deployed {
		add(d.Environment, stacksOf(d))
	}
	return list
}

// environmentsOf splits the environments of an element of eventlog.Event.Steps.
func environmentsOf(joined string) []string {
	if joined == "" {
		return nil
	}
	return strings.Split(joined, ", ")
}
