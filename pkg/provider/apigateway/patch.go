package apigateway

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/aws/jsonapi"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
	"github.com/slipway-cdk/slipway/pkg/provider/internal/mapped"
)

// The service changes resources by patches, and each path allows some operations only.
// https://docs.aws.amazon.com/apigateway/latest/api/patch-operations.html

// manner is how a path is patched.
type manner int

const (
	scalar   manner = iota // replaced, by its default when it goes
	variable               // replaced, and removed
	limit                  // added, and then a scalar
	entry                  // added, replaced and removed
	member                 // added and removed by its value
)

// field is a value at a path. Those of a group go by the removal of its path when none of them is left.
type field struct {
	manner                       manner
	path, value, standard, group string
}

// place tells a field from the others.
func (f field) place() string {
	if f.manner == member {
		return f.path + " " + f.value
	}
	return f.path
}

// fields are a resource as patches see it.
type fields []field

// scalars adds members of an object under a group's path. Each word is "Property", "Property:path" where the path is not the name in
// lower camel case, and may end in "=default". With "=kept" the value stays when it is removed from the template.
// With "=rollback:default" it stays too, but a rollback sets the default.
func (fs *fields) scalars(group string, object any, words string) {
	for word := range strings.FieldsSeq(words) {
		word, standard, _ := strings.Cut(word, "=")
		name, path, _ := strings.Cut(word, ":")
		if v := jsonapi.At(object, name); v != nil {
			path = cmp.Or(path, strings.ToLower(name[:1])+name[1:])
			*fs = append(*fs, field{path: group + "/" + path, value: direct.Text(v), standard: standard, group: group})
		}
	}
}

// limits is scalars for a group that is not there until something is added to it.
func (fs *fields) limits(group string, object any, words string) {
	first := len(*fs)
	fs.scalars(group, object, words)
	for i := first; i < len(*fs); i++ {
		(*fs)[i].manner = limit
	}
}

func (fs *fields) entries(how manner, group, path string, object doc) {
	for _, key := range slices.Sorted(maps.Keys(object)) {
		*fs = append(*fs, field{manner: how, path: group + path + "/" + texts.EscapePointer(key), value: direct.Text(object[key]), group: group})
	}
}

func (fs *fields) members(path string, list any) {
	for _, value := range direct.Texts(list) {
		*fs = append(*fs, field{manner: member, path: path, value: value})
	}
}

// index has the fields by place, and under the path of each group one of its fields.
func (fs fields) index() map[string]*field {
	out := map[string]*field{}
	for _, f := range fs {
		out[f.place()], out[f.group] = &f, &f
	}
	return out
}

// patch returns the operations that apply the template's changes to the live resource. Only what the template gave before is taken away, the last first,
// and only while it is there: the service refuses to add or remove twice.
func patch(before, desired, live fields, undoing bool) (operations []any) {
	had, wanted, there := before.index(), desired.index(), live.index()
	for _, f := range desired {
		switch at, was := there[f.place()], had[f.place()]; {
		case was != nil && was.value == f.value: // The template has not changed it.
		case at == nil && f.manner >= limit:
			operations = append(operations, doc{"op": "add", "path": f.path, "value": f.value})
		case at == nil || at.value != f.value:
			operations = append(operations, doc{"op": "replace", "path": f.path, "value": f.value})
		}
	}
	for _, f := range slices.Backward(before) {
		switch {
		case wanted[f.place()] != nil || there[f.place()] == nil || there[f.group] == nil:
		case f.group != "" && wanted[f.group] == nil:
			operations = append(operations, doc{"op": "remove", "path": f.group})
			delete(there, f.group)
		case f.standard == "kept", strings.HasPrefix(f.standard, "rollback:") && !undoing:
		case f.manner == scalar || f.manner == limit:
			operations = append(operations, doc{"op": "replace", "path": f.path, "value": strings.TrimPrefix(f.standard, "rollback:")})
		case f.manner == member:
			operations = append(operations, doc{"op": "remove", "path": f.path, "value": f.value})
		default:
			operations = append(operations, doc{"op": "remove", "path": f.path})
		}
	}
	return operations
}

// patched is the facet of properties that Create sets and an operation patches.
func patched(r *mapped.Resource, operation, properties string, of func(doc) fields) mapped.Facet {
	return mapped.Facet{Properties: strings.Fields(properties), Created: true, Put: func(ctx context.Context, c *call) error {
		live, err := r.Read(ctx, c)
		if err != nil {
			return err
		}
		// A name that the template no longer gives stays.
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

// plain gives the fields of a type that has scalars only.
func plain(words string) func(doc) fields {
	return func(p doc) (fs fields) {
		fs.scalars("", p, words)
		return fs
	}
}
