package diff

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// StatefulReplacements returns the replacements that lose data, because the old resource is stateful and is not retained by its
// UpdateReplacePolicy. They need the user's consent, unless they are StatefulExempt.
func StatefulReplacements(changes []Change) []Change {
	var out []Change
	for _, c := range changes {
		if c.Action == ActionReplace && c.Stateful && !c.Retain && !c.StatefulExempt {
			out = append(out, c)
		}
	}
	return out
}

// stateful reports whether deleting a resource of the type typ loses data. It checks both the given schema t and the schema that is built
// into Slipway, and returns true if either marks the type as stateful.
func stateful(t *schema.Type, typ string) bool {
	embedded, known := schema.Lookup(typ)
	return known && embedded.Stateful || t != nil && t.Stateful
}

// replacement decides whether the old resource of a replacement is retained, and whether it must be deleted first. It reports an error
// if a custom name prevents the replacement.
func (d *differ) replacement(c *Change, was *state.Resource) {
	oldType := d.in.lookup(was.ResourceType)
	c.Stateful = stateful(oldType, was.ResourceType)
	c.Retain = c.UpdateReplacePolicy == "Retain"
	if c.OldType != "" && resourcetype.Canonical(c.OldType) != resourcetype.Canonical(c.Type) {
		return
	}
	c.DeleteFirst = oldType != nil && oldType.DeleteBeforeCreate
	if c.DeleteFirst {
		if c.Retain {
			// For this resource type, the old resource and its replacement can't exist at the same time. The old one must therefore be
			// deleted despite UpdateReplacePolicy: Retain. CloudFormation also ignores the policy in this case.
			c.Retain = false
			d.diags = append(d.diags, diag.Diagnostic{
				Severity: diag.Warning, Code: "retain_ignored", LogicalID: c.LogicalID, Path: "UpdateReplacePolicy",
				Summary: "the old " + c.LogicalID + " is deleted, not retained",
				Detail:  "the new " + c.Type + " can't be created while the old one exists",
			})
		}
		return
	}
	name := d.collision(oldType, c.LogicalID, was)
	switch {
	case name == "":
		old, desired := d.judged(c.LogicalID, was)
		c.DeleteFirst = !c.Retain && excludes(c.Type, old, desired)
	case d.in.DeleteFirst && !c.Retain:
		c.DeleteFirst = true
	default:
		summary := c.LogicalID + " has to be replaced but keeps its custom name"
		if resourcetype.Of(c.Type).OnePerParent {
			summary = c.LogicalID + " has to be replaced but can't exist twice"
		}
		d.diags = append(d.diags, diag.Diagnostic{
			Severity: diag.Error, Code: codes.ReplacementNameConflict, LogicalID: c.LogicalID, Path: "Properties." + name,
			Summary: summary,
			Detail:  strings.Join(replacementCauses(c.Changes), ", ") + " can't be changed in place, and " + nameTaken(c.Type, name),
			Next:    d.adviceOnCollision(*c, name),
		})
	}
}

// adviceOnCollision says how to replace a resource that collides with its replacement. name is the property in which they collide.
func (d *differ) adviceOnCollision(c Change, name string) string {
	change := "Change " + name
	if t := d.in.lookup(c.Type); t == nil || !slices.Contains(t.Required, name) {
		change += " or remove it"
	}

	onePerParent := resourcetype.Of(c.Type).OnePerParent
	switch user := d.blocksDelete(c); {
	case onePerParent && c.Retain:
		return "Remove its UpdateReplacePolicy Retain, and allow the old one to be deleted first with --replace."
	case onePerParent:
		return "Allow the old one to be deleted first with --replace."
	case c.Retain:
		return change + ": UpdateReplacePolicy Retain keeps the old one and its name."
	case user != "":
		return change + ", so that both resources can exist at once. The old one can't be deleted first, because " + user + " uses it."
	}
	return change + ", so that both resources can exist at once, or allow the old one to be deleted first with --replace."
}

// blocksDelete returns a resource that stays in the template, and that keeps AWS from deleting the old resource of c. It returns "" if
// there is none.
func (d *differ) blocksDelete(c Change) string {
	for _, id := range slices.Sorted(maps.Keys(d.in.Record.Resources)) {
		r := d.in.Record.Resources[id]
		blocks := r != nil && slices.Contains(resourcetype.Of(c.Type).DeleteBlockedBy, r.ResourceType) && slices.Contains(r.Dependencies, c.LogicalID)
		if blocks && d.in.Template.Resources[id] != nil {
			return id
		}
	}
	return ""
}

// replacementCauses lists the changed properties that force a replacement.
func replacementCauses(changes []PropertyChange) []string {
	var out []string
	for _, c := range changes {
		if c.Replacement == schema.ReplaceAlways {
			out = append(out, c.Path)
		}
	}
	return out
}

// renames reports an error if a new resource has the same type and custom name as a removed resource. This usually means that the logical
// ID has changed. The new resource would be created first, and AWS would reject the duplicate name.
//
// A resource that is really a setting of another resource, such as a queue's policy, causes no error. The setting is then simply managed
// under the new logical ID.
func (d *differ) renames() diag.Diagnostics {
	leaving := map[string][]string{} // the logical IDs of removed resources, by type and custom name
	keys := map[string][]string{}
	identityOf := func(typ string) []string {
		key, known := keys[typ]
		if !known {
			key = identity(d.in.lookup(typ))
			keys[typ] = key
		}
		return key
	}
	for _, c := range d.result.Changes {
		if c.Action != ActionDelete || c.DeleteFirst {
			continue
		}
		// A new resource has the text of a reference as its name if the parameter can't be read.
		was := d.in.Record.Resources[c.LogicalID]
		key := identityOf(c.Type)
		for _, name := range slices.Compact([]string{customName(key, was.Properties), customName(key, was.ResolvedProperties())}) {
			if name != "" {
				name = resourcetype.Canonical(c.Type) + name
				leaving[name] = append(leaving[name], c.LogicalID)
			}
		}
	}
	if len(leaving) == 0 {
		return nil
	}
	var diags diag.Diagnostics
	for _, c := range d.result.Changes {
		if c.Action != ActionCreate || len(slot.Of("", c.Type, d.result.Desired[c.LogicalID])) > 0 {
			continue
		}
		key := identityOf(c.Type)
		_, desired := d.judged(c.LogicalID, nil)
		for _, old := range leaving[resourcetype.Canonical(c.Type)+customName(key, desired)] {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Code: codes.ReplacementNameConflict, LogicalID: c.LogicalID, Path: "Properties." + key[0],
				Summary: fmt.Sprintf("%s takes the name of %s, which leaves the template", c.LogicalID, old),
				Detail:  nameTaken(c.Type, key[0]),
			}.WithNext("Run ", diag.Slipway("refactor").Flags("--write"), " if it is the same resource. Else keep the logical ID ", old,
				", change ", key[0], ", or remove the old one in a deploy of its own first."))
		}
	}
	return diags
}

// Stateful reports whether deleting a deployed resource loses data.
func Stateful(r *state.Resource) bool {
	t, _ := schema.Lookup(r.ResourceType)
	return stateful(t, r.ResourceType)
}

// CoexistAmong reports whether two resources with the same logical ID can exist at the same time. Their type must allow it, and they must
// not share a custom name. The types parameter supplies the schemas from the account's CloudFormation registry.
func CoexistAmong(types schema.Registered, a, b *state.Resource) bool {
	if resourcetype.Canonical(a.ResourceType) != resourcetype.Canonical(b.ResourceType) {
		return true
	}
	t, _ := types.Lookup(a.ResourceType)
	one := a.ResolvedProperties()
	other := b.ResolvedProperties()
	return t == nil || !t.DeleteBeforeCreate && collision(t, one, other) == "" && !excludes(t.Name, one, other)
}

// nameTaken says why a resource can't be created. property is the one that has the custom name.
func nameTaken(typeName, property string) string {
	return "a new " + typeName + " can't be created while the old one has the same " + property
}
