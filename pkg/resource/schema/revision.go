package schema

// Revision counts the refreshes of the index that have given the type new top-level properties.
func (t *Type) Revision() (newest int) {
	for _, revision := range t.Added {
		newest = max(newest, revision)
	}
	return newest
}
