package direct

// Apply returns a deep copy of properties under the service's names, without what is null.
func (r Renames) Apply(properties map[string]any) map[string]any {
	return renamed(properties, nil, r).(map[string]any)
}
