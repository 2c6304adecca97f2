package plan

import "github.com/slipway-cdk/slipway/pkg/resource/addrs"

// StackSet returns the set of the planned stacks.
func StackSet(plans []StackView) *addrs.Set {
	s := &addrs.Set{}
	for _, v := range plans {
		s.Add(StackOf(v))
	}
	return s
}

// StackOf returns the stack that a plan is for.
func StackOf(v StackView) addrs.StackRef {
	return addrs.StackRef{Account: v.Account, Region: v.Region, Name: v.Stack}
}
