package diff

import (
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// The text of a dynamic reference decides whether a resource changes, as in CloudFormation. But an update sends the parameter's current
// value, so its changes compare that with the recorded one.

// WithSSMValues returns the entry and the desired properties of a resource as its change compares them: with the recorded and the new values
// of plain SSM parameters. A reference without a new value stays on both sides. The entry must not be stored, and may be nil.
func (r Result) WithSSMValues(id string, was *state.Resource, desired map[string]any) (*state.Resource, map[string]any) {
	values, compared := r.SSMValues[id]
	if !compared {
		return was, desired
	}
	desired = withValues(desired, values).(map[string]any)
	if was == nil {
		return nil, desired
	}

	resolved := *was
	resolved.Properties = withValues(was.Properties, collections.Omit(recordedValues(was), jsonvalue.Texts(desired)...)).(map[string]any)
	return &resolved, desired
}

// showSSMValues makes the changes of an update or a replacement show the values of plain SSM parameters. It does not change the action.
func (d *decision) showSSMValues() {
	id := d.LogicalID
	current, read := d.in.SSMValues[id]
	if !read || d.Action == ActionNone || d.Unfinished {
		return
	}
	d.result.SSMValues[id] = maps.Clone(current)
	if d.Action == ActionUpdate {
		d.keepCreateOnlyValues(d.declared, d.was)
	}

	before, after := d.result.WithSSMValues(id, d.was, d.desired)
	_, byValue := d.differences(d.declared, before.Properties, after)
	for _, name := range collections.UnionKeys(d.was.Properties, d.desired) {
		if !reflect.DeepEqual(d.was.Properties[name], before.Properties[name]) || !reflect.DeepEqual(d.desired[name], after[name]) {
			d.takeValues(name, byValue, recordedValues(d.was), d.result.SSMValues[id])
		}
	}
}

// showSSMValuesOfNew is showSSMValues for a resource that has nothing to compare with. A value that is not known yet stays a reference.
func (d *decision) showSSMValuesOfNew() {
	values, read := d.in.SSMValues[d.LogicalID]
	if !read {
		return
	}
	d.result.SSMValues[d.LogicalID] = values

	known := maps.Clone(values)
	maps.DeleteFunc(known, func(_ string, value any) bool { return intrinsic.HasUnknown(value) != nil })
	for i, pc := range d.Changes {
		if shown := withValues(pc.New, known); !identical(shown, pc.New) {
			d.Changes[i].New = shown
			d.Changes[i].FromSSM = true
		}
	}
}

// takeValues replaces the changes of one top-level property with those of its values.
func (c *Change) takeValues(name string, byValue []PropertyChange, recorded, sent map[string]any) {
	isOther := func(pc PropertyChange) bool { return pc.Property() != name }
	byText := slices.DeleteFunc(slices.Clone(c.Changes), isOther)
	rows := slices.DeleteFunc(slices.Clone(byValue), isOther)

	if len(rows) == 0 {
		// Another reference has the same value. Only its text explains a replacement, but an update must not look like a risk.
		if c.Action == ActionReplace {
			return
		}
		for _, pc := range byText {
			pc.Old = withValues(pc.Old, recorded)
			pc.New = withValues(pc.New, sent)
			pc.Losses = nil
			rows = append(rows, pc)
		}
	}

	for i, pc := range rows {
		rows[i].FromSSM = !slices.ContainsFunc(byText, func(text PropertyChange) bool {
			return text.Path == pc.Path && reflect.DeepEqual([]any{text.Old, text.New}, []any{pc.Old, pc.New})
		})
		if c.Action == ActionUpdate && pc.Replacement == schema.ReplaceAlways {
			rows[i].Replacement = schema.ReplaceMaybe
		}
	}
	c.Changes = append(slices.DeleteFunc(c.Changes, func(pc PropertyChange) bool { return !isOther(pc) }), rows...)
}

// keepCreateOnlyValues makes an update send the recorded value of each reference whose current value would need a replacement.
func (d *differ) keepCreateOnlyValues(r *template.Resource, was *state.Resource) {
	id := r.LogicalID
	values := d.result.SSMValues[id]
	recorded := recordedValues(was)
	before := was.ResolvedProperties()
	for _, text := range slices.Sorted(maps.Keys(values)) {
		if identical(values[text], recorded[text]) {
			continue
		}
		after := withValues(was.Properties, collections.Merge(recorded, map[string]any{text: values[text]})).(map[string]any)
		_, changes := (&comparer{t: d.comparer(r).t}).decide(before, after, nil)
		i := slices.IndexFunc(changes, func(pc PropertyChange) bool { return pc.Replacement == schema.ReplaceAlways })
		if i < 0 {
			continue
		}

		if recorded[text] == nil { // Nothing shows that the value has changed.
			delete(values, text)
			continue
		}
		values[text] = recorded[text]
		d.diags = append(d.diags, diag.Diagnostic{
			Severity: diag.Warning, Code: "ssm_value_kept", LogicalID: id, Path: "Properties." + changes[i].Path,
			Summary: id + " keeps its " + changes[i].Path + ", because the new value of its SSM parameter would need a replacement",
			Next:    "To replace the resource, put the parameter's version into the dynamic reference.",
		})
	}
}

// recordedValues returns the values that the strings with dynamic references had when they were last sent.
func recordedValues(was *state.Resource) map[string]any {
	values := map[string]any{}
	for _, at := range was.Resolved() {
		values[at.Text] = at.Value
	}
	return values
}

// withValues returns a copy of v in which some strings are replaced.
func withValues(v any, values map[string]any) any {
	return jsonvalue.Map(v, func(leaf any) any {
		if text, isText := leaf.(string); isText && values[text] != nil {
			return values[text]
		}
		return leaf
	})
}
