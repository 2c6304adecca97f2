package task

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// LeaveParts names the parts that stay behind when a command has moved or released a resource, and marks the unknown custom resources
// that refer to it. kept reports whether the app is known to keep a resource where it is.
func (st *Stack) LeaveParts(kept func(id string) bool) {
	if st.Working.Persisted == nil || st.Remove {
		return
	}
	before := st.Working.Persisted.Resources
	now := st.Working.Record.Resources
	var left []string
	for _, id := range slices.Sorted(maps.Keys(before)) {
		for _, used := range before[id].Dependencies {
			switch isPart := now[used] == nil && physical.IsPart(before[id], before[used]); {
			case now[id] == nil || now[used] != nil || before[used] == nil || kept(id):
			case isPart:
				left = append(left, id)
			case provider.IsCustom(now[id].ResourceType):
				now[id] = customresource.WithLeftBy(*now[id], before[used].PhysicalID)
			}
		}
	}
	if len(left) > 0 {
		st.session.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: "parts_left_behind", Stack: st.Name, Summary: "these parts stay behind: " + strings.Join(slices.Compact(left), ", "),
			Next: "A deploy deletes each one that the app no longer has. To keep it, move or release it too.",
		})
	}
}
