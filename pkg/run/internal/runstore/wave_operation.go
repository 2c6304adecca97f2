// Package wave is what a decision hands to the functions that carry it out: the resolved inputs of the operations of one wave.
package runstore

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/construct"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/acting"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Wave is waves/{n}.json: what the provisioners of one wave need, and nothing else.
type Wave struct {
	Wave       int                        `json:"wave"`
	Operations map[string]json.RawMessage `json:"operations"` // Operation by its id
	// Awaited are groups of operations, of which each is all that something waits for.
	Awaited [][]string `json:"awaited,omitempty"`
}

// Missing implements stored.Complete.
func (w *Wave) Missing() string {
	if w.Wave == 0 {
		return "wave"
	}
	return ""
}

// OperationInput is one resolved operation.
type OperationInput struct {
	Operation plan.Operation `json:"operation"`
	Attempt   int            `json:"attempt"`
	Account   string         `json:"account"`
	Region    string         `json:"region"`
	Stack     string         `json:"stack"`
	// AccountPrefix is that of the stack's runlog.StateAddress.
	AccountPrefix bool `json:"accountPrefix,omitempty"`
	// Salt is that of the run's request.
	Salt string `json:"salt,omitempty"`
	// Role is what the calls are made under; nil for the credentials of the process.
	Role *acting.Role `json:"role,omitempty"`
	// Properties are the resolved desired properties.
	Properties map[string]any `json:"properties,omitempty"`
	// Schema describes a type that only the account knows.
	Schema *schema.Type `json:"schema,omitempty"`
	// Before is the resource's record now; it is absent for a create.
	Before json.RawMessage `json:"before,omitempty"`
	// Attempted are the properties that a failed update may have left the resource with, in part or altogether.
	Attempted map[string]any `json:"attempted,omitempty"`
	// Former is the runlog.Op.Former of the update that this operation rolls back.
	Former json.RawMessage `json:"former,omitempty"`
	// Secrets tells which of the properties are secret.
	Secrets *OperationSecrets `json:"secrets,omitempty"`
	// Mask is where the vault has the values of the run's NoEcho parameters: nothing that comes back may hold one.
	Mask string `json:"mask,omitempty"`
	// The rest becomes part of the record.
	Dependencies        []string       `json:"dependencies,omitempty"`
	DeletionPolicy      string         `json:"deletionPolicy,omitempty"`
	UpdateReplacePolicy string         `json:"updateReplacePolicy,omitempty"`
	Route               provider.Route `json:"route,omitempty"`
	// CloudControl is true if the user prefers Cloud Control for the type, and Cloud Control supports it.
	CloudControl bool `json:"cloudControl,omitempty"`
	// WantAttributes names the attributes that the template reads of this resource.
	WantAttributes []string `json:"wantAttributes,omitempty"`
	NameSuffix     string   `json:"nameSuffix,omitempty"`
	// NameEnd ends the generated name of the resource that is made, and NameGeneration says which of its names it is.
	NameEnd        string `json:"nameEnd,omitempty"`
	NameGeneration int    `json:"nameGeneration,omitempty"`
	// Format is the version of the stack's record.
	Format int `json:"format,omitempty"`
	// FinalSnapshot is the name of the snapshot that the deletion of a resource takes first, "" for none.
	FinalSnapshot string `json:"finalSnapshot,omitempty"`
	// NewAccess: a role, policy or key that the resource relies on was made or changed a moment ago.
	NewAccess bool `json:"newAccess,omitempty"`
	// Written is when the latest of what the operation refers to was written by this deployment, zero when nothing of it was.
	Written time.Time `json:"written,omitzero"`
	// Uncounted: the failure before does not count, because what stood in its way has gone since.
	Uncounted bool `json:"uncounted,omitempty"`
	// Root and Command are the run's, for the events.
	Root    string         `json:"root,omitempty"`
	Command runlog.Command `json:"command,omitempty"`
	// Origin is for the events and the record.
	Origin construct.Origin `json:"origin,omitzero"`

	// Wait says how far creates and updates are followed.
	Wait provider.WaitMode `json:"wait,omitempty"`
	// UpdatePolicy and CreationPolicy: see provider.Request.
	UpdatePolicy   map[string]any `json:"updatePolicy,omitempty"`
	CreationPolicy map[string]any `json:"creationPolicy,omitempty"`
	// Signals: see provider.Request.
	Signals *provider.Signals `json:"signals,omitempty"`

	// repeats: this is not the first time that a process takes the operation up.
	Repeats bool
	// Sources are the hidden attributes that secret properties are made from: a service may quote one by itself.
	Sources []any `json:"-"`
}

// NestedStack is the resource type of nested stacks.
const NestedStack = "AWS::CloudFormation::Stack"

// Nested reports whether the operation is about a nested stack. Its properties are passed on: what refers to a secret is resolved for the
// resource that is sent it. A stack that CloudFormation itself keeps, which receives signals, is none.
func (in OperationInput) Nested() bool {
	return in.Operation.Type == NestedStack && in.Route != provider.RouteCloudControl
}

// Recordable are the properties as they may be recorded.
func (in OperationInput) Recordable() map[string]any {
	if in.Properties == nil {
		return nil
	}
	return secret.Concealed(in.Properties).(map[string]any)
}

// Creates reports whether the operation makes a new resource: only then is what a failure names its own remnant.
func (in OperationInput) Creates() bool {
	return in.Operation.Action == plan.ActionCreate || in.Operation.Action == plan.ActionReplace
}

// RestoreUndone fills in what an operation sends that takes back an entry of the rollback journal.
func (in *OperationInput) RestoreUndone(u plan.Undone) error {
	if u.Before == nil {
		return fmt.Errorf("the journal does not have the state of %s from before the run", u.LogicalID)
	}
	if path := plan.Unrestorable(u.Before); path != "" {
		return diag.Diagnostics{{
			Severity: diag.Error, LogicalID: u.LogicalID, Path: "Properties." + path,
			Summary: "it can't be restored: the value that it had is a secret and is not kept",
			Next:    "Deploy again with the value, or pass --force to leave the resource as it is.",
		}}
	}
	in.Restore(u.Before)
	in.Attempted = u.Attempted
	return nil
}

// State returns the address of the state of the operation's stack.
func (in OperationInput) State() runlog.StateAddress {
	return runlog.StateAddress{StackRef: runlog.StackRef{Account: in.Account, Region: in.Region, Name: in.Stack}, AccountPrefix: in.AccountPrefix}
}

// Acting is the context of the calls for an operation.
func (in OperationInput) Acting(ctx context.Context, runID string) context.Context {
	a := acting.Acting{RunID: runID, Stack: in.State().StackRef, AccountPrefix: in.AccountPrefix}
	if in.Role != nil {
		a.Role = *in.Role
	}
	return context.WithValue(acting.With(ctx, a), inputKey{}, in)
}

type inputKey struct{}

// InputOf returns the operation that calls are made for, its secrets sealed: the zero Operation where there is none.
func InputOf(ctx context.Context) OperationInput {
	in, _ := ctx.Value(inputKey{}).(OperationInput)
	return in
}

// Restore fills in what makes a resource what a record says.
func (in *OperationInput) Restore(was *state.Resource) {
	in.Properties = was.Properties
	in.Dependencies = was.Dependencies
	in.DeletionPolicy, in.UpdateReplacePolicy = was.DeletionPolicy, was.UpdateReplacePolicy
	in.Route = provider.Route(was.ProvisionedBy)
	in.WantAttributes = slices.Sorted(maps.Keys(was.Attributes))
}

// OperationSecrets tells a provisioner which positions of an operation's properties are secret.
type OperationSecrets struct {
	// Handle is where the vault has the leaves that handle expressions stand for.
	Handle string `json:"handle,omitempty"`
	// Masked are the digests of the places, by path: what the sidecar will hold once the operation is done.
	Masked map[string]string `json:"masked,omitempty"`
	// Same are the places that are as the record has them: they are no change to the provider.
	Same []secret.Path `json:"same,omitempty"`
}
