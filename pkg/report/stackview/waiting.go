package stackview

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// waiting returns the redacted plans of a run's request for approval, and their warnings. The caller must be the requester, or may read
// the values of every stack. A part of the plans is never returned, because somebody may decide on what this shows.
func (r Reader) waiting(ctx context.Context, runID string) ([]plan.StackView, diag.Diagnostics, error) {
	if !plainName().MatchString(runID) {
		return nil, nil, nil
	}
	asked, err := approval.Read(ctx, r.Objects, runID)
	if errors.Is(err, approval.ErrAbsent) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	requester, err := r.requesterOf(ctx, runID)
	if err != nil {
		return nil, nil, err
	}

	mayRead := func(v plan.StackView) bool {
		rights := r.rights(plan.StackOf(v))
		return rights.Values || (rights.Names && requester != "" && requester == r.Caller)
	}
	if len(asked.Plans) == 0 || slices.ContainsFunc(asked.Plans, func(v plan.StackView) bool { return !mayRead(v) }) {
		return nil, nil, nil
	}
	return asked.Plans, asked.Warnings, nil
}

// requesterOf returns the principal that has requested a run or its deployment, or "" if that is not known.
func (r Reader) requesterOf(ctx context.Context, runID string) (string, error) {
	h, err := r.Log.Header(ctx, runID)
	if err == nil && h.Root != h.RunID {
		h, err = r.Log.Header(ctx, h.Root)
	}
	if err != nil && !errors.Is(err, runlog.ErrNotFound) {
		return "", fmt.Errorf("reading the requester of run %s: %w", runID, err)
	}
	if h.Audit == nil {
		return "", nil
	}
	return h.Audit.Principal, nil
}
