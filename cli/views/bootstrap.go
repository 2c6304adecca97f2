package views

import (
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/setup/installer/intent"
)

// BootstrapIntent prints the resources that a bootstrap will create and their idle cost. It writes to standard error, like the confirmation
// prompt that follows.
func (s *Streams) BootstrapIntent(in intent.Summary) {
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
