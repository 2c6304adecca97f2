package remote

import (
	"bytes"
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/internal/aws/descriptor"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/eventlog"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/review"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/versions"
	"github.com/slipway-cdk/slipway/pkg/admission"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/plane"
	"github.com/slipway-cdk/slipway/pkg/run"
)

// rollouts is the client for rollouts. It only sends messages, because the control plane executes the rollouts.
type rollouts struct{ plane *Plane }

var _ plane.Rollouts = rollouts{}

// Begin implements plane.Rollouts.
func (r rollouts) Begin(ctx context.Context, o *spec.Order, secrets spec.Secrets, asm *assembly.Assembly) (err error) {
	p := r.plane
	o.Origin = spec.Origin{Account: p.Account, Region: p.Region, Commit: o.Origin.Commit, Subject: o.Origin.Subject}
	if p.Protocol < descriptor.RolloutSettings {
		if len(o.Settings) > 0 && p.notice != nil {
			p.notice("This control plane does not apply the settings of cdk.json to rollouts. `slipway bootstrap` upgrades it.")
		}
		o.Origin.Subject = ""
		o.Settings = nil
	}
	if p.Protocol == 0 {
		o.Origin.Commit = ""
	}
	if asm != nil {
		stacks := spec.Among(asm, o.Targets()...)
		// This call only checks the assembly. It fails if the assembly contains secret parameter values in plaintext.
		if err := p.parameters(ctx, &admission.Submission{}, stacks, run.Submission{}); err != nil {
			return err
		}
		if o.Origin.Images, err = p.images(ctx, stacks); err != nil {
			return err
		}
		archive, err := p.pack(ctx, asm, stacks)
		if err != nil {
			return err
		}
		if err := p.upload(ctx, archive); err != nil {
			return err
		}
		o.Origin.Assembly = archive.Digest
	}
	return r.send(ctx, spec.Message{Rollout: o.ID, Caller: o.Caller, Order: o}, secrets)
}

// Decide implements plane.Rollouts.
func (r rollouts) Decide(ctx context.Context, id string, d spec.Decision) error {
	return r.send(ctx, spec.Message{Rollout: id, Caller: d.Name, Decision: &d}, spec.Secrets{})
}

// Cancel implements plane.Rollouts.
func (r rollouts) Cancel(ctx context.Context, id, by string) error {
	return r.send(ctx, spec.Message{Rollout: id, Caller: by, Cancel: true}, spec.Secrets{})
}

// Attend implements plane.Rollouts.
func (rollouts) Attend(context.Context, string) (bool, error) { return false, nil }

// Detach implements plane.Rollouts.
func (rollouts) Detach(context.Context, string) error { return nil }

// Plans implements plane.RolloutQueries.
func (r rollouts) Plans(ctx context.Context, id string) (request review.Request, err error) {
	err = r.query(ctx, spec.Message{Rollout: id, Query: spec.QueryPlans}, &request)
	return request, err
}

// Versions implements plane.RolloutQueries.
func (r rollouts) Versions(ctx context.Context) (list []versions.Deployed, err error) {
	err = r.query(ctx, spec.Message{Query: spec.QueryVersions}, &list)
	return list, err
}

// query sends the control plane a message that asks about rollouts. It reads the response from the S3 object that the control plane writes
// for the caller, and decodes it.
func (r rollouts) query(ctx context.Context, m spec.Message, into any) error {
	id := run.NewRunID(r.plane.Clock.Now())
	if err := r.sendAs(ctx, id, m, spec.Secrets{}); err != nil {
		return err
	}
	report, err := r.plane.taskReport(ctx, id)
	if err == nil {
		err = format.Unmarshal(report.Body, into)
	}
	if err != nil {
		return fmt.Errorf("reading the control plane's response to message %s: %w", id, err)
	}
	return nil
}

func (r rollouts) send(ctx context.Context, m spec.Message, secrets spec.Secrets) error {
	return r.sendAs(ctx, run.NewRunID(r.plane.Clock.Now()), m, secrets)
}

// sendAs uploads a message under the given ID, and starts the execution that checks and accepts it. It then waits until the run log shows
// that the control plane has received the message.
func (r rollouts) sendAs(ctx context.Context, id string, m spec.Message, secrets spec.Secrets) (err error) {
	p := r.plane
	key := admission.RolloutKey(p.Who, id)
	m.Version = spec.Documents.Newest
	if m.Sealed, err = secrets.Seal(ctx, p.Sealer, key); err != nil {
		return err
	}
	body, err := format.Marshal(m)
	if err != nil {
		return fmt.Errorf("encoding the message about rollout %s: %w", m.Rollout, err)
	}
	if err := p.Uploads.Put(ctx, key, bytes.NewReader(body), int64(len(body))); err != nil {
		return err
	}
	input, _ := format.Marshal(map[string]string{"upload": key}) // encoding strings can't fail
	late := diag.Diagnostics{{
		Severity: diag.Error, Summary: "the control plane has not responded", Detail: "its execution is message-" + id,
		Next: "Run `slipway doctor`. The request may still succeed: `slipway runs show " + m.Rollout + "` shows whether it has.",
	}}
	if m.Query != "" {
		late[0].Next = "Run `slipway doctor`."
	}
	var receipt *eventlog.Receipt
	err = p.start(ctx, p.StartRollout, "message-"+id, input, late, func(ctx context.Context) (_ bool, err error) {
		receipt, err = (eventlog.Log{Store: p.Runs}).Receipt(ctx, key)
		return receipt != nil, err
	})
	if err != nil {
		return err
	}
	return receipt.Refusal.Err()
}
