package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// anythingMayChange reports whether an update may change any attribute of the type, and even its physical ID. A custom resource's
// handler or a nested stack decides those values
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/crpg-ref-responses.html).
func anythingMayChange(typ string) bool {
	return resourcetype.IsCustom(typ) || resourcetype.IsStack(typ)
}

// referencesTo returns the references to a resource in other resources and in the values of outputs.
func (d *differ) referencesTo(id string) []template.Reference {
	if d.references != nil {
		return d.references[id]
	}

	d.references = map[string][]template.Reference{}
	add := func(ref template.Reference) { d.references[ref.Target] = append(d.references[ref.Target], ref) }
	for _, refs := range d.in.Dependencies {
		for _, ref := range refs {
			add(ref)
		}
	}
	for name, output := range d.in.Template.Outputs {
		template.WalkReferences(output.Value, "Outputs."+name+".Value", add)
	}
	return d.references[id]
}

// changedAttributes returns the attributes of a resource that its update may affect, and that one of the references reads. An attribute is
// affected if it has the same name as a changed property, or if the schema t says that it depends on one. t may be nil.
func changedAttributes(refs []template.Reference, t *schema.Type, c Change) (attributes []string) {
	changed := collections.Set(c.Properties())
	for _, ref := range refs {
		for _, attribute := range attributesRead(t, ref) {
			if attributeMayChange(t, attribute, changed) {
				attributes = append(attributes, attribute)
			}
		}
	}
	return collections.SortUnique(attributes)
}

// attributesRead returns the attributes that a Fn::GetAtt or a Ref reads. A Ref counts only if an update can change its value. For example,
// Ref of a Batch job definition returns an ARN that includes the revision number.
func attributesRead(t *schema.Type, ref template.Reference) []string {
	if ref.Attribute != "" {
		return []string{ref.Attribute}
	}
	if t == nil || ref.OnlyOrders() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(t.RefPaths()), func(path string) bool { return t.AttributeFollows(path) == nil })
}

func attributeMayChange(t *schema.Type, attribute string, changed map[string]bool) bool {
	top, _, _ := strings.Cut(attribute, ".")
	if changed[top] {
		return true
	}
	if t == nil {
		return false
	}
	return slices.ContainsFunc(t.AttributeFollows(attribute), func(property string) bool { return property == "*" || changed[property] })
}

// attributeChanges reports whether the property changes are expected to change an attribute. That is the case if the attribute has the same
// name as a changed property, or if the schema says that the attribute changes. A resource that uses the attribute in a create-only
// property must then be replaced.
func attributeChanges(t *schema.Type, attribute string, changes []PropertyChange) bool {
	return slices.ContainsFunc(changes, func(c PropertyChange) bool {
		top, _, _ := strings.Cut(c.Path, ".")
		return c.Path == attribute || t != nil && slices.ContainsFunc(t.AttributeFollows(attribute), func(by string) bool { return by == "*" || by == top })
	})
}

// OnlyMayChange reports whether a reference of an unknown value names an attribute that an update is expected to change, although no known
// value proves that. For example, an instance with an Elastic IP address keeps its PublicIp when it is restarted.
func (r Result) OnlyMayChange(ref string) bool {
	if r.differ == nil || !r.differ.changedAttributeRefs[ref] {
		return false
	}
	id, attribute, _ := strings.Cut(ref, ".")
	c := r.differ.changes[id]
	c.Changes = slices.DeleteFunc(slices.Clone(c.Changes), func(pc PropertyChange) bool { return len(pc.NewRefs) > 0 })

	// The attribute repeats a property, as Endpoint.Port repeats Port.
	repeats := slices.ContainsFunc(c.Changes, func(pc PropertyChange) bool {
		replacesValue := pc.Old != nil && pc.New != nil && !identical(pc.Old, pc.New)
		return replacesValue && strings.HasSuffix("."+attribute, "."+pc.Path)
	})
	// The attribute names a part that the update deletes, such as a table's stream.
	t := r.differ.in.lookup(c.Type)
	deleted := t != nil && slices.ContainsFunc(c.Losses(), func(l Loss) bool { return slices.Contains(t.AttributeFollows(attribute), l.Property) })
	return !repeats && !deleted
}
