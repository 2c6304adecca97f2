package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// Up to release 0.7.0, a migration and an import recorded no construct paths, which a refactor needs to pair resources. A deploy fills them
// in. That is no change in its plan, and is left out where it alone would need an approval.

// findMissingPaths sets File.Paths.
func (p *Stack) findMissingPaths(from *origins) {
	if p.current == nil {
		return
	}
	for id, r := range p.current.Resources {
		if path := from.of(id).ConstructPath; path != "" && r.ConstructPath() == "" {
			if p.file.Paths == nil {
				p.file.Paths = map[string]string{}
			}
			p.file.Paths[id] = path
		}
	}
}

// runNestedForPaths makes the nested stacks run whose states lack paths, because only its own run can write a stack's state.
func (d *deployment) runNestedForPaths() {
	for i, s := range d.req.Stacks[:deployedCount(d.req.Stacks)] {
		family := withNested(d.plans[i : i+1])
		if !slices.ContainsFunc(d.plans[i].Children, (*Stack).lacksPaths) {
			continue
		}
		views := collections.Map(family, func(p *Stack) plan.StackView { return p.View })
		if s.Approval != nil && approval.IsDue(*s.Approval, views) && !slices.ContainsFunc(family, (*Stack).showsChanges) {
			continue
		}
		for _, p := range family {
			for forced := p; p.lacksPaths() && forced.parent != nil; forced = forced.parent {
				forced.mustRun = true
			}
		}
	}
}

func (p *Stack) lacksPaths() bool { return len(p.file.Paths) > 0 }
