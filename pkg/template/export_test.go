package template

// References lists the references of a resource, in both branches of every Fn::If.
func (r *Resource) References() []Reference { return r.references(nil) }
