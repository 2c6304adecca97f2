// Package tasks defines the names, inputs and reports of the commands that work on state, with one file for each group of commands. An
// admission policy uses these names to allow the commands. The packages statecmd and migrate in pkg/run/internal execute the commands.
package tasks

import (
	"encoding/json"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// The commands that read or edit a stack's state.
const (
	StatePull   runlog.Command = "state-pull"
	StatePush   runlog.Command = "state-push"
	StateMove   runlog.Command = "state-mv"
	StateRemove runlog.Command = "state-rm"
	Scrub       runlog.Command = "scrub"
)

// MoveInput is the input of StateMove. As in the inputs of the other state commands, Stack may be a nested stack.
type MoveInput struct {
	Stack string `json:"stack"`
	From  string `json:"from"`
	To    string `json:"to"`
}

// EditReport lists the changes to the state.
type EditReport struct {
	Edits []Edit `json:"edits"`
}

// Edit describes a change to a resource's entry in the state. If the logical ID is empty, the change applies to the state as a whole. An
// Edit contains no property values.
type Edit struct {
	Action     string `json:"action"`
	Stack      string `json:"stack"`
	Account    string `json:"account,omitempty"`
	LogicalID  string `json:"logicalId,omitempty"`
	Type       string `json:"type,omitempty"`
	PhysicalID string `json:"physicalId,omitempty"`
	// To is the new logical ID.
	To string `json:"to,omitempty"`
	// Fields lists the names of the fields that change.
	Fields []string `json:"members,omitempty"`
}

// The values of Edit.Action.
const (
	Added     = "add"
	Changed   = "change"
	Moved     = "move"
	Forgotten = "forget"
	Scrubbed  = "scrub"
)

// Detail returns the new logical ID or the changed fields, for display after the action.
func (e Edit) Detail() string {
	if e.To != "" {
		return "to " + e.To
	}
	return strings.Join(e.Fields, ", ")
}

// PullInput is the input of StatePull.
type PullInput struct {
	Stack string `json:"stack"`
}

// PullReport is the result of StatePull. It contains the stack's state exactly as stored, even if the state is damaged.
type PullReport struct {
	Record []byte `json:"record"`
}

// PushInput is the input of StatePush.
type PushInput struct {
	Stack  string          `json:"stack"`
	Record json.RawMessage `json:"record"`
}

// RemoveInput is the input of StateRemove. Without logical IDs, the whole state is removed.
type RemoveInput struct {
	Stack      string   `json:"stack"`
	LogicalIDs []string `json:"logicalIds,omitempty"`
}
