package sdk

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// onLive returns the call for a facet whose API replaces a whole configuration. The properties that the update does not change have their
// live values in it. For any other facet, it returns c.
func (m *machine[C]) onLive(ctx context.Context, c *Call[C], f Facet[C]) (*Call[C], error) {
	rules, replaces := resourcetype.ReplacingOf(c.Type)
	keeps := slices.ContainsFunc(f.Properties, func(name string) bool { return !c.Changed(name) || listed(rules.Open, name) })
	shifted := c.UpdatePolicy != nil || (c.Unfinished != nil && c.Unfinished.Spreading) // CodeDeploy then changes the live values.
	if !replaces || !keeps || c.Creating() || shifted {
		return c, nil
	}
	live, err := m.readBeforeReplacing(ctx, c, f)
	if m.errors.IsKind(err, provider.KindNotFound) {
		return c, nil // An earlier attempt may have moved the resource. If it is gone, the update says so.
	}
	if err != nil {
		return nil, err
	}
	o := overlay{rules, c.Schema().IsWriteOnly}
	all := o.object(nil, c.Previous, c.Properties, live.Properties)
	linked := o.linked(c.Previous, c.Properties)
	merged := *c
	merged.Properties = maps.Clone(c.Properties)
	merged.Previous = collections.Merge(c.Previous)
	for _, name := range f.Properties {
		if all[name] == nil {
			// An API may keep what a request omits, so a linked value that the template lacks is reset like a removed one. A removed one may
			// be kept, except in a rollback.
			now := live.Properties[name]
			kept := provider.KeptWhenRemoved(c.Type, name, now) && !c.Undoing
			if slices.Contains(linked, name) && f.Defaults[name] != nil && !blank(now) && !kept {
				merged.Previous[name] = now
			}
			continue
		}
		merged.Properties[name] = all[name]
		if !c.Changed(name) {
			merged.Previous[name] = all[name]
		}
	}
	return &merged, nil
}

// readBeforeReplacing reads the configuration that a facet is about to replace, including the settings that need a call of their own. A
// denial fails the update, because the write would reset whatever is unread.
func (m *machine[C]) readBeforeReplacing(ctx context.Context, c *Call[C], f Facet[C]) (Live, error) {
	reading := *c
	reading.Properties = collections.Merge(c.Previous)
	reading.AlsoRead = f.Properties
	live, err := m.read(ctx, &reading)
	if !m.errors.IsKind(err, provider.KindAccessDenied) {
		return live, err
	}

	denial := *m.errors.wrap(err)
	denial.Message = "the update would reset the settings that it can't read: " + denial.Message
	denial.NoEffect = !c.Repeat && !c.pos.Written
	return Live{}, &denial
}

// overlay applies the changes of a template to a live configuration.
type overlay struct {
	resourcetype.Replacing
	writeOnly func(path []string) bool
}

func (o overlay) object(path []string, was, is, live map[string]any) map[string]any {
	out := collections.Merge(is)
	linked := o.linked(was, is)
	for name, now := range live {
		at := append(slices.Clip(path), name)
		switch {
		case blank(now), listed(o.Derived, name), slices.Contains(linked, name):
		case listed(o.Open, name):
			if fields := o.object(at, Filled(was[name], nil), Filled(is[name], nil), Filled(now, nil)); len(fields) > 0 {
				out[name] = fields
			}
		case Same("", "", was[name], is[name]) && o.hasDrifted(at, is[name], now):
			out[name] = now
		}
	}
	return out
}

// linked returns the properties that don't keep their live values, because they are linked to another one.
func (o overlay) linked(was, is map[string]any) []string {
	return o.Following(func(name string) bool { return !Same("", "", was[name], is[name]) }, is)
}

// hasDrifted reports whether the live value is to be sent. A field that is only missing is no reason, because a read may lack it.
func (o overlay) hasDrifted(path []string, declared, live any) bool {
	unread := false
	jsonvalue.Walk(declared, path, func(at []string, _ any) { unread = unread || o.writeOnly(at) })
	_, isObject := declared.(map[string]any)
	return declared == nil || (isObject && Covers("", "", live, declared)) || (contradicts(declared, live) && (!unread || o.writeOnly(path)))
}

// contradicts reports whether a live value has something else in the place of a declared one.
func contradicts(declared, live any) bool {
	if live == nil {
		return false
	}
	switch want := Parsed(declared).(type) {
	case map[string]any:
		now := Filled(Parsed(live), nil)
		names := slices.Collect(maps.Keys(want))
		otherChoice := len(want) == 1 && len(now) == 1 && now[names[0]] == nil
		return otherChoice || slices.ContainsFunc(names, func(name string) bool {
			return contradicts(want[name], now[name]) || (now[name] == nil && now[name+"Base64"] != nil)
		})
	case []any:
		return !slices.EqualFunc(want, jsonvalue.Items(Parsed(live)), func(a, b any) bool { return !contradicts(a, b) })
	}
	return Text(declared) != Text(live)
}

// blank reports whether a read's value only says that nothing is set.
func blank(v any) bool {
	switch v := v.(type) {
	case map[string]any:
		return len(v) == 0
	case []any:
		return len(v) == 0
	}
	return v == nil || v == ""
}

func listed(names, name string) bool { return slices.Contains(strings.Fields(names), name) }
