package planner

import (
	"cmp"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/claims"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template/signals"
)

// File is plan.json. It has the operations of a run and the facts against which the run resolves all values. It never changes after it is
// written, so every process that continues or recovers the run works from the same plan.
type File struct {
	Version     int              `json:"version"`
	Plan        plan.Plan        `json:"plan"`
	TemplateKey string           `json:"templateKey,omitempty"`
	Facts       resolver.FactSet `json:"facts"`
	// FormerTemplate is the digest of the stack's template before this run, which a complete rollback restores. It is "" if it is unknown.
	FormerTemplate string `json:"formerTemplate,omitempty"`
	// IgnoredTags is nil unless the deploy changes the list of tags that drift checks skip.
	IgnoredTags *IgnoredTagsChange `json:"ignoredTags,omitempty"`
	// Limit is the number of concurrent invocations that the control plane's queue has granted to a deployment. 0 means no limit.
	Limit int `json:"limit,omitempty"`
	// Sizes has the number of planned operations of each of a deployment's stacks, by the ID of the stack's operation. It is set only if
	// the sizes decide how many stacks run at once.
	Sizes map[string]int `json:"sizes,omitempty"`
	// Unchanged has the IDs of the runs of a deployment's stacks whose plans have no operations.
	Unchanged []string `json:"unchanged,omitempty"`
	// Dependencies are the dependencies to store in each resource's state entry. Attributes are those that the template reads of it.
	Dependencies map[string][]string `json:"dependencies,omitempty"`
	Attributes   map[string][]string `json:"attributes,omitempty"`
	// Masked has the digests of the values that are redacted in the state before this run. See state.Generation.Masked.
	Masked map[string]string `json:"masked,omitempty"`
	// RebuiltIndexes has the indexes that the plan shows as rebuilt, by the logical ID of their table.
	RebuiltIndexes map[string][]string `json:"rebuiltIndexes,omitempty"`
	// Assets lists the assets of each resource of a deploy, in the form that the working state keeps them.
	Assets map[string][]string `json:"assets,omitempty"`
	// CDKStorage is true if the stack keeps the asset storage of cdk bootstrap after this deploy.
	CDKStorage bool `json:"cdkStorage,omitempty"`
	// NoRollback is true if the deploy runs as with --no-rollback, because it changes an unfinished resource.
	NoRollback bool `json:"noRollback,omitempty"`
	// FoundETag is the ETag of the state that the run of an outermost stack has planned from.
	FoundETag string `json:"foundEtag,omitempty"`
	// FoundInputs is that of runlog.Footprint, and FormerHold is the revert that has held the stack before this run.
	FoundInputs string `json:"foundInputs,omitempty"`
	FormerHold  string `json:"formerHold,omitempty"`
	// Initial is true if the stack had no state before this run.
	Initial bool `json:"initial,omitempty"`
	// Identity identifies this instance of the stack. It is empty in plans from releases that had no instance IDs.
	Identity workingstate.Identity `json:"identity,omitzero"`
	// Group is what the run does about the stack's group.
	Group GroupPlan `json:"group,omitzero"`
	// Parameters are the values that were passed to this or an earlier deploy. Like the sidecar, it omits NoEcho parameters.
	Parameters map[string]string `json:"parameters,omitempty"`
	// StackTags are the stack's tags, which its resources get as well.
	StackTags map[string]string `json:"stackTags,omitempty"`
	// Orphans says what happens to the resources that a rollback has retained.
	Orphans []workingstate.OrphanDecision `json:"orphans,omitempty"`
	// Reverted are the Orphans that a rollback run reverts: all of the run that Of names, or the reuses of the journal's runs.
	Reverted []workingstate.OrphanDecision `json:"reverted,omitempty"`
	// Slots are the edits of the state with which resources take over slots, or leave them to other owners.
	Slots []SlotEdit `json:"slots,omitempty"`
	// Repairs correct the attributes in which an earlier release has redacted public text, by logical ID.
	Repairs map[string]secrets.Repair `json:"repairs,omitempty"`
	// Concealment removes the secrets that the state has in clear text. It is nil if there are none.
	Concealment *secrets.Concealment `json:"concealment,omitempty"`
	// Recovered has the lost digests of the secrets that the plan has found unchanged in AWS. It is nil if there are none.
	Recovered *secrets.Concealment `json:"recovered,omitempty"`
	// Paths has the construct paths that the entries of the state lack, by logical ID. A deploy that succeeds records them.
	Paths map[string]string `json:"paths,omitempty"`
	// SlotsHeld are the logical IDs that a rollback only removes from the state, because their slots have other owners.
	SlotsHeld []string `json:"slotsHeld,omitempty"`
	// SharedLinks has, by logical ID, the keys of the links that a resource gains or gives up and that another resource declares too.
	SharedLinks map[string][]string `json:"sharedLinks,omitempty"`
	// Signals are the resources for which instances call cfn-init or cfn-signal.
	Signals map[string]signals.Use `json:"signals,omitempty"`
	// APIs is this stack's part of crossstack.Forecast.APIs.
	APIs []crossstack.APIChange `json:"apis,omitempty"`
	// Claims are what the run has to claim before it stores this plan.
	Claims []claims.Claim `json:"-"`
	// IfItWrites is set if the run goes without an approval only because it changes nothing. It has the plan to approve if closing the run
	// would write one of the stack's files.
	IfItWrites *Unapproved `json:"-"`
	// Reverts has the drift that the updates revert, by logical ID.
	Reverts map[string]crossstack.Revert `json:"reverts,omitempty"`
	// Retained are the logical IDs of which a resource may leave the state and stay in AWS.
	Retained []string `json:"retained,omitempty"`
	// ReleasesImports is true if the stack has imported values that its template no longer uses. KeepsImports is true if a pending
	// deletion may still use them after this run and its held cleanup.
	ReleasesImports bool `json:"releasesImports,omitempty"`
	KeepsImports    bool `json:"keepsImports,omitempty"`
	// KeptExports are the exports that stay although the template drops them, because a revert leaves their importers as they are.
	KeptExports []string `json:"keptExports,omitempty"`
	// Pinned has the values that an update or a revert gives the strings with dynamic references, by logical ID and string.
	Pinned map[string]map[string]string `json:"pinned,omitempty"`
	// Pending are the deletions that are not due. InUse and Held have parts of it, in the forms that all releases read.
	Pending []PendingDeletion `json:"pending,omitempty"`
	// StillRead has the warnings for those of Pending that wait for a reader of an SSM parameter. The run's result reports them.
	StillRead diag.Diagnostics `json:"stillRead,omitempty"`
	// Yielding has provider.Request.Yielding for each type.
	Yielding map[string][]string `json:"yielding,omitempty"`
	// InUse is the state.Sidecar.InUse after this deploy.
	InUse map[string][]string `json:"inUse,omitempty"`
	// Stable are the logical IDs of the resources that an earlier run has left unstable, and that the plan has read as stable.
	Stable []string `json:"stable,omitempty"`
	// Journaled are the logical IDs of the resources that count as unstable only because the rollback journal lists them. The run adds them
	// to the sidecar, because it may delete the journal.
	Journaled []string `json:"journaled,omitempty"`
	// ConsentedDeletes are the deletes that lose data, and that the run has consent for. The sidecar keeps those that the run leaves undone.
	ConsentedDeletes []state.ConsentedDelete `json:"consentedDeletes,omitempty"`
	// PossibleLosses have no consent. The run stops before a write that would cause one.
	PossibleLosses []plan.Loss `json:"possibleLosses,omitempty"`
	// Held is the cleanup of a nested stack, which waits for the parent's cleanup phase. Before has the nested stack's outputs and
	// cross-stack reads from before this run.
	Held   []plan.Operation `json:"held,omitempty"`
	Before *Published       `json:"before,omitempty"`
	// Moves counts the resources that the deployment has moved before this run.
	Moves request.MoveCounts `json:"moves,omitzero"`
	// ChangedOutputs counts the outputs that change even if no resource does.
	ChangedOutputs int `json:"changedOutputs,omitempty"`
	// ChangedSettings counts the changed settings of the stack itself.
	ChangedSettings int `json:"changedSettings,omitempty"`
	// FinishesCleanup is true if the run performs the cleanup that another run of its deployment has held back or deferred.
	FinishesCleanup bool `json:"finishesCleanup,omitempty"`
	// Of is the ID of the nested stack's run that this run rolls back.
	Of string `json:"of,omitempty"`
	// Replay describes how a rollback run reverts the rollback journal. It is nil in other runs.
	Replay *plan.Replay `json:"replay,omitempty"`
	// Warnings are the warnings from planning.
	Warnings diag.Diagnostics `json:"warnings,omitempty"`
	// Display is only shown to users.
	Display runstore.Display `json:"display,omitzero"`
}

// Missing implements runstore.Complete.
func (f *File) Missing() string {
	if f.Version == 0 {
		return "version"
	}
	return ""
}

// Generation returns the sidecar's description of the state that this run saves.
func (f File) Generation() state.Generation {
	gen := f.Facts.Generation(f.Parameters)
	gen.TemplateDigest = cmp.Or(layout.Template.Value(f.TemplateKey, "digest"), f.TemplateKey) // a program may choose its own key
	if f.CDKStorage {
		return stackstate.WithCDKStorage(gen)
	}
	return gen
}

// Interim is like Generation, for state that is saved before the run has succeeded. It keeps the parameters and the termination protection
// of the last successful deploy.
func (f File) Interim(ws *workingstate.State) state.Generation {
	gen := f.Generation()
	if was := ws.Generation; was != nil {
		gen.Account = cmp.Or(gen.Account, was.Account)
		gen.Parameters = was.Parameters
		gen.NoEcho = was.NoEcho
		gen.TerminationProtection = was.TerminationProtection
		gen.Extensions = was.Extensions
		gen.Extra = was.Extra
	}
	return f.Facts.WithZones(gen)
}

// RevertedRuns returns the IDs of the runs that a rollback reverts. own is the ID of the run that has this plan.
func (f File) RevertedRuns(own string) []string {
	if f.Replay == nil {
		return []string{own}
	}
	return append(collections.Map(f.Replay.Segments, func(id plan.SegmentID) string { return id.RunID }), f.Of)
}

// Undone returns the entry of the rollback journal that an operation reverts.
func (f File) Undone(planned plan.Operation) (plan.Undone, bool) {
	if f.Replay == nil {
		return plan.Undone{}, false
	}
	u, ok := f.Replay.Undone[planned.Undoes]
	return u, ok
}

// AddUndone adds the rollback journal entries that the run reverts to ops, as finished operations. A rollback operation can then look up
// the operation that it reverts in the same way, whichever run performed it.
func (f File) AddUndone(ops map[string]runlog.Op) error {
	if f.Replay == nil {
		return nil
	}
	for id, u := range f.Replay.Undone {
		op := runlog.Op{
			OpID: id, Kind: plan.KindResource, Action: u.Action, LogicalID: u.LogicalID, Type: u.Type,
			Status: runlog.OpSucceeded,
		}
		if u.Failed {
			op.Status = runlog.OpFailed
		}
		if err := workingstate.SetRecords(&op, u.Before, nil); err != nil {
			return err
		}
		op.PhysicalID = u.PhysicalID
		ops[id] = op
	}
	return nil
}
