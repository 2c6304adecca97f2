package cloudcontrol

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/livemodel"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// PatchOperation is one operation of an RFC 6902 JSON Patch.
type PatchOperation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value,omitempty"`
}

// Patch returns the JSON Patch from the previously sent properties to the desired properties, or nil if there is nothing to change. Both
// sets of properties are converted to the schema's JSON types (see Coerce). The live argument is the live model: the properties that Cloud
// Control reads and applies the patch to. If live is nil, Patch uses the readable part of the previous properties instead.
//
//   - If the live model has an object, the object is patched field by field, so that it keeps the fields that AWS has added. Lists and
//     free-form JSON, such as policies, are replaced as a whole.
//   - Create-only and read-only paths are never sent.
//   - Write-only values are sent again with every change, because a handler treats a value that is missing from its model as removed.
//     resourcetype.HandlerRules lists the exceptions, and the values that are reset when they are removed from the template.
//   - Tags that the template has never had are kept, and so are those that begin with "aws:".
//   - Values that AWS returns but does not accept are removed from the model.
//
// The patch sets a value with "add", which also overwrites an existing value. It removes a value with an "add" followed by a "remove",
// because that pair succeeds even if the model lacks the value.
func Patch(t *schema.Type, previous, desired, live map[string]any) []PatchOperation {
	if t == nil {
		t = &schema.Type{}
	}
	if live == nil {
		live, _ = livemodel.Without(previous, nil, t.IsWriteOnly).(map[string]any)
	}
	p := &patcher{t: t, rules: resourcetype.HandlersOf(t.Name), previous: previous, desired: desired}
	p.model = collections.Merge(format.Clone(live))
	for _, name := range collections.UnionKeys(previous, desired) {
		p.property(name, previous[name], desired[name], live[name])
	}
	if !p.changed {
		return nil
	}
	p.dropRejected(live)
	p.satisfySchema()
	return p.operations
}

// patcher collects the operations of a patch.
type patcher struct {
	t        *schema.Type
	rules    resourcetype.HandlerRules
	previous map[string]any
	desired  map[string]any
	// model has the resource's live properties, with the patch operations that were collected so far applied to them.
	model      map[string]any
	operations []PatchOperation
	// changed is true if any operation changes a value, as opposed to resending an unchanged value.
	changed bool
}

func (p *patcher) property(name string, was, is, live any) {
	at := []string{name}
	edited := !jsonvalue.Equal(was, is)
	if !edited && p.omitted(name) {
		return
	}
	if edited && !p.immutable(at) && p.tags(name, was, is, live) {
		return
	}
	p.value(at, was, is, live, edited)
}

// omitted reports whether an unchanged property stays out of the patch although it has write-only parts.
func (p *patcher) omitted(name string) bool {
	neededBy, kept := p.rules.KeptIfOmitted[name]
	if !kept {
		return false
	}
	if p.rules.RefusesKept != nil && p.rules.RefusesKept(p.desired) {
		return true
	}

	return !slices.ContainsFunc(strings.Fields(neededBy), func(other string) bool {
		_, alsoKept := p.rules.KeptIfOmitted[other]
		isResent := !alsoKept && p.resent([]string{other}, p.desired[other])
		return isResent || !jsonvalue.Equal(p.previous[other], p.desired[other])
	})
}

// value adds the patch operations for one path. "was", "is" and "live" are its previous, desired and live values. "edited" is true if the
// template has changed the enclosing top-level property. The update handler must then receive that whole property, including the parts that
// the read handler does not return.
func (p *patcher) value(at []string, was, is, live any, edited bool) {
	if p.immutable(at) || p.fields(at, was, is, live, edited) || p.items(at, was, is, live, edited) {
		return
	}
	was = livemodel.Sendable(p.t, was, at)
	is = livemodel.Sendable(p.t, is, at)
	if live == nil {
		// Leave create-only values out of the patch. If the resource's live properties lack such a value, Cloud Control would treat it as a
		// change.
		was = livemodel.Without(was, at, p.createOnly)
		is = livemodel.Without(is, at, p.createOnly)
	}
	switch {
	case is == nil && was == nil:
	case is == nil:
		p.unset(at, was)
	case !jsonvalue.Equal(was, is):
		p.changed = true
		p.set(at, is)
	case p.resent(at, is), edited && live == nil:
		p.set(at, is)
	}
}

// immutable reports whether a path is read-only or create-only, and therefore must not appear in a patch.
func (p *patcher) immutable(at []string) bool { return p.t.IsReadOnly(at) || p.createOnly(at) }

func (p *patcher) createOnly(at []string) bool { return livemodel.CreateOnly(p.t, at) }

// fields patches an object field by field. It returns false if the value has to be patched as a whole.
func (p *patcher) fields(at []string, was, is, live any, edited bool) bool {
	previous, wasObject := was.(map[string]any)
	desired, isObject := is.(map[string]any)
	current, exists := live.(map[string]any)
	if !exists || !wasObject && was != nil || !isObject && is != nil {
		return false
	}
	property := p.t.At(at)
	structured := property != nil && (property.Kind == schema.KindObject || property.Kind == schema.KindMap)
	// The update adds this object, but the live model already has it. That happens in a retry, if the first request took effect. Patch the
	// object as a whole, as the first request did, so that both send the same patch.
	repeated := was == nil && jsonvalue.Equal(is, live)
	if (!structured || is == nil || repeated || p.t.IsWriteOnly(at)) && !contains(live, at, p.immutable) {
		return false
	}
	for _, key := range collections.UnionKeys(previous, desired) {
		p.value(livemodel.Below(at, key), previous[key], desired[key], current[key], edited)
	}
	return true
}

// items patches a list item by item, and reports whether it did. It does so only if the items have create-only fields and the live items
// are in the template's order. Other lists are replaced as a whole, because AWS may return their items in a different order on every read.
func (p *patcher) items(at []string, was, is, live any, edited bool) bool {
	previous, _ := was.([]any)
	desired, _ := is.([]any)
	current, _ := live.([]any)
	if len(current) == 0 || len(previous) != len(current) || len(desired) != len(current) || !contains(live, at, p.createOnly) {
		return false
	}
	aligned := true
	jsonvalue.Walk(is, nil, func(path []string, leaf any) {
		if found, ok := jsonvalue.At(live, path); ok && p.createOnly(slices.Concat(at, path)) {
			aligned = aligned && jsonvalue.Equal(found, leaf)
		}
	})
	if !aligned {
		return false
	}
	for i := range current {
		p.value(livemodel.Below(at, strconv.Itoa(i)), previous[i], desired[i], current[i], edited)
	}
	return true
}

// resent reports whether an unchanged value must be sent along with other changes. That is the case if it has write-only parts, because
// Cloud Control patches the properties that it reads, and those lack the write-only parts.
func (p *patcher) resent(at []string, v any) bool {
	compared := p.rules.ComparesWriteOnly != nil && p.rules.ComparesWriteOnly(p.desired)
	if compared && slices.Contains(p.t.ConditionalCreateOnly, strings.Join(at, "/")) {
		return false
	}
	// Don't resend a value that the documentation describes as create-only, even if the registry schema doesn't. Resending it could count as
	// a change.
	return p.t.Replacement(at) != schema.ReplaceAlways && contains(v, at, p.t.IsWriteOnly)
}

// unset adds the patch operations for a value that was removed from the template. It resets the value if the resource type has a rule for
// that, and otherwise removes it.
func (p *patcher) unset(at []string, was any) {
	if reset := p.rules.Resets[strings.Join(at, "/")]; reset != nil {
		p.changed = true
		p.set(at, reset)
	} else if readable := livemodel.Without(was, at, p.t.IsWriteOnly); readable != nil {
		p.changed = true
		p.remove(at, readable)
	}
}

func (p *patcher) set(at []string, v any) {
	p.operations = append(p.operations, PatchOperation{Op: "add", Path: pointer(at), Value: v})
	if parent := p.parent(at); parent != nil {
		parent[at[len(at)-1]] = format.Clone(v)
		return
	}
	p.operations[len(p.operations)-1].Op = "replace" // Use "replace" for a list item, because "add" would insert another item.
	p.model = jsonvalue.ReplaceIn(p.model, at, format.Clone(v))
}

// remove adds patch operations that remove a value, and that succeed even if the live resource lacks the value. They first add placeholder,
// which can be any value of the right JSON type, and then remove it.
func (p *patcher) remove(at []string, placeholder any) {
	p.set(at, placeholder)
	p.operations = append(p.operations, PatchOperation{Op: "remove", Path: pointer(at)})
	delete(p.parent(at), at[len(at)-1])
}

// parent returns the object in the patched model that contains the last element of a path, or nil if there is no such object.
func (p *patcher) parent(at []string) map[string]any {
	v, _ := jsonvalue.At(p.model, at[:len(at)-1])
	object, _ := v.(map[string]any)
	return object
}

// contains reports whether match(path) is true for any part of the value v.
func contains(v any, at []string, match func(path []string) bool) bool {
	return !jsonvalue.Equal(v, livemodel.Without(v, at, match))
}

// pointer writes a path as a JSON Pointer (RFC 6901).
func pointer(path []string) string {
	var b strings.Builder
	for _, k := range path {
		b.WriteByte('/')
		b.WriteString(texts.EscapePointer(k))
	}
	return b.String()
}

func encode(v any) (string, error) {
	text, err := format.Marshal(v)
	return string(text), err
}

func decode(s string) (map[string]any, error) {
	var out map[string]any
	err := format.Unmarshal([]byte(s), &out)
	return out, err
}
