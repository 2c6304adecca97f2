package console

import (
	"context"
	"fmt"
	"net/http"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// revertRequest asks for the revert of the stack that the URL names.
type revertRequest struct {
	// To is the ID of the version.
	To string `json:"to"`
	// Plan is the run whose plan the user has seen. The revert must follow it, and has consent to its losses.
	Plan string `json:"plan"`
}

// revertPlan is a plan that the user may then carry out.
type revertPlan struct {
	Run  string   `json:"run"`
	Plan stepPlan `json:"plan"`
}

// revertOf returns the stack and the submission that a request describes.
func (s *Server) revertOf(r *http.Request) ([]*assembly.Stack, run.Submission, error) {
	var body revertRequest
	if err := decode(r, &body); err != nil {
		return nil, run.Submission{}, err
	}

	ref := stackOf(r)
	if body.To == "" || !plainID.MatchString(body.To) || !plainID.MatchString(body.Plan) || ref.Account == "" || ref.Name == "" {
		return nil, run.Submission{}, clientError{http.StatusBadRequest, "a revert needs a stack and the ID of a version"}
	}

	stacks := []*assembly.Stack{{ID: ref.Name, Name: ref.Name, DisplayName: ref.Name, Account: ref.Account, Region: ref.Region}}
	options := request.Options{Revert: &request.Revert{To: body.To}, StateFormat: s.options.StateFormat}
	return stacks, run.Submission{Command: runlog.CommandDeploy, Options: options, PlanRun: body.Plan, Caller: s.options.Caller}, nil
}

func (s *Server) planRevert(ctx context.Context, r *http.Request) (any, error) {
	stacks, sub, err := s.revertOf(r)
	if err != nil {
		return nil, err
	}

	sub.Of = sub.Command
	sub.Command = runlog.CommandPlan
	sub.PlanRun = ""
	id, err := s.plane.Submit(ctx, nil, stacks, sub)
	if err != nil {
		return nil, err
	}

	h, err := s.plane.Wait(ctx, id)
	if err != nil {
		return nil, fmt.Errorf("waiting for the plan of run %s: %w", id, err)
	}
	if h.Result != runlog.ResultSucceeded {
		return nil, whyNoPlan(h)
	}

	views, err := s.plane.PlanViews(ctx, id)
	return revertPlan{Run: id, Plan: planOf(views, h.Diagnostics...)}, err
}

func whyNoPlan(h runlog.Header) error {
	for _, d := range h.Diagnostics {
		if d.Severity == diag.Error {
			return diag.Diagnostics{d}
		}
	}
	return diag.Errorf("the revert could not be planned", "run "+h.RunID+" ended as "+string(h.Result)).WithCode("plan_failed")
}

// revert starts the revert, and returns its run. It outlasts the console.
func (s *Server) revert(ctx context.Context, r *http.Request) (any, error) {
	stacks, sub, err := s.revertOf(r)
	if err != nil {
		return nil, err
	}
	if sub.PlanRun == "" {
		return nil, clientError{http.StatusBadRequest, "a revert needs the run of its plan"}
	}

	views, err := s.plane.PlanViews(ctx, sub.PlanRun)
	if err != nil {
		return nil, fmt.Errorf("reading the plan of run %s: %w", sub.PlanRun, err)
	}

	sub.Consented = planrisk.ConsentTo(views)
	sub.Detach = true
	id, err := s.plane.Submit(ctx, nil, stacks, sub)
	return map[string]string{"run": id}, err
}
