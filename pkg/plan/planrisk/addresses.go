package planrisk

import (
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// LosesAddress reports whether a resource is recreated although a recorded move should have kept it, and its users then lose its address.
// Like a DeleteRisk, that reaches the level "stateful", and is not refused.
func LosesAddress(c diff.Change) bool {
	return c.PairedWith != "" && resourcetype.Address(c.Type) != ""
}

// ofLostAddress words LosesAddress.
func ofLostAddress(c diff.Change) DataRisk {
	if !LosesAddress(c) {
		return DataRisk{}
	}
	return DataRisk{Reason: "is recreated instead of moved, so its " + resourcetype.Address(c.Type) + " changes"}
}
