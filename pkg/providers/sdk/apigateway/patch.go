package apigateway

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// API Gateway updates resources with patch operations, and each path supports only some of them.
// https://docs.aws.amazon.com/apigateway/latest/api/patch-operations.html

// patchMode says which patch operations a path supports.
type patchMode int

const (
	// A scalar path supports only "replace". To remove its value, a patch replaces the value with the default.
	scalar patchMode = iota
	// A variable path supports "replace" and "remove".
	variable
	// A limit path needs "add" for its first value. Later changes use "replace", as for a scalar path.
	limit
	// An entry path supports "add", "replace" and "remove".
	entry
	// A member path is a list whose items are added and removed by value, with "add" and "remove".
	member
)

// field is one value of a resource, with the path by which an API Gateway patch operation addresses it. Fields under a common parent path,
// such as "/accessLogSettings", form a group. When the last field of a group is removed, the patch removes the parent path.
type field struct {
	patchMode                        patchMode
	path, value, defaultValue, group string
}

// key identifies a field among the fields of a resource.
func (f field) key() string {
	if f.patchMode == member {
		return f.path + " " + f.value
	}
	return f.path
}

// fields lists all values of a resource, each with the path by which an API Gateway patch operation addresses it.
type fields []field

// scalars adds an object's scalar properties to fs, under the parent path "group". The argument "words" lists the properties, separated by
// spaces. For example, "ApiKeySourceType:apiKeySource=HEADER" gives a property, its patch path and its default. Without ":path", the path
// is the property's name in lower camel case.
//
// The part after "=" says what happens when the property is removed from the template. "=X" resets the property to X. "=kept" leaves its
// value in AWS. "=rollback:X" also leaves the value, except that a rollback resets it to X.
func (fs *fields) scalars(group string, object any, words string) {
	for word := range strings.FieldsSeq(words) {
		word, defaultValue, _ := strings.Cut(word, "=")
		name, path, _ := strings.Cut(word, ":")
		if v := jsonapi.At(object, name); v != nil {
			path = cmp.Or(path, strings.ToLower(name[:1])+name[1:])
			*fs = append(*fs, field{path: group + "/" + path, value: sdk.Text(v), defaultValue: defaultValue, group: group})
		}
	}
}

// limits adds an object's scalar properties to fs, as the method scalars does. Use it if the parent path does not exist in API Gateway
// until a value is added under it. The first patch of such a value must be an "add".
func (fs *fields) limits(group string, object any, words string) {
	first := len(*fs)
	fs.scalars(group, object, words)
	for i := first; i < len(*fs); i++ {
		(*fs)[i].patchMode = limit
	}
}

func (fs *fields) entries(how patchMode, group, path string, object doc) {
	for _, key := range slices.Sorted(maps.Keys(object)) {
		*fs = append(*fs, field{patchMode: how, path: group + path + "/" + texts.EscapePointer(key), value: sdk.Text(object[key]), group: group})
	}
}

func (fs *fields) members(path string, list any) {
	for _, value := range sdk.Texts(list) {
		*fs = append(*fs, field{patchMode: member, path: path, value: value})
	}
}

// index maps each field's key to the field, and each group's path to one of its fields.
func (fs fields) index() map[string]*field {
	out := map[string]*field{}
	for _, f := range fs {
		out[f.key()] = &f
		out[f.group] = &f
	}
	return out
}

// patch returns the API Gateway patch operations that apply the template's changes to the live resource. "before" has the previous
// template's values. patch removes only values that are in "before", and does so in reverse order. It checks the live values, because the
// service rejects adding a value that exists, or removing one that doesn't.
func patch(before, desired, live fields, undoing bool) (operations []any) {
	had := before.index()
	wanted := desired.index()
	there := live.index()
	for _, f := range desired {
		switch at, was := there[f.key()], had[f.key()]; {
		case was != nil && was.value == f.value: // The template has not changed this value.
		case at == nil && f.patchMode >= limit:
			operations = append(operations, doc{"op": "add", "path": f.path, "value": f.value})
		case at == nil || at.value != f.value:
			operations = append(operations, doc{"op": "replace", "path": f.path, "value": f.value})
		}
	}
	for _, f := range slices.Backward(before) {
		switch {
		case wanted[f.key()] != nil || there[f.key()] == nil || there[f.group] == nil:
		case f.group != "" && wanted[f.group] == nil:
			operations = append(operations, doc{"op": "remove", "path": f.group})
			delete(there, f.group)
		case f.defaultValue == "kept", strings.HasPrefix(f.defaultValue, "rollback:") && !undoing:
		case f.patchMode == scalar && there[f.key()].value == f.defaultValue:
		case f.patchMode == scalar || f.patchMode == limit:
			operations = append(operations, doc{"op": "replace", "path": f.path, "value": strings.TrimPrefix(f.defaultValue, "rollback:")})
		case f.patchMode == member:
			operations = append(operations, doc{"op": "remove", "path": f.path, "value": f.value})
		default:
			operations = append(operations, doc{"op": "remove", "path": f.path})
		}
	}
	return operations
}

// patched builds the step that updates a group of properties, by sending patches to the given API operation. A create skips this step,
// because the create call already sets the properties.
func patched(r *mapped.Resource, operation, properties string, of func(doc) fields) mapped.Facet {
	return mapped.Facet{Properties: strings.Fields(properties), Created: true, Put: func(ctx context.Context, c *call) error {
		live, err := r.Read(ctx, c)
		if err != nil {
			return err
		}
		// If the name is removed from the template, the resource keeps its current name.
		before := c.Previous
		if !c.Has(r.Name) {
			before = mapped.Object(before, "", r.Name)
		}
		operations := patch(of(before), of(c.Properties), of(live.Properties), c.Undoing)
		if len(operations) == 0 {
			return nil
		}
		return r.Do(ctx, c, operation, doc{"patchOperations": operations})
	}}
}

// plain returns a function that converts a resource's properties to patch paths and values. It is for a resource type whose properties are
// all scalars. The argument words lists the properties, in the syntax that fields.scalars describes.
func plain(words string) func(doc) fields {
	return func(p doc) (fs fields) {
		fs.scalars("", p, words)
		return fs
	}
}
