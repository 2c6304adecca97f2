package crossstack

import (
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// APIChange tells the run of a stack what follows from its routes of one API of API Gateway, whose deployments may be in other stacks.
type APIChange struct {
	// API is the ID of the API. It is empty if the deployment creates the API, and Route is then the logical ID of a resource that names it.
	API   string `json:"api"`
	Route string `json:"route,omitempty"`
	// Snapshot is what the stack's sidecar records before a route changes.
	Snapshot state.APISnapshot `json:"snapshot"`
	// Unserved is the warning with which the run ends if it changes a route. It is nil if a new deployment will serve the changes.
	Unserved *diag.Diagnostic `json:"unserved,omitempty"`
	// Certain is true if the plan knows that such a route changes.
	Certain bool `json:"certain,omitempty"`
}
