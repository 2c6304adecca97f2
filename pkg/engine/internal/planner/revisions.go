package planner

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Each new image gives a task definition or a job definition a new revision, and so a new ARN. A revision is equivalent to an earlier one
// if it is known to have the same family or name, and the same roles. The permission to run it is then no new permission.
//
// The planner therefore judges access as if the policies still had the ARN that they were deployed with. revisions_next.go does that for
// an ARN that is not known yet, and this file for one that is. No run deploys these values.

// revisions is what a plan knows of equivalent revisions.
type revisions struct {
	next nextRevisions
	// successors is like crossstack.Forecast.Revisions. Only a stack's own run has empty values, because a plan of the deployment has
	// already judged each revision that the template spells out.
	successors map[string]string
}

const revisionPattern = `arn:[\w-]+:[\w-]+:[\w-]*:\d*:[\w-]+/[\w-]+:\d+`

// revisionARN matches the ARN of a revision within a text.
var revisionARN = lazy.Regexp(revisionPattern)

// revisionOf returns the ARN of a resource's revision, or "" if it has none.
func revisionOf(r *state.Resource) string {
	if r == nil {
		return ""
	}
	facts := resourcetype.Of(r.ResourceType).Access.Revisions
	if facts == nil {
		return ""
	}
	if arn, ok := r.Attributes[facts.ARN].(string); ok {
		return revisionARN().FindString(arn)
	}
	return revisionARN().FindString(r.PhysicalID)
}

func withoutRevision(arn string) string { return arn[:strings.LastIndexByte(arn, ':')+1] }

// keepsValues reports whether two versions of a resource's properties are known to have the same values at some paths.
func keepsValues(old, desired map[string]any, paths ...string) bool {
	for _, path := range paths {
		steps := strings.Split(path, ".")
		values := valuesOnPath(desired, steps)
		if !reflect.DeepEqual(valuesOnPath(old, steps), values) || secrets.HasMask(values) || secret.HasReference(values) {
			return false
		}
	}
	return true
}

// valuesOnPath returns the values at a path, in which "*" stands for each item of a list. An unknown value on the way is returned itself.
func valuesOnPath(v any, path []string) (values []any) {
	if object, ok := v.(map[string]any); ok && len(path) > 0 {
		return valuesOnPath(object[path[0]], path[1:])
	}
	if list, ok := v.([]any); ok && len(path) > 0 {
		for _, item := range list {
			values = append(values, valuesOnPath(item, path[1:])...)
		}
		return values
	}
	return []any{v}
}

// addSuccessor records that a resource goes from one entry to another, if those are equivalent revisions. Either may be nil.
func (r *revisions) addSuccessor(from, to *state.Resource) {
	earlier := revisionOf(from)
	later := revisionOf(to)
	if earlier == "" || earlier == later || withoutRevision(earlier) != withoutRevision(later) {
		return
	}

	roles := resourcetype.Of(from.ResourceType).Access.Revisions.Roles
	if keepsValues(from.ResolvedProperties(), to.ResolvedProperties(), roles...) {
		r.successors = collections.Merge(r.successors, map[string]string{earlier: later})
	}
}

// leadsTo reports whether a revision is followed by an equivalent one, directly or through others.
func (r revisions) leadsTo(earlier, later string) bool {
	for range r.successors { // This ends a cycle.
		successor, found := r.successors[earlier]
		switch {
		case !found:
			return false
		case successor == "":
			return withoutRevision(earlier) == withoutRevision(later)
		case successor == later:
			return true
		}
		earlier = successor
	}
	return false
}

// asDeployed returns properties in which each revision that follows one of the deployed properties is replaced by that.
func (r revisions) asDeployed(properties, deployed map[string]any) map[string]any {
	if len(r.successors) == 0 {
		return properties
	}
	had := revisionARN().FindAllString(strings.Join(collections.SortUnique(jsonvalue.Texts(deployed)), " "), -1)
	if len(had) == 0 {
		return properties
	}

	predecessor := func(arn string) string {
		i := slices.IndexFunc(had, func(earlier string) bool { return r.leadsTo(earlier, arn) })
		if i < 0 || slices.Contains(had, arn) {
			return arn
		}
		return had[i]
	}
	return jsonvalue.Map(properties, func(leaf any) any {
		if text, ok := leaf.(string); ok {
			return revisionARN().ReplaceAllStringFunc(text, predecessor)
		}
		return leaf
	}).(map[string]any)
}

// findRevisions notes the equivalent revisions of a finished plan, and judges its access again.
func (c *planning) findRevisions() {
	p := c.plan
	p.revisions.successors = c.req.Forecast.Revisions
	if replay := p.file.Replay; replay != nil {
		for _, step := range workingstate.ReplaySteps(p.file.Facts.Types, *replay, p.startingState()) {
			p.revisions.addSuccessor(step.From, step.To)
		}
	} else {
		// An earlier run has registered the revision, and may have stopped before it updated the policies.
		for _, old := range c.working.Cleanup {
			p.revisions.addSuccessor(old.Resource, workingstate.Entry(p.current, old.LogicalID))
		}
	}
	p.judgeRevisions()
}

// shareRevisions judges the access of each stack with the revisions of all stacks, and passes those on to the stacks' own runs.
func (d *deployment) shareRevisions() {
	all := withNested(d.plans)
	known := map[string]string{}
	forecast := map[string]string{}
	for _, p := range all {
		if d.prediction != nil {
			if expected, found := d.prediction.changes[runstore.StackID(p.ref())]; found {
				p.revisions.next = expected.revisions
			}
		}
		maps.Copy(known, p.revisions.successors)
		for _, arn := range p.revisions.next.superseded {
			forecast[arn] = ""
		}
	}
	forecast = collections.Merge(known, forecast)
	if len(forecast) == 0 {
		return
	}

	for _, p := range all {
		p.revisions.successors = known
		p.judgeRevisions()
	}
	for _, root := range d.plans {
		root.Forecast.Revisions = forecast
	}
}

// judgeRevisions judges the access of the resources that refer to equivalent revisions.
func (p *Stack) judgeRevisions() {
	if len(p.View.Broadened) == 0 || len(p.revisions.successors)+len(p.revisions.next.properties) == 0 {
		return
	}
	if p.file.Replay != nil {
		p.View.Broadened, p.View.Access = workingstate.ReplayAccess(p.file.Facts.Types, p.judgedReplay(), p.startingState(), p.origins.label)
		return
	}

	concerned := map[string]bool{}
	for _, b := range p.View.Broadened {
		if wanted := p.wanted[b.LogicalID]; !reflect.DeepEqual(p.judged(b.LogicalID, wanted), wanted) {
			concerned[b.LogicalID] = true
		}
	}
	if len(concerned) > 0 {
		p.judgeAccessAgain(concerned)
	}
}

// judged returns the desired properties of a resource in the form in which their access is judged.
func (p *Stack) judged(id string, desired map[string]any) map[string]any {
	deployed := workingstate.Entry(p.startingState(), id)
	if deployed == nil || desired == nil {
		return desired
	}
	return p.revisions.asDeployed(p.revisions.next.fill(id, desired), deployed.Properties)
}

// allJudged is judged for the desired properties of all changes, by logical ID.
func (p *Stack) allJudged() map[string]map[string]any {
	all := maps.Clone(p.wanted)
	for _, c := range p.View.Changes {
		if wanted := p.wanted[c.LogicalID]; wanted != nil {
			all[c.LogicalID] = p.judged(c.LogicalID, wanted)
		}
	}
	return all
}

// judgedOverwrites is judged for the updates that overwrite live values.
func (p *Stack) judgedOverwrites(overwrites map[string]diff.Overwrite) map[string]diff.Overwrite {
	all := maps.Clone(overwrites)
	for id, o := range overwrites {
		if reflect.DeepEqual(o.Sent, o.Desired) { // Accepted values may shift the positions in a list.
			o.Desired = p.judged(id, o.Desired)
			o.Sent = o.Desired
			all[id] = o
		}
	}
	return all
}

// judgedReplay is judged for the entries that a rollback restores.
func (p *Stack) judgedReplay() plan.Replay {
	replay := *p.file.Replay
	replay.Undone = maps.Clone(replay.Undone)
	for key, undone := range replay.Undone {
		if undone.Before == nil {
			continue
		}

		before := *undone.Before
		if undone.Attempted != nil && !undone.Failed { // The update was cut off, so the state lacks its values.
			before.Properties = p.revisions.asDeployed(before.Properties, undone.Attempted)
		} else {
			before.Properties = p.judged(undone.LogicalID, before.Properties)
		}
		undone.Before = &before
		replay.Undone[key] = undone
	}
	return replay
}
