// Package tasks has the words of the commands that work on records, a file for each family: their names, which are those that the policy
// of a control plane allows, what they are asked, and what they report. pkg/run/internal/statecmd carries them out.
package tasks

import (
	"encoding/json"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// The commands that read or edit a record.
const (
	StatePull   runlog.Command = "state-pull"
	StatePush   runlog.Command = "state-push"
	StateMove   runlog.Command = "state-mv"
	StateRemove runlog.Command = "state-rm"
	Scrub       runlog.Command = "scrub"
)

// MoveInput is that of StateMove. Stack may be a nested one, here and below.
type MoveInput struct {
	Stack string `json:"stack"`
	From  string `json:"from"`
	To    string `json:"to"`
}

// EditReport says what has changed in records.
type EditReport struct {
	Edits []Edit `json:"edits"`
}

// Edit is a change of the record of a resource or, without a logical ID, of the stack's. It quotes no value.
type Edit struct {
	Action     string `json:"action"`
	Stack      string `json:"stack"`
	Account    string `json:"account,omitempty"`
	LogicalID  string `json:"logicalId,omitempty"`
	Type       string `json:"type,omitempty"`
	PhysicalID string `json:"physicalId,omitempty"`
	// To is the new logical ID.
	To string `json:"to,omitempty"`
	// Members are the fields that change.
	Members []string `json:"members,omitempty"`
}

// The actions of edits.
const (
	Added     = "add"
	Changed   = "change"
	Moved     = "move"
	Forgotten = "forget"
	Scrubbed  = "scrub"
)

// Detail is what there is to say besides the action.
func (e Edit) Detail() string {
	if e.To != "" {
		return "to " + e.To
	}
	return strings.Join(e.Members, ", ")
}

// PullInput is that of StatePull.
type PullInput struct {
	Stack string `json:"stack"`
}

// PullReport has a record as it is stored, which may be damaged.
type PullReport struct {
	Record []byte `json:"record"`
}

// PushInput is that of StatePush.
type PushInput struct {
	Stack  string          `json:"stack"`
	Record json.RawMessage `json:"record"`
}

// RemoveInput is that of StateRemove. Without logical IDs the whole record goes.
type RemoveInput struct {
	Stack      string   `json:"stack"`
	LogicalIDs []string `json:"logicalIds,omitempty"`
}
