package state

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// JournalVersion is the format version of the rollback journal (docs/maintainers/state-format.md#rollback-journal). Files with a higher version are
// rejected.
const JournalVersion = 1

// The reasons for adding a segment, which describes one failed deploy, to the rollback journal (docs/maintainers/state-format.md#rollback-journal).
const (
	ReasonNoRollback    = "no-rollback-failure"
	ReasonInterrupted   = "interrupted"
	ReasonRollingBack   = "auto-rollback-started"
	ReasonRollbackClean = "auto-rollback-clean"
	// ReasonPendingParent means that a nested stack has succeeded and its parent has not finished yet.
	ReasonPendingParent = "nested-pending-parent"
)

// The types of change, as they are written in the rollback journal and in deployment events.
const (
	ChangeCreate = "CREATE"
	ChangeUpdate = "UPDATE"
	ChangeDelete = "DELETE"
)

// Journal is rollback-journal.json (docs/maintainers/state-format.md#rollback-journal). It lists the changes of failed deploys that have been neither
// rolled back nor completed. It has one segment for each failed attempt, newest last.
type Journal struct {
	JournalVersion int                        `json:"journalVersion"`
	StackName      string                     `json:"stackName"`
	Region         string                     `json:"region"`
	Segments       []Segment                  `json:"segments"`
	Extra          map[string]json.RawMessage `json:"-"`
}

// Segment is the part of the rollback journal that describes one failed deploy.
type Segment struct {
	RunID string `json:"runId,omitempty"`
	// Timestamp is Unix milliseconds.
	Timestamp int64  `json:"timestamp"`
	Reason    string `json:"reason"`
	// InitialDeploy is true if the stack had no state before this attempt.
	InitialDeploy bool                 `json:"initialDeploy"`
	RoleARN       string               `json:"roleArn,omitempty"`
	CdkdVersion   string               `json:"cdkdVersion,omitempty"`
	Operations    []CompletedOperation `json:"operations"`
	// FailedOperations lists the changes that were attempted and failed. It is nil if the file has no such field, for example after an
	// interrupted deploy.
	FailedOperations []FailedOperation `json:"failedOperations,omitzero"`
	// PreviousOutputs holds a nested stack's outputs from before the failed deploy.
	PreviousOutputs *PreviousOutputs `json:"previousOutputs,omitempty"`
	// PreviousReads lists the exports and outputs of other stacks that a nested stack was using before the failed deploy.
	PreviousReads *PreviousReads             `json:"previousCrossStackReads,omitempty"`
	Extensions    SegmentExtensions          `json:"-"`
	Extra         map[string]json.RawMessage `json:"-"`
}

// PreviousOutputs holds the outputs and export names that a nested stack had before a failed deploy.
type PreviousOutputs struct {
	Outputs     map[string]any `json:"outputs"`
	ExportNames []string       `json:"exportNames,omitzero"`
}

// PreviousReads lists the exports and outputs of other stacks that an earlier version of the state had read.
type PreviousReads struct {
	Imports     []Import     `json:"imports,omitempty"`
	OutputReads []OutputRead `json:"outputReads,omitempty"`
}

// CompletedOperation is a change that was made. Properties are redacted as in the state.
type CompletedOperation struct {
	LogicalID     string         `json:"logicalId"`
	ChangeType    string         `json:"changeType"`
	ResourceType  string         `json:"resourceType"`
	ProvisionedBy string         `json:"provisionedBy,omitempty"`
	PreviousState *Resource      `json:"previousState,omitempty"`
	PhysicalID    string         `json:"physicalId,omitempty"`
	Properties    map[string]any `json:"properties,omitzero"`
	// DeletedFirst is true if PreviousState was deleted to make way for another change. A rollback creates it again.
	DeletedFirst bool `json:"oldDeletedBeforeCreate,omitempty"`
	// OldRetained and OldMaySurvive tell cdkd's rollback that the old resource of a replacement still exists. See KeepsOld.
	OldRetained   *bool  `json:"oldResourceRetained,omitempty"`
	OldMaySurvive string `json:"oldResourceMaySurvive,omitempty"`
	// Source is set only while the operation is encoded or decoded. See splitID.
	Source string `json:"slipwaySource,omitempty"`
	// Overwritten has the drift and the accepted values that an update has overwritten. A rollback restores them. Only Slipway writes it.
	Overwritten json.RawMessage            `json:"slipwayOverwritten,omitempty"`
	Extra       map[string]json.RawMessage `json:"-"`
}

// KeepsOld records that the operation has replaced a resource which still exists, so that cdkd's rollback returns to it and does not
// create an empty one. retained is true if no cleanup deletes it.
func (v *CompletedOperation) KeepsOld(retained bool) {
	v.OldRetained = &retained
	if !retained {
		v.OldMaySurvive = "deferred"
	}
}

// FailedOperation is a change that was attempted and failed. AttemptedProperties is nil if the properties could not even be resolved
// (docs/maintainers/state-format.md#rollback-journal).
type FailedOperation struct {
	LogicalID           string          `json:"logicalId"`
	ChangeType          string          `json:"changeType"`
	ResourceType        string          `json:"resourceType"`
	ProvisionedBy       string          `json:"provisionedBy,omitempty"`
	PreviousState       *Resource       `json:"previousState,omitempty"`
	PhysicalID          string          `json:"physicalId,omitempty"`
	AttemptedProperties map[string]any  `json:"attemptedProperties,omitzero"`
	Overwritten         json.RawMessage `json:"slipwayOverwritten,omitempty"`
	// Source is set only while the operation is encoded or decoded. See splitID.
	Source string                     `json:"slipwaySource,omitempty"`
	Extra  map[string]json.RawMessage `json:"-"`
}

type (
	plainJournal            Journal
	plainSegment            Segment
	plainCompletedOperation CompletedOperation
	plainFailedOperation    FailedOperation
)

func (v Journal) MarshalJSON() ([]byte, error) { return withExtra(plainJournal(v), v.Extra) }
func (v *Journal) UnmarshalJSON(data []byte) error {
	return intoWithExtra(data, (*plainJournal)(v), &v.Extra)
}

func (v Segment) MarshalJSON() ([]byte, error) {
	return withExtra(plainSegment(v), joinExtensions(v.Extensions, v.Extra))
}
func (v *Segment) UnmarshalJSON(data []byte) error {
	return intoWithExtensions(data, (*plainSegment)(v), &v.Extensions, &v.Extra)
}

func (v CompletedOperation) MarshalJSON() ([]byte, error) {
	v.PhysicalID, v.Source = splitID(v.ResourceType, v.PhysicalID, propertiesOf(v.Properties, v.PreviousState))
	return withExtra(plainCompletedOperation(v), v.Extra)
}
func (v *CompletedOperation) UnmarshalJSON(data []byte) error {
	if err := intoWithExtra(data, (*plainCompletedOperation)(v), &v.Extra); err != nil {
		return err
	}

	v.PhysicalID = joinID(v.ResourceType, v.PhysicalID, v.Source, propertiesOf(v.Properties, v.PreviousState))
	v.Source = ""
	if Field[bool](v.Extra[earlierDeletedFirstKey]).Get() {
		v.DeletedFirst = true
		v.Extra = withoutKey(v.Extra, earlierDeletedFirstKey)
	}
	return nil
}

func (v FailedOperation) MarshalJSON() ([]byte, error) {
	v.PhysicalID, v.Source = splitID(v.ResourceType, v.PhysicalID, propertiesOf(nil, v.PreviousState))
	return withExtra(plainFailedOperation(v), v.Extra)
}
func (v *FailedOperation) UnmarshalJSON(data []byte) error {
	err := intoWithExtra(data, (*plainFailedOperation)(v), &v.Extra)
	v.PhysicalID = joinID(v.ResourceType, v.PhysicalID, v.Source, propertiesOf(nil, v.PreviousState))
	v.Source = ""
	return err
}

// DecodeJournal reads a rollback journal.
func DecodeJournal(data []byte) (*Journal, error) {
	j := &Journal{}
	if err := versioned(data, j, &j.JournalVersion, "rollback journal", "", "journalVersion"); err != nil {
		return nil, err
	}
	if err := j.check(); err != nil {
		return nil, damagedFile("rollback journal", Printable(j.StackName), err)
	}
	return j, nil
}

// check rejects a journal whose missing fields would hide changes that need a rollback.
func (j *Journal) check() error {
	if j.Segments == nil {
		return errors.New("it has no list of segments")
	}
	for i, seg := range j.Segments {
		if seg.Operations == nil {
			return fmt.Errorf("segments.%d has no list of operations", i)
		}
		for k, op := range seg.Operations {
			if op.LogicalID == "" || op.ChangeType == "" || op.ResourceType == "" {
				return fmt.Errorf("segments.%d.operations.%d lacks its logicalId, changeType or resourceType", i, k)
			}
		}
		for k, op := range seg.FailedOperations {
			if op.LogicalID == "" || op.ChangeType == "" || op.ResourceType == "" {
				return fmt.Errorf("segments.%d.failedOperations.%d lacks its logicalId, changeType or resourceType", i, k)
			}
		}
	}
	return nil
}

// Encode renders the journal as cdkd does.
func (j *Journal) Encode() ([]byte, error) {
	data, err := pretty(j)
	if err != nil {
		return nil, fmt.Errorf("encoding the rollback journal of stack %s: %w", j.StackName, err)
	}
	return data, nil
}

// LoadJournal returns the rollback journal of a stack and its ETag, or ErrNotFound.
func (s *Store) LoadJournal(ctx context.Context, stack, region string) (*Journal, string, error) {
	obj, err := s.Objects.Get(ctx, s.JournalKey(stack, region))
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, "", fmt.Errorf("rollback journal of stack %s in %s: %w", stack, partition.Region(region), ErrNotFound)
	}
	if err != nil {
		return nil, "", fmt.Errorf("reading the rollback journal of stack %s in %s: %w", stack, partition.Region(region), err)
	}
	j, err := DecodeJournal(obj.Body)
	if err != nil {
		err = atKey(err, s.JournalKey(stack, region), "If you don't need to roll back the failed deploy, you can delete the object instead.")
		return nil, "", fmt.Errorf("reading the rollback journal of stack %s in %s: %w", stack, partition.Region(region), inStack(err, stack))
	}
	return j, obj.ETag, nil
}

// ListJournals returns every stack that has a rollback journal, ordered by name and then region.
func (s *Store) ListJournals(ctx context.Context) ([]Ref, error) {
	infos, err := s.listFiles(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing the rollback journals: %w", err)
	}
	var refs []Ref
	for _, info := range infos {
		rest, ok := strings.CutSuffix(strings.TrimPrefix(info.Key, s.prefix()+"/"), "/"+layout.RollbackJournal.Name())
		if parts := strings.Split(rest, "/"); ok && len(parts) == 2 && parts[0] != "" && parts[1] != "" {
			refs = append(refs, Ref{Stack: parts[0], Region: parts[1]})
		}
	}
	slices.SortFunc(refs, func(a, b Ref) int {
		return cmp.Or(cmp.Compare(a.Stack, b.Stack), cmp.Compare(a.Region, b.Region))
	})
	return refs, nil
}

// ReplaceJournal overwrites the whole rollback journal. etag is the ETag that the stored journal must have, or "" if there must be none. If
// that is not the case, it returns ErrModified. If j lists no failed deploys, the file is deleted instead. The caller must hold the stack's
// lock.
func (s *Store) ReplaceJournal(ctx context.Context, j *Journal, etag string) (string, error) {
	if len(j.Segments) == 0 {
		return "", s.DeleteJournal(ctx, j.StackName, j.Region, etag)
	}
	j.JournalVersion, j.Region = JournalVersion, partition.Region(j.Region)
	body, err := j.Encode()
	if err != nil {
		return "", err
	}
	newETag, err := s.put(ctx, s.JournalKey(j.StackName, j.Region), body, etag, nil)
	if err != nil {
		return "", fmt.Errorf("saving the rollback journal of stack %s in %s: %w", j.StackName, j.Region, err)
	}
	return newETag, nil
}

// DeleteJournal removes the journal, and succeeds if there is none. If etag is set and does not match, it returns ErrModified.
func (s *Store) DeleteJournal(ctx context.Context, stack, region, etag string) error {
	if err := s.remove(ctx, s.JournalKey(stack, region), etag); err != nil {
		return fmt.Errorf("deleting the rollback journal of stack %s in %s: %w", stack, partition.Region(region), err)
	}
	return nil
}
