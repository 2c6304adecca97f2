// Package tasks defines the names, inputs and results of the commands that work on a stack's state, such as import and drift. Related
// commands share a file. A control plane's admission policy (who may do what) refers to the commands by these names. The packages in
// pkg/engine/commands execute the commands.
package tasks

import (
	"encoding/json"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The commands that read or edit a stack's state.
const (
	StatePull   runlog.Command = "state-pull"
	StatePush   runlog.Command = "state-push"
	StateMove   runlog.Command = "state-mv"
	StateRemove runlog.Command = "state-rm"
	Scrub       runlog.Command = "scrub"
)

// MoveInput is the input of the StateMove command, which gives a resource another logical ID in the state. Stack may name a nested stack.
type MoveInput struct {
	Stack string `json:"stack"`
	From  string `json:"from"`
	To    string `json:"to"`
}

// EditReport lists the changes to the state.
type EditReport struct {
	Edits []Edit `json:"edits"`
	// Remaining lists the stateful resources that a deploy would still drop or create. Only a refactor sets it.
	Remaining []Remaining `json:"remaining,omitempty"`
	// OtherStacks names the stacks with stateful resources that the app no longer has, and from which a refactor may not take any. It is set
	// only if a deploy would create a stateful resource.
	OtherStacks []string `json:"otherStacks,omitempty"`
	// Entries has what a refactor with RefactorInput.Write adds to the app's file of moves. It is nil in any other report.
	Entries []NewEntry `json:"entries,omitzero"`
	// After names the stacks that import from a stack, and that the dry run of its migration has assumed to be migrated first.
	After []string `json:"after,omitempty"`
}

// NewEntry is an entry for the file of moves.
type NewEntry struct {
	From string `json:"from"`
	To   string `json:"to"`
	// Resources counts the resources that it moves into one stack.
	Resources int `json:"resources"`
	// Expanded is true if it names a construct or a stack, which release 0.6.0 would not expand.
	Expanded bool `json:"expanded,omitempty"`
	// Stacks are the app's stacks that it applies to.
	Stacks []string `json:"stacks"`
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
	// Path and ToPath are the resource's address and its new one as "Stack/Path". Each is set only if it is known.
	Path   string `json:"path,omitempty"`
	ToPath string `json:"toPath,omitempty"`
	// Fields lists the fields that change in the resource's entry in the state, by name.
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

// PullInput is the input of the StatePull command, which returns a stack's state exactly as it is stored.
type PullInput struct {
	Stack string `json:"stack"`
	// Stacks takes the place of Stack, to read several stacks or nested stacks. They need not be deployed.
	Stacks []addrs.StackRef `json:"stacks,omitempty"`
}

// PullReport is the result of StatePull. It contains the stack's state exactly as stored, even if the state is damaged.
type PullReport struct {
	Record []byte `json:"record"`
	// States has those of PullInput.Stacks that are deployed.
	States []PulledState `json:"states,omitempty"`
}

// PulledState is the state of one stack, exactly as it is stored.
type PulledState struct {
	Stack  addrs.StackRef `json:"stack"`
	Record []byte         `json:"record"`
}

// PushInput is the input of the StatePush command, which overwrites a stack's state.
type PushInput struct {
	Stack  string          `json:"stack"`
	Record json.RawMessage `json:"record"`
}

// RemoveInput is the input of StateRemove. Without logical IDs, the whole state is removed.
type RemoveInput struct {
	Stack      string   `json:"stack"`
	LogicalIDs []string `json:"logicalIds,omitempty"`
}
