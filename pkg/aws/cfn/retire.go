package cfn

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Retain takes one step towards setting the DeletionPolicy of every resource of a stack, including its nested stacks, to Retain. It is
// done when the template that CloudFormation returns has that policy on every resource, or when the stack does not exist.
//
// Call Retain for a parent stack before its nested stacks, because updating a stack restores the old templates of its nested stacks.
func (d Driver) Retain(ctx context.Context, step, stack string) (done bool, err error) {
	return d.SetPolicy(ctx, step, stack, "Retain")
}

// SetPolicy takes one step towards setting the DeletionPolicy of every resource of a stack to policy. Otherwise it works like Retain.
func (d Driver) SetPolicy(ctx context.Context, step, stack, policy string) (done bool, err error) {
	s, err := d.Stack(ctx, stack)
	if err != nil || s == nil || s.Busy() {
		return err == nil && s == nil, err
	}
	body, err := d.Template(ctx, s.ID)
	if err != nil {
		return false, err
	}
	c, needed, err := withPolicy(s, body, policy)
	if err != nil || !needed {
		return err == nil, err
	}
	applied := d.Attempt + "-" + step + "-applied"
	if d.Begun[applied] != "" {
		return false, permanentError("cloudformation_stack_changed", "",
			"CloudFormation does not "+strings.ToLower(policy)+" the resources of its stack "+s.Name,
			"its template is not the one that it was given")
	}
	if done, err = d.Apply(ctx, step, c); done {
		d.Begun[applied] = s.ID
	}
	return false, err
}

// withPolicy returns a change that sets the DeletionPolicy of every resource in the template, and changes no properties. needed is false if
// every resource already has that policy.
func withPolicy(s *Stack, body []byte, policy string) (c Change, needed bool, err error) {
	t, err := template.Parse(body)
	if err != nil {
		return c, false, err
	}
	doc := format.Clone(t.Document)
	for _, r := range Section(doc, "Resources") {
		if typeName, _ := r["Type"].(string); r["DeletionPolicy"] != policy && !resourcetype.IsMetadata(typeName) {
			r["DeletionPolicy"] = policy
			needed = true
		}
	}
	c = Change{Stack: s.ID, Parameters: map[string]string{}, PoliciesOnly: true}
	declared := Section(doc, "Parameters")
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		p := t.Parameters[name]
		if value, resolved := s.Resolved[name]; resolved && !p.NoEcho {
			// An update would read the SSM parameter again, and the parameter may point to a different AMI by now. Pin the stack's current value
			// instead.
			clear(declared[name])
			declared[name]["Type"] = "String"
			c.Parameters[name] = value
			if p.IsList() {
				declared[name]["Type"] = "CommaDelimitedList"
			}
			continue
		}
		c.Kept = append(c.Kept, name)
		if p.NoEcho {
			// A NoEcho parameter's default is a secret. Remove the default, because the template is stored in S3 if it is too large to send
			// inline.
			delete(declared[name], "Default")
		}
	}
	text, err := template.EncodeValue(doc)
	c.Template = []byte(text)
	return c, needed, err
}

// Section returns the entries of a template section by name. They are not copies, so changing one changes the template.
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

// Remove takes one step towards deleting a stack. The caller must first set the DeletionPolicy to Retain on every resource that should
// survive.
func (d Driver) Remove(ctx context.Context, stack string) (done bool, err error) {
	s, err := d.Stack(ctx, stack)
	if err != nil || s == nil || s.Busy() {
		return err == nil && s == nil, err
	}
	// CloudFormation cancels the delete if an export is in use. Otherwise the earlier status is a stale read, and the request is repeated.
	if d.Begun[s.ID] != "" && (s.Status == "DELETE_FAILED" || strings.Contains(s.Reason, "in use by")) {
		return false, d.failed(ctx, s.ID, "delete")
	}
	if err = d.Delete(ctx, s.ID); err == nil {
		d.Begun[s.ID] = s.Status
	}
	return false, err
}
