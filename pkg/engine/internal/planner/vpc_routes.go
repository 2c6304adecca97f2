package planner

import (
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// unneededRoutes returns plan.Input.NotAwaited.
func (c *comparison) unneededRoutes() map[string][]string {
	if relaxes := c.req.Options.RelaxVPCRoutes; relaxes != nil && !*relaxes {
		return nil
	}

	isNew := func(id string) bool { return workingstate.Entry(c.working.Persisted, id) == nil }

	return template.UnneededRoutes(c.template, c.deps, isNew)
}
