package state

import (
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// This file lists the extensions: the optional keys that were added to the stored files without a new format version. They are stored
// beside the other keys of their object. Each is a Field or an Opaque, and its tag "key" has its name in the file. The reader of an
// extension decides what a damaged value means. docs/maintainers/state-format.md describes the values.

// RecordExtensions are the optional keys of a stack's state. The methods of Record interpret them.
type RecordExtensions struct {
	// StackID and StackName are the values of AWS::StackId and AWS::StackName, if they are not derived. See Former.
	StackID   Field[string] `key:"migratedStackId"`
	StackName Field[string] `key:"migratedStackName"`
	// NestedConverted is true once the states of all nested stacks have their names and today's keys. A save by cdkd drops it.
	NestedConverted Field[bool] `key:"slipwayNestedConverted"`

	Handover Field[Handover]   `key:"slipwayHandover"`
	Preview  Field[string]     `key:"slipwayPreview"`
	Resolved Field[[]Resolved] `key:"slipwayResolved"`
	// Outdated marks the outputs and exports that a deploy could not update.
	Outdated Field[OutdatedOutputs] `key:"slipwayOutdated"`
	// Moves is written only by cdkd.
	Moves Field[[]Move] `key:"pendingMovesOut"`
	// UnsettledDeletes is written only by cdkd.
	UnsettledDeletes Field[UnsettledDeletes] `key:"destroyUnsettled"`
}

// ResourceExtensions are the optional keys of a resource's entry.
type ResourceExtensions struct {
	// ConstructPath is aws:cdk:path, for display.
	ConstructPath Field[string] `key:"constructPath"`
	// Ref is the value of Ref, if that does not follow from the physical ID.
	Ref Field[string] `key:"slipwayRef"`
	// Resolved has the values of the references to SSM parameters that are not secret.
	Resolved Field[[]Resolved] `key:"slipwayResolved"`
	// SentSecrets has keyed digests of the secrets that the resource was sent, by the path of the dynamic reference. The digest of ""
	// shows whether the key is still the same.
	SentSecrets Field[map[string]string] `key:"slipwaySent"`
	// Revision counts the updates of a resource whose value has versions in AWS.
	Revision Field[int] `key:"slipwayRevision"`
	// EarlierKeys has the KMS keys that a stateful resource or an alias has named before its updates. Existing data may still need them.
	EarlierKeys Field[[]string] `key:"slipwayEarlierKeys"`
	// Unfinished marks a resource whose create or update has ended before it was stable.
	Unfinished Field[Unfinished] `key:"slipwayUnfinished"`
	// UpdatePolicy is the resolved UpdatePolicy of a group's last update.
	UpdatePolicy Field[map[string]any] `key:"slipwayUpdatePolicy"`
	// OwnStack marks a resource that is deployed in a CloudFormation stack of its own.
	OwnStack Field[OwnStack] `key:"slipwayOwnStack"`
	// PreviewMark is the tag with which an SDK provider has marked the resource of a preview at its creation.
	PreviewMark Field[string] `key:"slipwayMark"`

	// Baseline is present if ObservedProperties is complete.
	Baseline Field[Baseline] `key:"slipwayBaseline"`
	// BaselineRefused says that the live properties must not be stored, because they may hold secrets. Only cdkd writes it and its reason.
	BaselineRefused       Field[bool]   `key:"observedBaselineRefused"`
	BaselineRefusalReason Field[string] `key:"observedBaselineRefusalReason"`
	// Accepted has the labels of the drifted values that were accepted. Without it, an accepted value in the baseline could not be told
	// from a default of AWS.
	Accepted Field[[]string] `key:"slipwayAccepted"`
	// Code has the digest of a function's code, for drift detection.
	Code Field[Code] `key:"slipwayCode"`
	// ExtraItems has the paths of the lists in which an import has found extra items. It has no values, because somebody may have typed a
	// secret into one.
	ExtraItems Field[[]string] `key:"slipwayExtraItems"`

	// StackID is the StackId that was sent to a custom resource's handler.
	StackID Field[string] `key:"customResourceStackId"`
	// AlwaysNoEcho lists the attributes of a custom resource that count as NoEcho, whatever its handler returns.
	AlwaysNoEcho Field[[]string] `key:"slipwayNoEcho"`
	// LeftBy is the physical ID of a moved or released resource that a custom resource refers to.
	LeftBy Field[string] `key:"slipwayLeftBy"`
}

// SidecarExtensions are the optional keys of a sidecar.
type SidecarExtensions struct {
	// BalancedNames and TwoPartNames record the rules for the stack's generated names. Only their presence counts.
	BalancedNames Field[bool] `key:"balancedNames"`
	TwoPartNames  Field[bool] `key:"twoPartNames"`
	// Role is the ARN of the role of the last successful deploy.
	Role Field[string] `key:"role"`
	// IgnoreTags has the patterns of the tags that drift checks skip.
	IgnoreTags Field[[]string] `key:"ignoreTags"`
	// Series names the current series of the rollback journal's segments.
	Series Field[string] `key:"slipwaySeries"`
	// Stale has the stale resources by logical ID.
	Stale Field[map[string]Stale] `key:"stale"`
	// APISnapshots says what the deployments of API Gateway served before the stack last changed their routes, by the ID of the API.
	APISnapshots Field[map[string]APISnapshot] `key:"apiSnapshots"`
	// RefusedDeletes lists the deletes that have failed because their resource was in use.
	RefusedDeletes Field[[]RefusedDelete] `key:"refusedDeletes"`
	// ConsentedDeletes lists the deletes that a deploy had consent for, and has postponed or failed to do.
	ConsentedDeletes Field[[]ConsentedDelete] `key:"consentedDeletes"`
	// HeldBy is the ID of a person's revert. The next deploy that changes the stack needs consent.
	HeldBy Field[string] `key:"heldBy"`
	// Unstable lists the physical IDs of the services and distributions that a run has changed, and that no run has seen stable since.
	Unstable Field[[]string] `key:"unstable"`
	// ReportedOrphans lists the orphans of which a successful deploy has warned. Later plans don't warn of them again.
	ReportedOrphans Field[[]string] `key:"reportedOrphans"`
	// Reuses has the reuses of each run, as a map[string][]workingstate.OrphanDecision.
	Reuses Opaque `key:"reuses"`
	// Group is a stackgroup.Member.
	Group Opaque `key:"group"`
	// App is a stackgroup.App.
	App Opaque `key:"app"`
}

// GenerationExtensions are the optional keys of a sidecar's generation.
type GenerationExtensions struct {
	// Conditions has the conditions that depend on NoEcho parameters, by name.
	Conditions Field[map[string]RecordedCondition] `key:"noEchoConditions"`
	// Outside has the values that the deploy has read from outside its stack (see restore.Outside).
	Outside Field[map[string]string] `key:"outside"`
	// Zones and OmittedZones have the zones that Fn::GetAZs returns and omits, by region. Release 0.6.0 stored only the second.
	Zones        Field[map[string][]string] `key:"zones"`
	OmittedZones Field[map[string][]string] `key:"omittedZones"`
	// MovedAssets has the assets of the resources that have moved in from other stacks. The next deploy lists them as the stack's own, and
	// drops the key.
	MovedAssets Field[map[string]addrs.StackRef] `key:"movedAssets"`
	// CDKStorage marks an outermost stack that keeps its assets in the storage of cdk bootstrap. Only its presence counts.
	//
	// The mark is part of a generation for two reasons. A migration saves it in the same step as the state. And release 0.6.0, which ignores
	// the mark, drops it in the deploy that moves the assets, so that a later deploy does not move them back.
	CDKStorage Field[bool] `key:"cdkAssetStorage"`
	// CrossStack is a crossstack.Stored.
	CrossStack Opaque `key:"crossStack"`
}

// SegmentExtensions are the optional keys of a segment of the rollback journal.
type SegmentExtensions struct {
	// Series is the series in which the segment was written.
	Series Field[string] `key:"slipwaySeries"`
}

// OptionalKeys returns the state's extensions and unknown keys, as they are stored.
func (r *Record) OptionalKeys() map[string]json.RawMessage {
	return joinExtensions(r.Extensions, r.Extra)
}

// OptionalKeys returns the entry's extensions and unknown keys, as they are stored.
func (r *Resource) OptionalKeys() map[string]json.RawMessage {
	return joinExtensions(r.Extensions, r.Extra)
}

// Unfinished is the stored form of provider.Unfinished, which explains the fields.
type Unfinished struct {
	Create    bool   `json:"create,omitempty"`
	Partial   bool   `json:"partial,omitempty"`
	Spreading bool   `json:"spreading,omitempty"`
	Request   string `json:"request,omitempty"`
}

// UnsettledDeletes marks a state whose resources cdkd was deleting when it was interrupted.
type UnsettledDeletes struct {
	// InFlight has the logical IDs of the resources that may be gone. If it is nil, all of them may be.
	InFlight []string `json:"inFlight,omitzero"`
}

// OwnStack identifies the CloudFormation stack that has deployed a single resource.
type OwnStack struct {
	// StackID is the ID of the CloudFormation stack. It is empty in the sandbox (the simulated AWS), which has no CloudFormation stacks.
	StackID string `json:"stackId"`
	// Ref is the value that Ref returns for the resource in its own CloudFormation stack.
	Ref string `json:"ref"`
	// Digest is a hash of the entry's properties, taken when the stack was last changed.
	Digest string `json:"digest"`
}

// Stale describes a resource that refers to a recreated one, and has not been written since.
type Stale struct {
	// Names are the physical.Names of the recreated resources.
	Names []string `json:"names"`
	// RunID is the run that has found it stale. It is empty until the state is saved.
	RunID string `json:"runId,omitempty"`
}

// APISnapshot says which of a stack's routes the deployments of an API have. They are outdated while the stack has other routes.
type APISnapshot struct {
	// Routes is a digest of those routes. It is empty if the stack had none.
	Routes string `json:"routes,omitempty"`
	// Deployments has the physical IDs of the deployments. Any is true if they are unknown, so that every deployment counts.
	Deployments []string `json:"deployments,omitempty"`
	Any         bool     `json:"any,omitempty"`
}

// Code is the digest that Lambda has returned for a function's code.
type Code struct {
	Digest string `json:"sha256"`
	// Of is a checksum of the property Code to which the digest belongs. Another tool may have changed that property since.
	Of string `json:"of"`
}

// ConsentedDelete names a resource whose delete needs no new consent.
type ConsentedDelete struct {
	LogicalID  string `json:"logicalId"`
	PhysicalID string `json:"physicalId"`
	// Removed is true if the resource has left the template, and false for the old resource of a replacement.
	Removed bool `json:"removed,omitempty"`
}

// RefusedDelete names a resource that was in use when a run tried to delete it, or an old resource that a rollback could not delete.
type RefusedDelete struct {
	LogicalID  string `json:"logicalId"`
	Type       string `json:"type"`
	PhysicalID string `json:"physicalId"`
	// Old is true if the resource is in the cleanup list, and false if it is among the resources of the state.
	Old bool `json:"old,omitempty"`
	// Exhausted is true if the delete has used up its retries.
	Exhausted bool `json:"exhausted,omitempty"`
}

// Names reports whether d is about the resource r, which may be nil.
func (d RefusedDelete) Names(logicalID string, r *Resource) bool {
	return r != nil && d.LogicalID == logicalID && d.Type == r.ResourceType && d.PhysicalID == r.PhysicalID
}

// RecordedCondition is the result of a condition that depends on a NoEcho parameter. A later deploy that is not given the parameter reuses
// the result. Basis is a digest of everything else that the condition depends on.
type RecordedCondition struct {
	Value bool   `json:"value"`
	Basis string `json:"basis"`
}
