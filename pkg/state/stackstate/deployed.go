package stackstate

import (
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// DeployedKey returns the key of the record of what a stack runs (package deployed). Two state prefixes can each have a stack of the same
// name, so each has its own records.
func (b Bucket) DeployedKey(stack addrs.StackRef) string {
	region := partition.Region(stack.Region)
	if b.Prefix() != layout.DefaultPrefix {
		return layout.PrefixedDeployed.Key(b.Prefix(), stack.Account, region, stack.Name)
	}
	return layout.Deployed.Key(stack.Account, region, stack.Name)
}

// DeployedFolder returns the prefix of all those keys.
func (b Bucket) DeployedFolder() string {
	if b.Prefix() != layout.DefaultPrefix {
		return layout.PrefixedDeployed.Prefix(b.Prefix())
	}
	return layout.Deployed.Prefix()
}
