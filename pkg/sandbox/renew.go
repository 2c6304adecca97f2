package sandbox

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// renew refreshes the generated attributes that the schema says change with this update. A version number is incremented. Any other such
// attribute is removed from desired, so that the sandbox generates it again. renew never changes a value that the caller supplied, and does
// nothing if no property changes.
//
// filled lists the paths of the values that the sandbox generated. renew returns that list without the paths that it removed.
func renew(t *schema.Type, before, desired map[string]any, filled []string) []string {
	kept := slices.Clone(filled)
	changed := func(property string) bool {
		if property != "*" {
			return !reflect.DeepEqual(before[property], desired[property])
		}
		return !reflect.DeepEqual(settableOf(t, before), settableOf(t, desired))
	}
	for _, name := range slices.Sorted(maps.Keys(t.ChangedBy)) {
		path := strings.ReplaceAll(name, ".", "/")
		value, there := get(desired, path)
		if _, object := value.(map[string]any); object || !there || !slices.Contains(filled, path) || !slices.ContainsFunc(t.ChangedBy[name], changed) {
			continue
		}
		if next, numeric := successor(value); numeric {
			set(desired, path, next)
			continue
		}
		remove(desired, strings.Split(path, "/"))
		kept = slices.DeleteFunc(kept, func(p string) bool { return p == path })
	}
	return kept
}

// successor increments a version number and keeps its format: 1 becomes 2, and "v1" becomes "v2".
func successor(value any) (next any, numeric bool) {
	switch v := value.(type) {
	case json.Number:
		n, err := strconv.ParseInt(v.String(), 10, 64)
		return json.Number(strconv.FormatInt(n+1, 10)), err == nil
	case string:
		number := strings.TrimPrefix(v, "v")
		n, err := strconv.ParseInt(number, 10, 64)
		return strings.TrimSuffix(v, number) + strconv.FormatInt(n+1, 10), err == nil
	}
	return nil, false
}
