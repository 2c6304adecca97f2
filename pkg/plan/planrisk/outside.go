package planrisk

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// withOutside adds to the risk of a change what its resource deletes outside its preview.
func withOutside(risk DataRisk, c diff.Change) DataRisk {
	if len(c.DeletesOutside) > 0 {
		risk.Reason = texts.JoinNonEmpty("; it ", risk.Reason, strings.Join(c.DeletesOutside, " and ")+", outside the preview")
		risk.OnlyRetains = false
	}
	return risk
}
