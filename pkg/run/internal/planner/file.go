// Package planning plans stacks: it loads what is deployed, gathers what the template depends on, compares, and refuses what can't
// be done before anything is touched. How a plan is carried out is not here.
package planner

import (
	"cmp"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/signals"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// File is plan.json: what a run will do, and the facts that all its values are resolved against. It never
// changes once it is written.
type File struct {
	Version     int            `json:"version"`
	Plan        plan.Plan      `json:"plan"`
	TemplateKey string         `json:"templateKey,omitempty"`
	Facts       resolver.Facts `json:"facts"`
	// Limit is how many slots the control plane's queue has given a deployment. 0 is no limit.
	Limit int `json:"limit,omitempty"`
	// Dependencies are what each resource's record will list; Attributes what the template reads of it.
	Dependencies map[string][]string `json:"dependencies,omitempty"`
	Attributes   map[string][]string `json:"attributes,omitempty"`
	// Masked are the digests of the places that the record before this run holds as "***": state.Generation.Masked.
	Masked map[string]string `json:"masked,omitempty"`
	// Assets are the assets of each resource of a deploy, as ledger.Assets has them.
	Assets map[string][]string `json:"assets,omitempty"`
	// Initial: the stack had no record.
	Initial bool `json:"initial,omitempty"`
	// Identity is who the stack is; a plan of a release that made no instance ids has none.
	Identity workingstate.Identity `json:"identity,omitzero"`
	// Parameters are the values that were given, now or before, as the sidecar keeps them: without the NoEcho ones.
	Parameters map[string]string `json:"parameters,omitempty"`
	// StackTags are the stack's tags, which its resources get as well.
	StackTags map[string]string `json:"stackTags,omitempty"`
	// Orphans is what becomes of resources that a rollback has left standing.
	Orphans []workingstate.OrphanDecision `json:"orphans,omitempty"`
	// Reverted are the Orphans of the run Of.
	Reverted []workingstate.OrphanDecision `json:"reverted,omitempty"`
	// Slots are the edits of the state with which resources take over slots, or leave them to other holders.
	Slots []SlotEdit `json:"slots,omitempty"`
	// SlotsHeld are the logical IDs that a rollback removes from the state without a call, because their slots have other holders.
	SlotsHeld []string `json:"slotsHeld,omitempty"`
	// Signals are the resources for which instances call cfn-init or cfn-signal.
	Signals map[string]signals.Use `json:"signals,omitempty"`
	// InUse is the state.Sidecar.InUse after this deploy.
	InUse map[string][]string `json:"inUse,omitempty"`
	// Held is the cleanup of a nested stack, which waits for the stack around it, and Before what its record said of other stacks.
	Held   []plan.Operation `json:"held,omitempty"`
	Before *Published       `json:"before,omitempty"`
	// Of is the run of a nested stack that the run takes back.
	Of string `json:"of,omitempty"`
	// Replay is, in the run of a rollback, how the journal is replayed.
	Replay *plan.Replay `json:"replay,omitempty"`
	// Warnings are what planning had to say.
	Warnings diag.Diagnostics `json:"warnings,omitempty"`
	// Display is for people to look at.
	Display runstore.Display `json:"display,omitzero"`
}

// Missing implements stored.Complete.
func (f *File) Missing() string {
	if f.Version == 0 {
		return "version"
	}
	return ""
}

// Generation is what the sidecar says of the records that this run saves.
func (f File) Generation() state.Generation {
	digest := strings.TrimSuffix(strings.TrimPrefix(f.TemplateKey, runstore.TemplatePrefix), ".json")
	gen := f.Facts.Generation(f.Parameters)
	gen.TemplateDigest = digest
	return gen
}

// Interim is what the sidecar says of a record that is saved before the run has succeeded: the values that count
// are still those of the last deploy that has.
func (f File) Interim(l *workingstate.State) state.Generation {
	gen := f.Generation()
	if was := l.Generation; was != nil {
		gen.Account = cmp.Or(gen.Account, was.Account)
		gen.Parameters, gen.NoEcho, gen.TerminationProtection, gen.Extra = was.Parameters, was.NoEcho, was.TerminationProtection, was.Extra
	}
	return gen
}

// Undone is the entry of the rollback journal that an operation takes back.
func (f File) Undone(planned plan.Operation) (plan.Undone, bool) {
	if f.Replay == nil {
		return plan.Undone{}, false
	}
	u, ok := f.Replay.Undone[planned.Undoes]
	return u, ok
}

// AddUndone adds the entries of the rollback journal that the run takes back to its operations, as if they were some
// that have ended: what undoes them finds there what it undoes, wherever that was done.
func (f File) AddUndone(ops map[string]runlog.Op) error {
	if f.Replay == nil {
		return nil
	}
	for id, u := range f.Replay.Undone {
		op := runlog.Op{
			OpID: id, Kind: string(plan.KindResource), Action: string(u.Action), LogicalID: u.LogicalID, Type: u.Type,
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
