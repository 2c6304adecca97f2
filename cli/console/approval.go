package console

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// runApproval describes the approval that a run needs before the control plane lets it proceed. It contains only the planned changes that
// the console's user may review.
type runApproval struct {
	// Digest identifies the plan. An approval must include this digest.
	Digest string `json:"digest"`
	// Plan is absent if the user may not review the run, or if the run no longer waits.
	Plan stepPlan `json:"plan,omitzero"`
	// Actions says which decisions the user can't make now.
	Actions standing.Actions `json:"actions,omitzero"`
	// Unreviewed lists the stacks that still need an approval, possibly from another approver.
	Unreviewed []string `json:"unreviewed,omitempty"`
	// Stale has a warning for each stack whose state has changed since the plan.
	Stale diag.Diagnostics `json:"stale,omitempty"`
}

var errNoApprovals = clientError{http.StatusNotFound, "Only a control plane demands approvals."}

// approval returns the plan of a run that is waiting for approval. Each call starts a Step Functions execution, so the page doesn't poll
// this endpoint.
func (s *Server) approval(ctx context.Context, r *http.Request) (any, error) {
	response, err := s.review(ctx, r.PathValue("id"), approval.Decision{})
	if isNotForReviewer(err) {
		return runApproval{Actions: standing.Neither(diag.From(err))}, nil
	}
	return response, err
}

// isNotForReviewer reports whether a control plane has responded that the user may not decide a request, or that it is not open.
func isNotForReviewer(err error) bool {
	return codes.InError(err, codes.NotAdmitted) || codes.InError(err, "not_awaiting_approval")
}

// decideRun approves or rejects a run. The control plane refuses an approval whose digest does not match the run's
// plan.
func (s *Server) decideRun(ctx context.Context, r *http.Request) (any, error) {
	var d approval.Decision
	if err := decode(r, &d); err != nil {
		return nil, err
	}
	if d.Verdict != approval.Reject && (d.Verdict != approval.Approve || d.Digest == "") {
		return nil, clientError{http.StatusBadRequest, "a decision needs the verdict reject, or the verdict approve and the digest of its plan"}
	}
	return s.review(ctx, r.PathValue("id"), d)
}

func (s *Server) review(ctx context.Context, id string, d approval.Decision) (any, error) {
	if s.can.Queries == nil {
		return nil, errNoApprovals
	}
	h, err := s.plane.Log().Header(ctx, id)
	if err != nil {
		return nil, fmt.Errorf("reading run %s: %w", id, err)
	}
	asked, err := s.can.Queries.Review(ctx, id, s.options.Caller, d)
	if err != nil {
		return nil, err
	}
	warnings, stale := asked.SplitWarnings()
	warnings = slices.DeleteFunc(warnings, func(d diag.Diagnostic) bool { return d.Code == codes.Frozen }) // Actions names the freeze.
	out := runApproval{Digest: asked.Digest, Plan: planOf(asked.Plans, warnings...), Stale: stale, Actions: asked.Actions}
	among := addrs.Of(asked.Stacks...)
	for _, stack := range asked.Unreviewed() {
		out.Unreviewed = append(out.Unreviewed, among.Label(stack))
	}
	if len(asked.Task.Body) > 0 {
		if out.Plan, err = dryRunOf(h.Command, asked.Task.Body); err != nil {
			return nil, fmt.Errorf("reading the dry run that is to be approved: %w", err)
		}
		out.Plan.Warnings = append(out.Plan.Warnings, planOf(nil, warnings...).Warnings...)
	}
	if h.Kind == runlog.KindStack { // Only its deployment has an audit record.
		if h, err = s.plane.Log().Header(ctx, h.Root); err != nil {
			return nil, fmt.Errorf("reading the deployment of run %s: %w", id, err)
		}
	}

	out.Plan.Running = runningOf(asked.Running)
	if h.Audit != nil {
		out.Plan.Commit = h.Audit.Commit
		out.Plan.Subject = h.Audit.Subject
	}
	if audit.PublishesOnly(h.Audit) {
		out.Plan.Summary = "publishes the assets of these stacks, and deploys nothing"
	}
	return out, nil
}

// plan serves the list of changes that `slipway plan` computed earlier. A control plane shows that list only to the caller who ran the
// command.
func (s *Server) plan(ctx context.Context, r *http.Request) (any, error) {
	views, err := s.plane.PlanViews(ctx, r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	h, err := s.plane.Log().Header(ctx, r.PathValue("id"))
	return planOf(views, h.Diagnostics...), err
}

func planOf(views []plan.StackView, warnings ...diag.Diagnostic) stepPlan {
	return byRisk(spec.Plan{Stacks: views, Warnings: warnings, Summary: plancheck.Summary(views)}, planview.ShownBy(views))
}

// dryRunOf converts the result of a dry run to a list of changes that the page can display. The command is one that works on a stack's
// state, such as import.
func dryRunOf(command runlog.Command, body []byte) (stepPlan, error) {
	// The results of the different commands share no JSON keys, so one struct can decode any of them.
	var report struct {
		tasks.EditReport
		tasks.DriftReport
		tasks.PruneReport
	}
	p := stepPlan{Summary: "the dry run of " + string(command)}
	err := format.Unmarshal(body, &report)
	for _, e := range report.Edits {
		c := change{Stack: stackTitle(e.Account, e.Stack), Name: cmp.Or(e.LogicalID, e.Stack), Type: cmp.Or(e.Type, "state"), Action: e.Action}
		if note := texts.JoinNonEmpty(", ", e.PhysicalID, e.Detail()); note != "" {
			c.Notes = []string{note}
		}
		if e.Action == tasks.Forgotten {
			p.Destructive = append(p.Destructive, c)
		} else {
			p.Others = append(p.Others, c)
		}
	}
	for _, stack := range report.Masked().Stacks {
		p.addDrift(command, stack)
	}
	if len(report.Pruned) > 0 {
		p.Destructive = append(p.Destructive, change{Stack: "the run log", Name: strings.Join(report.Pruned, ", "), Type: "events", Action: "delete"})
	}
	return p, err
}

// addDrift adds the changes that accepting or reverting drift would make. In each change, Old is the value that would be overwritten. An
// accept overwrites the expected value in Slipway's state, and a revert overwrites the value in AWS.
func (p *stepPlan) addDrift(command runlog.Command, stack tasks.DriftStack) {
	title := stackTitle(stack.Account, stack.Stack)
	action := strings.TrimPrefix(string(command), "drift-")
	for _, f := range stack.Resources {
		if f.Status != tasks.Modified {
			p.Warnings = append(p.Warnings, texts.JoinNonEmpty(": ", stack.Label(f.LogicalID)+" in "+title+" is "+f.Status+", and stays as it is", f.Reason))
			continue
		}
		c := change{Stack: title, Name: stack.Label(f.LogicalID), Type: f.Type, Action: action, Properties: driftDifferences(f)}
		if command == tasks.DriftRevert {
			for i, d := range c.Properties {
				c.Properties[i].Old, c.Properties[i].New = d.New, d.Old
			}
		}
		p.Others = append(p.Others, c)
	}
	for _, n := range stack.NotCompared {
		if command != tasks.DriftAccept || !n.Recordable() {
			continue
		}
		c := change{Stack: title, Name: stack.Label(n.LogicalID), Type: n.Type, Action: action, Notes: []string{"adds properties to the baseline"}}
		for _, gap := range n.Properties {
			if gap.Recordable {
				c.Properties = append(c.Properties, difference{Path: gap.Property, New: valueText(gap.Actual)})
			}
		}
		p.Others = append(p.Others, c)
	}
}

func stackTitle(account, name string) string {
	return texts.JoinNonEmpty("/", account, constructnames.OfPlans().Title(name))
}
