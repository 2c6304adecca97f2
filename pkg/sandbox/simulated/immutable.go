package simulated

import (
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// checkInPlace returns the error with which AWS ends an update that is recorded to need a new resource. Its code is Cloud Control's, because
// an SDK provider has passed such an update on by then. The sandbox lets every rollback pass.
func checkInPlace(req provider.Request) error {
	if req.Undoing {
		return nil
	}

	edit := resourcetype.Edit{Type: req.Type, Before: req.Previous, After: req.Properties, UpdatePolicy: req.UpdatePolicy}
	for _, name := range collections.UnionKeys(req.Previous, req.Properties) {
		if edit.Outcome(name) == resourcetype.NeedsReplacement {
			return &provider.Error{
				Kind: provider.KindImmutable, Code: "NotUpdatableException", NoEffect: true,
				Message: "this change of " + name + " needs a new resource",
			}
		}
	}
	return nil
}
