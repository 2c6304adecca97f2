package versions

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

const seeList = "`slipway rollout list` shows the versions of each environment."

// InEnvironment returns the stacks of one app in an environment. Stacks belong to the same app if they remember a common version. If
// several apps have an environment of that name, stack must name a stack of one of them. The error is diag.Diagnostics.
func InEnvironment(all []Observed, environment, stack string) ([]Observed, error) {
	rest := slices.DeleteFunc(slices.Clone(all), func(o Observed) bool { return len(o.Versions) == 0 || o.Versions[0].Target.Environment != environment })
	var apps [][]Observed
	for len(rest) > 0 {
		var app []Observed
		app, rest = related(rest)
		if stack == "" || slices.ContainsFunc(app, func(o Observed) bool { return o.Stack.Name == stack || o.Stack.String() == stack }) {
			apps = append(apps, app)
		}
	}
	if len(apps) == 1 {
		return apps[0], nil
	}
	d := diag.Diagnostic{Severity: diag.Error, Summary: "no rollout has deployed " + cmp.Or(stack, "anything") + " to an environment " + environment, Next: seeList}
	if len(apps) > 1 {
		var names []string
		for _, app := range apps {
			names = append(names, app[0].Stack.String())
		}
		d.Summary, d.Detail = "several apps have an environment "+environment, "they have the stacks "+strings.Join(names, ", ")
		d.Next = "Name one of these stacks with --stack."
	}
	return nil, diag.Diagnostics{d}
}

// related splits stacks into those that are connected to the first one by common versions, and the rest.
func related(stacks []Observed) (app, rest []Observed) {
	app, rest = []Observed{stacks[0]}, stacks[1:]
	for i := 0; i < len(app); i++ {
		rest = slices.DeleteFunc(rest, func(other Observed) bool {
			shares := slices.ContainsFunc(app[i].Versions, func(v Version) bool { return other.Index(v.ID) >= 0 })
			if shares {
				app = append(app, other)
			}
			return shares
		})
	}
	return app, rest
}

// Latest returns the version that was most recently begun among the current versions of some stacks.
func Latest(stacks []Observed) string {
	return slices.MaxFunc(stacks, func(a, b Observed) int {
		return cmp.Or(a.Versions[0].Began.Compare(b.Versions[0].Began), cmp.Compare(a.Versions[0].ID, b.Versions[0].ID))
	}).Versions[0].ID
}

// Undo returns the deployments that take the stacks whose current version is from back to their previous one. It also returns the names of
// those that have none, and so stay as they are.
func Undo(stacks []Observed, from string) (returns []spec.Return, first []string) {
	to := map[string][]Observed{}
	for _, s := range stacks {
		switch {
		case s.Index(from) != 0:
		case len(s.Versions) == 1:
			first = append(first, s.Stack.Name)
		default:
			to[s.Versions[1].ID] = append(to[s.Versions[1].ID], s)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(to)) {
		returns = append(returns, returnsTo(to[id], from, id)...)
	}
	return returns, first
}

// Restore returns the deployments that take all stacks which remember a version back to it.
func Restore(stacks []Observed, to string) []spec.Return {
	from := Latest(stacks)
	return returnsTo(slices.DeleteFunc(slices.Clone(stacks), func(s Observed) bool {
		at := s.Index(to)
		return at < 0 || !s.Versions[at].Complete()
	}), from, to)
}

// returnsTo returns one deployment for each environment name and set of options with which the stacks got the version.
func returnsTo(stacks []Observed, from, to string) []spec.Return {
	slices.SortStableFunc(stacks, func(a, b Observed) int { return a.Versions[a.Index(to)].Began.Compare(b.Versions[b.Index(to)].Began) })
	var returns []spec.Return
	for _, s := range stacks {
		at := s.Index(to)
		v := s.Versions[at]
		i := slices.IndexFunc(returns, func(r spec.Return) bool {
			return r.Environment == v.Target.Environment && reflect.DeepEqual(r.Options, v.Options)
		})
		if i < 0 {
			i, returns = len(returns), append(returns, spec.Return{Environment: v.Target.Environment, From: from, To: to, Options: v.Options})
		}
		r := &returns[i]
		r.Targets = append(r.Targets, v.Target)
		r.Replace = r.Replace || slices.ContainsFunc(s.Versions[:at], func(later Version) bool { return later.Options["replace"] == true })
		if s.changed() || slices.ContainsFunc(s.Versions[:at], func(later Version) bool { return later.Overwrote }) {
			r.Cautions = append(r.Cautions, fmt.Sprintf("%s was deployed without a rollout after version %s, and the return discards that change", s.Stack, to))
		}
	}
	return returns
}
