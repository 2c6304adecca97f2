package diff

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/schema"
)

// Destructive reports whether the change deletes or replaces a deployed resource, or may do so. As in the CDK, this includes a retained
// resource, because the resource leaves the stack. An update is also destructive if it rebuilds an index or puts data at risk (see
// Losses).
func (c Change) Destructive() bool {
	if c.Action == ActionUpdate {
		return c.MayReplace || len(c.RebuiltIndexes) > 0 || len(c.Losses()) > 0 ||
			slices.ContainsFunc(c.Changes, func(pc PropertyChange) bool { return pc.Replacement != schema.ReplaceNever })
	}
	return c.Action == ActionDelete || c.Action == ActionReplace
}
