// Package identity knows who a stack is for as long as it lives: the ids that its names and its AWS::StackId are made from.
package workingstate

import (
	"cmp"
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// IdentityFinder finds out who a stack is.
type IdentityFinder struct {
	States stackstate.Bucket
	// StateFormat is the version that the record of a new stack gets; 0 means state.DefaultVersion.
	StateFormat int
	// NewInstance makes the instance id of a new stack; nil means state.NewInstanceID.
	NewInstance func() string
}

// Identity is what a stack keeps for as long as it lives, and what a record that has yet to be written begins with: the
// version of its format, and the id that its names and its AWS::StackId are made from.
type Identity struct {
	Version  int    `json:"version"`
	Instance string `json:"instance,omitempty"`
	StackID  bool   `json:"stackId,omitempty"`
	// Claimed: cdkd has begun the first deploy of the stack, and left the id where the next run finds it.
	Claimed bool `json:"claimed,omitempty"`
	// Signals is the CloudFormation stack that receives the signals of the stack's instances.
	Signals string `json:"signals,omitempty"`
	// Parent is the stack around a nested one, and LogicalID that stack's resource.
	Parent    string `json:"parent,omitempty"`
	LogicalID string `json:"logicalId,omitempty"`
	// Ends: the run destroys the stack, and what receives its signals with it.
	Ends bool `json:"ends,omitempty"`
}

// Begin gives a record that has never been saved the identity that the plan was made with.
func (id Identity) Begin(l *State) {
	l.Claimed = id.Claimed
	if id.Ends {
		l.AdoptReceiver()
	}
	if l.Stands != nil || id.Version == 0 {
		return
	}
	l.Record.Version, l.Record.StackInstanceID, l.Record.StackIDFromInstance = id.Version, id.Instance, id.StackID
	if id.Parent != "" {
		l.Record.ParentStack, l.Record.ParentLogicalID, l.Record.ParentRegion = id.Parent, id.LogicalID, l.Record.Region
	}
}

// Pseudo gives the pseudo parameters the stack id that the stack has had since it began.
func (id Identity) Pseudo(p intrinsic.Pseudo) intrinsic.Pseudo {
	switch {
	case id.Signals != "":
		p.StackID = id.Signals
	case id.StackID:
		p.StackID = p.StackID[:strings.LastIndexByte(p.StackID, '/')+1] + state.StackIDEnd(id.Instance)
	case id.Instance != "":
		p.StackID = p.StackID[:strings.LastIndexByte(p.StackID, '/')+1] + "cdkd"
	}
	return p
}

// Identify finds out who a stack is. One without a record is new, unless a first deploy of it was interrupted; it gets the
// version that is wanted, if one is.
func (f IdentityFinder) Identify(ctx context.Context, ref runlog.StateAddress, rec *state.Record, wanted int) (Identity, error) {
	if rec != nil {
		return Identity{Version: rec.Version, Instance: rec.StackInstanceID, StackID: rec.StackIDFromInstance, Signals: rec.SignalReceiver}, nil
	}
	id := Identity{Version: cmp.Or(wanted, f.StateFormat, state.DefaultVersion)}
	if err := state.CheckNewVersion(id.Version); err != nil {
		return id, err
	}
	if !state.HasInstance(id.Version) {
		return id, nil
	}
	claim, err := f.States.Of(ref).LoadInstance(ctx)
	switch {
	case err == nil:
		id.Instance, id.StackID, id.Claimed = claim.StackInstanceID, claim.StackIDFromInstance, true
		return id, nil
	case !state.IsNotFound(err):
		return id, err
	}
	id.StackID = state.HasInstanceStackID(id.Version)
	if f.NewInstance != nil {
		id.Instance = f.NewInstance()
	} else {
		id.Instance = state.NewInstanceID()
	}
	return id, nil
}
