package tasks

import (
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// The commands that change whose a resource is, and leave the resource as it is.
const (
	Import   runlog.Command = "import"
	Migrate  runlog.Command = "migrate"
	Orphan   runlog.Command = "orphan"
	Export   runlog.Command = "export"
	Refactor runlog.Command = "refactor"
)

// ImportInput is that of Import.
type ImportInput struct {
	// Resources are by logical ID ("Nested/ID" in a nested stack) or construct path.
	Resources map[string]Selector `json:"resources,omitempty"`
	// ByName and Tags find the resources that Resources does not name.
	ByName bool              `json:"byName,omitempty"`
	Tags   map[string]string `json:"tags,omitempty"`
}

// Selector finds a live resource in one of three ways.
type Selector struct {
	// Called is a physical ID, a name or an ARN.
	Called string `json:"called,omitempty"`
	// Identifier is the primary identifier by part, as cdk import has it.
	Identifier map[string]string `json:"identifier,omitempty"`
	Tags       map[string]string `json:"tags,omitempty"`
}

// HandoverInput is that of Migrate and Export.
type HandoverInput struct {
	// Name is that of the stack in CloudFormation, where it is another one.
	Name string `json:"name,omitempty"`
	// Abort takes back what an interrupted run has begun.
	Abort bool `json:"abort,omitempty"`
	// Custom lets an export have custom resources created again.
	Custom bool `json:"custom,omitempty"`
}

// OrphanInput is that of Orphan: resources as an import names them, or constructs with all that is in them.
type OrphanInput struct {
	Resources []string `json:"resources"`
}

// RefactorInput is that of Refactor.
type RefactorInput struct {
	Moves []Move `json:"moves,omitempty"`
	// Only: nothing else is moved.
	Only bool `json:"only,omitempty"`
}

// Move names a resource as "Stack.LogicalID", before and after. Without an account and a region it is meant wherever the stacks are.
type Move struct {
	From    string `json:"from"`
	To      string `json:"to"`
	Account string `json:"account,omitempty"`
	Region  string `json:"region,omitempty"`
}

// More actions of edits. Recreated is what CloudFormation can't import and makes again; Aborted the end of a handover that is taken back.
const (
	Imported  = "import"
	Exported  = "export"
	Recreated = "recreate"
	Aborted   = "abort"
)

// History reads the runs that stand beside a stack's record, for a caller who may not: those of cdkd are nowhere else.
const History runlog.Command = "events"

// PastRun is one of them, in cdkd's format. A list of these is the report of History.
type PastRun struct {
	Region string                  `json:"region"`
	Run    state.DeploymentRun     `json:"run"`
	Events []state.DeploymentEvent `json:"events"`
}
