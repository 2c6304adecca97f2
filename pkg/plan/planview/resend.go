package planview

import (
	"cmp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// resendNotes says what happens to a resource because one that it refers to is recreated.
func (d describer) resendNotes(r diff.Resend) []string {
	cause := cmp.Or(strings.Join(collections.Map(r.Causes, d.name), ", "), "a recreated resource")
	var notes []string
	if len(r.Attributes) > 0 {
		notes = append(notes, "updated if "+strings.Join(collections.Map(r.Attributes, d.name), " or ")+" gets a new value")
	}
	if len(r.Sent)+len(r.Unsent) == 0 && (len(r.Causes) > 0 || len(r.Attributes) == 0) {
		return append(notes, "written again if "+cause+" is recreated")
	}
	if len(r.Sent) > 0 {
		notes = append(notes, "sends "+strings.Join(r.Sent, ", ")+" again, for "+cause)
	}
	if len(r.Unsent) > 0 {
		notes = append(notes, "created again if AWS has deleted it with "+cause)
	}
	return notes
}
