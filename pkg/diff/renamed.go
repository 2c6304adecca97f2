package diff

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// renamed warns about stateful resources whose logical ID has probably changed: one resource is deleted, and another with the same type and
// properties is created. Like CloudFormation, the plan still performs both actions. The warning alerts a user who only moved a construct,
// before data is lost. Other resources, such as roles, often have the same properties by chance. Pairs already rejected by d.renames are
// skipped.
func (d *differ) renamed(refused diag.Diagnostics) diag.Diagnostics {
	leaving := map[string]*removedResources{}
	for _, c := range d.result.Changes {
		if c.Action == ActionDelete && stateful(d.in.lookup(c.Type), c.Type) {
			if leaving[c.Type] == nil {
				leaving[c.Type] = &removedResources{comparer: &comparer{t: d.in.lookup(c.Type)}, record: d.in.Record, equal: map[string][]string{}, taken: map[string]bool{}}
			}
			leaving[c.Type].add(c.LogicalID)
		}
	}
	if len(leaving) == 0 {
		return nil
	}
	known := map[string]bool{}
	for _, r := range refused {
		known[r.LogicalID] = true
	}
	var diags diag.Diagnostics
	more := 0
	for _, c := range d.result.Changes {
		if c.Action != ActionCreate || leaving[c.Type] == nil || known[c.LogicalID] {
			continue
		}
		old := leaving[c.Type].find(d.result.Desired[c.LogicalID])
		if old == "" {
			continue
		}
		if len(diags) == maxWarnings {
			more++
			continue
		}
		warning := diag.Diagnostic{
			Severity: diag.Warning, Code: "probable_rename", LogicalID: c.LogicalID,
			Summary: fmt.Sprintf("%s looks like %s under another logical ID", c.LogicalID, old),
			Detail:  fmt.Sprintf("both are %s with the same properties; %s is created and %s %s", c.Type, c.LogicalID, old, d.removal(old)),
			Next:    fmt.Sprintf("If it is meant to be the same resource, run `slipway refactor --write` first, or keep the logical ID %s.", old),
		}
		diags = append(diags, warning)
	}
	if more > 0 {
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, Code: "probable_rename", Summary: fmt.Sprintf("%d more resources look like others under another logical ID", more),
			Next: "If they are meant to be the same resources, run `slipway refactor --write` first, or keep their logical IDs.",
		})
	}
	return diags
}

// removal describes, for a warning, what the deploy does with a resource that was removed from the template.
func (d *differ) removal(id string) string {
	switch was := d.in.Record.Resources[id]; {
	case Retained(was.DeletionPolicy):
		return "stays in AWS, outside the stack"
	case DeletionPolicy(was) == "Snapshot":
		return "deleted after a final snapshot"
	}
	return "deleted, with its data"
}

// maxWarnings limits the warnings, so that moving all of a stack's constructs does not list every resource.
const maxWarnings = 10

// removedResources indexes the resources of one type that were removed from the template.
type removedResources struct {
	comparer *comparer
	record   *state.Record
	// equal groups the logical IDs of the removed resources that have the same properties.
	equal map[string][]string
	// rest lists the logical IDs of the removed resources in order.
	rest []string
	// taken has the resources that are already matched to a new resource. They may still appear in equal and rest.
	taken map[string]bool
}

// candidates limits how many removed resources are compared field by field with each new resource. The limit is high enough to detect a
// few resources that move together, and keeps templates with thousands of resources fast.
const candidates = 16

func (l *removedResources) add(id string) {
	key := fingerprint(l.record.Resources[id].Properties)
	l.equal[key] = append(l.equal[key], id)
	l.rest = append(l.rest, id)
}

// find returns the logical ID of a removed resource that has the desired properties, or "" if there is none. It returns each resource at
// most once.
func (l *removedResources) find(desired map[string]any) string {
	if len(desired) == 0 {
		return ""
	}
	if key := fingerprint(desired); key != "" {
		if same := l.equal[key]; len(same) > 0 {
			l.equal[key] = same[1:]
			if !l.taken[same[0]] {
				l.taken[same[0]] = true
				return same[0]
			}
		}
	}
	for len(l.rest) > 0 && l.taken[l.rest[0]] {
		l.rest = l.rest[1:]
	}
	compared := 0
	passed := 0
	defer func() {
		if passed > 4*candidates {
			l.rest = slices.DeleteFunc(l.rest, func(id string) bool { return l.taken[id] })
		}
	}()
	for _, id := range l.rest {
		if l.taken[id] {
			passed++
			continue
		}
		if compared++; compared > candidates {
			break
		}
		if l.comparer.alike(l.record.Resources[id].Properties, desired) {
			l.taken[id] = true
			return id
		}
	}
	return ""
}

// fingerprint returns a string that is equal for equal properties, or "" if any value is unknown.
func fingerprint(properties map[string]any) string {
	if len(intrinsic.HasUnknown(properties)) > 0 {
		return ""
	}
	encoded, err := json.Marshal(properties)
	if err != nil {
		return ""
	}
	return string(encoded)
}

// alike reports whether the old and the desired properties have the same keys and values. It ignores desired values that are not known yet,
// but at least one value must be known.
func (c *comparer) alike(old, desired map[string]any) bool {
	if len(old) != len(desired) {
		return false
	}
	known := false
	for key, is := range desired {
		was, there := old[key]
		if !there {
			return false
		}
		if len(intrinsic.HasUnknown(is)) > 0 {
			continue
		}
		if !c.equal([]string{key}, was, is) {
			return false
		}
		known = true
	}
	return known
}
