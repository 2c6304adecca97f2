package providertest

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// missing describes the part of a desired value that the live value lacks, or returns "". It ignores write-only values and extra fields that
// the service filled in. It compares scalars as strings, because templates write numbers as strings.
func missing(t *schema.Type, path []string, want, live any) string {
	if t.IsWriteOnly(path) {
		return ""
	}
	at := strings.Join(path, "/")
	below := func(k string) []string { return append(path[:len(path):len(path)], k) }
	switch w := want.(type) {
	case map[string]any:
		l, ok := live.(map[string]any)
		if text, isText := live.(string); isText {
			ok = json.Unmarshal([]byte(text), &l) == nil
		}
		if !ok && !onlyWriteOnly(t, path, w) {
			return at + " is no object"
		}
		for k, v := range w {
			if diff := missing(t, below(k), v, l[k]); diff != "" {
				return diff
			}
		}
		return ""
	case []any:
		l, ok := live.([]any)
		if !ok || len(l) != len(w) {
			return fmt.Sprintf("%s is no list of %d", at, len(w))
		}
		for i := range w {
			if diff := missing(t, below(strconv.Itoa(i)), w[i], l[i]); diff != "" {
				return diff
			}
		}
		return ""
	}
	if fmt.Sprint(want) != fmt.Sprint(live) {
		return fmt.Sprintf("%s is %v, want %v", at, live, want)
	}
	return ""
}

func onlyWriteOnly(t *schema.Type, path []string, m map[string]any) bool {
	for k := range m {
		if !t.IsWriteOnly(append(path[:len(path):len(path)], k)) {
			return false
		}
	}
	return true
}

// with returns a copy of properties with the named property set to value.
func with(properties map[string]any, name string, value any) map[string]any {
	out := format.Clone(properties)
	out[name] = value
	return out
}

// without returns a copy of properties with the named property removed.
func without(properties map[string]any, name string) map[string]any {
	out := format.Clone(properties)
	delete(out, name)
	return out
}

func jsonOf(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		return "not JSON: " + err.Error()
	}
	return string(b)
}
