package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// anythingMayChange: what an update of the type returns is up to its handler or its child stack, physical id
// included, so everything that is read of it is uncertain
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/crpg-ref-responses.html).
func anythingMayChange(typ string) bool {
	return template.IsCustomResource(typ) || typ == nestedStack
}

// readers lists, once and sorted, who refers to a resource.
func (d *differ) readers(id string) []string {
	if d.readersOf == nil {
		d.readersOf = map[string][]string{}
		for reader, refs := range d.in.Dependencies {
			for _, ref := range refs {
				d.readersOf[ref.Target] = append(d.readersOf[ref.Target], reader)
			}
		}
	}
	list := d.readersOf[id]
	return collections.SortUnique(list)
}

// changedAttributes lists the attributes, among those that somebody reads, that an update of these
// properties may change: the ones named after a changed property, and the ones that the type's schema knows to follow one, also
// where Ref reads them. t may be nil.
func changedAttributes(deps map[string][]template.Reference, readers []string, id string, t *schema.Type, changes []PropertyChange) []string {
	changed := map[string]bool{}
	for _, c := range changes {
		top, _, _ := strings.Cut(c.Path, ".")
		changed[top] = true
	}
	var out []string
	for _, reader := range readers {
		for _, ref := range deps[reader] {
			if ref.Target != id {
				continue
			}
			for _, attribute := range attributesRead(t, ref) {
				if !slices.Contains(out, attribute) && attributeMayChange(t, attribute, changed) {
					out = append(out, attribute)
				}
			}
		}
	}
	return out
}

// attributesRead are the attributes that a reference reads. What a Ref gives stays with an update, but for attributes that
// follow one: the ARN of a job definition has the number of its revision.
func attributesRead(t *schema.Type, ref template.Reference) []string {
	if ref.Attribute != "" {
		return []string{ref.Attribute}
	}
	if t == nil || ref.Kind == template.RefDependsOn || ref.Kind == template.RefImplicit {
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

// attributeChanges tells whether an update of these properties is sure to change an attribute: it has the name of one of them, or
// the type's schema says so. Somebody who can't be updated in place has to be replaced then.
func attributeChanges(t *schema.Type, attribute string, changes []PropertyChange) bool {
	return slices.ContainsFunc(changes, func(c PropertyChange) bool {
		top, _, _ := strings.Cut(c.Path, ".")
		return c.Path == attribute || t != nil && slices.ContainsFunc(t.AttributeFollows(attribute), func(by string) bool { return by == "*" || by == top })
	})
}
