package planner

import (
	"maps"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// The ARN of a revision that the deploy registers is unknown, and so is everything that a template derives from it. This file resolves such
// values again with a stand-in, which is the present ARN followed by nextRevision. A policy that cuts the revision off, as the CDK's for Step
// Functions does, then has its real value. All other unknown values stay unknown.

// nextRevision follows the present ARN in a stand-in.
const nextRevision = "(next)"

// standIn matches a whole stand-in. The group is the present ARN.
var standIn = lazy.Regexp(`(` + revisionPattern + `)` + regexp.QuoteMeta(nextRevision))

// nextRevisions is a compared stack with stand-ins for the equivalent revisions that are about to be registered.
type nextRevisions struct {
	// superseded has the present ARNs of the stack's own definitions that get such a revision.
	superseded []string
	// scope is nil if the stack neither has such a revision nor reads one.
	scope *intrinsic.Scope
	// properties has, by logical ID, the redacted properties of the resources that have unknown values without the stand-ins.
	properties map[string]map[string]any
}

// nextRevisionsIn resolves a compared stack with stand-ins. result may be incomplete. foreign has the values with stand-ins that the stack
// gets from other stacks, by the reference that an intrinsic.Unknown has for them.
func nextRevisionsIn(result diff.Result, rec *state.Record, foreign map[string]any) nextRevisions {
	var next nextRevisions
	revised := map[string]intrinsic.Resource{}
	for id := range result.Desired {
		if was := workingstate.Entry(rec, id); getsEquivalentRevision(result, id, was) {
			next.superseded = append(next.superseded, revisionOf(was))
			revised[id] = withStandIn(was)
		}
	}
	if len(revised)+len(foreign) == 0 {
		return next
	}

	scope := *result.Scope
	scope.Resources = collections.Merge(scope.Resources, revised)
	for ref, value := range foreign {
		supply(&scope, ref, value)
	}
	next.scope = &scope

	next.properties = map[string]map[string]any{}
	for id, desired := range result.Desired {
		if intrinsic.HasUnknown(desired) == nil {
			continue
		}
		properties, marks, err := intrinsic.NewResolver(&scope).ResolvePropertiesMarked(scope.Template.Resources[id].Properties, "Properties")
		if err != nil {
			continue // The values stay unknown.
		}
		for _, m := range marks {
			properties = jsonvalue.ReplaceIn(properties, m.Path, secret.Mask)
		}
		next.properties[id] = properties
	}
	return next
}

// getsEquivalentRevision reports whether the ARN of a deployed resource is unknown only because it gets an equivalent revision.
func getsEquivalentRevision(result diff.Result, id string, was *state.Resource) bool {
	if revisionOf(was) == "" || result.Scope.Template.Resources[id].Type != was.ResourceType {
		return false
	}
	now := result.Scope.Resources[id]
	if !now.Pending && intrinsic.HasUnknown(now.Attributes) == nil {
		return false
	}

	facts := resourcetype.Of(was.ResourceType).Access.Revisions
	was, desired := result.Judged(id, was, redactedIn(result, id))
	// An update keeps a generated name, and a replacement gets another.
	keepsName := !now.Pending || (desired[facts.Name] != nil && keepsValues(was.Properties, desired, facts.Name))
	return keepsName && keepsValues(was.Properties, desired, facts.Roles...)
}

// withStandIn returns what Ref and Fn::GetAtt read of a definition, with the stand-in for its ARN.
func withStandIn(was *state.Resource) intrinsic.Resource {
	arn := revisionOf(was)
	mark := strings.NewReplacer(arn, arn+nextRevision).Replace
	r := diff.Readable(was)
	r.PhysicalID = mark(r.PhysicalID)
	r.RecordedRef = mark(r.RecordedRef)
	r.Attributes = map[string]any{resourcetype.Of(was.ResourceType).Access.Revisions.ARN: mark(arn)}
	return r
}

// supply gives a scope the value of an import, an output of another stack, a parameter or an output of a nested stack. It changes no map
// that the scope shares with another, except for Resources.
func supply(scope *intrinsic.Scope, ref string, value any) {
	if name, ok := strings.CutPrefix(ref, intrinsic.ExportPrefix); ok {
		scope.Imports = collections.Merge(scope.Imports, map[string]any{name: value})
		scope.PendingImports = maps.Clone(scope.PendingImports)
		delete(scope.PendingImports, name)
	} else if key, ok := strings.CutPrefix(ref, intrinsic.OutputPrefix); ok {
		scope.StackOutputs = collections.Merge(scope.StackOutputs, map[string]any{key: value})
		scope.PendingStackOutputs = maps.Clone(scope.PendingStackOutputs)
		delete(scope.PendingStackOutputs, key)
	} else if name, ok := strings.CutPrefix(ref, secrets.KeptPrefix); ok {
		scope.Parameters = collections.Merge(scope.Parameters, map[string]any{name: value})
	} else if id, attribute, _ := strings.Cut(ref, "."); scope.Resources[id].Type != "" {
		r := scope.Resources[id]
		r.Attributes = collections.Merge(r.Attributes, map[string]any{attribute: value})
		scope.Resources[id] = r
	}
}

// known returns the value at a path of a resource's properties, or nil unless the stand-ins make all of it known.
func (next nextRevisions) known(id string, path ...string) any {
	value, _ := jsonvalue.At(next.properties[id], path)
	if intrinsic.HasUnknown(value) != nil || secrets.HasMask(value) {
		return nil
	}
	return value
}

// outputs returns the outputs of the stack that are known with the stand-ins, and are not secret.
func (next nextRevisions) outputs(in diff.Input) map[string]any {
	if next.scope == nil {
		return nil
	}
	in.Scope = next.scope
	values := diff.EvaluateOutputs(in).Values
	maps.DeleteFunc(values, func(_ string, value any) bool { return secrets.HasMask(value) })
	return values
}

// fill returns the desired properties of a resource with the present ARNs in place of those of the next revisions.
func (next nextRevisions) fill(id string, desired map[string]any) map[string]any {
	if next.properties[id] == nil {
		return desired
	}

	filled := desired
	jsonvalue.Walk(desired, nil, func(path []string, leaf any) {
		if _, unknown := leaf.(intrinsic.Unknown); !unknown {
			return
		}
		text, ok := next.known(id, path...).(string)
		text = standIn().ReplaceAllString(text, "$1")
		// A value that has the revision's number outside its ARN names something else after the deploy.
		if ok && !strings.Contains(text, nextRevision) {
			filled = jsonvalue.ReplaceIn(filled, path, text)
		}
	})
	return filled
}
