package sdk

// Apply returns a deep copy of properties with the service's field names and without null values.
func (r Renames) Apply(properties map[string]any) map[string]any {
	return renamed(properties, nil, r).(map[string]any)
}
