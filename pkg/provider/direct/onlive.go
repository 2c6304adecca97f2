package direct

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

// onLive returns the call for a facet whose API replaces a whole configuration. The properties that the update does not change have their
// live values in it. For any other facet, it returns c.
func (m *machine[C]) onLive(ctx context.Context, c *Call[C], f Facet[C]) (*Call[C], error) {
	rules, replaces := resourcetype.ReplacingOf(c.Type)
	keeps := slices.ContainsFunc(f.Properties, func(name string) bool { return !c.Changed(name) || listed(rules.Open, name) })
	if !replaces || !keeps || !f.Created || c.Creating() || c.UpdatePolicy != nil { // Under an UpdatePolicy, CodeDeploy changes the live values.
		return c, nil
	}
	reading := *c
	reading.Properties = collections.Merge(c.Previous)
	reading.AlsoRead = f.Properties
	live, err := m.read(ctx, &reading)
	if m.errors.IsKind(err, provider.KindAccessDenied) {
		c.Warn("the update may have reset settings that the template lacks, because they can't be read: " + m.errors.wrap(err).Message)
		return c, nil
	}
	if m.errors.IsKind(err, provider.KindNotFound) {
		return c, nil // An earlier attempt may have moved the resource. If it is gone, the update says so.
	}
	if err != nil {
		return nil, err
	}
	all := overlay{rules, c.Schema().IsWriteOnly}.object(nil, c.Previous, c.Properties, live.Properties)
	merged := *c
	merged.Properties = maps.Clone(c.Properties)
	merged.Previous = collections.Merge(c.Previous)
	for _, name := range f.Properties {
		if all[name] == nil {
			continue
		}
		merged.Properties[name] = all[name]
		if !c.Changed(name) {
			merged.Previous[name] = all[name]
		}
	}
	return &merged, nil
}

// overlay applies the changes of a template to a live configuration.
type overlay struct {
	resourcetype.Replacing
	writeOnly func(path []string) bool
}

func (o overlay) object(path []string, was, is, live map[string]any) map[string]any {
	out := collections.Merge(is)
	for name, now := range live {
		at := append(slices.Clip(path), name)
		switch {
		case blank(now), listed(o.Derived, name), o.followsAnother(name, was, is, live):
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

// followsAnother reports whether AWS derives a property from one that changes, or from one that it does not return.
func (o overlay) followsAnother(name string, was, is, live map[string]any) bool {
	return slices.ContainsFunc(o.Linked, func(group string) bool {
		return listed(group, name) && slices.ContainsFunc(strings.Fields(group), func(other string) bool {
			return !Same("", "", was[other], is[other]) || (is[other] != nil && (live[other] == nil || listed(o.Derived, other)))
		})
	})
}

// hasDrifted reports whether the live value is to be sent. In doubt, the template's is, because a read may lack some of its fields.
func (o overlay) hasDrifted(path []string, declared, live any) bool {
	switch fields := Parsed(declared).(type) {
	case nil:
		return true
	case map[string]any:
		now := Filled(Parsed(live), nil)
		drifted := false
		for name := range collections.Merge(fields, now) {
			at := append(slices.Clip(path), name)
			if fields[name] != nil && now[name] == nil && o.writeOnly(at) {
				return false
			}
			drifted = drifted || (!blank(now[name]) && o.hasDrifted(at, fields[name], now[name]))
		}
		return drifted
	case []any:
		return !Covers("", "", live, fields) && !Covers("", "", fields, live) &&
			(len(jsonvalue.Items(Parsed(live))) != len(fields) || differ(path, fields, live, func([]string) bool { return true }))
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
