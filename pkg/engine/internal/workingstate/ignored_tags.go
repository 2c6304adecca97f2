package workingstate

import "encoding/json"

// ignoreTagsKey is the key of the sidecar that has the patterns of the tags that drift checks skip.
const ignoreTagsKey = "ignoreTags"

// IgnoredTags returns the list that the stack's last successful deploy has saved, without those of the stacks around it. A damaged list
// counts as empty, so that it hides no drift.
func (ws *State) IgnoredTags() []string {
	var patterns []string
	if ws.Sidecar == nil || json.Unmarshal(ws.Sidecar.Extra[ignoreTagsKey], &patterns) != nil {
		return nil
	}
	return patterns
}

// SetIgnoredTags replaces the list. The next save writes the sidecar, even if the state is unchanged.
func (ws *State) SetIgnoredTags(patterns []string) {
	ws.setCleanupField(ignoreTagsKey, patterns, len(patterns) == 0)
}
