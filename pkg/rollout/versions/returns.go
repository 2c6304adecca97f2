package versions

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// InEnvironment returns the stacks of one app in an environment. Stacks belong to the same app if their records have the same App field or
// share a version. If several apps have an environment with that name, only those with a covered stack count. If that leaves several,
// the stack argument must be the name of a stack in the desired app. The error is diag.Diagnostics.
func InEnvironment(all []Observed, environment, stack string, covered func(addrs.StackRef) bool) ([]Observed, error) {
	rest := slices.DeleteFunc(slices.Clone(all), func(o Observed) bool { return len(o.Versions) == 0 || o.Versions[0].Target.Environment != environment })
	var apps [][]Observed
	for len(rest) > 0 {
		var app []Observed
		app, rest = splitByApp(rest)
		if stack == "" || slices.ContainsFunc(app, func(o Observed) bool { return o.Stack.Name == stack || o.Stack.String() == stack }) {
			apps = append(apps, app)
		}
	}
	several := len(apps) > 1
	if several { // The only app is kept, because the admission policy's denial says more than "not found".
		apps = slices.DeleteFunc(apps, func(app []Observed) bool {
			return !slices.ContainsFunc(app, func(o Observed) bool { return covered(o.Stack) })
		})
	}
	if len(apps) == 1 {
		return apps[0], nil
	}
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "environment_not_found",
		Summary: "no rollout has deployed " + cmp.Or(stack, "anything") + " to an environment " + environment,
	}.WithNext(diag.Slipway("rollout list").Flags("--versions"), " shows the versions of each environment.")
	if several && len(apps) == 0 {
		d.Summary = "none of the apps that your admission rules cover has an environment " + environment
	}
	if len(apps) > 1 {
		var names []string
		for _, app := range apps {
			names = append(names, app[0].Stack.String())
		}
		d.Summary = "several apps have an environment " + environment
		d.Detail = "they have the stacks " + strings.Join(names, ", ")
		d.Next = "Name one of these stacks with --stack."
	}
	return nil, diag.Diagnostics{d}
}

// splitByApp separates the stacks that belong to the same app as stacks[0] from the rest. Stacks belong to the same app if their records have
// the same App field or share a version.
func splitByApp(stacks []Observed) (app, rest []Observed) {
	app = []Observed{stacks[0]}
	rest = stacks[1:]
	for i := 0; i < len(app); i++ {
		rest = slices.DeleteFunc(rest, func(other Observed) bool {
			shares := app[i].App != "" && app[i].App == other.App || slices.ContainsFunc(app[i].Versions, func(v Version) bool { return other.Index(v.ID) >= 0 })
			if shares {
				app = append(app, other)
			}
			return shares
		})
	}
	return app, rest
}

// Latest returns the ID of the newest version that any of the stacks is currently at. It ignores a stack that is still at a reverted
// version because it had no earlier version to return to (see Version.Left).
func Latest(stacks []Observed) string {
	rank := func(o Observed) string {
		if o.Versions[0].Left {
			return ""
		}
		return o.Versions[0].rank()
	}
	return slices.MaxFunc(stacks, func(a, b Observed) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Versions[0].ID, b.Versions[0].ID))
	}).Versions[0].ID
}

// Undo returns the deployments that revert stacks from the given version to their previous version. It also returns the stacks that have
// no previous version and therefore stay unchanged.
func Undo(stacks []Observed, from string) (returns []spec.Return, left []addrs.StackRef) {
	to := map[string][]Observed{}
	for _, s := range stacks {
		switch {
		case s.Index(from) != 0:
		case len(s.Versions) > 1:
			to[s.Versions[1].ID] = append(to[s.Versions[1].ID], s)
		case !s.Versions[0].LeftNothing():
			left = append(left, s.Stack)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(to)) {
		pruned := slices.DeleteFunc(slices.Clone(stacks), func(s Observed) bool { return s.Content != "" || s.Index(id) != 0 })
		returns = append(returns, returnsTo(append(to[id], pruned...), id, left)...)
	}
	return withBaselineOfLeft(returns, stacks), left
}

// undoPlainDeploys returns the deployments that bring back the versions which plain deploys have overwritten. Each covers all stacks that
// are at its version, because an export can change only together with its importers. There are none if the deploy of a stack's current
// version has failed, because the environment has then never run that version.
func undoPlainDeploys(stacks []Observed) (returns []spec.Return) {
	var overwritten []string
	for _, s := range stacks {
		v := s.Versions[0]
		if !v.Complete() {
			return nil
		}

		// A version that the other stacks were reverted from is not one to return to.
		if s.Changed && s.Content != "" && !v.Left {
			overwritten = append(overwritten, v.ID)
		}
	}

	for _, id := range collections.SortUnique(overwritten) {
		at := slices.DeleteFunc(slices.Clone(stacks), func(s Observed) bool { return s.Index(id) != 0 || s.Content == "" })
		returns = append(returns, returnsTo(at, id, nil)...)
	}
	return returns
}

// Restore returns the deployments that revert stacks to the given version. The deployments cover every stack whose record lists that
// version.
func Restore(stacks []Observed, to string) []spec.Return {
	var remembering, others []Observed
	var rank string
	for _, s := range stacks {
		if v, known := s.Find(to); known && v.Complete() {
			remembering = append(remembering, s)
			rank = v.rank()
		} else {
			others = append(others, s)
		}
	}
	var left []addrs.StackRef
	for _, s := range others {
		if s.Versions[len(s.Versions)-1].rank() > rank {
			left = append(left, s.Stack)
		}
	}
	return withBaselineOfLeft(returnsTo(remembering, to, left), stacks)
}

// withBaselineOfLeft adds the states of the newer stacks, from which a revert may take resources back.
func withBaselineOfLeft(returns []spec.Return, stacks []Observed) []spec.Return {
	for _, r := range returns {
		for _, s := range stacks {
			if slices.Contains(r.Left, s.Stack) {
				r.Baseline[s.Stack.String()] = s.Content
			}
		}
	}
	return returns
}

// returnsTo returns the deployments that revert the stacks to the version to. Normally a single deployment covers all the stacks, because
// an export can change only together with the stacks that import it. Stacks get separate deployments only if they received that version
// with different tags or under different environment names. The most recently deployed stacks are then reverted first.
func returnsTo(stacks []Observed, to string, left []addrs.StackRef) []spec.Return {
	slices.SortStableFunc(stacks, func(a, b Observed) int {
		first, _ := a.Find(to)
		second, _ := b.Find(to)
		return second.Began.Compare(first.Began)
	})
	var returns []spec.Return
	for _, s := range stacks {
		v, _ := s.Find(to)
		crossed := s.versionsCrossed(v)
		i := slices.IndexFunc(returns, func(r spec.Return) bool {
			return r.Environment == v.Target.Environment && reflect.DeepEqual(r.Options["tags"], v.Options["tags"])
		})
		if i < 0 {
			i = len(returns)
			returns = append(returns, spec.Return{
				Environment: v.Target.Environment, To: to, Left: left,
				Options: map[string]any{}, Baseline: map[string]string{}, Parameters: map[string]*request.Inherited{},
			})
		}
		r := &returns[i]
		maps.Copy(r.Options, collections.Omit(v.Options, option.OneTimeStepNames()...))
		r.Targets = append(r.Targets, v.Target)
		r.Cautions = append(r.Cautions, s.cautions(v, crossed)...)
		r.Baseline[s.Stack.String()] = s.Content
		r.Parameters[s.Stack.String()] = v.Parameters
		r.Replace = r.Replace || slices.ContainsFunc(crossed, func(later Version) bool { return later.Options["replace"] == true })
	}
	return returns
}

// versionsCrossed returns the versions whose changes a revert to the given version rolls back or applies again. For example, a revert from
// version 3 to version 1 crosses versions 3 and 2.
func (o Observed) versionsCrossed(to Version) []Version {
	if at := o.Index(to.ID); at >= 0 {
		return o.Versions[:at]
	}
	// The version to may once have overwritten a change that was made outside a rollout. That change is already lost, so don't warn about
	// it.
	to.Overwrote = false
	return append(slices.DeleteFunc(slices.Clone(o.Versions), func(v Version) bool { return v.rank() < to.rank() }), to)
}

// cautions returns the reasons why reverting the stack to the given version needs an approval.
func (o Observed) cautions(to Version, crossed []Version) (reasons []string) {
	switch {
	case o.Content == "":
		reasons = append(reasons, fmt.Sprintf("%s was destroyed after version %s, and the revert creates it again", o.Stack, to.ID))
	case o.Changed || slices.ContainsFunc(crossed, func(later Version) bool { return later.Overwrote }):
		reasons = append(reasons, fmt.Sprintf("%s was deployed without a rollout after version %s, and the revert discards that change", o.Stack, to.ID))
	}
	if to.Unhealthy {
		reasons = append(reasons, fmt.Sprintf("The stage that deployed version %s to %s failed", to.ID, o.Stack))
	}
	return reasons
}
