package migrate

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// record is that of a found resource, as if the template had made it.
func (q *search) record(f *found) (*state.Resource, error) {
	r := q.want.Record
	r.PhysicalID, r.ProvisionedBy, r.Properties = f.PhysicalID, string(q.route), maps.Clone(r.Properties)
	r.SetResolved(q.plain)
	if provider.IsCustom(r.ResourceType) && len(q.want.Read) > 0 {
		r.UnsettledProperties = []string{"ServiceToken"}
		q.warn("", "what "+q.want.LogicalID+" has returned can't be read", "the next deploy sends its handler an Update, and updates the resources that read its response")
	}
	for _, name := range q.want.Unknown {
		if !q.fixed(name) {
			continue // the next deploy sends it
		}
		var awaited []string
		for _, ref := range intrinsic.HasUnknown(q.want.Clear[name]) {
			if id, _, _ := strings.Cut(ref, "."); q.draft.Input.Scope.Resources[id].Pending || f.Properties[name] == nil || q.marked(name) {
				awaited = append(awaited, ref)
			}
		}
		if len(awaited) > 0 {
			refused := q.refusal("the next deploy would replace it: "+name+" is derived from "+strings.Join(awaited, ", ")+", which is not known", "Import that too, or write the value into the app.")
			refused[0].Path = "Properties." + name
			return nil, refused
		}
		r.Properties[name] = f.Properties[name]
	}
	r.ObservedProperties, r.Attributes = q.masked(&r, f)
	return &r, nil
}

func (q *search) warn(path, summary, detail string) {
	q.adopter.session.Note(diag.Diagnostic{Severity: diag.Warning, Stack: q.draft.Name, LogicalID: q.want.LogicalID, Path: path, Summary: summary, Detail: detail})
}

// fixed reports whether a change of a property, or of a part of it, replaces the resource.
func (q *search) fixed(name string) bool {
	return q.Type.Replacement([]string{name}) == schema.ReplaceAlways || touches(q.Type.CreateOnly, name) || q.Type.Provisionable && !q.Type.Updatable
}

func touches(paths []string, property string) bool {
	return slices.ContainsFunc(paths, func(path string) bool { return path == property || strings.HasPrefix(path, property+"/") })
}

// marked reports whether a property holds a secret.
func (q *search) marked(name string) bool {
	value := q.want.Clear[name]
	for _, at := range q.plain {
		if at.Path[0] == name {
			value = secret.Replace(value, at.Path[1:], at.Value)
		}
	}
	return secret.HasReference(value) || slices.ContainsFunc(q.want.Marks, func(m intrinsic.Mark) bool { return len(m.Path) == 0 || m.Path[0] == name })
}

// masked is what may be kept of a live resource. Somebody else has written it, so a secret in it need not be the one that the template
// comes to now, nor stand at the same index: of a property with a secret, or with a part that is not known, nothing live is kept.
func (q *search) masked(r *state.Resource, f *found) (observed, attributes map[string]any) {
	hidden := slices.Clone(q.hidden)
	secrets.EachText(r.Properties, nil, func(at secret.Path, text string) {
		if (text == secret.Mask || secret.HasReference(text)) && q.marked(at[0]) {
			live, _ := secret.At(f.Properties, at)
			hidden = append(hidden, live)
		}
	})
	redactor := secret.NewRedactor(hidden, q.named)
	observed, attributes = maps.Clone(redactor.Object(f.Properties)), maps.Clone(redactor.Object(f.Attributes))
	for name := range q.want.Clear {
		recorded, known := r.Properties[name]
		if known && !q.marked(name) {
			continue
		}
		if !known {
			recorded = secret.Mask
			delete(observed, name)
		}
		for _, model := range []map[string]any{observed, attributes} {
			if _, there := model[name]; there {
				model[name] = recorded
			}
		}
	}
	if name, _ := provider.SecretAttribute(r.ResourceType); attributes[name] != nil {
		attributes[name] = secret.Mask
	}
	return observed, attributes
}

// reconcile makes a record tell where the resource is not as the template says, so that the next deploy sends that. It returns these
// properties. A create-only property gets only a warning here: refuseReplacement has found no contradiction in it, and a
// service's own spelling of a value must not cost a replacement.
func (q *search) reconcile(r *state.Resource, f *found) (differing []string) {
	for _, name := range slices.Sorted(maps.Keys(q.Properties)) {
		if f.Properties == nil || touches(q.Type.WriteOnly, name) || satisfies(f.Properties[name], q.Properties[name]) {
			continue
		}
		switch live := r.ObservedProperties[name]; {
		case q.fixed(name):
			q.warn("Properties."+name, "AWS reports another "+name+" than the template has", "it can't be updated, so it is taken to be the same")
			continue
		case live == nil || q.marked(name):
			delete(r.Properties, name)
		default:
			r.Properties[name] = live
		}
		differing = append(differing, name)
	}
	r.MarkNoEcho(len(r.NoEchoLeaves) > 0, false)
	return differing
}

// satisfies reports whether a live value has all that a template asks for. Services add members, leave out what is empty or off, order
// lists as they like, and give documents as text or the other way round.
func satisfies(live, wanted any) bool {
	live, wanted = parsed(live), parsed(wanted)
	switch wanted := wanted.(type) {
	case map[string]any:
		have, _ := live.(map[string]any)
		for key, member := range wanted {
			if !satisfies(have[key], member) {
				return false
			}
		}
		return true
	case []any:
		have, isList := live.([]any)
		if !isList {
			have = []any{live}
		}
		for i, item := range wanted {
			if (i >= len(have) || !satisfies(have[i], item)) && !slices.ContainsFunc(have, func(v any) bool { return satisfies(v, item) }) {
				return false
			}
		}
		return true
	}
	text := physical.Text(wanted)
	return physical.Text(live) == text || live == nil && (text == "false" || text == "0")
}

func parsed(v any) any {
	var document map[string]any
	if text, ok := v.(string); ok && strings.HasPrefix(text, "{") && format.Unmarshal([]byte(text), &document) == nil {
		return document
	}
	return v
}
