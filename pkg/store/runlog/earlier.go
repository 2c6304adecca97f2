package runlog

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
)

// Decode fills in the fields that earlier releases did not store, so that no reader of the run log has to know those releases. Releases up
// to 0.5.0 stored no codes and no outcome of a rollback, and 0.3.0 did not say what a run waits for.

func (h *Header) fillIn() {
	h.Failure.fillIn()
	for i, d := range h.Diagnostics {
		h.Diagnostics[i].Code = codes.Of(d)
	}

	if w := h.Waiting; w != nil && w.For == "" {
		w.For = ForApproval
		if w.Place > 0 {
			w.For = ForQueue
		}
	}

	// No rollback is ever assumed to be complete, because a rollout relies on that outcome.
	rolledBack := h.Command == CommandDeploy && h.Phase == operation.PhaseRollback && h.Result != ""
	if rolledBack && h.Rollback == "" && h.mayHaveLeftChanges() {
		h.Rollback = RollbackIncomplete
	}
}

// mayHaveLeftChanges judges a rollback without a stored outcome. Such a run has a warning for each resource that it could not revert, but
// no code that tells it from other warnings.
func (h *Header) mayHaveLeftChanges() bool {
	stopped := h.Cancelled() || h.Epoch > 1 // Only a recovery raises the epoch.
	return stopped || slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.LogicalID != "" })
}

// fillIn does nothing if f is nil.
func (f *Failure) fillIn() {
	if f != nil {
		f.Code = codes.Of(diag.Diagnostic{Code: f.Code, Summary: f.Summary, Detail: f.Detail})
	}
}

func (op *Op) fillIn() {
	if op.Reason != "" {
		op.Code = codes.OfMessage(op.Code, op.Reason)
	}
}

func (e *Event) fillIn() {
	e.Failure.fillIn()

	switch {
	case e.Type == AssetPublished:
		e.Code = codes.OfMessage(e.Code, e.Message)
	case e.Type == AssetFailed && e.Error != nil:
		e.Code = codes.OfMessage(e.Code, e.Error.Message)
	}
}
