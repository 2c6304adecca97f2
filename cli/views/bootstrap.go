package views

import (
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/setup/prices"
)

// BootstrapIntent describes the resources that a bootstrap will create.
type BootstrapIntent struct {
	Account, Region, StateBucket string
	// NewBucket is true if the state bucket does not exist yet.
	NewBucket bool
	// Storage has the other buckets and the repository that do not exist yet.
	Storage []BootstrapStorage
	// ExecutionRole is the name of a new control plane's execution role, if it gets one.
	ExecutionRole string
	// Parts lists the control plane's resources by resource type.
	Parts []prices.Part
	// Monthly is the cost of the idle control plane, in US dollars per month.
	Monthly float64
}

// BootstrapStorage is a bucket or a repository that a bootstrap will create.
type BootstrapStorage struct {
	// Resource is the purpose, type and name, such as "asset bucket my-assets".
	Resource string
	// MayExist is true if the user may not check whether the resource exists.
	MayExist bool
}

// BootstrapIntent prints the resources that a bootstrap will create and their idle cost. It writes to standard error, like the confirmation
// prompt that follows.
func (s *Streams) BootstrapIntent(in BootstrapIntent) {
	say := s.Notice
	bucket := "exists"
	if in.NewBucket {
		bucket = "will be created, with versioning"
	}
	say("Account %s, region %s", in.Account, in.Region)
	say("  state bucket %s %s", in.StateBucket, bucket)
	for _, other := range in.Storage {
		if other.MayExist {
			say("  %s will be created, unless it exists", other.Resource)
		} else {
			say("  %s will be created", other.Resource)
		}
	}
	if in.NewBucket || len(in.Storage) > 0 {
		say("  new buckets are private, encrypted, TLS only, and for this account only")
	}
	if in.ExecutionRole != "" {
		say("  execution role %s will be created", in.ExecutionRole)
	}
	if len(in.Parts) == 0 {
		return
	}
	say("  the control plane consists of")
	for _, p := range in.Parts {
		cost := ""
		if p.Monthly > 0 {
			cost = fmt.Sprintf("   %.2f USD a month", p.Monthly)
		}
		say("  %6d %s%s", p.Count, p.Type, cost)
	}
	say("When idle it costs about %.2f USD a month at list prices, including its scheduled sweeps, plus storage. Deploys are charged by use.", in.Monthly)
}
