package admission

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/accounts/inspection"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/report/stacklist"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var _ run.Queries = (*Desk)(nil)

// Handles implements run.Queries.
func (*Desk) Handles(command runlog.Command) bool {
	return slices.Contains([]runlog.Command{tasks.Approve, tasks.StateList, tasks.StackView, tasks.Audit, tasks.Freeze, tasks.Doctor}, command)
}

// Answer implements run.Queries. It handles a command that deploys nothing, such as listing stacks or approving a run. It writes the
// response to S3 for the caller, in the Task field of a Report.
func (d *Desk) Answer(ctx context.Context, runID string, command runlog.Command, ref execution.UploadRef) (done run.Answered, err error) {
	a, sub, err := d.query(ctx, runID, command, ref)
	if err != nil {
		return done, err
	}
	var response any
	switch command {
	case tasks.Approve:
		response, err = a.review(ctx, sub)
		err = a.recorded(ctx, sub, err)
		if sub.Decision != nil && sub.Decision.Verdict != "" {
			done.Changed = sub.Run
		}
	case tasks.Freeze:
		response, err = a.freeze(ctx, sub)
		done.Audit = a.audit
	case tasks.Doctor:
		response, err = a.inspectRoles(ctx, *cmp.Or(sub.Inspect, &inspection.Query{}))
	case tasks.StateList:
		response, err = a.listStacks(ctx)
	case tasks.StackView:
		response, err = a.viewStacks(ctx, *cmp.Or(sub.View, &stackview.Query{}))
	default:
		response, err = audit.Search(ctx, d.Engine.Objects, *cmp.Or(sub.Search, &audit.Filter{}), d.Engine.Clock.Now())
	}
	if err != nil {
		return done, err
	}
	body, err := format.Marshal(response)
	if err != nil {
		return done, fmt.Errorf("encoding the response of run %s: %w", runID, err)
	}
	return done, d.Reports.Finished(ctx, request.Request{RunID: runID, Admitted: request.Admitted{From: ref.Key}}, request.TaskReport{Body: body})
}

// query reads the admission policy and the caller's uploaded request. It serves the commands that deploy nothing, such as cancel.
func (d *Desk) query(ctx context.Context, runID string, command runlog.Command, ref execution.UploadRef) (*uploadAdmission, Submission, error) {
	p, ok := parseUploadKey(ref.Key)
	if !ok || p.who.Principal == "" {
		return nil, Submission{}, rejection(codes.NotAdmitted, "the upload can't "+string(command)+" a run", "it is not under a caller's prefix", "")
	}
	read := readPolicyInForce
	if command == runlog.CommandCancel { // No freeze binds it, so damaged freezes must not either.
		read = ReadPolicy
	}
	policy, err := read(ctx, d.Engine.Objects)
	if err != nil {
		return nil, Submission{}, err
	}
	a := &uploadAdmission{admitter: d, policy: policy, ref: ref, uploadKey: p, runID: runID, command: command}
	sub, err := a.read(ctx)
	return a, sub, asRejection(err)
}

// requestOf returns the stored request of the earlier run whose ID is sub.Run, such as a deploy to cancel or approve. If that run does not
// exist, it returns the error passed as unknown.
func (d *Desk) requestOf(ctx context.Context, sub Submission, unknown error) (request.Request, error) {
	if !run.ValidRunID(sub.Run) {
		return request.Request{}, unknown
	}
	req, err := d.Engine.Request(ctx, sub.Run)
	if errors.Is(err, objectstore.ErrNotFound) {
		return req, unknown
	}
	return req, err
}

// Cancellation implements run.Admission.
func (d *Desk) Cancellation(ctx context.Context, runID string, ref execution.UploadRef) (target, by string, err error) {
	a, sub, err := d.query(ctx, runID, runlog.CommandCancel, ref)
	if err != nil {
		return "", "", err
	}
	unknown := rejection(codes.NotAdmitted, "there is no run "+clip(sub.Run)+" that you may cancel", "the run does not exist, or your rules do not allow it",
		diag.Slipway("runs list"), " shows the runs.")
	of, err := d.requestOf(ctx, sub, unknown)
	if err != nil {
		return "", "", err
	}
	stacks := collections.Map(of.Stacks, func(s request.Stack) addrs.StackRef { return s.StackRef })
	if of.Audit.HasFlow() {
		stacks = a.stacksOfInbox(of.From)
	}
	for _, stack := range stacks {
		ask := Ask{Who: a.uploadKey.who, Command: runlog.CommandCancel, Of: of.Command, Stack: stack, Own: d.Account}
		ask.Options.Revert = of.Options.Revert
		if _, no := a.policy.Decide(ask); no != nil {
			return "", "", a.recorded(ctx, sub, unknown)
		}
	}
	return sub.Run, a.caller(sub.Caller), nil
}

// listStacks describes the deployed stacks that the caller may see, meaning that a rule of the admission policy matches both the caller and
// the stack. The entries contain only names and counts, and no property or output values.
func (a *uploadAdmission) listStacks(ctx context.Context) (list stacklist.List, err error) {
	states := stackstate.New(a.admitter.Engine.States, a.admitter.Engine.Log)
	all, err := states.List(ctx)
	if err != nil {
		return list, err
	}
	visible := slices.DeleteFunc(all, func(at addrs.StateAddress) bool {
		outermost := at.Named(state.OutermostStack(at.Name)).StackRef
		return !a.policy.covers(Ask{Who: a.uploadKey.who, Stack: outermost, Own: a.admitter.Account})
	})
	list.Complete = len(visible) == len(all)
	list.Stacks, err = stacklist.Describe(ctx, states, a.admitter.Engine.Log, visible)
	return list, err
}
