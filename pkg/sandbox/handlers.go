package sandbox

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// handler describes how a resource type's Cloud Control handlers behave on AWS, where the type's schema doesn't say so. An example is a
// default value that AWS adds. handlers_table.go has the entries.
type handler struct {
	// source is the URL of the measurement or source code that shows this behavior.
	source string
	// adds lists the default values that AWS fills in if a resource's properties omit them.
	adds []addition
	// derives is an optional function that adds the values that AWS computes from other properties.
	derives func(model map[string]any)
	// rejections lists the conditions under which the update handler rejects the properties that result from a patch.
	rejections []rejection
	// replaces reports whether a change requires a replacement, in which case the update handler returns NotUpdatable. The function may be
	// nil.
	replaces func(t *schema.Type, before, after map[string]any) bool
	// readError and deleteError are the error messages of a read or delete handler that always fails, because it needs more than the
	// resource's identifier. They are empty if the handler works.
	readError, deleteError string
}

// addition is a default value that AWS adds to a resource's properties.
type addition struct {
	// path is where the value goes. A "*" in it matches the items of a list. Missing parent objects are created, but only those that come
	// after the "*", if the path has one.
	path string
	// value is the value to add, as JSON text.
	value string
	// when is true for the resources that get this default value, judging by their properties. If it is nil, every resource gets the value.
	when predicate
}

// rejection is an error that a service returns if a resource's properties match a condition.
type rejection struct {
	when    predicate
	message string
}

type predicate func(model map[string]any) bool

// hasAll returns a predicate that is true if a resource's properties have a value at each of the paths.
func hasAll(paths ...string) predicate {
	return func(model map[string]any) bool {
		return !slices.ContainsFunc(paths, func(path string) bool { return !present(model, path) })
	}
}

// hasValue returns a predicate that is true if a resource's properties have the given value at path. The value is written as compact JSON.
func hasValue(path, value string) predicate {
	return hasMatch(path, func(v any) bool { return encode(v) == value })
}

func hasMatch(path string, match func(any) bool) predicate {
	return func(model map[string]any) bool {
		found := false
		visit(model, strings.Split(path, "/"), func(v any) { found = found || match(v) })
		return found
	}
}

func (p predicate) and(other predicate) predicate {
	return func(model map[string]any) bool { return p(model) && other(model) }
}

func (p predicate) not() predicate {
	return func(model map[string]any) bool { return !p(model) }
}

// handler returns the known behavior of the type's Cloud Control handlers. That behavior does not apply if the request uses the direct API,
// which stands in for the service's own API.
func (o *operation) handler() handler {
	if o.route != routeCloudControl {
		return handler{}
	}
	return handlers[o.typeName]
}

// complete adds to a resource's properties the values that AWS would add: defaults, and values computed from other properties.
func (h handler) complete(model map[string]any) error {
	if h.derives != nil {
		h.derives(model)
	}
	for _, a := range h.adds {
		if a.when != nil && !a.when(model) {
			continue
		}
		var value any
		if err := format.Unmarshal([]byte(a.value), &value); err != nil {
			return err
		}
		var items []string
		path := a.path
		if list, field, found := strings.Cut(a.path, "/*/"); found {
			items = strings.Split(list+"/*", "/")
			path = field
		}
		visit(model, items, func(v any) {
			if object, ok := v.(map[string]any); ok && !present(object, path) {
				set(object, path, format.Clone(value))
			}
		})
	}
	return nil
}

// keepOmitted copies the properties that a patch has left alone from the stored model to the patched one, if the type's handler keeps their
// write-only parts. read has the properties that the patch was applied to.
func keepOmitted(typeName string, stored, read, patched map[string]any) {
	for _, name := range keptIfOmitted[typeName] {
		if stored[name] != nil && jsonvalue.Equal(read[name], patched[name]) {
			patched[name] = format.Clone(stored[name])
		}
	}
}

// updateFailure returns the update handler's error for a change from the live model to the patched model. The `refused` result is false if
// the handler accepts the change.
func (h handler) updateFailure(t *schema.Type, before, after map[string]any) (f failure, refused bool) {
	if h.replaces != nil && h.replaces(t, before, after) {
		return fail(failureNotUpdatable, "Create-Only Property cannot be updated."), true
	}
	for _, o := range h.rejections {
		if o.when(after) {
			return fail(failureInvalidRequest, "%s (as recorded in %s)", o.message, h.source), true
		}
	}
	// Reject any change to tags with the "aws:" prefix. This behavior was observed on AWS for an SNS topic (see rejectedPatches). The handlers
	// of other types may filter these tags out instead.
	if !jsonvalue.Equal(systemTags(before), systemTags(after)) {
		return fail(failureInvalidRequest, "aws: prefixed tag key names are not allowed for external use"), true
	}
	return failure{}, false
}

// systemTags returns those of a resource's tags that only AWS can set, which have the prefix "aws:".
func systemTags(model map[string]any) map[string]any {
	found := map[string]any{}
	for name, tags := range model {
		if !strings.HasSuffix(name, "Tags") {
			continue
		}
		byKey, _ := tags.(map[string]any)
		for key, value := range byKey {
			if strings.HasPrefix(key, "aws:") {
				found[key] = value
			}
		}
		for _, tag := range jsonvalue.Objects(tags) {
			if key := getString(tag, "Key") + getString(tag, "TagKey"); strings.HasPrefix(key, "aws:") {
				found[key] = tag
			}
		}
	}
	return found
}
