package runlog

import "github.com/slipway-cdk/slipway/pkg/resource/addrs"

// State returns the address of the state of the run's stack.
func (h Header) State() addrs.StateAddress {
	return addrs.StateAddress{StackRef: h.Stack, AccountPrefix: h.AccountPrefix}
}

// StacksOf returns the set of the stacks that the runs worked on.
func StacksOf(runs []Header) *addrs.Set {
	s := &addrs.Set{}
	for _, h := range runs {
		s.Add(h.Stack)
	}
	return s
}

// StackOf returns the stack that an event is about. Events of release 0.2.0 and earlier have no account.
func StackOf(e Event) addrs.StackRef {
	return addrs.StackRef{Account: e.Account, Region: e.Region, Name: e.Stack}
}
