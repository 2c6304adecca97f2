package workingstate

// IgnoredTags returns the list that the stack's last successful deploy has saved, without those of the stacks around it. A damaged list
// counts as empty, so that it hides no drift.
func (ws *State) IgnoredTags() []string {
	if ws.Sidecar == nil {
		return nil
	}
	return ws.Sidecar.Extensions.IgnoreTags.Get()
}

// SetIgnoredTags replaces the list. The next save writes the sidecar, even if the state is unchanged.
func (ws *State) SetIgnoredTags(patterns []string) {
	ws.Sidecar.Extensions.IgnoreTags.SetOrClear(patterns, len(patterns) > 0)
	ws.CleanupChanged = true
}
