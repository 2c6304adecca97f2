// Package rollouthost runs rollouts in a control plane. admitter.go checks and executes the requests that callers upload. site.go checks
// everything that a rollout does against the admission policy, which says who may deploy which stacks. inbox.go starts the rollout of an
// upload to an inbox. function.go connects package durable to AWS.
package rollouthost

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// maxSkew is how far a caller's clock may be ahead. S3 has the same limit. Without the limit, a rollout dated in the future would keep
// appearing as the latest, and could receive approvals that users meant for a newer rollout.
const maxSkew = 15 * time.Minute

// Admitter is the rollout engine of a control plane. In addition to running rollouts, it checks and executes the requests that callers
// upload to S3 (the Lambda function's "admit" action).
type Admitter struct {
	Engine    *durable.Engine
	Admission *admission.Desk
	// Records lets the board skip the records that an earlier invocation has read. It may be nil.
	Records *deployed.Cache
}

// Do performs the action that the payload specifies. It skips an uploaded message that was already handled, which it recognizes by the
// stored response (the receipt).
func (d Admitter) Do(ctx context.Context, in durable.Input) (any, error) {
	if in.Action == controlplane.ActionStartRollout {
		return d.Start(ctx, in.RunID)
	}
	if in.Action != "admit" {
		return d.Engine.Do(ctx, in)
	}
	log := eventlog.Log{Store: d.Engine.Runs.Log}
	if given, err := log.Receipt(ctx, in.Upload); err != nil || given != nil {
		return struct{}{}, err
	}
	var receipt eventlog.Receipt
	if err := d.admit(ctx, in.Upload); err != nil && !errors.As(err, &receipt.Refusal) {
		return nil, err
	}

	var next recording
	if receipt.Refusal != nil {
		var err error
		if next, err = d.recordRefusal(ctx, in.Upload, receipt.Refusal); err != nil {
			return nil, err
		}
	}
	return next, log.PutReceipt(ctx, in.Upload, receipt)
}

func (d Admitter) admit(ctx context.Context, key string) error {
	grant, err := d.Admission.GrantOrApprover(ctx, key)
	if err != nil {
		return err
	}

	var m spec.Message
	err = grant.Read(ctx, &m)
	if m.Query != spec.QueryBoard {
		err = cmp.Or(grant.CheckHasRule(), err)
	}

	switch {
	case err != nil:
	case m.Version != spec.Documents.Newest:
		err = unreadable(fmt.Sprintf("its version is %d, and this control plane reads version %d", m.Version, spec.Documents.Newest))
	case !spec.ValidID(m.Rollout) && m.Query != spec.QueryVersions && m.Query != spec.QueryLatest && m.Query != spec.QueryBoard:
		err = unreadable("it names no rollout")
	case m.Query != "":
		return d.respond(ctx, grant, key, m)
	case m.Order != nil:
		err = d.begin(ctx, grant, key, m)
	case m.Decision != nil:
		if err = d.authorize(ctx, grant, m.Rollout, admission.Ask{Command: admission.CommandApprove}); err == nil {
			m.Decision.Name = grant.Caller(m.Caller)
			m.Decision.ID = grant.Principal()
			m.Decision.PrincipalARN = grant.PrincipalARN()
			err = d.Engine.Decide(ctx, m.Rollout, *m.Decision)
		}
	case m.Cancel:
		if err = d.authorize(ctx, grant, m.Rollout, admission.Ask{Command: runlog.CommandCancel, Of: runlog.CommandDeploy}); err == nil {
			err = d.Engine.Cancel(ctx, m.Rollout, grant.Caller(m.Caller))
		}
	default:
		err = unreadable("it contains no request")
	}
	if err != nil {
		return err
	}
	return d.Engine.Reconcile(ctx, m.Rollout)
}

// respond executes a caller's query about rollouts, and stores the response where the caller can read it. Plans contain property
// values, so a stack's plan is included only if the caller may plan or approve that stack.
func (d Admitter) respond(ctx context.Context, grant *admission.Grant, key string, m spec.Message) (err error) {
	var response any
	switch m.Query {
	case spec.QueryVersions:
		response, err = d.Engine.Versions(ctx, grant.Covers)
	case spec.QueryBoard:
		response, err = d.board(ctx, grant)
	case spec.QueryLatest:
		response, err = d.Engine.Latest(ctx, grant.Covers)
	case spec.QueryPlans:
		response, err = d.review(ctx, grant, m.Rollout)
	default:
		err = unreadable("its query is not known")
	}
	if err != nil {
		return err
	}
	body, err := format.Marshal(response)
	if err != nil {
		return err
	}

	req := request.Request{RunID: strings.TrimSuffix(path.Base(key), ".json"), Admitted: request.Admitted{From: key}}
	return d.Admission.Reports.Finished(ctx, req, request.TaskReport{Body: body})
}

// review returns a rollout's open approval request, as a caller may see and decide it.
func (d Admitter) review(ctx context.Context, grant *admission.Grant, id string) (spec.Review, error) {
	review, err := d.Engine.Plans(ctx, id, func(stack addrs.StackRef) bool {
		return grant.Stack(admission.Ask{Command: admission.CommandApprove, Stack: stack}) == nil ||
			grant.Stack(admission.Ask{Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Stack: stack}) == nil
	})
	if err != nil || review.Reply == "" {
		return review, err
	}

	err = d.authorize(ctx, grant, id, admission.Ask{Command: admission.CommandApprove})
	denied, isDenial := errors.AsType[diag.Diagnostics](err)
	if !isDenial {
		return review, err
	}

	// A reason that binds every approver comes first, so that the caller does not ask one in vain.
	review.Actions.CannotApprove = cmp.Or(review.Actions.CannotApprove, &denied[0])
	review.Actions.CannotReject = cmp.Or(review.Actions.CannotReject, &denied[0])
	return review, nil
}

func unreadable(why string) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "invalid_submission", Summary: "the message can't be read", Detail: why,
		Next: "Use the release of Slipway that the control plane has.",
	}}
}

func (d Admitter) begin(ctx context.Context, grant *admission.Grant, key string, m spec.Message) error {
	secrets, err := spec.Unseal(ctx, d.Engine.Runs.Vault.Sealer, m.Sealed, key)
	if errors.Is(err, secret.ErrSealed) {
		return unreadable("its secrets were sealed with another key, or for another message")
	}
	if err != nil {
		return err
	}
	o := m.Order
	if o.CreatedAt.After(d.Engine.Runs.Clock.Now().Add(maxSkew)) {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_submission", Summary: "the rollout is dated in the future", Next: "Set the clock of this machine.",
		}}
	}
	o.ID = m.Rollout
	o.Caller = grant.Caller(m.Caller)
	o.Origin = spec.Origin{
		Account: d.Admission.Account, Region: cmp.Or(o.Origin.Region, d.Admission.Region), Upload: key, Assembly: o.Origin.Assembly, Images: o.Origin.Images,
		Commit: o.Origin.Commit, Subject: o.Origin.Subject, Message: o.Origin.Message, SourceURL: o.Origin.SourceURL, CallerARN: grant.PrincipalARN(),
	}
	return d.Engine.BeginAmong(ctx, o, secrets, grant.Covers)
}

// authorize checks that the admission policy allows the request for every stack of a rollout. If the rollout has no stacks, the caller
// needs a rule that covers all stack names ("*"). Callers may always cancel their own rollouts.
func (d Admitter) authorize(ctx context.Context, grant *admission.Grant, id string, ask admission.Ask) error {
	o, err := d.Engine.Order(ctx, id)
	if err != nil || ask.Command == runlog.CommandCancel && grant.Sent(o.Origin.Upload) {
		return err
	}
	targets := o.Targets()
	if len(targets) == 0 {
		targets = []spec.Target{{Place: addrs.StackRef{Name: "*", Account: o.Origin.Account, Region: o.Origin.Region}}}
	}
	for _, t := range targets {
		ask.Stack = t.Place
		if err := grant.Stack(ask); err != nil {
			return err
		}
	}
	return nil
}
