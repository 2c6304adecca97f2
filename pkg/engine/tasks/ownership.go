package tasks

import (
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The commands that change which stack or tool manages a resource.
const (
	Import   runlog.Command = "import"
	Migrate  runlog.Command = "migrate"
	Orphan   runlog.Command = "orphan"
	Export   runlog.Command = "export"
	Refactor runlog.Command = "refactor"
)

// ImportInput is the input of the Import command, which makes a stack manage resources that already exist.
type ImportInput struct {
	// Resources says which existing AWS resource to import for each resource of the template. The key is a logical ID ("Nested/ID" in a
	// nested stack) or a construct path.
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

// ConcurrentMigrations is how many stacks are checked or migrated at once. CloudFormation's rate limits are low.
const ConcurrentMigrations = 10

// HandoverInput is the input of the Migrate and Export commands, which move a stack from CloudFormation to Slipway and back.
type HandoverInput struct {
	// Name is the stack's name in CloudFormation, if it differs from the name in Slipway.
	Name string `json:"name,omitempty"`
	// Abort rolls back an interrupted migration or export.
	Abort bool `json:"abort,omitempty"`
	// Custom lets an export recreate the custom resources whose responses the template does not read.
	Custom bool `json:"custom,omitempty"`
	// Recreate names further custom resources that an export may recreate, by logical ID ("Nested/ID" in a nested stack).
	Recreate []string `json:"recreate,omitempty"`
	// UpdateCustom lets a migration go on although the first deploy has to send an Update to the handler of a custom resource.
	UpdateCustom bool `json:"updateCustom,omitempty"`
	// All is true if the whole app is handed over. A stack that neither tool has deployed is then skipped.
	All bool `json:"all,omitempty"`
	// After names the stacks that a dry run assumes to be handed over first.
	After []string `json:"after,omitempty"`
}

// OrphanInput is the input of Orphan, which makes a stack stop managing resources without deleting them. Each resource is given as a
// logical ID ("Nested/ID" in a nested stack) or a construct path. A construct path selects all resources in that construct.
type OrphanInput struct {
	Resources []string `json:"resources"`
}

// RefactorInput is the input of the Refactor command, which renames resources or moves them between stacks without replacing them.
type RefactorInput struct {
	Moves []Move `json:"moves,omitempty"`
	// Only restricts the refactor to the listed Moves. If it is true, no other moves are inferred.
	Only bool `json:"only,omitempty"`
	// Context is the digest of the app's context. A stack of the app's group that has left the app gives resources only if it had the same.
	Context string `json:"context,omitempty"`
	// Preview is the preview that the app was synthesized for. A stack without a state joins it if it gets one of its resources.
	Preview string `json:"preview,omitempty"`
	// Named lists stacks outside the app that the user has named as sources. The source of a move counts as named too.
	Named []string `json:"named,omitempty"`
	// Ignored lists stacks outside the app in which the refactor does not look for resources.
	Ignored []string `json:"ignored,omitempty"`
	// Entries has the moves that the user has named in the form of the file of moves.
	Entries []moves.Entry `json:"entries,omitempty"`
	// Below has the construct paths of those Moves that the user has named by path. What is below them moves too.
	Below []moves.Entry `json:"below,omitempty"`
	// Write asks for the entries that the app's file of moves lacks. It needs a dry run.
	Write bool `json:"write,omitempty"`
	// File has the entries of that file, which an existing cloud assembly may lack.
	File []moves.Entry `json:"file,omitempty"`
}

// Remaining is a stateful resource that a deploy would still drop or create after a refactor.
type Remaining struct {
	// Action is "drop" if the app no longer has the resource, and "create" if no state has it.
	Action     string `json:"action"`
	Stack      string `json:"stack"`
	Account    string `json:"account"`
	Region     string `json:"region"`
	LogicalID  string `json:"logicalId"`
	Type       string `json:"type"`
	PhysicalID string `json:"physicalId,omitempty"`
	// Address names the resource on its side of --move.
	Address string `json:"address"`
	// Move is the value of --move that pairs the resource with its likely counterpart, if it has one.
	Move string `json:"move,omitempty"`
	// Path and MoveByPath are Address and Move with construct paths. Each is set only if those name the resources.
	Path       string `json:"path,omitempty"`
	MoveByPath string `json:"moveByPath,omitempty"`
}

// The values of Remaining.Action.
const (
	Drop   = "drop"
	Create = "create"
)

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

// PastRun describes an earlier deploy or other command. Its format is shared with cdkd, another tool that deploys CDK apps. The History
// command returns a list of PastRun values.
type PastRun struct {
	Region string                  `json:"region"`
	Run    state.DeploymentRun     `json:"run"`
	Events []state.DeploymentEvent `json:"events"`
}
