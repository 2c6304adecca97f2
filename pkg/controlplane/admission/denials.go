package admission

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file has the audit records of refused requests that deploy nothing themselves: decisions, cancellations and rollouts.

// IsDenial reports whether a rule or a freeze of the admission policy has caused an error.
func IsDenial(err error) bool {
	return codes.InError(err, codes.NotAdmitted) || codes.InError(err, codes.Frozen)
}

// recorded adds the caller's audit record to the denial of a request about another run. It returns any other error as it is.
func (a *uploadAdmission) recorded(ctx context.Context, sub Submission, err error) error {
	if !IsDenial(err) {
		return err
	}

	of, _ := a.admitter.requestOf(ctx, sub, nil) // Without the run's request, the record lacks only the stacks.
	return &run.Denial{Audit: Sender{*a}.Audit(sub.Caller, run.Submission{}, audit.Stacks(of.Audit)), Err: err}
}

// Sender is a caller whose upload has been found. It need not have a rule.
type Sender struct{ a uploadAdmission }

// ReadSender decodes a message about a rollout, which proves its sender. It reports a refusal as diag.Diagnostics.
func (d *Desk) ReadSender(ctx context.Context, key string, into any) (Sender, error) {
	p, ok := parseUploadKey(key)
	if !ok || p.who.Principal == "" || !strings.HasPrefix(key, layout.RolloutMessage.Prefix(p.who.Principal)) {
		return Sender{}, rejection("invalid_submission", "the upload is not a valid rollout message", "", "")
	}
	policy, err := ReadPolicy(ctx, d.Engine.Objects)
	if err != nil {
		return Sender{}, err
	}

	s := Sender{uploadAdmission{admitter: d, policy: policy, ref: execution.UploadRef{Key: key}, uploadKey: p}}
	return s, asRejection(s.a.document(ctx, into))
}

// Caller returns the text that names the sender in logs. name is the name that the sender claims.
func (s Sender) Caller(name string) string { return s.a.caller(name) }

// Audit returns the record of the sender's request. It leaves out the stacks whose names are not valid.
func (s Sender) Audit(name string, sub run.Submission, stacks []addrs.StackRef) *runlog.Audit {
	s.a.startAudit(name, sub)
	for _, stack := range stacks {
		if whyInvalid(stack) == "" && len(s.a.audit.Stacks) < audit.MaxStacks {
			s.a.audit.Stacks = append(s.a.audit.Stacks, runlog.AuditedStack{StackRef: stack})
		}
	}
	return s.a.audit
}
