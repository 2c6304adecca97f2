package planner

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// warnUnmatched warns of parameters that keep their previous value although the sidecar does not match the current state.
func (c *comparison) warnUnmatched() diag.Diagnostics {
	if !c.working.Unmatched {
		return nil
	}
	kept := slices.Clone(c.facts.NoEcho.Kept)
	for name := range c.facts.Given {
		if _, given := c.stack.Parameters[name]; !given {
			kept = append(kept, name)
		}
	}
	if len(kept) == 0 {
		return nil
	}
	slices.Sort(kept)
	return diag.Diagnostics{{
		Severity: diag.Warning, Summary: "the state was changed outside Slipway, so it may have been deployed with other parameters",
		Detail: "these parameters keep the values that Slipway was last given: " + strings.Join(kept, ", "),
	}}.WithNext("Review the plan, and pass other values with --parameters. ", diag.Slipway("state restore", "STACK", "VERSION"),
		" restores an earlier state with its parameters.")
}
