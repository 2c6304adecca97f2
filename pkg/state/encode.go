package state

import (
	"encoding/json"
	"fmt"
)

type stateJSON struct {
	Version         int            `json:"version"`
	Region          string         `json:"region,omitempty"`
	StackName       string         `json:"stackName"`
	Resources       map[string]any `json:"resources"`
	Outputs         map[string]any `json:"outputs"`
	Imports         []Import       `json:"imports,omitempty"`
	OutputReads     []OutputRead   `json:"outputReads,omitempty"`
	Orphans         []Orphan       `json:"orphans,omitempty"`
	LastModified    int64          `json:"lastModified"`
	ParentStack     string         `json:"parentStack,omitempty"`
	ParentLogicalID string         `json:"parentLogicalId,omitempty"`
	ParentRegion    string         `json:"parentRegion,omitempty"`

	ExportNames            []string       `json:"exportNames,omitzero"`
	StackInstanceID        string         `json:"stackInstanceId,omitempty"`
	StackIDFromInstance    bool           `json:"stackIdFromInstance,omitempty"`
	RetiredNameGenerations map[string]int `json:"retiredNameGenerations,omitempty"`
	SupersededResources    []Superseded   `json:"supersededResources,omitempty"`
	TerminationProtection  bool           `json:"terminationProtection,omitempty"`
	SignalReceiverStackID  string         `json:"signalReceiverStackId,omitempty"`
}

type resourceJSON struct {
	PhysicalID          string         `json:"physicalId"`
	ResourceType        string         `json:"resourceType"`
	Properties          map[string]any `json:"properties"`
	Attributes          map[string]any `json:"attributes"`
	Dependencies        []string       `json:"dependencies,omitempty"`
	Metadata            map[string]any `json:"metadata,omitempty"`
	DeletionPolicy      string         `json:"deletionPolicy,omitempty"`
	UpdateReplacePolicy string         `json:"updateReplacePolicy,omitempty"`
	ProvisionedBy       string         `json:"provisionedBy,omitempty"`
	ObservedProperties  map[string]any `json:"observedProperties,omitempty"`

	NameGeneration       int      `json:"nameGeneration,omitempty"`
	NameGenerationHigh   int      `json:"nameGenerationHigh,omitempty"`
	UnsettledProperties  []string `json:"unsettledProperties,omitempty"`
	NoEchoLeaves         [][]any  `json:"noEchoLeaves,omitempty"`
	NoEchoAttributeNames []string `json:"noEchoAttributeNames,omitempty"`
	Source               string   `json:"slipwaySource,omitempty"`
}

// typicalResourceJSON is a faster way to encode a resource's state entry. It applies if the entry has no optional keys but constructPath
// and slipwayBaseline, as is usual. Both are struct fields here, so the slower MarshalJSON method is not needed.
type typicalResourceJSON struct {
	resourceJSON
	ConstructPath json.RawMessage `json:"constructPath,omitempty"`
	Baseline      json.RawMessage `json:"slipwayBaseline,omitempty"`
}

type orphanJSON struct {
	LogicalID  string    `json:"logicalId"`
	OrphanedAt int64     `json:"orphanedAt"`
	State      *Resource `json:"state"`
}

// Encode renders state.json (docs/maintainers/state-format.md#state-file) with an indent of two spaces, no trailing newline and no HTML escaping.
// Empty resources, outputs, properties and attributes are written as {}, and other empty fields are omitted. Encode writes the Version
// field unchanged; only Store.Save updates that field.
func (r *Record) Encode() ([]byte, error) {
	line, err := r.MarshalJSON()
	if err != nil {
		return nil, fmt.Errorf("encoding the state of stack %s: %w", r.StackName, err)
	}
	return indent(line)
}

// MarshalJSON implements json.Marshaler.
func (r *Record) MarshalJSON() ([]byte, error) {
	for id, res := range r.Resources {
		if res == nil {
			return nil, fmt.Errorf("resource %s has no entry", id)
		}
	}
	return withExtra(r.plain(), r.OptionalKeys())
}

// plain returns the state as a struct that encoding/json can encode without calling MarshalJSON. That is faster, because encoding/json
// validates and copies the result of MarshalJSON at every nesting level. Only resources with unusual optional keys still use MarshalJSON.
func (r *Record) plain() stateJSON {
	resources := make(map[string]any, len(r.Resources))
	for id, res := range r.Resources {
		resources[id] = res
		typical := ResourceExtensions{ConstructPath: res.Extensions.ConstructPath, Baseline: res.Extensions.Baseline}
		if res.Extensions == typical && len(res.Extra) == 0 {
			resources[id] = typicalResourceJSON{res.plain(), json.RawMessage(typical.ConstructPath), json.RawMessage(typical.Baseline)}
		}
	}
	return stateJSON{
		Version: r.Version, Region: r.Region, StackName: r.StackName,
		Resources: resources, Outputs: orEmpty(resolvedAs(r.Outputs, r.Extensions.Resolved, true)),
		Imports: r.Imports, OutputReads: r.OutputReads, Orphans: r.Orphans, LastModified: r.LastModified,
		ParentStack: r.ParentStack, ParentLogicalID: r.ParentLogicalID, ParentRegion: r.ParentRegion,
		ExportNames: r.ExportNames, StackInstanceID: r.StackInstanceID, StackIDFromInstance: r.StackIDFromInstance,
		RetiredNameGenerations: r.RetiredNameGenerations, SupersededResources: r.Superseded,
		TerminationProtection: r.TerminationProtection, SignalReceiverStackID: r.SignalReceiver,
	}
}

// MarshalJSON implements json.Marshaler. state.json, the rollback journal and the files of a run all use this encoding.
func (r *Resource) MarshalJSON() ([]byte, error) {
	return withExtra(r.plain(), r.OptionalKeys())
}

func (r *Resource) plain() resourceJSON {
	properties := r.ResolvedProperties()
	id := r.PhysicalID
	source := ""
	if !r.StoresWholeID {
		id, source = splitID(r.ResourceType, id, properties)
	}

	return resourceJSON{
		PhysicalID: id, Source: source, ResourceType: r.ResourceType,
		Properties: orEmpty(properties), Attributes: orEmpty(r.Attributes),
		Dependencies: r.Dependencies, Metadata: r.Metadata,
		DeletionPolicy: r.DeletionPolicy, UpdateReplacePolicy: r.UpdateReplacePolicy,
		ProvisionedBy: r.ProvisionedBy, ObservedProperties: r.ObservedProperties,
		NameGeneration: r.NameGeneration, NameGenerationHigh: r.NameGenerationHigh,
		UnsettledProperties: r.UnsettledProperties, NoEchoLeaves: r.NoEchoLeaves, NoEchoAttributeNames: r.NoEchoAttributeNames,
	}
}

// MarshalJSON implements json.Marshaler.
func (o Orphan) MarshalJSON() ([]byte, error) {
	if o.Resource == nil {
		return nil, fmt.Errorf("orphan %s has no entry", o.LogicalID)
	}
	return withExtra(orphanJSON{LogicalID: o.LogicalID, OrphanedAt: o.OrphanedAt, State: o.Resource}, o.Extra)
}

func orEmpty[V any](m map[string]V) map[string]V {
	if m == nil {
		return map[string]V{}
	}
	return m
}

var (
	_ json.Marshaler = (*Record)(nil)
	_ json.Marshaler = (*Resource)(nil)
	_ json.Marshaler = Orphan{}
)
