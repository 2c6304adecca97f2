package cloudcontrol

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/livemodel"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// dropRejected adds patch operations that remove the live values that the resource type's update handler is known to reject.
func (p *patcher) dropRejected(live map[string]any) {
	for _, refused := range p.rules.Refused {
		at := strings.Split(refused.Path, "/")
		if value, _ := jsonvalue.Field(live, at...); value != nil && refused.If(value, p.desired) {
			p.asDeclared(at)
		}
	}

	if computed := p.rules.Computed; computed.From != "" {
		if object, _ := p.model[computed.In].(map[string]any); object[computed.Field] != nil && object[computed.From] != nil {
			p.remove([]string{computed.In, computed.Field}, object[computed.Field])
		}
	}
}

// satisfySchema repairs a model that violates the type's own schema, because Cloud Control validates the whole patched model. Read handlers
// cause such violations when they return empty values for unset properties, or omit required properties.
//
// An empty or missing value is replaced with the template's value. If the template has none, the empty value is removed, which is harmless
// because it holds no setting. Other invalid values stay, because the schema embedded in Slipway may be older or stricter than AWS's.
func (p *patcher) satisfySchema() {
	if p.t.Properties == nil {
		return
	}
	var invalid [][]string
	for _, problem := range schema.Validate(p.t, p.model, schema.Options{}) {
		value, _ := jsonvalue.At(p.model, problem.Path)
		if problem.Kind != schema.ProblemUnknown && empty(value) {
			invalid = append(invalid, problem.Path)
		}
	}
	jsonvalue.Walk(p.model, nil, func(path []string, leaf any) {
		if leaf == nil && p.parent(path) == nil && p.t.At(path) != nil {
			invalid = append(invalid, slices.Clone(path)) // Schema validation accepts a null in a list, but Cloud Control rejects it.
		}
	})
	for _, path := range invalid {
		if !p.immutable(path) && path[0] != p.t.TagProperty || len(path) == 1 {
			p.repair(path)
		}
	}
}

// repair patches a live value that violates the resource type's schema, by replacing or removing it. If a patch can't address the value
// directly, repair uses the closest enclosing value that a patch can address.
func (p *patcher) repair(path []string) {
	at := path
	for n := 1; n < len(path); n++ {
		if p.parent(path[:n+1]) == nil {
			at = path[:n]
			break
		}
	}
	for ; len(at) > 0; at = at[:len(at)-1] {
		declared, _ := jsonvalue.Field(p.desired, at...)
		current, _ := jsonvalue.Field(p.model, at...)
		switch {
		case declared != nil && len(at) < len(path) && p.parent(path[:len(at)+1]) != nil:
			return // The object already matches the template, or an earlier repair has removed the value.
		case declared != nil, current != nil && empty(current):
			p.asDeclared(at)
			return
		case current != nil:
			return
		}
	}
}

// asDeclared patches the value at a path so that it equals the template's value. If the template has no value there, it removes the value.
func (p *patcher) asDeclared(at []string) {
	declared, _ := jsonvalue.Field(p.desired, at...)
	declared = livemodel.Sendable(p.t, declared, at)
	current, _ := jsonvalue.Field(p.model, at...)
	switch {
	case p.parent(at) == nil, p.immutable(at), jsonvalue.Equal(declared, current):
	case declared != nil:
		p.set(at, declared)
	case !contains(current, at, p.immutable):
		p.remove(at, current)
	}
}

func empty(v any) bool {
	return !jsonvalue.Any(v, func(leaf any) bool { return leaf != nil && leaf != "" })
}
