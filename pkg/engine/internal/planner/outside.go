package planner

import (
	"context"
	"strconv"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// An approval covers the values that the plan has read from outside its stacks. Each stack's own run reads them again, and is refused if
// one differs. A value that the plan showed as known after deploy is not among them.

// referencePhrase begins the key of the digest of a string with dynamic references.
const referencePhrase = "the dynamic reference in "

// readOutside sets the digests of the values from outside, if the plan is for an approval or has to match one. For a new resource, they
// are of the parameters' current values, even if its own stack writes other ones. Saved plans have those digests.
func (c *comparison) readOutside(ctx context.Context) error {
	if !c.req.Options.Outline && !isApproved(c.req, c.stack) {
		return nil
	}
	digests := map[string]string{}
	for key, value := range c.facts.Outside {
		digests[key] = runstore.Digest(value)
	}
	if part := c.stack.Restore.Of(c.stack.Name); part.Version != nil && !c.req.Cleanup {
		// Without this, a revert would create an empty resource if the one that its plan uses again has been deleted since.
		for id, r := range part.Retained {
			usable := c.reusable.Entries[id] != nil || physical.SameID(c.working.Record.Resources[id], r)
			digests["the availability of "+r.PhysicalID] = strconv.FormatBool(usable)
		}
	}
	where := secret.Where{Account: c.stack.Account, Region: c.stack.Region}
	for _, change := range c.result.Changes {
		id := change.LogicalID
		wanted := c.plan.unresolved[id]
		if change.Action == diff.ActionNone || c.plan.file.Pinned[id] != nil || len(c.earlier.ReferredTo(c.stack, map[string]map[string]any{id: wanted})) > 0 {
			continue
		}
		if values, read := c.in.SSMValues[id]; read && change.Action != diff.ActionCreate {
			for text, value := range values {
				if known, isKnown := value.(string); isKnown {
					digests[referencePhrase+text] = runstore.Digest(known)
				}
			}
			continue
		}
		for _, resolved := range c.Sealing.Plain(ctx, c.req.VaultRun(), c.stack.Role, where, wanted) {
			if c.facts.Pseudo.Simulated && madeup.HasMissing(resolved.Value) {
				continue // a custom resource of an earlier stack may still write the parameter
			}
			digests[referencePhrase+resolved.Text] = runstore.Digest(resolved.Value)
		}
	}
	c.plan.outside = digests
	return nil
}

// isApproved reports whether a stack is deployed under an admission rule's approval, or by a rollout.
func isApproved(req request.Request, s request.Stack) bool {
	return s.Approval != nil || s.ExpectedState != nil || req.Forecast.Approved
}
