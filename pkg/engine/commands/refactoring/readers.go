package refactoring

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// redirectReaders records the references that a move between stacks creates. The resources already use each other, so their stacks must
// protect them before the next deploy. A stack that gains a resource gets all references of its template, and the other stacks get those to
// such a stack. The references have no values, so they count as outdated until their stack is deployed.
func (r *refactoring) redirectReaders() {
	gains := map[addrs.StackRef]bool{}
	family := func(account, region, name string) addrs.StackRef {
		return addrs.StackRef{Account: account, Region: partition.Region(region), Name: state.OutermostStack(name)}
	}
	for _, m := range r.moves {
		from := m.from.stack
		to := m.to.stack
		if into := family(to.Account, to.Region, to.Name); into != family(from.Account, from.Region, from.Name) {
			gains[into] = true
		}
	}
	for _, st := range r.stacks {
		d := r.drafts[st]
		if d == nil || len(st.Working.Record.Resources) == 0 {
			continue
		}
		unaffected := func(region, source string) bool {
			return !gains[family(st.Account, st.Region, st.Name)] && !gains[family(st.Account, region, source)]
		}
		reads := d.Facts.Named()
		reads.Imports = slices.DeleteFunc(reads.Imports, func(i state.Import) bool { return unaffected(i.SourceRegion, i.SourceStack) })
		reads.Outputs = slices.DeleteFunc(reads.Outputs, func(o state.OutputRead) bool { return unaffected(o.SourceRegion, o.SourceStack) })
		if len(reads.Imports)+len(reads.Outputs) > 0 {
			st.Working.AddImports("", reads)
		}
	}
}
