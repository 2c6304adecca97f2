package versions

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
)

// EnvironmentNamed returns the environment that a user means: the one with that name, or else the only one with the stacks of such a Stage.
func EnvironmentNamed(all []Observed, name string) string {
	var found []string
	for _, s := range all {
		if s.Environment() == name {
			return name
		}
		if strings.EqualFold(s.Environment(), name) || strings.EqualFold(s.History.Stage, name) {
			found = append(found, s.Environment())
		}
	}

	if found = collections.SortUnique(found); len(found) == 1 {
		return found[0]
	}
	return name
}

// InEnvironment returns the stacks of one app in an environment. Stacks belong to the same app if their records have the same App field or
// share a version. If several apps have an environment with that name, only those with a covered stack count. If that leaves several,
// the stack argument must be the name of a stack in the desired app. The error is diag.Diagnostics.
func InEnvironment(all []Observed, environment, stack string, covered func(addrs.StackRef) bool) ([]Observed, error) {
	rest := slices.DeleteFunc(slices.Clone(all), func(o Observed) bool { return o.Environment() != environment })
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
			shares := app[i].App != "" && app[i].App == other.App || app[i].sharesVersion(other)
			if shares {
				app = append(app, other)
			}
			return shares
		})
	}
	return app, rest
}

func (o Observed) sharesVersion(other Observed) bool {
	return slices.ContainsFunc(o.History.Deploys(), func(s deployed.Source) bool { return s.Rollout != "" && other.History.Index(s.ID()) >= 0 })
}

// Histories returns the histories of one app's stacks in an environment.
func Histories(stacks []Observed) []*revert.History {
	notePrunes(stacks)
	return collections.Map(stacks, func(s Observed) *revert.History { return s.History })
}

// ReturnOf returns the deployment that carries out a decision about some stacks. It takes Decision.Stacks over.
func ReturnOf(stacks []Observed, d revert.Decision) spec.Return {
	r := spec.Return{Environment: stacks[0].Environment(), Decision: d, Baseline: map[string]string{}, Options: map[string]any{}}
	for _, s := range stacks {
		h := s.History
		one, returns := d.Stacks[s.Stack.String()]
		mayHaveGiven := h.ETag != "" && h.StateETag != h.ETag // A move does not update the record.
		if !returns && !mayHaveGiven && !h.MayHaveReceived() && !slices.Contains(d.Left, s.Stack) {
			continue
		}

		last := s.LastDeploy()
		r.Targets = append(r.Targets, last.Target)
		r.Baseline[s.Stack.String()] = s.Content
		if !returns {
			continue
		}

		maps.Copy(r.Options, collections.Omit(last.Options, option.OneTimeStepNames()...))
		r.Replace = r.Replace || s.needsReplace(h.Index(one.Version))
		if s.isUnhealthy(one.Rollout) {
			d.Warn(s.Stack.String(), fmt.Sprintf("the stage that deployed version %s to %s failed", one.Rollout, s.Stack))
		}
	}
	return r
}

// needsReplace reports whether the revert to the version at a position rolls back or repeats a step with the option replace.
func (o Observed) needsReplace(at int) bool {
	h := o.History
	crossed := h.Versions[:at]
	if slices.ContainsFunc(crossed, func(v deployed.Version) bool { return v.Revert != nil }) {
		crossed = h.Versions[:at+1]
	}

	partly := h.Partly != nil && o.hasReplaced(h.Partly.ID())
	return partly || slices.ContainsFunc(crossed, func(v deployed.Version) bool { return o.hasReplaced(v.ID()) })
}

// Pending returns the version of the newest claim on an environment's stacks if it has not run there yet, and otherwise "".
func Pending(stacks []Observed) string {
	newest := slices.MaxFunc(stacks, func(a, b Observed) int { return cmp.Compare(a.LastDeploy().Rank, b.LastDeploy().Rank) })
	if version := newest.LastDeploy().Version; !hasRun(stacks, version) {
		return version
	}
	return ""
}
