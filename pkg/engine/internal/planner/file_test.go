package planner

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
)

// An exported field without a tag becomes part of a stored format, although nobody has decided that it should. Renaming such a
// field would also change the format.
func TestEveryFieldOfAStoredDocumentHasAJSONTag(t *testing.T) {
	seen := map[reflect.Type]bool{}
	var check func(reflect.Type)
	check = func(typ reflect.Type) {
		if seen[typ] || reflect.PointerTo(typ).Implements(reflect.TypeFor[json.Marshaler]()) {
			return
		}
		seen[typ] = true
		switch typ.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Map:
			check(typ.Elem())
		case reflect.Struct:
			for field := range typ.Fields() {
				tag := field.Tag.Get("json")
				if !field.IsExported() || tag == "-" {
					continue
				}
				if key, _, _ := strings.Cut(tag, ","); key == "" && !field.Anonymous {
					t.Errorf(`%s.%s has no key in a JSON tag, want its stored key or "-"`, typ, field.Name)
				}
				check(field.Type)
			}
		}
	}
	for _, document := range []any{File{}, request.Request{}, runstore.Wave{}, runstore.OperationInput{}} {
		check(reflect.TypeOf(document))
	}
}
