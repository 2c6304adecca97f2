package state

// Preview returns the name of the preview (a group of stacks that expires) that the stack belongs to, or "". Slipway uses the name to
// notice that another stack reads outputs that will expire. It does not use the name to decide which resources a destroy may delete. That
// depends only on the stack's separate metadata file, the Sidecar.
func (r *Record) Preview() string {
	if r == nil {
		return ""
	}
	return r.Extensions.Preview.Get()
}

// SetPreview records the name of the preview that the stack belongs to.
func (r *Record) SetPreview(name string) {
	if r.Preview() != name {
		r.Extensions.Preview.SetOrClear(name, name != "")
	}
}
