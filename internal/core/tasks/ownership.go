package tasks

import (
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// The commands that change which stack or tool manages a resource.
const (
	Import   runlog.Command = "import"
	Migrate  runlog.Command = "migrate"
	Orphan   runlog.Command = "orphan"
	Export   runlog.Command = "export"
	Refactor runlog.Command = "refactor"
)

// ImportInput is the input of Import.
type ImportInput struct {
	// Resources is keyed by logical ID ("Nested/ID" in a nested stack) or construct path.
	Resources map[string]Selector `json:"resources,omitempty"`
	// ByName makes the import search by name for each resource that Resources does not list.
	ByName bool `json:"byName,omitempty"`
	// Tags makes the import search by these tags for each resource that Resources does not list.
	Tags map[string]string `json:"tags,omitempty"`
}

// Selector identifies a live resource by its name, by its primary identifier or by its tags.
type Selector struct {
	// Name is a physical ID, a name or an ARN.
	Name string `json:"called,omitempty"`
	// Identifier has the properties of the primary identifier, as in a mapping file of cdk import.
	Identifier map[string]string `json:"identifier,omitempty"`
	Tags       map[string]string `json:"tags,omitempty"`
}

// HandoverInput is the input of Migrate and Export.
type HandoverInput struct {
	// Name is the stack's name in CloudFormation, if it differs from the name in Slipway.
	Name string `json:"name,omitempty"`
	// Abort rolls back an interrupted migration or export.
	Abort bool `json:"abort,omitempty"`
	// Custom allows an export to recreate custom resources.
	Custom bool `json:"custom,omitempty"`
}

// OrphanInput is the input of Orphan, which makes a stack stop managing resources without deleting them. Each resource is given as a
// logical ID ("Nested/ID" in a nested stack) or a construct path. A construct path selects all resources in that construct.
type OrphanInput struct {
	Resources []string `json:"resources"`
}

// RefactorInput is the input of Refactor.
type RefactorInput struct {
	Moves []Move `json:"moves,omitempty"`
	// Only restricts the refactor to the listed Moves. If it is true, no other moves are inferred.
	Only bool `json:"only,omitempty"`
}

// Move holds the old and the new location of a resource, each as "Stack.LogicalID". An empty Account or Region is a wildcard.
type Move struct {
	From    string `json:"from"`
	To      string `json:"to"`
	Account string `json:"account,omitempty"`
	Region  string `json:"region,omitempty"`
}

// These are further values of Edit.Action. Recreated marks a resource that CloudFormation can't import and therefore creates again. Aborted
// marks the resources of a migration or export that was rolled back.
const (
	Imported  = "import"
	Exported  = "export"
	Recreated = "recreate"
	Aborted   = "abort"
)

// History is the command that reads a stack's past runs from the state bucket, on behalf of a caller who has no access to that bucket. That
// bucket has the only record of deploys by cdkd, another tool that uses the same state format.
const History runlog.Command = "events"

// PastRun is a past run, in the format that Slipway shares with the cdkd tool. The History command returns a list of them.
type PastRun struct {
	Region string                  `json:"region"`
	Run    state.DeploymentRun     `json:"run"`
	Events []state.DeploymentEvent `json:"events"`
}
