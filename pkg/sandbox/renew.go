package sandbox

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/schema"
)

// renew prepares what AWS chose and changes with this update, by the schema's word: a number becomes the next one, and all
// else is taken out to be made anew. What the caller has said, and an update that changes nothing, stay as they are. It returns
// the paths of filled whose value stands.
func renew(t *schema.Type, before, desired map[string]any, filled []string) []string {
	stands := slices.Clone(filled)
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
		if next, counts := successor(value); counts {
			set(desired, path, next)
			continue
		}
		remove(desired, strings.Split(path, "/"))
		stands = slices.DeleteFunc(stands, func(p string) bool { return p == path })
	}
	return stands
}

// successor is the number after a value that is one, of the value's own kind: 2 after 1, "v2" after "v1".
func successor(value any) (next any, counts bool) {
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
