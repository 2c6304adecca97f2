package versions

import (
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// A version is recorded before its deploy is approved or begins. If the rollout is then rejected, cancelled or rolled back, the
// environment still runs the version before it.

// SkipUntouched returns the stacks of one app in an environment without the newest versions that have touched none of them, and the IDs of
// those versions. It leaves out a stack that has no other version.
func SkipUntouched(stacks []Observed) (rest []Observed, skipped []string) {
	rest = slices.Clone(stacks)
	for len(rest) > 0 {
		latest := Latest(rest)
		touched := slices.ContainsFunc(rest, func(s Observed) bool { return s.Index(latest) == 0 && !s.untouched() })
		// A version without changes that every stack has received is the one that the environment runs.
		everywhere := !slices.ContainsFunc(rest, func(s Observed) bool { return s.Index(latest) != 0 || !s.Versions[0].Complete() })
		if touched || everywhere {
			break
		}

		skipped = append(skipped, latest)
		for i, s := range rest {
			if s.Index(latest) == 0 {
				rest[i] = s.withoutNewest()
			}
		}
		rest = slices.DeleteFunc(rest, func(s Observed) bool { return len(s.Versions) == 0 })
	}
	return rest, skipped
}

// UndoSkipping returns the deployments that undo the latest change of stacks. Its arguments are the results of SkipUntouched.
//
// If a plain deploy has overwritten a version, they return to that version. Otherwise they revert the latest version. A user who has just
// seen a skipped version fail may expect the latest one to stay, so each deployment then gets a caution that names the versions.
func UndoSkipping(stacks []Observed, skipped []string) []spec.Return {
	if returns := undoPlainDeploys(stacks); len(returns) > 0 {
		return returns
	}

	from := Latest(stacks)
	returns, _ := Undo(stacks, from)
	for i := range returns {
		r := &returns[i]
		for _, id := range skipped {
			r.Cautions = append(r.Cautions,
				fmt.Sprintf("Version %s has left %s unchanged, so the revert skips it, and replaces version %s with version %s", id, r.Environment, from, r.To))
		}
	}
	return returns
}

// StillAt reports whether no version after the given one has touched a stack. If so, it returns the stack without those versions.
func StillAt(s Observed, version string) (Observed, bool) {
	for s.Index(version) > 0 && s.untouched() {
		s = s.withoutNewest()
	}
	return s, s.Index(version) == 0
}

// untouched reports whether the stack is as the version before its newest one has left it.
func (o Observed) untouched() bool {
	v := o.Versions[0]
	switch {
	case v.Displaced:
		return false
	case v.Complete():
		return o.Repeats() != ""
	}
	return v.Untouched || v.Before == o.Content
}

// withoutNewest returns the stack without its newest version. The one before it inherits what that version has learned about the stack.
func (o Observed) withoutNewest() Observed {
	newest := o.Versions[0]
	o.Changed = o.Changed || newest.Overwrote
	o.Versions = slices.Clone(o.Versions[1:])
	if len(o.Versions) > 0 && newest.Left {
		o.Versions[0].Left = true
	}
	return o
}

// halfDeployed reports whether a deploy or a revert has left the stack between two versions. content is the digest of its current state.
func (r *Record) halfDeployed(content string) bool {
	if len(r.Versions) == 0 {
		return false
	}
	v := r.Versions[0]
	changed := !v.Untouched && v.Before != content
	return r.Reverting || (!v.Complete() && (v.Displaced || changed))
}

// asListed returns the stacks of all apps and environments with the versions that they run, in their original order.
func asListed(all []Observed) []Observed {
	byEnvironment := map[string][]Observed{}
	for _, s := range all {
		if len(s.Versions) > 0 {
			environment := s.Versions[0].Target.Environment
			byEnvironment[environment] = append(byEnvironment[environment], s)
		}
	}

	current := map[string]Observed{}
	for _, rest := range byEnvironment {
		for len(rest) > 0 {
			var app []Observed
			app, rest = splitByApp(rest)
			app, _ = SkipUntouched(app)
			for _, s := range app {
				if s.Versions[0].LeftNothing() { // The version has changed only other stacks.
					s = s.withoutNewest()
				}
				current[s.Stack.String()] = s
			}
		}
	}

	var listed []Observed
	for _, s := range all {
		running := current[s.Stack.String()]
		if len(running.Versions) > 0 {
			listed = append(listed, running)
		}
	}
	return listed
}
