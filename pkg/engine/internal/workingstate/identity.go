package workingstate

import (
	"cmp"
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// IdentityFinder finds the Identity of an existing stack, or generates one for a new stack.
type IdentityFinder struct {
	States stackstate.Bucket
	// StateFormat is the format version of a new stack's state. 0 means state.DefaultVersion.
	StateFormat int
	// NewInstance generates the instance ID of a new stack. nil means state.NewInstanceID.
	NewInstance func() string
}

// Identity is what stays the same for a stack's whole life: the format version of its state, and the instance ID from which its generated
// names and its AWS::StackId are derived. It is stored with the plan, so that a new stack's first state gets the values that the plan used.
type Identity struct {
	Version  int    `json:"version"`
	Instance string `json:"instance,omitempty"`
	StackID  bool   `json:"stackId,omitempty"`
	// Claimed is true if cdkd began the stack's first deploy, and left the instance ID in a file for the next run.
	Claimed bool `json:"claimed,omitempty"`
	// Signals is the CloudFormation stack that receives the signals of the stack's instances.
	Signals string `json:"signals,omitempty"`
	// Parent is the parent of a nested stack, and LogicalID is the nested stack's resource in it.
	Parent    string `json:"parent,omitempty"`
	LogicalID string `json:"logicalId,omitempty"`
	// Name is the AWS::StackName of a nested stack that its state has, or that cdkd has given it. It is "" if Slipway derives the name.
	Name string `json:"name,omitempty"`
	// Ends is true if the run destroys the stack, and so also its signal receiver.
	Ends bool `json:"ends,omitempty"`
	// BalancedNames is true below a root stack that release 0.5.0 or a later one has created. Users' policies depend on the names of the others.
	BalancedNames bool `json:"balancedNames,omitempty"`
	// TwoPartNames is true if the generated names of the stack's secrets have one hyphen. Identify sets it only for a new stack, and
	// NamesInTwoParts also asks the sidecar.
	TwoPartNames bool `json:"twoPartNames,omitempty"`
}

// Begin prepares a working state for a run. A state that has never been saved gets the identity that the plan was made with.
func (id Identity) Begin(ws *State) {
	ws.Claimed = id.Claimed
	if id.Ends {
		ws.AdoptReceiver()
		ws.AdoptHeld()
		ws.withdrawExports()
	}
	if ws.Persisted != nil || id.Version == 0 {
		return
	}
	if id.BalancedNames {
		ws.Sidecar.Extensions.BalancedNames.Set(true)
	}
	if id.TwoPartNames {
		ws.MarkTwoPartNames()
	}
	ws.Record.Version = id.Version
	ws.Record.StackInstanceID = id.Instance
	ws.Record.StackIDFromInstance = id.StackID
	if id.Parent != "" {
		ws.Record.ParentStack, ws.Record.ParentLogicalID, ws.Record.ParentRegion = id.Parent, id.LogicalID, ws.Record.Region
	}
}

// derive returns p with the name and the ID that follow from the stack's identity.
func (id Identity) derive(p intrinsic.Pseudo) intrinsic.Pseudo {
	if id.BalancedNames {
		short := resourcetype.LimitedStackName(p.StackName)
		p.StackID = strings.Replace(p.StackID, p.StackName, short, 1)
		p.StackName = short
	}
	switch {
	case id.StackID:
		p.StackID = p.StackID[:strings.LastIndexByte(p.StackID, '/')+1] + state.StackIDEnd(id.Instance)
	case id.Instance != "":
		p.StackID = p.StackID[:strings.LastIndexByte(p.StackID, '/')+1] + "cdkd"
	}
	return p
}

// Identify returns the identity of a stack. If rec is nil it generates a new one, unless an interrupted first deploy has left an instance
// ID. wanted is the format version for a new stack, or 0 for the default.
func (f IdentityFinder) Identify(ctx context.Context, ref addrs.StateAddress, rec *state.Record, wanted int) (Identity, error) {
	if rec != nil {
		name, err := f.nestedName(ctx, ref, rec)
		return Identity{Version: rec.Version, Instance: rec.StackInstanceID, StackID: rec.StackIDFromInstance, Signals: rec.SignalReceiver, Name: name}, err
	}
	id := Identity{Version: cmp.Or(wanted, f.StateFormat, state.DefaultVersion)}
	if err := state.CheckNewVersion(id.Version); err != nil {
		return id, err
	}
	if !state.HasInstance(id.Version) {
		return id, nil
	}
	var err error
	if id.TwoPartNames, err = f.getsTwoPartNames(ctx, ref); err != nil {
		return id, err
	}
	claim, err := f.States.Of(ref).LoadInstance(ctx)
	switch {
	case err == nil:
		id.Instance = claim.StackInstanceID
		id.StackID = claim.StackIDFromInstance
		id.Claimed = true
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

// controlPlanePrefix begins the name of every control plane's stack.
const controlPlanePrefix = "SlipwayControlPlane"

// HasBalancedNames returns Identity.BalancedNames. The policies of a control plane name its own resources by the earlier rule.
func (f IdentityFinder) HasBalancedNames(ctx context.Context, at addrs.StateAddress, ws *State) (bool, error) {
	root := state.OutermostStack(at.Name)
	if ws.Persisted == nil && root != at.Name {
		at.Name = root
		var err error
		if ws, err = Load(ctx, f.States.Of(at)); err != nil {
			return false, err
		}
	}
	return ws.BalancedNames() || (ws.Persisted == nil && !strings.HasPrefix(root, controlPlanePrefix)), nil
}

// BalancedNames reports what the stack's sidecar has recorded.
func (ws *State) BalancedNames() bool {
	return ws.Sidecar != nil && ws.Sidecar.Extensions.BalancedNames.Exists()
}

// getsTwoPartNames returns Identity.TwoPartNames for a new stack with an instance ID. A nested stack follows its root stack, because users'
// policies may allow only the earlier form of a secret's name below an existing one.
func (f IdentityFinder) getsTwoPartNames(ctx context.Context, at addrs.StateAddress) (bool, error) {
	if root := state.OutermostStack(at.Name); root != at.Name {
		at.Name = root
		ws, err := Load(ctx, f.States.Of(at))
		if err != nil {
			return false, err
		}
		if ws.Persisted != nil {
			return ws.HasTwoPartNames(), nil
		}
	}
	return !strings.HasPrefix(at.Name, controlPlanePrefix), nil
}

// NamesInTwoParts reports whether the stack's new secrets get generated names with one hyphen (see resourcetype.HasTwoPartName).
func (id Identity) NamesInTwoParts(ws *State) bool {
	return id.TwoPartNames || (id.Instance != "" && ws.HasTwoPartNames())
}

// HasTwoPartNames reports what the stack's sidecar has recorded.
func (ws *State) HasTwoPartNames() bool {
	return ws.Sidecar != nil && ws.Sidecar.Extensions.TwoPartNames.Exists()
}

// MarkTwoPartNames records in the sidecar that the stack's new secrets get generated names with one hyphen.
func (ws *State) MarkTwoPartNames() {
	ws.Sidecar.Extensions.TwoPartNames.Set(true)
}
