package remote

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/accounts/inspection"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/report/stacklist"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// queries submits queries to the control plane. Each query is recorded as a run. The control plane computes the response in the same step
// in which it checks and accepts the request.
type queries struct{ plane *Plane }

var _ plane.Queries = queries{}

// Review implements plane.Queries.
func (q queries) Review(ctx context.Context, runID, caller string, d approval.Decision) (approval.Request, error) {
	return submitQuery[approval.Request](ctx, q.plane, tasks.Approve, func(s *admission.Submission) {
		s.Run = runID
		s.Caller = caller
		s.Decision = &d
	})
}

// Stacks implements plane.Queries.
func (q queries) Stacks(ctx context.Context) (stacklist.List, error) {
	return submitQuery[stacklist.List](ctx, q.plane, tasks.StateList, func(*admission.Submission) {})
}

// View implements plane.Queries.
func (q queries) View(ctx context.Context, query stackview.Query) (stackview.Response, error) {
	return submitQuery[stackview.Response](ctx, q.plane, tasks.StackView, func(s *admission.Submission) { s.View = &query })
}

// Audit implements plane.Queries.
func (q queries) Audit(ctx context.Context, f audit.Filter) ([]runlog.Header, error) {
	return submitQuery[[]runlog.Header](ctx, q.plane, tasks.Audit, func(s *admission.Submission) { s.Search = &f })
}

// Freeze implements plane.Queries.
func (q queries) Freeze(ctx context.Context, caller string, o freeze.Order) (freeze.Outcome, error) {
	return submitQuery[freeze.Outcome](ctx, q.plane, tasks.Freeze, func(s *admission.Submission) {
		s.Caller = caller
		s.Freeze = &o
	})
}

// LatestRollout implements plane.Queries.
func (q queries) LatestRollout(ctx context.Context) (id string, err error) {
	err = rollouts(q).query(ctx, spec.Message{Query: spec.QueryLatest}, &id)
	return id, err
}

// Inspect asks the control plane what it finds under its execution roles. policy is the stored admission policy, if the caller can read it.
func (p *Plane) Inspect(ctx context.Context, q inspection.Query, policy []byte) ([]inspection.Role, error) {
	return submitQuery[[]inspection.Role](ctx, p, tasks.Doctor, func(s *admission.Submission) {
		if policy != nil {
			q.Proof = inspection.Prove(policy, s.RunID)
		}
		s.Inspect = &q
	})
}

// submitQuery submits a query, waits for its run, and decodes the response.
func submitQuery[R any](ctx context.Context, p *Plane, command runlog.Command, fill func(*admission.Submission)) (response R, err error) {
	s := admission.NewSubmission(run.NewRunID(p.Clock.Now()), command)
	fill(&s)
	if err := p.begin(ctx, s); err != nil {
		return response, err
	}
	h, err := p.Wait(ctx, s.RunID)
	switch {
	case err != nil:
		return response, err
	case h.Diagnostics.HasErrors():
		return response, h.Diagnostics
	case h.Result != runlog.ResultSucceeded:
		return response, diag.Diagnostics{{
			Severity: diag.Error, Code: "interrupted", Summary: "run " + s.RunID + " was interrupted", Detail: h.Interruption(),
			Next: "Run the command again.",
		}}
	}
	report, err := p.taskReport(ctx, s.RunID)
	if err == nil {
		err = format.Unmarshal(report.Body, &response)
	}
	if err != nil {
		return response, fmt.Errorf("reading the response of run %s: %w", s.RunID, err)
	}
	return response, nil
}
