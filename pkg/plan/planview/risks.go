package planview

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
)

// Reason returns the reason of a risk, in which the other resources have their whole construct paths. account is that of the risk's stack.
func Reason(risk planrisk.DataRisk, account string, names *constructnames.Index) string {
	stored := []string{risk.Predecessor}
	for _, s := range risk.Switches {
		stored = append(stored, s.From, s.To)
	}
	var pairs []string
	for _, address := range stored {
		if address != "" {
			pairs = append(pairs, " "+address, " "+names.Stored(account, address))
		}
	}
	return strings.NewReplacer(pairs...).Replace(risk.Reason)
}

// AtRisk returns the whole paths of the resources whose data is at risk, beginning with those whose data is deleted. It leaves out a
// resource that only follows the replacement of another one.
func AtRisk(risks []planrisk.DataRisk) []string {
	replaced := map[string]bool{}
	for _, risk := range risks {
		if risk.Action == diff.ActionReplace {
			replaced[risk.Stack+"/"+risk.Label(risk.LogicalID)] = true
		}
	}
	leadsElsewhere := func(s diff.Switch) bool { return s.From != s.To || !replaced[s.To] }
	var deleted, others []string
	for _, risk := range risks {
		name := constructnames.Resource(risk.Stack, risk.LogicalID, risk.Origin)
		ownRisk := risk.Stateful || len(risk.Losses()) > 0 || len(risk.DeletesOutside) > 0 ||
			cmp.Or(planrisk.DeleteRisk(risk.Change), planrisk.SuccessorRisk(risk.Change), risk.PairedWith) != ""
		switch {
		case risk.Deletes:
			deleted = append(deleted, name)
		case ownRisk || len(risk.Switches) == 0 || slices.ContainsFunc(risk.Switches, leadsElsewhere):
			others = append(others, name)
		}
	}

	// A rollback may have several steps for one resource.
	seen := map[string]bool{}
	return slices.DeleteFunc(append(deleted, others...), func(name string) bool {
		repeated := seen[name]
		seen[name] = true
		return repeated
	})
}
