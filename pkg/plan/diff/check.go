package diff

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/graph"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Check validates a template before anything changes. It checks resource types, properties and referenced attributes, and looks for
// circular dependencies. Values that are known only during the deploy are accepted anywhere.
func Check(in Input) diag.Diagnostics {
	g := Graph(in)
	diags := cycles(g)
	scope := intrinsic.Scope{}
	if in.Scope != nil {
		scope = *in.Scope
	}
	scope.Template = in.Template
	scope.Conditions = in.Conditions
	scope.Resources = nil
	scope.Stated = true
	resolver := intrinsic.NewResolver(&scope)
	resolved, exceeded := resolveAll(in, g, resolver)
	if exceeded != nil {
		return append(diags, exceeded...)
	}
	blocks := newNetworks(&in)
	for _, r := range in.live() {
		t := in.lookup(r.Type)
		if t == nil {
			diags = append(diags, unknownType(r))
			continue
		}
		properties := resolved[r.LogicalID].properties
		diags = append(diags, resolved[r.LogicalID].problems...)
		blocks.add(r, properties)
		options := schema.Options{Lenient: true, Opaque: in.unchecked}
		for _, p := range schema.Validate(t, properties, options) {
			var found diag.Diagnostics
			switch p.Kind {
			case schema.ProblemEnum, schema.ProblemPattern, schema.ProblemRange:
				found = outOfBounds(&in, r, t, properties, p)
			default:
				found = diag.Diagnostics{problem(r, t, p)}
			}
			if miss, ok := schemacache.MissOf(r.Type, p); ok && found.HasErrors() {
				found[0] = in.missed(miss, found[0])
			}
			diags = append(diags, found...)
		}
		diags = append(diags, overridden(r, t, properties)...)
		diags = append(diags, needsStack(&in, r, properties, scope.Pseudo)...)
		for _, ref := range in.Dependencies[r.LogicalID] {
			diags = append(diags, attribute(in, ref, r.LogicalID)...)
		}
	}
	diags = append(diags, blocks.check()...)
	for _, name := range slices.Sorted(maps.Keys(in.Template.Outputs)) {
		o := in.Template.Outputs[name]
		if o.Condition != "" && !in.Conditions[o.Condition] {
			continue
		}
		for _, expr := range []struct {
			value any
			path  string
		}{{o.Value, ".Value"}, {o.ExportName, ".Export.Name"}} {
			// A reference to a resource is not an error here, because it resolves to Unknown. Any error that remains would also fail the deploy.
			if _, err := resolver.Resolve(expr.value, "Outputs."+name+expr.path); err != nil {
				diags = append(diags, diag.From(err)...)
				if budget.Exceeded(diag.From(err)) != nil {
					return diags
				}
			}
		}
	}
	for _, ref := range in.Template.OutputReferences() {
		name := strings.SplitN(ref.Path, ".", 3)[1]
		if o := in.Template.Outputs[name]; o != nil && (o.Condition == "" || in.Conditions[o.Condition]) {
			diags = append(diags, attribute(in, ref, "")...)
		}
	}
	return diags
}

// resolution is the result of evaluating the intrinsic functions in one resource's properties. If that fails, it holds the errors, and the
// properties as written in the template.
type resolution struct {
	properties map[string]any
	problems   diag.Diagnostics
}

// resolveAll evaluates the intrinsic functions in the properties of the resources to deploy. A value can grow as each resource extends it
// and passes it to the next. resolveAll goes in dependency order, so that the resolver can check such a value against its size limit. If a
// limit is exceeded, resolveAll stops and returns only the diagnostics.
func resolveAll(in Input, g *graph.Graph, resolver *intrinsic.Resolver) (resolved map[string]resolution, exceeded diag.Diagnostics) {
	order, err := g.TopologicalOrder()
	if err != nil {
		order = nil // the cycle is reported separately, so any order will do here
		for _, r := range in.live() {
			order = append(order, r.LogicalID)
		}
	}
	resolved = make(map[string]resolution, len(order))
	for _, id := range order {
		written := in.Template.Resources[id].Properties
		properties, err := resolver.ResolveProperties(written, "Properties")
		if err == nil {
			resolved[id] = resolution{properties: properties}
			continue
		}
		problems := diag.From(intrinsic.InResource(err, id))
		if budget.Exceeded(problems) != nil {
			return nil, problems
		}
		resolved[id] = resolution{properties: written, problems: problems}
	}
	return resolved, nil
}

// unchecked reports whether a value is accepted anywhere, because it is not known yet or the sandbox has made it up.
func (in *Input) unchecked(v any) bool {
	if in.Scope != nil && in.Scope.Pseudo.Simulated && madeup.Is(v) {
		return true
	}
	if _, unknown := v.(intrinsic.Unknown); unknown {
		return true
	}
	return intrinsic.IsIntrinsic(v)
}

func (in *Input) missed(m schemacache.Miss, d diag.Diagnostic) diag.Diagnostic {
	if in.Missed == nil {
		return d
	}
	return in.Missed(m, d)
}

func unknownType(r *template.Resource) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "unknown_resource_type", LogicalID: r.LogicalID, Path: "Type", Summary: "unknown resource type " + r.Type,
		Next: "Correct the type, or remove the resource.",
	}
	if !strings.HasPrefix(r.Type, "AWS::") {
		d.Next = "Correct the type, or register or activate it in the stack's account and region; for --local, put its schema into .slipway/types."
	}
	if near := schema.Suggest(r.Type); len(near) > 0 {
		d.Detail = "did you mean " + strings.Join(near, " or ") + "?"
	}
	return d
}

func problem(r *template.Resource, t *schema.Type, p schema.Problem) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "invalid_property", LogicalID: r.LogicalID, Path: dotted(append([]string{"Properties"}, p.Path...)), Summary: p.Message,
	}
	switch p.Kind {
	case schema.ProblemType, schema.ProblemEnum, schema.ProblemPattern, schema.ProblemRange:
		// The value is not known here, and that of a write-only property may be a secret too.
		mayBeSecret := resourcetype.SensitivityOf(resourcetype.Place{Type: r.Type, Path: p.Path}, "any text") == resourcetype.SecretText
		d.ShowValue = !mayBeSecret && !t.IsWriteOnly(p.Path)
		if !d.ShowValue {
			d.Summary = dotted(p.Path) + ": " + d.Summary // The CLI adds the property only together with its value.
		}
	}
	if p.Suggestion != "" {
		d.Detail = "did you mean " + p.Suggestion + "?"
	}
	return d
}

// overridden warns if a template sets a property that the CloudFormation registry marks as read-only. Setting it is allowed, but AWS may
// ignore the value.
func overridden(r *template.Resource, t *schema.Type, properties map[string]any) diag.Diagnostics {
	var diags diag.Diagnostics
	for _, name := range t.ReadOnly {
		if properties[name] == nil || t.Properties[name] == nil || slices.Contains(resourcetype.Of(r.Type).HonoredInputs, name) {
			continue
		}
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, Code: "read_only_property", LogicalID: r.LogicalID, Path: "Properties." + name, Summary: name + " is set by AWS",
			Detail: "the value in the template may be ignored",
		})
	}
	return diags
}

// attribute checks that the attribute named in an Fn::GetAtt exists in the schema of the referenced resource.
func attribute(in Input, ref template.Reference, reader string) diag.Diagnostics {
	target := in.Template.Resources[ref.Target]
	if ref.Attribute == "" || target == nil {
		return nil
	}
	t := in.lookup(target.Type)
	if t == nil || t.IsAttribute(ref.Attribute) {
		return nil
	}
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "unknown_attribute", LogicalID: reader, Path: propertyPathOf(ref.Path),
		Summary: fmt.Sprintf("%s %s has no attribute %s", target.Type, ref.Target, ref.Attribute),
	}
	if near := t.SuggestAttribute(ref.Attribute); near != "" {
		d.Detail = "did you mean " + near + "?"
	}
	return diag.Diagnostics{in.missed(schemacache.Miss{Type: target.Type, Kind: schemacache.Attribute, Path: []string{ref.Attribute}}, d)}
}

// cycles reports the shortest cycles and the references that cause them. "A.Properties.X → B" means that property X of A refers to B.
func cycles(g *graph.Graph) diag.Diagnostics {
	var diags diag.Diagnostics
	for _, c := range g.Cycles() {
		var members, reasons []string
		// If A refers to B, the graph has an edge from B to A. Reverse the edges, so that the message reads "A → B".
		for i := len(c.Edges) - 1; i >= 0; i-- {
			e := c.Edges[i]
			members = append(members, e.To)
			reasons = append(reasons, strings.Join(e.Labels, " and ")+" → "+e.From)
		}
		summary := "the resources " + strings.Join(members, ", ") + " depend on each other"
		if len(members) == 1 {
			summary = "the resource " + members[0] + " depends on itself"
		}
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Error, Code: "circular_dependency", LogicalID: members[0], Summary: summary, Detail: strings.Join(reasons, ", "),
			Next: "Remove one of these references or DependsOn.",
		})
	}
	return diags
}
