package intrinsic

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// Needs is what has to be fetched from AWS or from other stacks before the template can be resolved.
type Needs struct {
	// Imports are export names.
	Imports []string
	// StackOutputs are what Fn::GetStackOutput reads.
	StackOutputs []StackOutput
	// Zones are regions.
	Zones []string
}

// Needed lists the external values that the template's resources and outputs need and that the scope lacks. It skips everything that a
// condition excludes, including branches of Fn::If, so conditions must be evaluated first. For SSM parameters, see
// template.SSMParameters.
//
// An export or an output whose name depends on a resource, which may not exist yet, is an error: CloudFormation
// does not allow it either. So is a value that exceeds a limit. Problems of other kinds are left for Resolve to report.
func Needed(scope *Scope) (Needs, diag.Diagnostics) {
	c := &collector{}
	e := NewResolver(scope).evaluation(inProperties)
	e.needs = c
	t := scope.Template
	for _, id := range t.Order {
		if !t.Live(id, scope.Conditions) {
			continue
		}
		r := t.Resources[id]
		c.logicalID = id
		e.diags = nil
		e.whole(r.Properties, "Properties")
		e.whole(r.Metadata, "Metadata")
		e.whole(r.UpdatePolicy, "UpdatePolicy")
		e.whole(r.CreationPolicy, "CreationPolicy")
		if e.stopped {
			return Needs{}, diag.From(InResource(e.diags, id))
		}
	}
	c.logicalID = ""
	for _, name := range slices.Sorted(maps.Keys(t.Outputs)) {
		o := t.Outputs[name]
		if o.Condition == "" || scope.Conditions[o.Condition] {
			e.diags = nil
			e.whole(o.Value, "Outputs."+name+".Value")
			e.whole(o.ExportName, "Outputs."+name+".Export.Name")
		}
		if e.stopped {
			return Needs{}, e.diags
		}
	}
	return c.result(), c.diags
}

// collector notes missing facts during an evaluation.
type collector struct {
	logicalID string
	needs     Needs
	diags     diag.Diagnostics
}

func (c *collector) imported(name string) { c.needs.Imports = append(c.needs.Imports, name) }

func (c *collector) zone(region string) { c.needs.Zones = append(c.needs.Zones, region) }

func (c *collector) output(o StackOutput) { c.needs.StackOutputs = append(c.needs.StackOutputs, o) }

// unresolvable reports a name that is not known yet. A nil collector notes nothing.
func (c *collector) unresolvable(v any, path string) {
	if refs := HasUnknown(v); c != nil && refs != nil {
		c.diags = append(c.diags, diag.Diagnostic{Severity: diag.Error, Summary: "the name depends on a resource", Detail: "it waits for " + strings.Join(refs, ", "),
			LogicalID: c.logicalID, Path: path, Next: "Build the name from parameters and pseudo parameters only."})
	}
}

func (c *collector) result() Needs {
	n := c.needs
	n.Imports = collections.SortUnique(n.Imports)
	n.Zones = collections.SortUnique(n.Zones)
	slices.SortFunc(n.StackOutputs, func(a, b StackOutput) int { return strings.Compare(a.Key(), b.Key()) })
	n.StackOutputs = slices.Compact(n.StackOutputs)
	return n
}
