package rollouthost

import (
	"context"
	"errors"
	"os"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/alarms"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Site implements durable.Site for a control plane. It lets a rollout do only what the current admission policy allows the caller or the inbox
// that has started it to do.
type Site struct {
	Admission *admission.Desk
	Accounts  durable.Accounts
}

var _ durable.Site = Site{}

func (s Site) grant(ctx context.Context, o *spec.Order) (*admission.Grant, error) {
	return s.Admission.GrantOf(ctx, o.Origin.Upload, o.Origin.Inbox)
}

// MayWork implements durable.Site.
func (s Site) MayWork(ctx context.Context, o *spec.Order, w durable.Work) error {
	grant, err := s.grant(ctx, o)
	if err != nil {
		return err
	}
	return mayWork(grant, w)
}

func mayWork(grant *admission.Grant, w durable.Work) error {
	for _, t := range w.Targets {
		if err := grant.Stack(admission.Ask{Command: w.Command, Of: w.Of, Stack: t.Place, Options: w.Options, Role: t.Role}); err != nil {
			return err
		}
	}
	return nil
}

// LossApprover implements durable.Site.
func (s Site) LossApprover(ctx context.Context, o *spec.Order, w durable.Work, stacks []addrs.StackRef) (durable.Approver, error) {
	grant, err := s.grant(ctx, o)
	if err != nil {
		return durable.Nobody, err
	}

	lacksApproval := func(stack addrs.StackRef) bool {
		ask := admission.Ask{Command: w.Command, Stack: stack, Options: w.Options, Role: w.Targets[0].Role}
		if !slices.ContainsFunc(w.Targets, func(t spec.Target) bool { return t.Place == stack }) {
			ask.Command = runlog.CommandDestroy // The deploy prunes the stack.
			ask.Pruned = true
		}
		return !grant.HasApproval(ask)
	}
	switch {
	case !slices.ContainsFunc(stacks, lacksApproval):
		return durable.RuleApprover, nil
	case slices.ContainsFunc(o.Targets(), func(t spec.Target) bool { return !grant.HasApprover(t.Place) }):
		return durable.Nobody, nil // A decision needs the permission for all stacks of the rollout.
	}
	return durable.RolloutApprover, nil
}

// Request implements durable.Site. The conversion of a version uses the copy of the assembly that Keep stored, because the upload may have expired.
func (s Site) Request(ctx context.Context, o *spec.Order, w durable.Work, runID string) (request.Request, error) {
	req, err := s.request(ctx, o, w, runID)
	if req.Audit != nil {
		req.Audit.Uploader = o.Origin.Uploader()
	}
	return req, err
}

func (s Site) request(ctx context.Context, o *spec.Order, w durable.Work, runID string) (request.Request, error) {
	grant, err := s.grant(ctx, o)
	if err != nil {
		return request.Request{}, err
	}
	account, region := w.Home()
	name, _ := spec.SplitCaller(o.Caller)
	sub := admission.Submission{
		RunID: runID, Assembly: o.Origin.Assembly, Images: o.Origin.Images, Region: region, Role: w.Targets[0].Role,
		Caller: name, Commit: w.Commit,
	}
	for _, t := range w.Targets {
		sub.Stacks = append(sub.Stacks, admission.Stack{
			ID: t.Stack.ID, Name: t.Stack.Name, DisplayName: t.Stack.Path, Account: t.Place.Account, Region: t.Place.Region,
			TerminationProtection: t.Stack.TerminationProtection,
		})
	}
	if w.Returning {
		return grant.RequestFrom(ctx, nil, sub, w.Submission, account)
	}
	if !w.Converting {
		return grant.WithUploadsOf(o.Origin.FirstUpload).Request(ctx, sub, w.Submission, account)
	}
	dir, err := os.MkdirTemp("", "slipway-version-")
	if err != nil {
		return request.Request{}, err
	}
	defer os.RemoveAll(dir)
	if _, err := versions.StoreOf(s.Admission.Engine).Extract(ctx, w.Version, dir, false); err != nil {
		return request.Request{}, err
	}
	asm, err := assembly.Read(dir)
	if err != nil {
		return request.Request{}, diag.From(err)
	}
	asm.Missing = nil // The version has been deployed, so a return to it is not refused.
	return grant.RequestFrom(ctx, asm, sub, w.Submission, account)
}

// Keep implements durable.Site. It stores a copy of the manifests and templates from the uploaded assembly. Assets are not copied, so
// retrying the rollout still requires the original upload.
func (s Site) Keep(ctx context.Context, o *spec.Order) error {
	grant, err := s.grant(ctx, o)
	if err != nil {
		return err
	}
	err = grant.WithUploadsOf(o.Origin.FirstUpload).Assembly(ctx, o.Origin.Assembly, func(asm *assembly.Assembly) error {
		if o.Retry == nil {
			if err := asm.CheckContext(); err != nil {
				return err
			}
			return versions.StoreOf(s.Admission.Engine).PutAssembly(ctx, o.ID, asm, nil)
		}
		_, err := versions.StoreOf(s.Admission.Engine).Manifest(ctx, o.Version())
		return err
	})
	if _, refused := errors.AsType[diag.Diagnostics](err); o.Retry != nil && (refused || errors.Is(err, versions.ErrAbsent)) {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "assembly_unavailable", Summary: "the assembly of rollout " + o.Version() + " is not available",
			Detail: "the rollout ended more than a week ago, its upload has expired, or it ran with --direct", Next: "Start a new rollout.",
		}}
	}
	return err
}

// Alarms implements durable.Site. Permission to plan a stack includes permission to read the alarms in the stack's account and region. The
// alarms are read with the role that a plan would use.
func (s Site) Alarms(ctx context.Context, o *spec.Order, at spec.Target) (spec.AlarmReader, error) {
	grant, err := s.grant(ctx, o)
	if err != nil {
		return nil, err
	}
	role, err := grant.Role(admission.Ask{Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Stack: at.Place, Role: at.Role})
	if err != nil {
		return nil, err
	}
	return alarms.Reader(s.Accounts, acting.Acting{Role: role, RunID: o.ID, Stack: at.Place}), nil
}

// MayReach implements durable.Site.
func (s Site) MayReach(ctx context.Context, o *spec.Order, origin string) error {
	grant, err := s.grant(ctx, o)
	if err != nil {
		return err
	}
	return grant.Origin(origin)
}

// MayTest implements durable.Site.
func (s Site) MayTest(ctx context.Context, o *spec.Order, isProbe bool) error {
	grant, err := s.grant(ctx, o)
	if err != nil {
		return err
	}

	if isProbe {
		return grant.AnyOrigin()
	}

	return grant.AnyFunction()
}

// Function implements durable.Site.
func (s Site) Function(ctx context.Context, o *spec.Order, f spec.Function) (durable.Function, error) {
	if f.Program != "" {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "unsupported_in_mode", Summary: "a control plane does not run its callers' programs",
			Next: "Name the ARN of a Lambda function, or add --direct.",
		}}
	}
	function, err := durable.ParseFunctionARN(f.ARN)
	if err != nil {
		return nil, err
	}
	grant, err := s.grant(ctx, o)
	if err != nil {
		return nil, err
	}
	role, err := grant.Function(f.ARN, function.AccountID, o.RoleIn(function.AccountID))
	if err != nil {
		return nil, err
	}
	return s.Accounts.Lambda(function, role, o.ID), nil
}

// Release implements durable.Site. There is nothing to free after a rollout, because the uploaded cloud assembly expires by itself.
func (Site) Release(string) error { return nil }
