// Package state stores Slipway's data about each stack: the state (state.json, type Record), the lock, the sidecar, the rollback journal
// and the exports index. The sidecar is a second file, for the data that has no field in state.json.
//
// Keys and JSON are in the format of cdkd, another tool that deploys CDK apps (docs/maintainers/state-format.md), so the two tools can work on each
// other's stacks. Writes of the state, the sidecar, the journal and the lock are conditional. The package makes no AWS calls itself. It
// uses the objectstore.Store and the clock that it is given.
//
// Every key that Slipway reads or writes is a struct field. The optional keys, whose damage a file tolerates, are in the fields named
// Extensions (see [Field]). The maps named Extra have the other keys, so that a save preserves them.
package state

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// SchemaVersion is the lowest version of state.json that Slipway writes. Slipway reads versions 1 to NewestVersion.
const SchemaVersion = 8

// Record is the state of one deployed stack, state.json. Extra preserves unknown keys across a read and a write.
type Record struct {
	Version     int
	StackName   string
	Region      string
	Resources   map[string]*Resource
	Outputs     map[string]any
	Imports     []Import
	OutputReads []OutputRead
	// ParentStack, ParentLogicalID and ParentRegion identify the parent of a nested stack. All three are empty for any other stack.
	ParentStack     string
	ParentLogicalID string
	ParentRegion    string
	// Orphans are the resources that a rollback retained.
	Orphans []Orphan
	// ExportNames lists the outputs that other stacks may import. If it is nil, the exports are unknown and every output may be imported.
	ExportNames []string
	// StackInstanceID is a random UUID that is generated once for the life of the stack. It is "" for a stack that predates instance IDs.
	StackInstanceID string
	// StackIDFromInstance is true if AWS::StackId is derived from StackInstanceID.
	StackIDFromInstance bool
	// RetiredNameGenerations remembers the name counter (Resource.NameGeneration) of each resource that was removed from the stack, by
	// logical ID. It holds the highest value used, so that a new resource with that logical ID gets a different generated name.
	RetiredNameGenerations map[string]int
	// Superseded are the replaced resources that cdkd has not deleted yet.
	Superseded []Superseded
	// TerminationProtection is true if the stack was deployed with termination protection.
	TerminationProtection bool
	// SignalReceiver identifies a helper stack in CloudFormation that receives the cfn-signal calls of this stack's EC2 instances. It is ""
	// if there is none. If it is set, AWS::StackId resolves to the ARN of the helper stack.
	SignalReceiver string
	// LastModified is Unix milliseconds.
	LastModified int64
	Extensions   RecordExtensions
	Extra        map[string]json.RawMessage

	// LegacyETag is set if the state was read from the object key of format version 1, which has no region in it. Save then writes the state
	// to the current key and deletes the old object. The field is not stored in the file.
	LegacyETag string
	// Conversion is set if the file has an earlier form of a key, which Decode has converted. It is not stored, and a save clears it.
	Conversion Conversion
}

// Resource is the state entry of one resource.
type Resource struct {
	PhysicalID   string
	ResourceType string
	// Properties holds the resolved desired properties. A secret is stored as its {{resolve:…}} reference or as "***".
	Properties map[string]any
	// ObservedProperties are the live properties read after the last operation, or nil. They are the baseline for drift detection.
	ObservedProperties  map[string]any
	Attributes          map[string]any
	Dependencies        []string
	Metadata            map[string]any
	DeletionPolicy      string
	UpdateReplacePolicy string
	// ProvisionedBy says which API manages the resource: "sdk" for the service's own API, or "cc-api" for Cloud Control. Empty means "sdk".
	ProvisionedBy string
	// NameGeneration is the counter from which the suffix of the resource's generated name is derived.
	NameGeneration int
	// NameGenerationHigh is the highest value of NameGeneration (the counter behind generated names) that this logical ID has used. It is
	// set after a rollback has returned to a resource with a lower counter, so that the higher one is not used again.
	NameGenerationHigh int
	// UnsettledProperties lists the properties that a failed update may have changed in AWS. Their values in Properties may be wrong.
	UnsettledProperties []string
	// NoEchoLeaves lists the positions in Properties where "***" replaces the value of a NoEcho parameter. Each is a path of keys and
	// indexes.
	NoEchoLeaves [][]any
	// NoEchoAttributeNames lists the attributes that the provider declared secret.
	NoEchoAttributeNames []string
	Extensions           ResourceExtensions
	Extra                map[string]json.RawMessage

	// StoresWholeID makes the entry's encoding keep a physical ID of which the file normally has only a part (see splitID). Only Decode sets
	// it, until it has the digest of the file.
	StoresWholeID bool
}

// Clone returns a copy of a decoded entry that shares nothing with it. It returns nil if r is nil.
func (r *Resource) Clone() *Resource {
	if r == nil {
		return nil
	}

	c := *r
	c.Properties = format.Clone(r.Properties)
	c.ObservedProperties = format.Clone(r.ObservedProperties)
	c.Attributes = format.Clone(r.Attributes)
	c.Metadata = format.Clone(r.Metadata)
	c.Dependencies = slices.Clone(r.Dependencies)
	c.UnsettledProperties = slices.Clone(r.UnsettledProperties)
	c.NoEchoAttributeNames = slices.Clone(r.NoEchoAttributeNames)

	c.NoEchoLeaves = slices.Clone(r.NoEchoLeaves)
	for i, leaf := range c.NoEchoLeaves {
		c.NoEchoLeaves[i] = slices.Clone(leaf)
	}
	c.Extra = maps.Clone(r.Extra)
	for key, value := range c.Extra {
		c.Extra[key] = slices.Clone(value)
	}
	return &c
}

// Import is one Fn::ImportValue that the stack's last deploy has read.
type Import struct {
	SourceStack  string `json:"sourceStack"`
	SourceRegion string `json:"sourceRegion"`
	ExportName   string `json:"exportName"`
}

// OutputRead is one Fn::GetStackOutput that the stack's last deploy has read, in the stack's own account.
type OutputRead struct {
	SourceStack  string `json:"sourceStack"`
	SourceRegion string `json:"sourceRegion"`
	OutputName   string `json:"outputName"`
}

// Orphan is a resource that a rollback retained because of DeletionPolicy Retain, and that the next deploy can adopt. It is stored as
// {"logicalId", "orphanedAt", "state"}, where state is the entry that the rollback removed from resources.
type Orphan struct {
	LogicalID string
	// OrphanedAt is Unix milliseconds.
	OrphanedAt int64
	Resource   *Resource
	Extra      map[string]json.RawMessage
}
