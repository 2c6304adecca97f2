package state

const previewField = "slipwayPreview"

// Preview returns the name of the preview that the stack belongs to, or "". Stacks that read this stack's outputs use the name to detect
// that the outputs will expire with the preview. The name has no effect on which resources a destroy may delete; only the sidecar
// determines that.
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
