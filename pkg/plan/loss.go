package plan

import (
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// LossKind says how a deploy loses data.
type LossKind string

// These are the kinds of a Loss. The last four concern a whole stack.
const (
	// LossDeleted is a resource that is deleted with its data or its address, or whose delete empties a bucket or a repository.
	LossDeleted LossKind = "deleted"
	// LossReplaced is a resource that is replaced, or may be.
	LossReplaced LossKind = "replaced"
	// LossAbandoned is a resource that stays in AWS, while another one takes its place in the app.
	LossAbandoned LossKind = "abandoned"
	// LossOverwritten is a create or an update that deletes or overwrites existing data.
	LossOverwritten LossKind = "overwritten"
	// LossSwitched is a resource that comes to use a new, empty store, or leaves one that is removed or replaced.
	LossSwitched LossKind = "switched"
	// LossSuccessor is a new, empty resource that seems to take the place of one in a stack of its group that has left the app.
	LossSuccessor LossKind = "successor"
	// LossOutside is a resource of a preview that deletes data outside the preview.
	LossOutside LossKind = "outside"
	// LossCopy is a second copy of a stack that CloudFormation manages.
	LossCopy LossKind = "copy"
	// LossNewStack is a new, empty stack that seems to take the place of a deployed one.
	LossNewStack LossKind = "newStack"
	// LossHeld is a change of a stack that a person has reverted. Its PhysicalID is the ID of that revert.
	LossHeld LossKind = "held"
	// LossInexact is a way in which a revert does not restore its version, or discards somebody's change. Its PhysicalID is the version's ID.
	LossInexact LossKind = "inexact"
)

// Loss is a change that deletes or abandons data, and therefore needs consent. Package planrisk decides which changes are losses.
type Loss struct {
	Kind LossKind `json:"kind"`
	// LogicalID, Type and ConstructPath describe the changed resource. The loss of a whole stack has only the stack's path.
	LogicalID     string `json:"logicalId,omitempty"`
	Type          string `json:"type,omitempty"`
	ConstructPath string `json:"constructPath,omitempty"`
	// PhysicalID identifies the deployed resource. For a switch, it names the resource that the app leaves.
	PhysicalID string `json:"physicalId,omitempty"`
	// Properties are the top-level properties whose change causes the loss, if only they do.
	Properties []string `json:"properties,omitempty"`
	// Store is the stateful resource that the changed resource empties or switches away from, if a stack is known to have it.
	Store *Store `json:"store,omitempty"`
	// Summary is a clause such as "Data/Orders is deleted". It has no property values, so an event may have it.
	Summary string `json:"summary"`
	// Instead is a command that probably does what was meant and loses nothing, such as "slipway refactor --write".
	Instead string `json:"instead,omitempty"`
	// Advised has the data of Instead.
	Advised diag.Advised `json:"advised,omitempty"`
	// AllowChange is the value of --allow-change that covers the loss. It is empty if only --force-stateful-recreation does.
	AllowChange string `json:"allowChange,omitempty"`
	// Possible is true if the loss depends on a value that only the run learns. Without consent, the run stops before the write that would
	// cause it.
	Possible bool `json:"possible,omitempty"`
	// Allowed is true if the request of the plan has consent for the loss.
	Allowed bool `json:"allowed,omitempty"`
}

// Store identifies a stateful resource in the stack that has it.
type Store struct {
	Stack         string `json:"stack"`
	LogicalID     string `json:"logicalId"`
	Type          string `json:"type"`
	ConstructPath string `json:"constructPath,omitempty"`
}

// NewStore is a store that a deploy creates without data. Without a logical ID, it stands for all stores of a stack and its nested stacks.
type NewStore struct {
	Stack     addrs.StackRef `json:"stack"`
	LogicalID string         `json:"logicalId,omitempty"`
}

// Consent is the agreement to one Loss. Its IDs are those of the loss. The plans of release 0.11.0 and earlier have no physical IDs, so
// the consent to one of their losses has AnyPhysicalID.
type Consent struct {
	Stack         addrs.StackRef `json:"stack"`
	LogicalID     string         `json:"logicalId,omitempty"`
	PhysicalID    string         `json:"physicalId,omitempty"`
	AnyPhysicalID bool           `json:"anyPhysicalId,omitempty"`
}

// SetInstead sets the command that loses nothing.
func (l *Loss) SetInstead(command diag.Command) {
	l.Instead = command.Line()
	l.Advised = diag.Say(command).Advised
}

// InsteadText returns Instead as a part of a message.
func (l Loss) InsteadText() diag.Text { return l.Advised.Of("`" + l.Instead + "`") }
