package runlog

// String returns "account/region/name", which no other stack has.
func (r StackRef) String() string { return r.Account + "/" + r.Region + "/" + r.Name }

// StateAddress says where the state of a stack is stored.
type StateAddress struct {
	StackRef
	// AccountPrefix is true if the state is below the prefix of the stack's account. Otherwise it has cdkd's keys: it belongs to the
	// bucket's own account, or release 0.2.0 or an earlier one stored it.
	AccountPrefix bool `json:"accountPrefix,omitempty"`
}

// Named returns the address of another stack with the same account, region and prefix, such as a nested stack.
func (a StateAddress) Named(name string) StateAddress {
	a.Name = name
	return a
}

// State returns the address of the state of the run's stack.
func (h Header) State() StateAddress {
	return StateAddress{StackRef: h.Stack, AccountPrefix: h.AccountPrefix}
}
