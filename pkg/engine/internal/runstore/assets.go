package runstore

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
)

// FirstUsers maps the ID of each asset to the first stack that uses it. That stack determines the account, region and role with which the
// asset is looked for and published.
func FirstUsers(stacks []request.Stack) map[string]request.Stack {
	users := map[string]request.Stack{}
	for _, s := range slices.Backward(stacks) {
		for _, id := range s.Assets {
			users[id] = s
		}
	}
	return users
}
