package runlog

// Exact is the progress of an update on the exact route. That route imports the resource into a temporary CloudFormation stack, updates
// the stack, and deletes it with the resource retained.
type Exact struct {
	// Rejection is the error with which Cloud Control has rejected the update. It is nil if the update took this route from the start.
	Rejection *OpError `json:"rejection,omitempty"`
	// Written is true if an earlier request of the operation may have changed the resource.
	Written bool `json:"written,omitempty"`
	// Outcome is set once CloudFormation's update has ended. The operation then has its result, and gets this status when the stack is gone.
	Outcome OpStatus `json:"outcome,omitempty"`
}

// Repeats reports whether CloudFormation repeats an update that Cloud Control has rejected. x may be nil.
func (x *Exact) Repeats() bool { return x != nil && x.Rejection != nil }

// Releases reports whether only the delete of the temporary stack is left. x may be nil.
func (x *Exact) Releases() bool { return x != nil && x.Outcome != "" }
