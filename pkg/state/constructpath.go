package state

// ConstructPath returns the construct path that the resource had when it was last written. It returns "" if that is unknown or r is nil.
func (r *Resource) ConstructPath() string {
	if r == nil {
		return ""
	}
	return r.Extensions.ConstructPath.Get()
}

// SetConstructPath records a construct path. It ignores an empty one.
func (r *Resource) SetConstructPath(path string) {
	if path != "" {
		r.Extensions.ConstructPath.Set(path)
	}
}
