package intrinsic

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Needs lists the values that must be fetched from AWS or from other stacks before the template can be resolved.
type Needs struct {
	// Imports are export names.
	Imports []string
	// StackOutputs are the outputs that Fn::GetStackOutput reads.
	StackOutputs []StackOutput
	// Zones lists the regions whose Availability Zones are needed.
	Zones []string
}

// Needed lists the external values that the template's resources and outputs need and that the scope lacks. It skips everything that a
// condition excludes, including branches of Fn::If, so conditions must be evaluated first. For SSM parameters, see
// template.SSMParameters.
//
// It is an error if the name of an export or output depends on a resource, because the resource may not exist yet. CloudFormation does not
// allow such names either. A value that exceeds a limit is also an error. Other problems are left for Resolve to report.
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
		e.resolveAndCharge(r.Properties, "Properties")
		e.resolveAndCharge(r.Metadata, "Metadata")
		e.resolveAndCharge(r.UpdatePolicy, "UpdatePolicy")
		e.resolveAndCharge(r.CreationPolicy, "CreationPolicy")
		if e.stopped {
			return Needs{}, diag.From(InResource(e.diags, id))
		}
	}
	c.logicalID = ""
	for _, name := range slices.Sorted(maps.Keys(t.Outputs)) {
		o := t.Outputs[name]
		if o.Condition == "" || scope.Conditions[o.Condition] {
			e.diags = nil
			e.resolveAndCharge(o.Value, "Outputs."+name+".Value")
			e.resolveAndCharge(o.ExportName, "Outputs."+name+".Export.Name")
		}
		if e.stopped {
			return Needs{}, e.diags
		}
	}
	return c.result(), c.diags
}

// collector records the external values that are missing during an evaluation.
type collector struct {
	logicalID string
	needs     Needs
	diags     diag.Diagnostics
}

func (c *collector) imported(name string) { c.needs.Imports = append(c.needs.Imports, name) }

func (c *collector) zone(region string) { c.needs.Zones = append(c.needs.Zones, region) }

func (c *collector) output(o StackOutput) { c.needs.StackOutputs = append(c.needs.StackOutputs, o) }

// unresolvable checks v, the name of an export or of another stack's output that the template reads. It records an error if the name
// depends on a resource that does not exist yet. It does nothing on a nil receiver.
func (c *collector) unresolvable(v any, path string) {
	if refs := HasUnknown(v); c != nil && refs != nil {
		c.diags = append(c.diags, diag.Diagnostic{
			Severity: diag.Error, Code: "invalid_template", Summary: "the name depends on a resource",
			Detail:    "it waits for " + strings.Join(refs, ", "),
			LogicalID: c.logicalID, Path: path, Next: "Build the name from parameters and pseudo parameters only.",
		})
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
