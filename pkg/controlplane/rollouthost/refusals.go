package rollouthost

import (
	"cmp"
	"context"
	"errors"
	"path"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/submit"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The rollout function may not write audit records. For a refused message it submits a run that has already failed, as a rollout does for
// a refused step. The state machine starts that run, and the planner closes and records it. If the start is lost, the janitor does that.

// maxRefusalText limits the characters of each text that a record has of a refusal.
const maxRefusalText = 2000

// recording is the response to the action "admit". It names the run that records a refusal, if there is one.
type recording struct {
	RunID     string `json:"runId,omitempty"`
	Execution string `json:"execution,omitempty"`
}

// recordRefusal submits the run for a refused rollout, or for a denied decision or cancellation. A message that can't be read has no
// record, because nothing then proves its sender. It is idempotent.
func (d Admitter) recordRefusal(ctx context.Context, key string, refusal diag.Diagnostics) (recording, error) {
	var m spec.Message
	sender, err := d.Admission.ReadSender(ctx, key, &m)
	if err != nil {
		return recording{}, unlessRefusal(err)
	}

	req := submit.Desk{Engine: d.Engine.Runs}.WithoutStacks(run.Submission{Caller: sender.Caller(m.Caller)})
	switch {
	case m.Query != "":
		return recording{}, nil
	case m.Order != nil:
		req.Command = commandOf(m.Order)
		req.Audit = d.auditOfOrder(sender, m)
	case !admission.IsDenial(refusal) || !spec.ValidID(m.Rollout):
		return recording{}, nil
	default:
		req.Command = runlog.CommandCancel
		if m.Decision != nil {
			req.Command = tasks.Approve
		}
		if req.Audit, err = d.auditOfDenial(ctx, sender, m); err != nil {
			return recording{}, err
		}
	}

	why := diag.Diagnostic{Severity: diag.Error, Code: refusal[0].Code, Summary: forRecord(refusal[0].Summary), Detail: forRecord(refusal[0].Detail)}
	return d.submitRefused(ctx, strings.TrimSuffix(path.Base(key), ".json"), req, why)
}

// submitRefused gives the run the ID of its message, so that a repeated invocation finds it. The sender has chosen that ID. It gets a new
// one if the ID is not valid or belongs to another run.
func (d Admitter) submitRefused(ctx context.Context, id string, req request.Request, why diag.Diagnostic) (recording, error) {
	for _, req.RunID = range []string{id, run.NewRunID(req.CreatedAt)} {
		if !run.ValidRunID(req.RunID) {
			continue
		}
		h, err := d.Engine.Runs.SubmitRefused(ctx, req, why)
		if err != nil {
			return recording{}, err
		}

		sameRequest := h.Owner == state.Owner(req.Caller, req.RunID) && h.Command == req.Command
		if sameRequest && h.Failure != nil && h.Failure.Summary == why.Summary {
			return recording{RunID: h.RunID, Execution: h.Execution}, nil
		}
	}
	return recording{}, errors.New("recording a refusal: another run has taken its ID")
}

func commandOf(o *spec.Order) runlog.Command {
	switch {
	case o.Retry != nil:
		return audit.RolloutRetry
	case o.Revert != nil:
		return audit.RolloutRevert
	}
	return audit.Rollout
}

// auditOfOrder names no rollout, because the rollout does not exist. The order of a retry or a revert has no stacks yet.
func (d Admitter) auditOfOrder(sender admission.Sender, m spec.Message) *runlog.Audit {
	claimed := m.Order.Origin
	sub := run.Submission{Commit: claimed.Commit, Subject: claimed.Subject, Message: claimed.Message, SourceURL: claimed.SourceURL}
	if commandOf(m.Order) != audit.Rollout {
		return sender.Audit(m.Caller, sub, nil)
	}

	o := *m.Order
	o.Start = spec.Start{}
	o.Origin = spec.Origin{Account: d.Admission.Account, Region: cmp.Or(claimed.Region, d.Admission.Region)}
	return sender.Audit(m.Caller, sub, stacksOf(&o))
}

func (d Admitter) auditOfDenial(ctx context.Context, sender admission.Sender, m spec.Message) (*runlog.Audit, error) {
	o, err := d.Engine.Order(ctx, m.Rollout)
	if err != nil {
		return sender.Audit(m.Caller, run.Submission{}, nil), unlessRefusal(err)
	}

	record := sender.Audit(m.Caller, run.Submission{}, stacksOf(o))
	record.Rollout = o.ID
	return record, nil
}

func stacksOf(o *spec.Order) []addrs.StackRef {
	return collections.Map(o.Targets(), func(t spec.Target) addrs.StackRef { return t.Place })
}

func forRecord(text string) string { return texts.Fit(state.Printable(text), maxRefusalText) }

// unlessRefusal returns nil for a refusal, and any other error as it is.
func unlessRefusal(err error) error {
	if _, refused := errors.AsType[diag.Diagnostics](err); refused {
		return nil
	}
	return err
}
