package addrs

// StackRef is the identity of a stack: its account, region and name.
type StackRef struct {
	Account string `json:"account"`
	Region  string `json:"region"`
	Name    string `json:"name"`
}

// String returns "account/region/name", which uniquely identifies the stack.
func (r StackRef) String() string { return r.Account + "/" + r.Region + "/" + r.Name }

// StateAddress says where the state of a stack is stored.
type StateAddress struct {
	StackRef
	// AccountPrefix is true if the state's S3 key has a prefix for the stack's account. It is false for stacks in the bucket's own account,
	// and for state written by release 0.2.0 or earlier. Their keys are the same as in cdkd, whose state format Slipway uses.
	AccountPrefix bool `json:"accountPrefix,omitempty"`
}

// Named returns the address of another stack with the same account, region and prefix, such as a nested stack.
func (a StateAddress) Named(name string) StateAddress {
	a.Name = name
	return a
}
