package template

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// document is a decoded JSON template, together with the key order of each top-level section. Go's maps lose that order. The dependency
// graph needs it to order resources that don't depend on each other.
type document struct {
	root  map[string]any
	order map[string][]string
}

// decoder reads JSON into values with json.Number, and rejects some input that encoding/json accepts: duplicate keys, text that is not
// UTF-8, unbounded nesting and anything after the value.
type decoder struct {
	data  []byte
	json  *json.Decoder
	order map[string][]string
	// documents is the number of Fn::ToJsonString calls that enclose the current value.
	documents int
}

// decode reads one JSON object.
func decode(data []byte) (*document, error) {
	if len(data) > limits.Template {
		return nil, diag.Errorf("the template is too large",
			fmt.Sprintf("it has %d bytes, and the limit is %d", len(data), limits.Template)).WithCode("template_too_large")
	}
	data = bytes.TrimPrefix(data, []byte("\xef\xbb\xbf"))
	if !utf8.Valid(data) {
		return nil, diag.Errorf("the template is not UTF-8", "JSON text is UTF-8 (RFC 8259 §8.1)").WithCode("invalid_template")
	}
	if at := loneSurrogate(data); at >= 0 {
		line, column := position(data, at)
		return nil, diag.Errorf("the template is not Unicode",
			fmt.Sprintf("line %d, column %d: unpaired surrogate (RFC 8259 §8.2)", line, column)).WithCode("invalid_template")
	}
	d := &decoder{data: data, json: json.NewDecoder(bytes.NewReader(data)), order: map[string][]string{}}
	d.json.UseNumber()
	v, err := d.value(nil)
	if err != nil {
		return nil, d.explain(err)
	}
	if _, err := d.json.Token(); !errors.Is(err, io.EOF) {
		return nil, d.explain(errors.New("there is text after the end of the template"))
	}
	root, ok := v.(map[string]any)
	if !ok {
		return nil, diag.Errorf("the template is not a JSON object", "found "+jsonvalue.Kind(v)).WithCode("invalid_template")
	}
	if n := len(d.order["Resources"]); n > limits.Resources {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "template_too_large", Summary: "the template has too many resources",
			Detail: fmt.Sprintf("it declares %d, and the limit is %d", n, limits.Resources),
			Next:   "Split the stack.",
		}}
	}
	return &document{root: root, order: d.order}, nil
}

func (d *decoder) value(path []string) (any, error) {
	tok, err := d.json.Token()
	if err != nil {
		if errors.Is(err, io.EOF) {
			return nil, io.ErrUnexpectedEOF
		}
		return nil, err
	}
	delim, ok := tok.(json.Delim)
	if !ok {
		return tok, nil
	}
	if len(path) >= limits.Depth {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "template_too_large",
			Summary: fmt.Sprintf("the template nests deeper than %d levels", limits.Depth), Path: joinPath(path[:4]) + ".…",
		}}
	}
	if delim == '[' {
		list := []any{}
		for d.json.More() {
			v, err := d.value(append(path, strconv.Itoa(len(list))))
			if err != nil {
				return nil, err
			}
			list = append(list, v)
		}
		_, err := d.json.Token()
		return list, err
	}
	return d.object(path)
}

func (d *decoder) object(path []string) (any, error) {
	m := map[string]any{}
	var keys []string // the keys in template order, collected only inside Fn::ToJsonString
	for d.json.More() {
		tok, err := d.json.Token()
		if err != nil {
			return nil, err
		}
		key, ok := tok.(string)
		if !ok {
			return nil, errors.New("an object's key is not a string")
		}
		here := append(path, key)
		if _, dup := m[key]; dup {
			return nil, diag.Diagnostics{{Severity: diag.Error, Code: "invalid_template", Summary: "the key occurs twice in the same object", Path: joinPath(here),
				Next: "Remove one of the two: JSON does not say which would count."}}
		}
		if key == orderKey {
			return nil, diag.Diagnostics{{Severity: diag.Error, Code: "invalid_template", Summary: "a key begins with the character NUL", Path: joinPath(path)}}
		}
		v, err := d.field(key, here)
		if err != nil {
			return nil, err
		}
		m[key] = v
		if d.documents > 0 {
			keys = append(keys, key)
		}
		if len(path) == 1 {
			d.order[path[0]] = append(d.order[path[0]], key)
		}
	}
	if len(keys) > 0 && !isFunction(keys) {
		m[orderKey] = keyOrder(keys)
	}
	_, err := d.json.Token()
	return m, err
}

// field decodes the value of an object's key.
func (d *decoder) field(key string, path []string) (any, error) {
	if key == "Fn::ToJsonString" {
		d.documents++
		defer func() { d.documents-- }()
	}
	return d.value(path)
}

// explain adds line and column to a syntax error.
func (d *decoder) explain(err error) error {
	if ds, ok := errors.AsType[diag.Diagnostics](err); ok {
		return ds
	}
	offset := d.json.InputOffset()
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		offset = syntax.Offset
	}
	line, column := position(d.data, min(int(offset), len(d.data)))
	return diag.Errorf("the template is not valid JSON", fmt.Sprintf("line %d, column %d: %s", line, column, err)).WithCode("invalid_template")
}

// position returns the 1-based line and column of the character before an offset.
func position(data []byte, offset int) (line, column int) {
	before := data[:offset]
	return bytes.Count(before, []byte("\n")) + 1, utf8.RuneCount(before[bytes.LastIndexByte(before, '\n')+1:])
}

// loneSurrogate returns the offset after the first \u escape that is an unpaired surrogate, or -1. encoding/json would silently replace
// it with another character.
func loneSurrogate(data []byte) int {
	for i := 0; i+1 < len(data); {
		next := bytes.IndexByte(data[i:], '\\')
		if next < 0 || i+next+1 >= len(data) {
			break
		}
		at := i + next
		i = at + 2
		unit, ok := escapedUnit(data[at:])
		if !ok {
			continue
		}
		i = at + 6
		if unit < 0xd800 || unit > 0xdfff {
			continue
		}
		if low, ok := escapedUnit(data[i:]); unit > 0xdbff || !ok || low < 0xdc00 || low > 0xdfff {
			return i
		}
		i += 6
	}
	return -1
}

// escapedUnit reads the UTF-16 unit of a \u escape at the beginning of data.
func escapedUnit(data []byte) (uint64, bool) {
	if len(data) < 6 || data[0] != '\\' || data[1] != 'u' {
		return 0, false
	}
	unit, err := strconv.ParseUint(string(data[2:6]), 16, 16)
	return unit, err == nil
}

func joinPath(path []string) string { return strings.Join(path, ".") }

// child appends one step to a dotted path.
func child(path, step string) string {
	if path == "" {
		return step
	}
	return path + "." + step
}

func item(path string, i int) string { return child(path, strconv.Itoa(i)) }
