package state

const previewMember = "slipwayPreview"

// Preview returns the name of the preview that the stack belongs to, or "". It tells the readers of the stack's outputs that they will
// expire. Only the sidecar decides what a destroy may delete.
func (r *Record) Preview() string {
	var name string
	if r == nil || r.Extra[previewMember] == nil || unmarshal(r.Extra[previewMember], &name) != nil {
		return ""
	}
	return name
}

// SetPreview sets the result of Preview.
func (r *Record) SetPreview(name string) {
	if r.Preview() != name {
		r.Extra = withMember(r.Extra, previewMember, name, name != "")
	}
}
