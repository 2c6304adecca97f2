package imports

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Entry returns the state entry for a live resource, as if a deploy of the template had created it.
func (q *Search) Entry(f *found) (*state.Resource, error) {
	r := q.want.Record
	r.PhysicalID, r.ProvisionedBy, r.Properties = f.PhysicalID, string(q.Route), maps.Clone(r.Properties)
	r.SetResolved(q.plain)
	r.SetConstructPath(q.draft.PathOf(q.want))
	customresource.SetStackID(&r, q.draft.Facts.Pseudo.StackID)
	if provider.IsCustom(r.ResourceType) && len(q.want.Read) > 0 && !q.draft.Applied {
		r.UnsettledProperties = []string{"ServiceToken"}
		q.warn("", "what "+q.want.LogicalID+" has returned can't be read", "the next deploy sends its handler an Update, and updates the resources that read its response")
	}
	for _, name := range q.want.Unknown {
		if !q.CreateOnly(name) {
			continue // the next deploy sends it
		}
		var awaited []string
		for _, ref := range intrinsic.HasUnknown(q.want.Plaintext[name]) {
			if id, _, _ := strings.Cut(ref, "."); q.draft.Input.Scope.Resources[id].Pending || f.Properties[name] == nil || q.HasSecret(name) {
				awaited = append(awaited, ref)
			}
		}
		if len(awaited) > 0 {
			refused := q.refusal("import_mismatch",
				"the next deploy would replace it: "+name+" is derived from "+strings.Join(awaited, ", ")+", which is not known", "Import that too, or write the value into the app.")
			refused[0].Path = "Properties." + name
			return nil, refused
		}
		r.Properties[name] = f.Properties[name]
	}
	r.ObservedProperties, r.Attributes = q.masked(&r, f)
	physical.RecordRef(&r, r.ObservedProperties)
	return &r, nil
}

// LeaveDrift gives the entry of a resource that was deployed from the template the baseline that this deploy would have left. Whatever has
// been changed since is then drift.
func (q *Search) LeaveDrift(r *state.Resource, f *found) {
	if f.Properties == nil {
		return
	}
	s := q.subject(f)
	s.Unread = map[string]string{}
	for _, name := range f.Unread {
		s.Unread[name] = drift.NotRead
	}
	q.setBaseline(r, f, s.AsDeployed(f.Properties))
	drift.AfterCreate(r, slices.Concat(f.Unread, q.want.Unknown))
}

// setBaseline stores other properties than the live ones in an entry. They also replace the attributes that repeat a live property.
func (q *Search) setBaseline(r *state.Resource, f *found, baseline map[string]any) {
	attributes := maps.Clone(f.Attributes)
	for name, live := range f.Properties {
		if value, repeats := attributes[name]; !repeats || !jsonvalue.Equal(value, live) {
			continue
		}
		attributes[name] = baseline[name]
		if baseline[name] == nil {
			delete(attributes, name)
		}
	}
	r.ObservedProperties, r.Attributes = q.masked(r, &found{Properties: baseline, Attributes: attributes})
}

// ExtraKeys returns the paths of the keys that a live resource has in its free-form maps, and that the template lacks.
func (q *Search) ExtraKeys(f *found) []string {
	_, keys := q.subject(f).WithoutAdditions(f.Properties)
	return slices.DeleteFunc(keys, func(path string) bool {
		name, _, _ := strings.Cut(path, ".")
		return slices.Contains(q.want.Unknown, name)
	})
}

// imported returns the entry for a resource that was not created from the template, and the properties that the next deploy will send.
func (q *Search) imported(f *found) (_ *state.Resource, differing []string, _ error) {
	if !q.hasName(f) {
		return nil, nil, q.refusal("import_mismatch", f.PhysicalID+" has another name than the template gives it", "Give it its name in the app, or none.")
	}
	if resourcetype.Of(q.Type.Name).ValueInTemplate && f.Properties["Type"] == "SecureString" {
		return nil, nil, q.refusal("import_mismatch", f.PhysicalID+" is a SecureString, which a template can't describe",
			"Refer to it instead of declaring it.")
	}
	r, err := q.Entry(f)
	if err != nil {
		return nil, nil, err
	}
	if err := q.refuseReplacement(r, f); err != nil {
		return nil, nil, err
	}
	differing = q.reconcile(r, f)
	for _, name := range q.want.Unknown { // A rollback returns to these values.
		if live := f.Properties[name]; live != nil && r.Properties[name] == nil && !q.maybeSecret(name) {
			r.Properties[name] = secret.NewRedactor(q.hidden, q.named).Object(map[string]any{name: live})[name]
		}
	}
	r.MarkNoEcho(len(r.NoEchoLeaves) > 0, false)
	return r, append(differing, q.want.Unknown...), nil
}

func (q *Search) warn(path, summary, detail string) {
	q.adopter.Session.Note(diag.Diagnostic{
		Severity: diag.Warning, Code: "import_unread_property", Stack: q.draft.Name, LogicalID: q.want.LogicalID, Path: path,
		Summary: summary, Detail: detail,
	})
}

// CreateOnly reports whether changing a property, or a part of it, replaces the resource.
func (q *Search) CreateOnly(name string) bool {
	return q.Type.Replacement([]string{name}) == schema.ReplaceAlways || touches(q.Type.CreateOnly, name) || q.Type.Provisionable && !q.Type.Updatable
}

func touches(paths []string, property string) bool {
	return slices.ContainsFunc(paths, func(path string) bool { return path == property || strings.HasPrefix(path, property+"/") })
}

// HasSecret reports whether a property contains a secret.
func (q *Search) HasSecret(name string) bool {
	value := q.want.Plaintext[name]
	for _, at := range q.plain {
		if at.Path[0] == name {
			value = jsonvalue.Replace(value, at.Path[1:], at.Value)
		}
	}
	return secret.HasReference(value) || q.draft.ReadsMasked(q.want, name) ||
		slices.ContainsFunc(q.want.Marks, func(m intrinsic.Mark) bool { return len(m.Path) == 0 || m.Path[0] == name })
}

var secretName = lazy.Regexp(`(?i)password|secret|token|credential|privatekey|passphrase|authparameters|loginprofile`)

// maybeSecret reports whether a property has a secret, is named like one, or comes from a handler that may return one.
func (q *Search) maybeSecret(name string) bool {
	fields := slices.DeleteFunc(slices.Clone(q.Type.WriteOnly), func(path string) bool { return !strings.HasPrefix(path, name+"/") })
	return q.HasSecret(name) || readsCustom(q.draft, q.want.Plaintext[name]) || slices.ContainsFunc(append(fields, name), secretName().MatchString)
}

// masked returns the properties and attributes of a live resource that are safe to store. Another tool wrote the resource, so a secret in
// it may differ from the template's current value, or be at another index. No live value is therefore kept for a property that has a secret
// or an unknown part.
func (q *Search) masked(r *state.Resource, f *found) (observed, attributes map[string]any) {
	hidden := slices.Clone(q.hidden)
	secrets.EachText(r.Properties, nil, func(at jsonvalue.Path, text string) {
		if (text == secret.Mask || secret.HasReference(text)) && q.HasSecret(at[0]) {
			live, _ := jsonvalue.At(f.Properties, at)
			hidden = append(hidden, live)
		}
	})
	// The entry may have the live value of a property with an unknown part, so only the template's own values are public.
	declared := maps.Clone(r.Properties)
	maps.DeleteFunc(declared, func(name string, _ any) bool { return q.maybeSecret(name) || slices.Contains(q.want.Unknown, name) })
	redactor := secret.NewRedactor(hidden, q.named).Except(secrets.PublicTexts(r.PhysicalID, declared))
	observed, attributes = maps.Clone(redactor.Object(f.Properties)), maps.Clone(redactor.Object(f.Attributes))
	for name := range q.want.Plaintext {
		recorded, known := r.Properties[name]
		if known && !q.HasSecret(name) {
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

// readsCustom reports whether a value is unknown because it comes from a custom resource of the stack.
func readsCustom(d *draft.Stack, v any) bool {
	return slices.ContainsFunc(intrinsic.HasUnknown(v), func(ref string) bool {
		id, _, _ := strings.Cut(ref, ".")
		return d.Wanted[id] != nil && provider.IsCustom(d.Wanted[id].Type)
	})
}
