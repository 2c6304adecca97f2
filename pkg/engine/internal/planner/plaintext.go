package planner

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// concealPlaintext removes from the state the secrets that custom resources have read and that were stored in clear text. The comparison
// starts from the result, so the plan shows none of them and finds their readers unchanged.
func (c *comparison) concealPlaintext(ctx context.Context) error {
	places := c.facts.Places(c.Sealing, c.stack, c.template, c.working.Masked)
	found, err := places.FindPlaintext(ctx, c.working.Persisted)
	if found == nil {
		return err
	}

	c.plan.file.Concealment = found
	c.edit(found.Apply)
	names := slices.Sorted(maps.Keys(found.Entries))
	if len(found.Outputs) > 0 {
		names = append(names, "the outputs")
	}
	c.add(diag.Diagnostics{{
		Severity: diag.Warning, Code: "secret_not_erased",
		Summary: "the state has a secret in clear text, in " + texts.FirstFew(names, 5),
		Detail:  "a deploy or a scrub redacts it, but earlier versions of the state and old runs keep it",
	}}.WithNext("Change the secret afterwards. ", diag.Slipway("gc").Flags("--runs"), " deletes old runs."))
	return nil
}
