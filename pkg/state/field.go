package state

import (
	"encoding/json"
	"reflect"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// Field is an optional stored value of type T. It holds the value's JSON text, and is "" if the key is absent.
//
// The text is decoded only when it is read. A damaged value therefore does not make its file unreadable, and survives a save, as do the
// keys that a later release has added inside a value. Copies of a Field share nothing, and each read returns a value of its own.
type Field[T any] string

// Opaque is a Field whose type belongs to the engine, which this package can't import. Its owner converts it to a Field of that type.
type Opaque string

// FieldOf encodes a value, which must consist of what JSON can express.
func FieldOf[T any](value T) Field[T] {
	text, _ := format.Marshal(value)
	return Field[T](text)
}

// Exists reports whether the key is present, even with null or a damaged value.
func (f Field[T]) Exists() bool { return f != "" }

// Get returns the value, or the zero value if it is absent or damaged.
func (f Field[T]) Get() T {
	value, err := f.Read()
	if err != nil {
		var zero T
		return zero
	}
	return value
}

// Read returns the value, or the zero value if it is absent. For a damaged value, it returns an error and the parts that are readable.
func (f Field[T]) Read() (value T, err error) {
	if f.Exists() {
		err = unmarshal([]byte(f), &value)
	}
	return value, err
}

// Set replaces the value.
func (f *Field[T]) Set(value T) { *f = FieldOf(value) }

// SetOrClear replaces the value if present is true, and otherwise removes the key.
func (f *Field[T]) SetOrClear(value T, present bool) {
	f.Clear()
	if present {
		f.Set(value)
	}
}

// Clear removes the key.
func (f *Field[T]) Clear() { *f = "" }

// splitExtensions moves the keys of the struct E out of keys, and returns the rest, or nil if there is none. It modifies keys.
func splitExtensions[E any](keys map[string]json.RawMessage) (extensions E, unknown map[string]json.RawMessage) {
	fields := reflect.ValueOf(&extensions).Elem()
	for i, key := range extensionKeys(fields.Type()) {
		if text, there := keys[key]; there {
			fields.Field(i).SetString(string(text))
			delete(keys, key)
		}
	}

	if len(keys) == 0 {
		return extensions, nil
	}
	return extensions, keys
}

// joinExtensions is the reverse of splitExtensions. It does not modify unknown.
func joinExtensions[E any](extensions E, unknown map[string]json.RawMessage) map[string]json.RawMessage {
	keys := collections.Merge(unknown)
	fields := reflect.ValueOf(extensions)
	for i, key := range extensionKeys(fields.Type()) {
		if text := fields.Field(i).String(); text != "" {
			keys[key] = json.RawMessage(text)
		}
	}
	return keys
}

// keysByType caches the results of extensionKeys, which is called for every resource.
var keysByType sync.Map

// extensionKeys returns the stored key of each field of a struct of extensions, in the order of the fields.
func extensionKeys(t reflect.Type) []string {
	if keys, ok := keysByType.Load(t); ok {
		return keys.([]string)
	}

	var keys []string
	for field := range t.Fields() {
		keys = append(keys, field.Tag.Get("key"))
	}
	keysByType.Store(t, keys)
	return keys
}
