package ending

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// This file reports the deletes that a deploy has postponed for a resource that is not stable. The plan can't report all of them, because
// only the run shows whether a possible replacement happens.

// reportPostponed adds a warning for the access that a deploy has not removed, which makes its result PARTIAL. It adds another for the
// old resources that custom resources have left, and one for each resource that a reader of an SSM parameter still names.
func (c *closing) reportPostponed() {
	for _, warning := range c.file.StillRead {
		c.report(warning)
	}

	var access, custom []planner.PendingDeletion
	for _, d := range c.file.Pending {
		i := slices.IndexFunc(c.ws.Cleanup, func(old state.OldHalf) bool { return old.LogicalID == d.LogicalID })
		switch {
		case len(d.Services()) == 0, d.Possible && i < 0:
		case d.Access:
			access = append(access, d)
		case d.Possible && provider.IsCustom(c.ws.Cleanup[i].Resource.ResourceType):
			custom = append(custom, d)
		}
	}

	warn := func(deletes []planner.PendingDeletion, code, summary string) {
		if len(deletes) == 0 {
			return
		}
		labels := collections.Map(deletes, func(d planner.PendingDeletion) string { return c.file.Display.Label(d.LogicalID) })
		services := servicesOf(deletes)
		c.report(diag.Diagnostic{
			Severity: diag.Warning, Code: code, Stack: c.header.Stack.Name, LogicalID: deletes[0].LogicalID,
			Summary: summary + texts.FirstFew(collections.SortUnique(labels), maxNamed),
			Detail:  "the delete is postponed until a deploy has seen " + texts.FirstFew(services, maxNamed) + " stable",
		}.WithNext("Run ", planner.FullWaitCommand(c.header.Stack, services...), ", which waits and then deletes. If tasks fail, correct the app first."))
	}
	warn(access, codes.NotInForce, "the deploy has not removed the access of ")
	warn(custom, codes.DeletePostponed, "the deploy has not deleted the old resource of ")
}

func servicesOf(deletes []planner.PendingDeletion) (names []string) {
	for _, d := range deletes {
		names = append(names, d.Services()...)
	}
	return collections.SortUnique(names)
}
