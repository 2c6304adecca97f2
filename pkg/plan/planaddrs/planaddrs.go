// Package planaddrs returns the addresses of planned stacks. It is separate from addrs, so that a program which only parses addresses
// does not link the planning packages.
package planaddrs

import (
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Set returns the set of the planned stacks.
func Set(plans []plan.StackView) *addrs.Set {
	s := &addrs.Set{}
	for _, v := range plans {
		s.Add(Stack(v))
	}
	return s
}

// Stack returns the stack that a plan is for.
func Stack(v plan.StackView) addrs.StackRef {
	return addrs.StackRef{Account: v.Account, Region: v.Region, Name: v.Stack}
}
