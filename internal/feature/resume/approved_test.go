package resume

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/diff"
)

func TestOnlyTheRestOfAnApprovedChangeIsCovered(t *testing.T) {
	update := func(to string) diff.Change {
		return diff.Change{Action: diff.ActionUpdate, Changes: []diff.PropertyChange{{Path: "Value", New: to}}}
	}
	replace := diff.Change{Action: diff.ActionReplace}
	remove := diff.Change{Action: diff.ActionDelete}
	for name, c := range map[string]struct {
		approved, now diff.Change
		want          bool
	}{
		"the same update":                   {update("a"), update("a"), true},
		"an update to another value":        {update("a"), update("b"), false},
		"a replacement for an update":       {update("a"), replace, false},
		"the old resource of a replacement": {replace, diff.Change{Action: diff.ActionDelete, Leftover: "old"}, true},
		"the create after a delete":         {replace, diff.Change{Action: diff.ActionCreate}, true},
		"a delete for a replacement":        {replace, remove, false},
		"a delete of what was to be kept":   {diff.Change{Action: diff.ActionDelete, Retain: true}, remove, false},
	} {
		if got := covers(c.approved, c.now); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
