package rollout

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"go.starlark.net/starlark"
)

// toValue converts a JSON value, as pkg/lib/format decodes it, to a Starlark value. The keys of objects are sorted.
func toValue(v any) (starlark.Value, error) {
	switch v := v.(type) {
	case nil:
		return starlark.None, nil
	case bool:
		return starlark.Bool(v), nil
	case string:
		return starlark.String(v), nil
	case int:
		return starlark.MakeInt(v), nil
	case float64:
		if v == math.Trunc(v) && math.Abs(v) < 1<<53 {
			return starlark.MakeInt64(int64(v)), nil
		}
		return starlark.Float(v), nil
	case json.Number:
		if n, err := strconv.ParseInt(v.String(), 10, 64); err == nil {
			return starlark.MakeInt64(n), nil
		}
		f, err := v.Float64()
		return starlark.Float(f), err
	case []any:
		items := make([]starlark.Value, len(v))
		for i, item := range v {
			var err error
			if items[i], err = toValue(item); err != nil {
				return nil, err
			}
		}
		return starlark.NewList(items), nil
	case map[string]any:
		out := starlark.NewDict(len(v))
		for _, key := range slices.Sorted(maps.Keys(v)) {
			field, err := toValue(v[key])
			if err != nil {
				return nil, err
			}
			if err := out.SetKey(starlark.String(key), field); err != nil {
				return nil, err
			}
		}
		return out, nil
	}
	return nil, fmt.Errorf("a %T has no form in Starlark", v)
}

// maxDepth is the maximum nesting depth of a value that a program passes to the host.
const maxDepth = 64

// fromValue converts a Starlark value to a JSON value. Keys become strings and strings become valid UTF-8, so that a JSON round trip does
// not change the result.
func fromValue(v starlark.Value, depth int) (any, error) {
	if depth > maxDepth {
		return nil, fmt.Errorf("it holds itself, or has more than %d levels", maxDepth)
	}
	switch v := v.(type) {
	case starlark.NoneType:
		return nil, nil
	case starlark.Bool:
		return bool(v), nil
	case starlark.String:
		return strings.ToValidUTF8(string(v), "\uFFFD"), nil
	case starlark.Int:
		return json.Number(v.String()), nil
	case starlark.Float:
		if math.IsNaN(float64(v)) || math.IsInf(float64(v), 0) {
			return nil, fmt.Errorf("%s is not a valid JSON number", v)
		}
		return json.Number(strconv.FormatFloat(float64(v), 'g', -1, 64)), nil
	case Channel:
		return string(v), nil
	case *starlark.Dict:
		out := make(map[string]any, v.Len())
		for _, item := range v.Items() {
			key, isText := starlark.AsString(item[0])
			if !isText {
				key = item[0].String()
			}
			field, err := fromValue(item[1], depth+1)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", key, err)
			}
			out[strings.ToValidUTF8(key, "\uFFFD")] = field
		}
		return out, nil
	case starlark.Sequence:
		out := make([]any, 0, v.Len())
		for item := range starlark.Elements(v) {
			one, err := fromValue(item, depth+1)
			if err != nil {
				return nil, err
			}
			out = append(out, one)
		}
		return out, nil
	}
	return nil, fmt.Errorf("a %s can't leave the program", v.Type())
}
