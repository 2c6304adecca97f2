package format

import (
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"reflect"
	"sync"
)

// onePass has the rules of encoding/json, except that it stops at the first error, and so need not validate a document before it decodes it.
var onePass = jsonv2.JoinOptions(json.DefaultOptionsV1(), json.ReportErrorsWithLegacySemantics(false))

// typedOnly caches the result of isTyped for each destination type.
var typedOnly sync.Map

// decodeTyped decodes a valid document whose destination has no untyped field, and reports whether it has done that. It reads the text
// once. A json.Decoder, which only untyped numbers need, copies the text and reads it three times.
func decodeTyped(body []byte, into any) bool {
	t := reflect.TypeOf(into)
	typed, known := typedOnly.Load(t)
	if !known {
		typed = t != nil && isTyped(t, map[reflect.Type]bool{})
		typedOnly.Store(t, typed)
	}

	return typed == true && jsonv2.Unmarshal(body, into, onePass) == nil
}

// isTyped reports whether JSON can reach no interface in a type. seen has the types that are already being checked.
func isTyped(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return true
	}
	seen[t] = true

	switch t.Kind() {
	case reflect.Interface:
		return false
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return isTyped(t.Elem(), seen)
	case reflect.Struct:
		for field := range t.Fields() {
			if (field.IsExported() || field.Anonymous) && !isTyped(field.Type, seen) {
				return false
			}
		}
	}
	return true
}
