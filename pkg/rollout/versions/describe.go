package versions

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
)

// The values of Deployed.Status.
const (
	StatusDeployed   = "DEPLOYED"
	StatusIncomplete = "INCOMPLETE" // the version's deploy or revert is running, or has failed
	StatusUnhealthy  = "UNHEALTHY"  // the version was deployed, and then its stage failed
	StatusChanged    = "CHANGED"    // the stack was later deployed, destroyed or refactored outside a rollout
)

// Deployed says which version some stacks of an environment are at. Stacks share one Deployed if they have the same account, region,
// version history and status.
type Deployed struct {
	Environment string   `json:"environment"`
	Account     string   `json:"account"`
	Region      string   `json:"region"`
	Stacks      []string `json:"stacks"`
	// Version is the ID of the rollout that supplied the assembly.
	Version string `json:"version"`
	// Commit is the git commit of the app.
	Commit string    `json:"commit,omitempty"`
	Since  time.Time `json:"since,omitzero"`
	// Status is normally DEPLOYED. It is INCOMPLETE if the deploy is running or has failed. It is UNHEALTHY if a later step in the same stage
	// has failed. It is CHANGED if the stacks were deployed, destroyed or refactored outside a rollout.
	Status string `json:"status"`
	// Earlier are the versions that the stacks can return to, newest first.
	Earlier []string `json:"earlier"`
	// Reverted lists the versions that the stacks were reverted from. `slipway rollout revert --to` accepts these versions too.
	Reverted []string `json:"reverted,omitempty"`
}

// lineage has the versions of one app in an environment, newest first. current are the one that it runs and those before it.
type lineage struct {
	current, reverted []deployed.Source
}

// lineageOf replays the deploys and the reverts of some stacks.
func lineageOf(stacks []Observed) lineage {
	var all []deployed.Source
	for _, s := range stacks {
		all = append(all, s.History.Deploys()...)
	}
	counts := collections.Set(collections.Map(all, deployed.Source.ID))
	for id := range counts {
		counts[id] = hasRun(stacks, id)
	}
	all = slices.DeleteFunc(all, func(s deployed.Source) bool { return !counts[s.ID()] })
	slices.SortStableFunc(all, func(a, b deployed.Source) int { return a.Time.Compare(b.Time) })

	var l lineage
	returnedTo := map[string]string{}
	for _, s := range all {
		switch _, replayed := returnedTo[s.ID()]; {
		case s.Revert == nil:
			l.push(s)
		case !replayed:
			l.revert(s.Revert.Undoes, cmp.Or(returnedTo[s.Revert.To], s.Revert.To))
			returnedTo[s.ID()] = l.newest().ID()
		}
	}
	return l
}

// hasRun reports whether a deploy has changed one of an environment's stacks, or else has reached all of them.
func hasRun(stacks []Observed, id string) bool {
	everywhere := true
	for _, s := range stacks {
		h := s.History
		if (h.Partly != nil && h.Partly.ID() == id) || slices.ContainsFunc(h.Versions, func(v deployed.Version) bool { return v.ID() == id }) {
			return true
		}
		everywhere = everywhere && (h.Index(id) >= 0 || h.ETag == "")
	}
	return everywhere
}

func hasID(id string) func(deployed.Source) bool {
	return func(s deployed.Source) bool { return s.ID() == id }
}

func (l *lineage) newest() deployed.Source {
	if len(l.current) == 0 {
		return deployed.Source{}
	}
	return l.current[0]
}

func (l *lineage) push(s deployed.Source) {
	l.current = slices.Insert(slices.DeleteFunc(l.current, hasID(s.ID())), 0, s)
	l.reverted = slices.DeleteFunc(l.reverted, hasID(s.ID()))
}

func (l *lineage) revert(undoes, to string) {
	if at := slices.IndexFunc(l.reverted, hasID(to)); at >= 0 {
		l.push(l.reverted[at])
		return
	}

	left := max(slices.IndexFunc(l.current, hasID(to)), slices.IndexFunc(l.current, hasID(undoes))+1)
	l.reverted = slices.Concat(l.current[:left], l.reverted)
	l.current = l.current[left:]
}

// HasLeft reports whether the stacks of an environment have been reverted from a version.
func HasLeft(stacks []Observed, version string) bool {
	return slices.ContainsFunc(lineageOf(stacks).reverted, hasID(version))
}

// Describe summarizes the versions of stacks for display. It omits the stacks that no rollout has changed.
func Describe(all []Observed) []Deployed {
	byEnvironment := map[string][]Observed{}
	for _, s := range all {
		byEnvironment[s.Environment()] = append(byEnvironment[s.Environment()], s)
	}

	lineages := map[string]lineage{}
	for _, rest := range byEnvironment {
		for len(rest) > 0 {
			var app []Observed
			app, rest = splitByApp(rest)
			l := lineageOf(app)
			for _, s := range app {
				lineages[s.Stack.String()] = l
			}
		}
	}

	out := []Deployed{}
	index := map[string]int{}
	for _, s := range all {
		d := s.describe(lineages[s.Stack.String()])
		if d.Version == "" {
			continue
		}

		key := fmt.Sprint(d.Environment, "/", d.Account, "/", d.Region, "/", d.Version, "/", d.Status, d.Earlier, d.Reverted)
		if _, known := index[key]; !known {
			index[key] = len(out)
			out = append(out, d)
		}
		out[index[key]].Stacks = append(out[index[key]].Stacks, s.Stack.Name)
	}
	slices.SortStableFunc(out, func(a, b Deployed) int { return cmp.Compare(a.Environment, b.Environment) })
	return out
}

func (o Observed) describe(l lineage) Deployed {
	h := o.History
	source, byRollout := o.lastOfRollout(l)
	d := Deployed{
		Environment: o.Environment(), Account: o.Stack.Account, Region: o.Stack.Region,
		Version: source.Supplier(), Commit: source.Commit, Since: source.Time, Status: StatusDeployed, Earlier: []string{},
	}

	switch {
	case h.ETag == "", h.Unrecorded, !byRollout, h.Partly == nil && h.StateETag != h.ETag:
		d.Status = StatusChanged
	case h.Partly != nil:
		d.Status = StatusIncomplete
		d.Since = time.Time{}
	case o.isUnhealthy(d.Version):
		d.Status = StatusUnhealthy
	}

	// The stack can't return to a time before its oldest version.
	isKept := func(s deployed.Source) bool {
		return len(h.Versions) > 0 && s.ID() != d.Version && !s.Time.Before(h.Versions[len(h.Versions)-1].Time)
	}
	for _, s := range l.current[slices.IndexFunc(l.current, hasID(d.Version))+1:] {
		if isKept(s) {
			d.Earlier = append(d.Earlier, s.ID())
		}
	}
	for _, s := range l.reverted {
		if isKept(s) {
			d.Reverted = append(d.Reverted, s.ID())
		}
	}
	return d
}

// lastOfRollout returns the last deploy of a rollout or revert that the stack has had. isLast is false if a plain deploy has followed.
func (o Observed) lastOfRollout(l lineage) (_ deployed.Source, isLast bool) {
	h := o.History
	counts := func(s deployed.Source) bool { return s.Rollout != "" || s.Revert != nil }
	last := cmp.Or(h.Partly, h.Has)
	if last != nil && counts(*last) {
		// The rollout that has only repeated this stack may have been reverted, or may have stopped before it has changed any.
		repeats := h.Partly == nil && len(h.Versions) > 0 && h.Versions[0].ID() != last.ID()
		if repeats && last.Revert == nil && !slices.ContainsFunc(l.current, hasID(last.ID())) {
			return l.newest(), true
		}
		return *last, true
	}

	deploys := h.Deploys()
	if at := slices.IndexFunc(deploys, counts); at >= 0 {
		return deploys[at], false
	}
	return deployed.Source{}, false
}
