package state

const previewField = "slipwayPreview"

// Preview returns the name of the preview (a group of stacks that expires) that the stack belongs to, or "". A stack that reads this
// stack's outputs uses the name to detect that they will expire. The name does not decide which resources a destroy may delete. Only the
// stack's Sidecar decides that.
func (r *Record) Preview() string {
	var name string
	if r == nil || r.Extra[previewField] == nil || unmarshal(r.Extra[previewField], &name) != nil {
		return ""
	}
	return name
}

// SetPreview records the name of the preview that the stack belongs to.
func (r *Record) SetPreview(name string) {
	if r.Preview() != name {
		r.Extra = withField(r.Extra, previewField, name, name != "")
	}
}
