package sdk

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// checkUpdate returns why the provider can't make an update, or nil if it can.
func (m *machine[C]) checkUpdate(c *Call[C]) error {
	for _, name := range changed(c) {
		if !slices.ContainsFunc(m.kind.Facets, func(f Facet[C]) bool { return slices.Contains(f.Properties, name) }) {
			// With either error code, the deploy engine passes the update to Cloud Control. Both codes are kept only because released
			// versions of Slipway show them in events.
			code := "NotUpdatable"
			if provider.SharesID(c.Type) {
				code = provider.CodeHandOver
			}
			return &provider.Error{Kind: provider.KindImmutable, Code: code, Message: fmt.Sprintf("%s of %s can't be changed in place", name, c.Type)}
		}
	}
	if m.kind.CheckUpdate == nil {
		return nil
	}
	return m.kind.CheckUpdate(c)
}

// effective returns the update request to carry out. It drops template changes that have no effect in AWS, such as adding a create-only
// property with its default value. In a rollback, a property that the failed deploy added gets the value that it had in AWS before, instead
// of a default.
func (m *machine[C]) effective(req provider.Request) provider.Request {
	if req.Previous == nil {
		return req
	}
	req.Previous = maps.Clone(req.Previous)
	req.Properties = maps.Clone(req.Properties)
	for name, implied := range m.kind.Implied {
		switch was, is := req.Previous[name], req.Properties[name]; {
		case was == nil && Same(req.Type, name, is, implied):
			req.Previous[name] = is
		case is == nil && Same(req.Type, name, was, implied):
			delete(req.Previous, name)
		}
	}
	for name, was := range req.Previous {
		if req.Properties[name] != nil {
			continue
		}
		kept := provider.KeptWhenRemoved(req.Type, name, was)
		switch former, read := req.Former[name]; {
		case former != nil && (kept || m.hasDefault(name)):
			req.Properties[name] = former
		case kept && !read:
			delete(req.Previous, name)
		}
	}
	for path, former := range req.Former {
		if cut := strings.LastIndexByte(path, '.'); cut > 0 {
			req.Properties = Rewrite(req.Properties, strings.ReplaceAll(path[:cut], ".", "/"), func(object any) any {
				return Filled(object, map[string]any{path[cut+1:]: former})
			})
		}
	}
	return req
}

// hasDefault reports whether the provider has a default to send when the property is removed from the template.
func (m *machine[C]) hasDefault(property string) bool {
	return slices.ContainsFunc(m.kind.Facets, func(f Facet[C]) bool { return f.Defaults[property] != nil })
}

// changed returns the sorted names of the properties that an update changes.
func changed[C any](c *Call[C]) []string {
	names := map[string]bool{}
	for name := range c.Properties {
		names[name] = c.Changed(name)
	}
	for name := range c.Previous {
		names[name] = c.Changed(name)
	}
	maps.DeleteFunc(names, func(_ string, differs bool) bool { return !differs })
	return slices.Sorted(maps.Keys(names))
}
