// Package intent describes what an installation will create. It imports no AWS client, so that a view can use it in any build.
package intent

import "github.com/slipway-cdk/slipway/pkg/setup/prices"

// Summary describes the resources that a bootstrap will create.
type Summary struct {
	Account, Region, StateBucket string
	// NewBucket is true if the state bucket does not exist yet.
	NewBucket bool
	// Storage has the other buckets and the repository that do not exist yet.
	Storage []Storage
	// ExecutionRole is the name of a new control plane's execution role, if it gets one.
	ExecutionRole string
	// Parts lists the control plane's resources by resource type.
	Parts []prices.Part
	// Monthly is the cost of the idle control plane, in US dollars per month.
	Monthly float64
}

// Storage is a bucket or a repository that a bootstrap will create.
type Storage struct {
	// Resource is the purpose, type and name, such as "asset bucket my-assets".
	Resource string
	// MayExist is true if the user may not check whether the resource exists.
	MayExist bool
}
