package views

import (
	"github.com/charmbracelet/x/ansi"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

const (
	// tookWidth is the width of a short duration, such as "0.4 s".
	tookWidth = 5
	// widestName is the width of the longest name that widens the column of names.
	widestName = 48
)

// nameWidths has the widths of the column of names in the progress of a plan: for names within a stack, and for whole paths.
type nameWidths struct{ inStack, whole int }

// widthsOf returns the widths for some plans.
func widthsOf(list []plan.StackView) (w nameWidths) {
	widen := func(width *int, name string) {
		if n := ansi.StringWidth(name); n <= widestName {
			*width = max(*width, n)
		}
	}
	among := plan.StackSet(list)
	for _, v := range list {
		for _, c := range v.Changes {
			if c.Action != diff.ActionNone {
				widen(&w.inStack, addrs.InStack(v.Stack, c.LogicalID, c.ConstructPath))
				widen(&w.whole, among.Address(addrs.Resource{Stack: plan.StackOf(v), LogicalID: c.LogicalID, Path: c.ConstructPath}))
			}
		}
	}
	return w
}
