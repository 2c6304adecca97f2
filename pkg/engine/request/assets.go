package request

import "github.com/slipway-cdk/slipway/pkg/asset"

// AssetUse is one destination of an asset that a stack may use, whether or not the run publishes it.
type AssetUse struct {
	// ID is the asset's ID in Request.Assets, and Label is its name in messages.
	ID    string `json:"id"`
	Label string `json:"label,omitempty"`
	// At has either a bucket or a repository.
	At asset.Location `json:"at"`
	// Role is the publishing role that the app names, which determines the destination's account.
	Role string `json:"role,omitempty"`
}
