package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// SlotEdit is a change to the state that a run makes before its first operation. It sends nothing to AWS.
type SlotEdit struct {
	LogicalID string `json:"logicalId"`
	// From is the logical ID whose entry is renamed, and Resource is the entry that is copied from another resource. At most one is set.
	From     string          `json:"from,omitempty"`
	Resource *state.Resource `json:"resource,omitempty"`
	// Properties and ConstructPath replace those of the entry, if they are set.
	Properties    map[string]any `json:"properties,omitempty"`
	ConstructPath string         `json:"constructPath,omitempty"`
	// Rewrite is a property that AWS may no longer have, so that the run has to send it again.
	Rewrite string `json:"rewrite,omitempty"`

	// Replaces and Shares name the other owner, for display. Replaces is set if that owner leaves the slot, and Shares if it stays.
	Replaces string `json:"-"`
	Shares   string `json:"-"`
}

// ApplySlotEdits applies the edits to a working state. It is idempotent.
func ApplySlotEdits(ws *workingstate.State, edits []SlotEdit) {
	for _, e := range edits {
		entries := ws.Record.Resources
		switch {
		case entries[e.LogicalID] != nil:
		case e.Resource != nil:
			entries[e.LogicalID] = e.Resource
		case entries[e.From] != nil:
			ws.Rename(e.From, e.LogicalID)
		default:
			continue // another tool has removed the entry
		}
		entry := *entries[e.LogicalID]
		if e.Properties != nil {
			entry.Properties = e.Properties
		}
		if e.Rewrite != "" && !slices.Contains(entry.UnsettledProperties, e.Rewrite) {
			entry.UnsettledProperties = append(slices.Clone(entry.UnsettledProperties), e.Rewrite)
		}
		entry.SetConstructPath(e.ConstructPath)
		entries[e.LogicalID] = &entry
		ws.Changed = true
	}
}

// showSlotEdits annotates the changes of a plan that was made from the edited state. It adds a state-only change for an edited resource
// that has no other change.
func showSlotEdits(result *diff.Result, record *state.Record, edits []SlotEdit, heldBy map[string]string) {
	for _, e := range edits {
		entry := workingstate.Entry(record, e.LogicalID)
		if entry == nil {
			continue
		}
		at := slices.IndexFunc(result.Changes, func(c diff.Change) bool { return c.LogicalID == e.LogicalID })
		if at < 0 {
			at = len(result.Changes)
			result.Changes = append(result.Changes, diff.Change{
				LogicalID: e.LogicalID, Type: entry.ResourceType, Action: diff.ActionNone, RecordOnly: true,
				DeletionPolicy: entry.DeletionPolicy, UpdateReplacePolicy: entry.UpdateReplacePolicy,
			})
			result.Unchanged--
		}
		if e.Replaces != "" || e.Shares != "" {
			result.Changes[at].TakesOver = e.Replaces
			result.Changes[at].SharedWith = e.Shares
		}
	}
	for i := range result.Changes {
		if c := &result.Changes[i]; heldBy[c.LogicalID] != "" && c.Leftover == "" {
			c.HeldBy = heldBy[c.LogicalID]
			c.Retain = true
			c.DeleteFirst = false
		}
	}
}
