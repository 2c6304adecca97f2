package runstore

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Wave is waves/{n}.json. It has the resolved inputs of one wave's operations, which are all that its provisioners need.
type Wave struct {
	Wave       int                        `json:"wave"`
	Operations map[string]json.RawMessage `json:"operations"` // OperationInput by operation ID
	// Awaited lists groups of operations. When all operations of one group have ended, another operation can start. It is
	// nil if the provisioners are in one process, or can't end the wave early.
	Awaited [][]string `json:"awaited,omitzero"`
	// Chains has the links that may follow an operation, by its ID, and Scope has what their properties refer to.
	Chains map[string][]Link `json:"chains,omitempty"`
	Scope  LinkScope         `json:"scope,omitzero"`
	// Siblings has the operations that share a provisioner, by the ID of the one that has the item.
	Siblings map[string]Siblings `json:"siblings,omitempty"`
}

// Missing implements the interface complete.
func (w *Wave) Missing() string {
	if w.Wave == 0 {
		return "wave"
	}
	return ""
}

// OperationInput is one operation with its resolved values.
type OperationInput struct {
	Operation plan.Operation `json:"operation"`
	Attempt   int            `json:"attempt"`
	Account   string         `json:"account"`
	Region    string         `json:"region"`
	Stack     string         `json:"stack"`
	// AccountPrefix is copied from the stack's addrs.StateAddress.
	AccountPrefix bool `json:"accountPrefix,omitempty"`
	// StackID is passed on in provider.Request.
	StackID string `json:"stackId,omitempty"`
	// Salt is copied from the run's request.
	Salt string `json:"salt,omitempty"`
	// Role is the role for the calls to AWS. If it is nil, they use the credentials of the process.
	Role *acting.Role `json:"role,omitempty"`
	// Properties are the resolved desired properties.
	Properties map[string]any `json:"properties,omitempty"`
	// Pinned has the values that the plan or a rollback gives the strings with dynamic references to plain SSM parameters.
	Pinned map[string]string `json:"pinned,omitempty"`
	// Revision is the restore.Revision that a rollback or a revert returns to.
	Revision *int `json:"revision,omitempty"`
	// Moved is true if a rollback returns to an entry for which customresource.HasMoved holds.
	Moved bool `json:"moved,omitempty"`
	// Preview is passed on in provider.Request.
	Preview bool `json:"preview,omitempty"`
	// PolicyWritten is set for a nested stack, whose run inherits it.
	PolicyWritten time.Time `json:"policyWritten,omitzero"`
	// Schema is set if the plan has read the type from the account's registry.
	Schema *schema.Type `json:"schema,omitempty"`
	// Before is the resource's current entry in the state. It is absent for a create.
	Before runlog.Entry `json:"before,omitzero"`
	// Attempted are the properties that a failed update may have applied to the resource, in part or in full. For a delete,
	// they are the resource's properties with the vault references that the deployment has for them.
	Attempted map[string]any `json:"attempted,omitempty"`
	// Resend is set if the resource refers to one that was recreated.
	Resend Resend `json:"resend,omitzero"`
	// Former is the runlog.Op.Former of the update that this operation rolls back.
	Former json.RawMessage `json:"former,omitempty"`
	// Unrestored is what a revert is known not to restore before it starts. It becomes part of the operation's NotInForce.
	Unrestored *provider.NotInForce `json:"unrestored,omitempty"`
	// Restores is set if this operation rolls back an update that has overwritten drift or an accepted value.
	Restores *Restores `json:"restores,omitempty"`
	// Revert is set if the update reverts drift. Overwrites is true if the plan has found that it overwrites some, or an accepted value.
	Revert     *Revert `json:"revert,omitempty"`
	Overwrites bool    `json:"overwrites,omitempty"`
	// Secrets says which of the properties are secret.
	Secrets *OperationSecrets `json:"secrets,omitempty"`
	// Stored is what the sidecar has about the secrets of Before.
	Stored plan.Secrets `json:"stored,omitempty"`
	// Guards is passed on in provider.Request.
	Guards provider.Guards `json:"guards,omitzero"`
	// Mask is the vault entry ID of the values of the run's NoEcho parameters. They are redacted from every response.
	Mask string `json:"mask,omitempty"`
	// The following fields become part of the resource's entry in the state.
	Dependencies        []string       `json:"dependencies,omitempty"`
	DeletionPolicy      string         `json:"deletionPolicy,omitempty"`
	UpdateReplacePolicy string         `json:"updateReplacePolicy,omitempty"`
	Route               provider.Route `json:"route,omitempty"`
	// CloudControl is true if the user prefers Cloud Control for the type, and Cloud Control supports it.
	CloudControl bool `json:"cloudControl,omitempty"`
	// OwnStack is true if the resource goes through a CloudFormation stack of its own, even if it has another route.
	OwnStack bool `json:"ownStack,omitempty"`
	// Replaceable is true for an update whose plan allows a replacement, should the service refuse to make the change in place.
	Replaceable bool `json:"replaceable,omitempty"`
	// WantAttributes names the attributes that the template reads of this resource.
	WantAttributes []string `json:"wantAttributes,omitempty"`
	NameSuffix     string   `json:"nameSuffix,omitempty"`
	// BalancedName, TwoPartName and Yielding are those of provider.Request.
	BalancedName bool     `json:"balancedName,omitempty"`
	TwoPartName  bool     `json:"twoPartName,omitempty"`
	Yielding     []string `json:"yielding,omitempty"`
	// SharedLinks has the keys of the links that the operation adds or gives up, and that another resource declares too.
	// For an update, it also has those that only other resources of the stack declare on its resource.
	SharedLinks []string `json:"sharedLinks,omitempty"`
	// NameEnd is the end of a new resource's generated name, and NameGeneration counts the resource's generated names.
	NameEnd        string `json:"nameEnd,omitempty"`
	NameGeneration int    `json:"nameGeneration,omitempty"`
	// Format is the format version of the stack's state.
	Format int `json:"format,omitempty"`
	// FinalSnapshot is the name of the snapshot to take before the resource is deleted. It is empty for no snapshot.
	FinalSnapshot string `json:"finalSnapshot,omitempty"`
	// Dispose is true if the operation deletes a resource that its preview has created, whatever protects it.
	Dispose bool `json:"dispose,omitempty"`
	// Unprotect is true if the operation turns the resource's deletion protection off before it deletes it.
	Unprotect bool `json:"unprotect,omitempty"`
	// Timeout is the user's limit on the time of the operation, or 0.
	Timeout time.Duration `json:"timeout,omitempty"`
	// Restored has the attributes that the reverted resource reports with their earlier values. See provider.RestoredAttribute.
	Restored map[string]any `json:"restored,omitempty"`
	// Earlier has the attributes that a custom resource had before the deploy that is rolled back. It keeps those that its handler's
	// response lacks. EarlierSealed has the encrypted values of the secret ones, if they are still known.
	Earlier       map[string]any `json:"earlier,omitempty"`
	EarlierSealed string         `json:"earlierSealed,omitempty"`
	// EarlierSent is set if the resource reads a secret that another stack of its family may not have reverted yet.
	EarlierSent *EarlierSent `json:"earlierSent,omitempty"`
	// SparesStore is true if the operation must send no Delete, because the handler would empty a store that stays.
	SparesStore bool `json:"sparesStore,omitempty"`
	// Written is when this deployment last wrote a resource that the operation refers to, or a role, a key or a policy. It is zero if
	// it has written none.
	Written time.Time `json:"written,omitzero"`
	// WrittenNames has the names of the resources that the operation refers to, and that this run has written.
	WrittenNames []string `json:"writtenNames,omitempty"`
	// AccessWritten is when it last wrote a role, a key or a policy.
	AccessWritten time.Time `json:"accessWritten,omitzero"`
	// Uncounted is true if the previous failure does not count as an attempt, because what blocked the operation is gone.
	Uncounted bool `json:"uncounted,omitempty"`
	// WaitedEarlier is true if a delete is not retried while its resource is in use, because an earlier run has used up those retries.
	WaitedEarlier bool `json:"waitedEarlier,omitempty"`
	// InUseAdvice is the message of the event that announces a retry, if the attempt finds the resource in use.
	InUseAdvice string `json:"inUseAdvice,omitempty"`
	// InUseAdvised has the commands of InUseAdvice.
	InUseAdvised diag.Advised `json:"inUseAdvised,omitempty"`
	// Root and Command are copied from the run, for the events.
	Root    string         `json:"root,omitempty"`
	Command runlog.Command `json:"command,omitempty"`
	// Origin goes into the events and the state.
	Origin construct.Origin `json:"origin,omitzero"`

	// Wait sets how long creates and updates wait for their resources to stabilize.
	Wait provider.WaitMode `json:"wait,omitempty"`
	// Stopping is true if the run was stopping when it chose the wave. NoRollback is true if no rollback follows a failure.
	Stopping   bool `json:"stopping,omitempty"`
	NoRollback bool `json:"noRollback,omitempty"`
	// TakesOver is true for an update that changes nothing, and takes over the wait for an unfinished resource.
	TakesOver bool `json:"takesOver,omitempty"`
	// StaysUnfinished and Unsettled are the mark and the unsettled properties of a resource that the executor leaves unfinished. The revert
	// of a nested stack has the unsettled properties of its target. Up to 0.10.0, each revert to an unfinished target had both.
	StaysUnfinished *provider.Unfinished `json:"staysUnfinished,omitempty"`
	Unsettled       []string             `json:"unsettled,omitempty"`
	// KeepsIDAsRef is physical.KeepsIDAsRef of the resource that a rollback restores.
	KeepsIDAsRef bool `json:"keepsIdAsRef,omitempty"`
	// UpdatePolicy and CreationPolicy are passed on in provider.Request.
	UpdatePolicy   map[string]any `json:"updatePolicy,omitempty"`
	CreationPolicy map[string]any `json:"creationPolicy,omitempty"`
	// Signals is passed on in provider.Request.
	Signals *provider.Signals `json:"signals,omitempty"`

	// Repeats is true if an earlier call for this operation may already have had an effect. The executor sets it.
	Repeats bool `json:"-"`
	// Substituted is set by the executor for a rollback to live values, and for a revert.
	Substituted *Substitution `json:"-"`
	// Sources are the hidden values that secret properties are built from. A service may quote one of them on its own.
	Sources []any `json:"-"`
}

// EarlierSent identifies the values that some dynamic references of a resource had before the deploy that is rolled back.
type EarlierSent struct {
	// PhysicalID is that of the resource then, because the digests depend on it.
	PhysicalID string `json:"physicalId"`
	// Digests has their state.ResourceExtensions.SentSecrets by path. A digest that was not recorded is "".
	Digests map[string]string `json:"digests"`
}

// Resend says what an operation does about a resource that refers to a recreated one.
type Resend struct {
	// Names are the physical.Names of the recreated resources, and Properties are those that the update sends again.
	Names      []string `json:"names,omitempty"`
	Properties []string `json:"properties,omitempty"`
	// Only is true if the resource has no other change.
	Only bool `json:"only,omitempty"`
	// Gone is true if AWS has deleted the resource, so that its replacement deletes nothing.
	Gone bool `json:"gone,omitempty"`
	// Unsent becomes runlog.Op.Unsent.
	Unsent *runlog.Unsent `json:"unsent,omitempty"`
}

// Nested reports whether the operation is a nested stack that Slipway deploys itself. Its properties are passed on with their references
// to secrets, which are resolved only for the resource that uses them. It returns false for a real CloudFormation stack, such as one that
// receives signals.
func (in OperationInput) Nested() bool {
	return resourcetype.IsStack(in.Operation.Type) && in.Route != provider.RouteCloudControl
}

// Recordable returns the properties with their secrets masked, as they may be stored in the state.
func (in OperationInput) Recordable() map[string]any {
	if in.Properties == nil {
		return nil
	}
	return secret.Concealed(in.Properties).(map[string]any)
}

// Creates reports whether the operation creates a resource. Only then is a resource that its error names a leftover of the operation.
func (in OperationInput) Creates() bool {
	return in.Operation.Action == plan.ActionCreate || in.Operation.Action == plan.ActionReplace
}

// RollsBack reports whether a failure of the operation makes its run roll back.
func (in OperationInput) RollsBack() bool {
	return in.Command == runlog.CommandDeploy && in.Operation.Phase == plan.PhaseForward && !in.NoRollback
}

// RestoreUndone fills in the input of an operation that reverts an entry of the rollback journal.
func (in *OperationInput) RestoreUndone(u plan.Undone) error {
	if u.Before == nil {
		return fmt.Errorf("the journal does not have the state of %s from before the run", u.LogicalID)
	}

	in.Restore(u.Before)
	in.RestoreLive(u.Before, u.Overwritten)
	in.Attempted = u.Attempted
	return nil
}

// CheckRestored returns an error if an operation that reverts an entry of the rollback journal would send "***" in place of a secret.
func (in OperationInput) CheckRestored(u plan.Undone) error {
	needed := new(*u.Before)
	needed.Properties = in.Properties
	if in.RestoresByVersion() {
		needed = restore.WithoutVersionedValue(needed)
	}
	if path := plan.Unrestorable(needed); path != "" {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "secret_missing", LogicalID: u.LogicalID, Path: "Properties." + path,
			Summary: "it can't be restored: the value that it had is a secret and is not kept",
			Next:    "Deploy again with the value, or pass --force to leave the resource as it is.",
		}}
	}
	return nil
}

// RestoresByVersion reports whether the operation returns a secret to a value that only AWS has, as an earlier version.
func (in OperationInput) RestoresByVersion() bool {
	reverts := in.Operation.Action == plan.ActionUpdate && in.Operation.Phase == plan.PhaseRollback
	target := &state.Resource{ResourceType: in.Operation.Type, ProvisionedBy: string(in.Route), Properties: in.Properties}
	return reverts && !in.CloudControl && !in.OwnStack && restore.HasVersionedValue(target)
}

// State returns the address of the state of the operation's stack.
func (in OperationInput) State() addrs.StateAddress {
	return addrs.StateAddress{StackRef: addrs.StackRef{Account: in.Account, Region: in.Region, Name: in.Stack}, AccountPrefix: in.AccountPrefix}
}

// Acting returns the context for the operation's calls to AWS. InputOf reads the input from it.
func (in OperationInput) Acting(ctx context.Context, runID string) context.Context {
	a := acting.Acting{RunID: runID, Stack: in.State().StackRef, AccountPrefix: in.AccountPrefix}
	if in.Role != nil {
		a.Role = *in.Role
	}
	return context.WithValue(acting.With(ctx, a), inputKey{}, in)
}

type inputKey struct{}

// InputOf returns the input of the context's operation, with its secrets still sealed, or the zero value if there is none.
func InputOf(ctx context.Context) OperationInput {
	in, _ := ctx.Value(inputKey{}).(OperationInput)
	return in
}

// Restore fills in the input that restores a resource to an earlier entry in the state.
func (in *OperationInput) Restore(was *state.Resource) {
	in.Properties = was.Properties
	in.Pinned = restore.Pins(was.Resolved())
	in.Revision = new(restore.Revision(was))
	in.Moved = customresource.HasMoved(was)
	in.KeepsIDAsRef = physical.KeepsIDAsRef(was)
	in.Dependencies = was.Dependencies
	in.DeletionPolicy = was.DeletionPolicy
	in.UpdateReplacePolicy = was.UpdateReplacePolicy
	in.Route = provider.Route(was.ProvisionedBy)
	in.OwnStack = in.OwnStack || ownstack.Of(was) != nil
	in.WantAttributes = slices.Sorted(maps.Keys(was.Attributes))
	if resourcetype.IsStack(was.ResourceType) {
		in.Unsettled = was.UnsettledProperties
	}
	if provider.IsCustom(was.ResourceType) {
		// A change of the handler may have changed the type name and the physical ID too.
		in.Operation.Type = was.ResourceType
		in.Operation.PhysicalID = was.PhysicalID
		in.StackID = customresource.StackID(was)
		in.Earlier = was.Attributes
	}
}

// OperationSecrets tells a provisioner which positions of an operation's properties are secret.
type OperationSecrets struct {
	// EntryID is the vault entry ID of the values that the properties' vault references refer to.
	EntryID string `json:"handle,omitempty"`
	// Masked has the digests of the secret values, by path. The sidecar stores them once the operation is done.
	Masked map[string]string `json:"masked,omitempty"`
	// Same lists the paths whose secret values are unchanged. The provider sees no change there.
	Same []jsonvalue.Path `json:"same,omitempty"`
	// Sealed has the encrypted values for the sidecar, or is "". Values has them by path until the input is sealed.
	Sealed string                `json:"sealed,omitempty"`
	Values map[string]PlaceValue `json:"-"`
}

// PlaceValue is the value of a secret property in clear text. It must only be stored encrypted.
type PlaceValue struct {
	// Digest is the digest that the property had with this value.
	Digest string `json:"digest"`
	Value  any    `json:"value"`
	// Sources are the secrets that the value is built from. A service may quote one of them on its own.
	Sources []any `json:"sources,omitempty"`
}

// ForSidecar returns what the sidecar stores once the operation is done.
func (s *OperationSecrets) ForSidecar() plan.Secrets {
	stored := maps.Clone(s.Masked)
	if s.Sealed != "" {
		stored[plan.SealedValues] = s.Sealed
	}
	return stored
}

// Changed returns the entries of Masked whose values the operation changes. s may be nil.
func (s *OperationSecrets) Changed() map[string]string {
	if s == nil {
		return nil
	}
	changed := maps.Clone(s.Masked)
	for _, path := range s.Same {
		delete(changed, path.Key())
	}
	return changed
}
