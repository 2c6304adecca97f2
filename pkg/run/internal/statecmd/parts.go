package statecmd

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/model/customresource"
	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

// LeaveParts protects the resources that a command has moved or released from what they leave behind. It releases the parts whose Delete
// would empty them, names the other parts, and marks the unknown custom resources that refer to them. kept reports whether the app is
// known to keep a resource where it is.
func (st *Stack) LeaveParts(kept func(id string) bool) (edits []tasks.Edit) {
	if st.Working.Persisted == nil || st.Remove {
		return nil
	}
	before := st.Working.Persisted.Resources
	now := st.Working.Record.Resources
	var left []string
	for _, id := range slices.Sorted(maps.Keys(before)) {
		for _, used := range before[id].Dependencies {
			switch isPart := now[used] == nil && physical.IsPart(before[id], before[used]); {
			case now[id] == nil || now[used] != nil || before[used] == nil || kept(id):
			case isPart && physical.Empties(now[id]):
				edits = append(edits, recordEdit(st, id, now[id], tasks.Edit{Action: tasks.Forgotten}))
				st.Working.Forget(id)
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
	return edits
}
