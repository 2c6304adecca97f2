package cfn

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Retain takes a stack one step towards a template that retains every resource, nested stacks among them. It is done when
// CloudFormation itself shows such a template, or has no such stack.
//
// An update of a stack gives those nested in it their old templates back: parents come first.
func (d Driver) Retain(ctx context.Context, step, stack string) (done bool, err error) {
	s, err := d.Stack(ctx, stack)
	if err != nil || s == nil || s.Busy() {
		return err == nil && s == nil, err
	}
	body, err := d.Template(ctx, s.ID)
	if err != nil {
		return false, err
	}
	c, needed, err := retaining(s, body)
	if err != nil || !needed {
		return err == nil, err
	}
	applied := d.Attempt + "-" + step + "-applied"
	if d.Begun[applied] != "" {
		return false, refusal("", "CloudFormation does not retain the resources of its stack "+s.Name, "its template is not the one that it was given")
	}
	if done, err = d.Apply(ctx, step, c); done {
		d.Begun[applied] = s.ID
	}
	return false, err
}

// retaining is the change that makes a stack retain all, and does nothing else to it.
func retaining(s *Stack, body []byte) (c Change, needed bool, err error) {
	t, err := template.Parse(body)
	if err != nil {
		return c, false, err
	}
	doc := format.Clone(t.Document)
	for _, r := range Section(doc, "Resources") {
		if r["DeletionPolicy"] != "Retain" && r["Type"] != MetadataType {
			r["DeletionPolicy"], needed = "Retain", true
		}
	}
	c = Change{Stack: s.ID, Parameters: map[string]string{}, PoliciesOnly: true}
	declared := Section(doc, "Parameters")
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		p := t.Parameters[name]
		if value, resolved := s.Resolved[name]; resolved && !p.NoEcho {
			// An update reads the SSM parameter anew, which may name another image by now.
			clear(declared[name])
			declared[name]["Type"], c.Parameters[name] = "String", value
			if p.IsList() {
				declared[name]["Type"] = "CommaDelimitedList"
			}
			continue
		}
		if c.Kept = append(c.Kept, name); p.NoEcho {
			delete(declared[name], "Default") // a large template is stored on its way
		}
	}
	text, err := template.EncodeValue(doc)
	c.Template = []byte(text)
	return c, needed, err
}

// Section are the entries of a section of a template, by name. To change one is to change the template.
func Section(doc map[string]any, name string) map[string]map[string]any {
	entries := map[string]map[string]any{}
	section, _ := doc[name].(map[string]any)
	for key, v := range section {
		if entry, ok := v.(map[string]any); ok {
			entries[key] = entry
		}
	}
	return entries
}

// Remove takes a stack one step towards its deletion. The caller has seen to it that it retains what must stay.
func (d Driver) Remove(ctx context.Context, stack string) (done bool, err error) {
	s, err := d.Stack(ctx, stack)
	if err != nil || s == nil || s.Busy() {
		return err == nil && s == nil, err
	}
	if d.Begun[s.ID] != "" {
		return false, d.failed(ctx, s.ID, "delete")
	}
	if err = d.Delete(ctx, s.ID); err == nil {
		d.Begun[s.ID] = s.Status
	}
	return false, err
}
