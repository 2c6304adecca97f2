package valuediff

import (
	"reflect"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// keysOfSecret describes the change of a secret that the template spells out. It names the keys that change. The planner has masked their
// values.
func keysOfSecret(c change) (entries []Entry) {
	masked := func(suffix string, hadOld, hasNew bool) Entry {
		e := Entry{Path: c.label + suffix, OldPath: c.oldPath + suffix, Kind: Value}
		if hadOld {
			e.Old = oneLine(diff.Mask)
		}
		if hasNew {
			e.New = oneLine(diff.Mask)
		}
		if hadOld && hasNew {
			e.Note = "a secret changes"
		}
		return e
	}

	old, _ := parseDocument(c.old)
	is, _ := parseDocument(c.new)
	before, wasObject := old.(map[string]any)
	now, isObject := is.(map[string]any)
	if wasObject == c.hadOld && isObject == c.hasNew {
		for _, key := range collections.UnionKeys(before, now) {
			if !reflect.DeepEqual(before[key], now[key]) {
				entries = append(entries, masked("."+key, before[key] != nil, now[key] != nil))
			}
		}
	}
	if len(entries) > 0 {
		return entries
	}

	whole := masked("", c.hadOld, c.hasNew)
	whole.Cause = c.cause
	return []Entry{whole}
}
