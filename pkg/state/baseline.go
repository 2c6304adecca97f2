package state

// BaselineRefused reports whether nobody knows where the live model of the resource has secrets: it may be neither recorded nor shown.
func (r *Resource) BaselineRefused() bool {
	_, stands := r.Extra[refused]
	return stands
}
