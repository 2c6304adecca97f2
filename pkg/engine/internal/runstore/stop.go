package runstore

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
)

// Failed is failed.{hash}.json in the folder of a deployment's run. It tells the runs of an outermost stack and of its nested stacks that
// an operation has failed, and that they will be rolled back.
type Failed struct {
	At time.Time `json:"at"`
}

// FailedKey returns the key of the Failed document that concerns the run of a stack. root may be empty.
func FailedKey(runID, root string, stack addrs.StackRef) string {
	return layout.Failed.Key(cmp.Or(root, runID), Digest(StackID(addrs.Outermost(stack)))[:16])
}

// CancelKeys returns the keys of the objects that cancel a run: its own and that of its deployment. root may be empty.
func CancelKeys(runID, root string) []string {
	return slices.Compact([]string{CancelKey(runID), CancelKey(cmp.Or(root, runID))})
}

// AnyExists reads some objects concurrently, and reports whether it has found one. It ignores errors, so the caller has to check again.
func AnyExists(ctx context.Context, objects objectstore.Store, keys []string) bool {
	ctx = ahead.Read(ctx, objects, keys...)
	return slices.ContainsFunc(keys, func(key string) bool {
		_, err := objects.Get(ctx, key)
		return err == nil
	})
}
