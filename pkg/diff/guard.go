package diff

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/model/slot"
	"github.com/slipway-cdk/slipway/internal/util/scalar"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// StatefulReplacements returns the replacements that lose data, because the old resource is stateful and is not retained by its
// UpdateReplacePolicy. They need the user's consent.
func StatefulReplacements(changes []Change) []Change {
	var out []Change
	for _, c := range changes {
		if c.Action == ActionReplace && c.Stateful && !c.Retain {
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
	if c.OldType != "" {
		return
	}
	c.DeleteFirst = oldType != nil && oldType.DeleteBeforeCreate
	if c.DeleteFirst {
		if c.Retain {
			// For this resource type, the old resource and its replacement can't exist at the same time. The old one must therefore be
			// deleted despite UpdateReplacePolicy: Retain. CloudFormation also ignores the policy in this case.
			c.Retain = false
			d.diags = append(d.diags, diag.Diagnostic{
				Severity: diag.Warning, LogicalID: c.LogicalID, Path: "UpdateReplacePolicy", Summary: "the old " + c.LogicalID + " is deleted, not retained",
				Detail: "the new " + c.Type + " can't be created while the old one exists",
			})
		}
		return
	}
	name := collision(oldType, was.Properties, d.result.Desired[c.LogicalID])
	switch {
	case name == "":
	case d.in.DeleteFirst && !c.Retain:
		c.DeleteFirst = true
	default:
		next := fmt.Sprintf("Change %s or remove it, so that both resources can exist at once, or allow the old one to be deleted first with --replace.", name)
		if c.Retain {
			next = fmt.Sprintf("Change %s or remove it: UpdateReplacePolicy Retain keeps the old one and its name.", name)
		}
		d.diags = append(d.diags, diag.Diagnostic{
			Severity: diag.Error, LogicalID: c.LogicalID, Path: "Properties." + name,
			Summary: fmt.Sprintf("%s has to be replaced but keeps its custom name", c.LogicalID),
			Detail: fmt.Sprintf("%s can't be changed in place, and a new %s can't be created while the old one has the same %s",
				strings.Join(replacementCauses(c.Changes), ", "), c.Type, name),
			Next: next,
		})
	}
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
		if c.Action != ActionDelete {
			continue
		}
		if name := customName(identityOf(c.Type), d.in.Record.Resources[c.LogicalID].Properties); name != "" {
			leaving[c.Type+name] = append(leaving[c.Type+name], c.LogicalID)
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
		for _, old := range leaving[c.Type+customName(key, d.result.Desired[c.LogicalID])] {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, LogicalID: c.LogicalID, Path: "Properties." + key[0],
				Summary: fmt.Sprintf("%s takes the name of %s, which leaves the template", c.LogicalID, old),
				Detail:  fmt.Sprintf("a new %s can't be created while the old one has the same %s", c.Type, key[0]),
				Next:    fmt.Sprintf("Run `slipway refactor` if it is the same resource. Else keep the logical ID %s, change %s, or remove the old one in a deploy of its own first.", old, key[0]),
			})
		}
	}
	return diags
}

// collision checks whether the names of the old and the desired resource conflict in AWS. It returns the property that holds the
// conflicting name, or "" if no conflict is known.
func collision(t *schema.Type, old, desired map[string]any) string {
	key := identity(t)
	if name := customName(key, desired); name == "" || name != customName(key, old) {
		return ""
	}
	return key[0]
}

// FixedName returns the property that holds a resource's custom name, such as QueueName, and a string for comparing such names. Two
// resources of one type get the same string if AWS treats them as the same resource. Both results are "" if AWS generates the name, or if
// the name is not known yet.
func FixedName(t *schema.Type, properties map[string]any) (property, name string) {
	key := identity(t)
	if name = customName(key, properties); name == "" {
		return "", ""
	}
	return key[0], name
}

// customName builds a string by which the custom names of two resources can be compared. It joins the values of the properties listed in
// key, such as QueueName. Two resources get the same string only if their names are equal. The result is "" if AWS generates the name, or
// if the name is not known yet.
func customName(key []string, properties map[string]any) string {
	if len(key) == 0 || properties[key[0]] == nil {
		return ""
	}
	var name strings.Builder
	for _, property := range key {
		value := properties[property]
		part, known := scalar.Format(value)
		if value != nil && !known {
			return ""
		}
		fmt.Fprintf(&name, "\x00%t%s", value != nil, part)
	}
	return name.String()
}

// identity lists the properties that together make a resource unique in AWS, such as a queue's QueueName. It lists only properties that a
// template can set, and the name comes first.
//
// If a template can set every part of the schema's primary identifier, the list consists of those parts. Otherwise it starts with the
// create-only property that names the resource. It continues with the properties that say where that name must be unique: the other parts
// of the identifier or the ARN, and the create-only names of parent resources.
//
// The list is empty for resource types whose names need not be unique, such as an ECS task definition's family or a Lambda layer's name.
func identity(t *schema.Type) []string {
	if t == nil {
		return nil
	}
	if key := resourcetype.Of(t.Name).UniqueBy; key != nil {
		return key
	}
	settable := func(path string) bool { return t.Properties[path] != nil && !t.IsReadOnly([]string{path}) }
	var key []string
	whole := len(t.PrimaryIdentifier) > 0
	for _, path := range t.PrimaryIdentifier {
		if settable(path) {
			key = append(key, path)
		} else {
			whole = false
		}
	}
	if whole {
		slices.SortStableFunc(key, func(a, b string) int { return nameRank(a) - nameRank(b) })
		return key
	}
	name := nameProperty(t)
	if name == "" {
		return nil
	}
	fields := arnFields(t.ARN)
	for _, property := range slices.Sorted(maps.Keys(t.Properties)) {
		inARN := slices.Contains(fields, property) || slices.Contains(fields, property+"Name") || slices.Contains(fields, property+"Id")
		scopes := strings.HasSuffix(property, "Name") && t.Replacement([]string{property}) == schema.ReplaceAlways
		if (inARN || scopes) && !slices.Contains(key, property) {
			key = append(key, property)
		}
	}
	key = slices.DeleteFunc(key, func(property string) bool { return property == name })
	return append([]string{name}, key...)
}

// nameProperty returns the create-only property that uniquely names a resource of the type, or "".
func nameProperty(t *schema.Type) string {
	short := t.Name[strings.LastIndex(t.Name, ":")+1:]
	fields := arnFields(t.ARN)
	for _, name := range []string{short + "Name", "Name"} {
		if t.Properties[name] == nil || t.Replacement([]string{name}) != schema.ReplaceAlways {
			continue
		}
		if slices.Contains(fields, name) || slices.Contains(fields, short+"Name") || identifies(t, name, short+"Name", "Name") {
			return name
		}
	}
	return ""
}

// nameRank returns a sort key that puts a resource's name property before its other identifying properties.
func nameRank(property string) int {
	if strings.HasSuffix(property, "Name") {
		return 0
	}
	return 1
}

func identifies(t *schema.Type, names ...string) bool {
	named := func(id []string) bool { return len(id) == 1 && slices.Contains(names, id[0]) }
	isAttribute := func(name string) bool { return t.Attributes[name] != nil }
	return slices.ContainsFunc(t.AdditionalIdentifiers, named) || slices.ContainsFunc(names, isAttribute)
}

// arnFields lists the names of the placeholders in an ARN pattern, such as "Region" for ${Region}.
func arnFields(arn string) []string {
	var out []string
	for {
		_, rest, found := strings.Cut(arn, "${")
		if !found {
			return out
		}
		field, after, closed := strings.Cut(rest, "}")
		if !closed {
			return out
		}
		out = append(out, field)
		arn = after
	}
}

// Stateful reports whether deleting a deployed resource loses data.
func Stateful(r *state.Resource) bool {
	t, _ := schema.Lookup(r.ResourceType)
	return stateful(t, r.ResourceType)
}

// Coexist reports whether two resources with the same logical ID can exist at the same time. Their type must allow it, and they must
// not share a custom name.
//
// Deprecated: Use [CoexistAmong].
func Coexist(a, b *state.Resource) bool { return CoexistAmong(nil, a, b) }

// CoexistAmong reports whether two resources with the same logical ID can exist at the same time. Their type must allow it, and they must
// not share a custom name. The types parameter supplies the schemas from the account's CloudFormation registry.
func CoexistAmong(types schema.Registered, a, b *state.Resource) bool {
	if a.ResourceType != b.ResourceType {
		return true
	}
	t, _ := types.Lookup(a.ResourceType)
	return t == nil || !t.DeleteBeforeCreate && collision(t, a.Properties, b.Properties) == ""
}
