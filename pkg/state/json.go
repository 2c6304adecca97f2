package state

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strconv"
	"strings"
	"sync"

	"github.com/tidwall/gjson"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// pretty encodes v as cdkd writes its files: two spaces of indent, no trailing newline (docs/maintainers/state-format.md#state-file).
func pretty(v any) ([]byte, error) {
	line, err := format.Marshal(v)
	if err != nil {
		return nil, err
	}
	return indent(line)
}

func indent(line []byte) ([]byte, error) {
	var b bytes.Buffer
	b.Grow(2 * len(line))
	if err := json.Indent(&b, line, "", "  "); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// unmarshal decodes exactly one JSON value. Numbers are decoded as json.Number.
func unmarshal(data []byte, into any) error {
	err := format.Unmarshal(data, into)
	if errors.Is(err, io.EOF) {
		return errors.New("the file is empty")
	}
	return err
}

// withExtra encodes the struct v, and appends the entries of extra that have no corresponding field in v. Every type with an Extra field is
// encoded this way and decoded by intoWithExtra. Rewriting a file from a newer version of Slipway or cdkd therefore loses nothing.
//
// The type of v must have no MarshalJSON method, or that method would call withExtra again without end. For example, convert a Sidecar to
// plainSidecar.
func withExtra(v any, extra map[string]json.RawMessage) ([]byte, error) {
	body, err := format.Marshal(v)
	if err != nil || len(extra) == 0 {
		return body, err
	}
	known := fieldNames(v)
	rest := make(map[string]json.RawMessage, len(extra))
	for name, value := range extra {
		if !known[name] {
			rest[name] = value
		}
	}
	if len(rest) == 0 {
		return body, nil
	}
	tail, err := format.Marshal(rest)
	if err != nil {
		return nil, err
	}
	if len(body) == len("{}") {
		return tail, nil
	}
	body[len(body)-1] = ','
	return append(body, tail[1:]...), nil
}

// intoWithExtra decodes data into the struct that v points to. Keys without a corresponding struct field are stored in *extra.
func intoWithExtra(data []byte, v any, extra *map[string]json.RawMessage) error {
	if !is(data, "an object") {
		return notAnObject(data)
	}
	if err := unmarshal(data, v); err != nil {
		return err
	}
	// The text is now known to be valid, so its keys are found without decoding it again.
	known := fieldNames(v)
	others := map[string]json.RawMessage{}
	for key, value := range gjson.ParseBytes(data).All() {
		if !isField(known, key.Str) {
			others[strings.Clone(key.Str)] = json.RawMessage(value.Raw)
		}
	}
	*extra = without(others, nil)
	return nil
}

// intoWithExtensions is like intoWithExtra, for a type that also has extensions.
func intoWithExtensions[E any](data []byte, v any, extensions *E, extra *map[string]json.RawMessage) error {
	if err := intoWithExtra(data, v, extra); err != nil {
		return err
	}
	*extensions, *extra = splitExtensions[E](*extra)
	return nil
}

// isField reports whether encoding/json reads a key into one of the fields. It also does so for another letter case. If such a key were
// kept beside its field, its old value would replace the field's at the next read.
func isField(fields map[string]bool, key string) bool {
	if fields[key] {
		return true
	}
	for field := range fields {
		if strings.EqualFold(key, field) {
			return true
		}
	}
	return false
}

func without(all map[string]json.RawMessage, known map[string]bool) map[string]json.RawMessage {
	var extra map[string]json.RawMessage
	for name, value := range all {
		if known[name] {
			continue
		}
		if extra == nil {
			extra = map[string]json.RawMessage{}
		}
		// Compact can't fail here, because value has already been parsed as JSON.
		var line bytes.Buffer
		if json.Compact(&line, value) == nil {
			value = line.Bytes()
		}
		extra[name] = value
	}
	return extra
}

// namesByType caches the results of fieldNames, which is called for every resource.
var namesByType sync.Map

// fieldNames returns the set of JSON names of a struct's fields. The caller must not modify the result, because it is cached.
func fieldNames(v any) map[string]bool {
	t := reflect.TypeOf(v)
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if names, ok := namesByType.Load(t); ok {
		return names.(map[string]bool)
	}
	names := make(map[string]bool, t.NumField())
	for i := range t.NumField() {
		name, _, _ := strings.Cut(t.Field(i).Tag.Get("json"), ",")
		if name != "" && name != "-" {
			names[name] = true
		}
	}
	namesByType.Store(t, names)
	return names
}

func is(data json.RawMessage, want string) bool { return format.Shape(data) == want }

// integer parses a JSON number and truncates any fraction. It returns 0 for any other value.
func integer(raw json.RawMessage) int64 {
	if n, err := strconv.ParseInt(string(raw), 10, 64); err == nil {
		return n
	}
	f, err := strconv.ParseFloat(string(raw), 64)
	if err != nil || f < -1<<53 || f > 1<<53 {
		return 0
	}
	return int64(f)
}

// asObject decodes a JSON object. For any other value, the error names its type.
func asObject(data json.RawMessage) (map[string]json.RawMessage, error) {
	if !is(data, "an object") {
		return nil, notAnObject(data)
	}
	var m map[string]json.RawMessage
	err := unmarshal(data, &m)
	return m, err
}

func notAnObject(data []byte) error {
	return fmt.Errorf("it is %s and not an object", format.Shape(data))
}
