package views

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Freezes prints the freezes that a caller has begun or ended.
func (s *Streams) Freezes(o freeze.Outcome) {
	for _, f := range o.Freezes {
		stacks := "Stacks " + strings.Join(f.Stacks, ", ") + " in " + strings.Join(f.Accounts, ", ")
		if len(f.Regions) > 0 {
			stacks += " (" + strings.Join(f.Regions, ", ") + ")"
		}

		if o.Ended {
			s.Text("%s are no longer frozen for: %s", Clean(stacks), Clean(f.Reason))
		} else {
			s.Text("%s are frozen until %s.", Clean(stacks), f.Until)
		}
	}

	switch {
	case !o.Ended:
		s.Notice("Your own deploys still run. %s lifts the freeze.", diag.Slipway("freeze").Flags("--end"))
	case len(o.Freezes) == 0:
		s.Notice("There is no freeze that you may end. Only an administrator ends one of the admission policy.")
	default:
		s.Notice("Refused deploys don't start by themselves, so run their jobs again.")
	}
}
