// Package resets writes the defaults of removed settings into an update (resourcetype.ForcedReset). A provider then sends them, and reads
// them back, as if the template had set them.
package resets

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/readback"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Properties returns the top-level properties in which an update resets a setting.
func Properties(req provider.Request) []string {
	return collections.Map(due(req), func(s provider.RemovedSetting) string { return strings.Split(s.Path, ".")[0] })
}

// Apply returns the update with its resets. live has the resource's properties in AWS, or is nil if they are not known. A setting that
// needs no reset there gets its live value on both sides of the update, so that nothing is sent for it.
func Apply(req provider.Request, live map[string]any) provider.Request {
	out := req
	for _, s := range due(req) {
		path := strings.Split(s.Path, ".")
		if parent := path[0]; len(path) > 1 && out.Properties[parent] == nil {
			// The other fields of a removed object are kept, and an API may need them along with the reset.
			kept := refreshed(req.Previous[parent], live[parent])
			out.Previous = with(out.Previous, path[:1], kept)
			out.Properties = with(out.Properties, path[:1], kept)
		}

		now, _ := jsonvalue.Field(live, path...)
		was := s.Old
		is := s.Value
		switch {
		case now != nil && !needed(req, s, now, live):
			was = now
			is = now
		case isDefault(req, s, s.Old):
			was = nil // The template had the default, but AWS may not.
		}
		out.Previous = with(out.Previous, path, was)
		out.Properties = with(out.Properties, path, is)
	}
	return out
}

// due leaves out the settings to which a rollback returns their former values. It also leaves out those in the items of a list, which their
// provider compares with the live items.
func due(req provider.Request) []provider.RemovedSetting {
	return slices.DeleteFunc(provider.ForcedResets(req.Type, req.Previous, req.Properties), func(s provider.RemovedSetting) bool {
		property, _, _ := strings.Cut(s.Path, ".")
		_, inList := req.Previous[property].([]any)
		return inList || req.Former[s.Path] != nil || req.Former[property] != nil
	})
}

// needed reports whether a setting with a live value has to be reset. The conditions of a reset must hold for the live resource too, because
// somebody may have tightened it by hand.
func needed(req provider.Request, s provider.RemovedSetting, now any, live map[string]any) bool {
	if isDefault(req, s, now) {
		return false
	}

	undeclared := collections.Omit(live, slices.Collect(maps.Keys(req.Previous))...)
	return s.Forced.AppliesTo(now, collections.Merge(undeclared, req.Properties))
}

func isDefault(req provider.Request, s provider.RemovedSetting, value any) bool {
	path := strings.Split(s.Path, ".")
	return readback.Covers(req.Schema(), path[0], with(nil, path, value)[path[0]], with(nil, path, s.Value)[path[0]])
}

// refreshed returns the fields of a declared object, with their live values where the read has them.
func refreshed(declared, live any) map[string]any {
	fields, _ := declared.(map[string]any)
	out := maps.Clone(fields)
	for name := range fields {
		if now, _ := jsonvalue.Field(live, name); now != nil {
			out[name] = now
		}
	}
	return out
}

// with returns a copy of an object that has a value at a path, or lacks the field if the value is nil.
func with(object map[string]any, path []string, value any) map[string]any {
	if len(path) > 1 {
		inner, _ := object[path[0]].(map[string]any)
		value = with(inner, path[1:], value)
	}

	out := collections.Merge(object)
	out[path[0]] = value
	if value == nil {
		delete(out, path[0])
	}
	return out
}
