package remote

import (
	"bytes"
	"context"
	"fmt"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// environmentsAtOnce is the number of environments in which a new rollout's assets are looked for concurrently.
const environmentsAtOnce = 8

// rollouts is the client for rollouts. It only sends messages, because the control plane executes the rollouts.
type rollouts struct{ plane *Plane }

var _ plane.Rollouts = rollouts{}

// Begin implements plane.Rollouts.
func (r rollouts) Begin(ctx context.Context, o *spec.Order, secrets spec.Secrets, asm *assembly.Assembly) (err error) {
	p := r.plane
	o.Origin = spec.Origin{
		Account: p.Account, Region: p.Region,
		Commit: o.Origin.Commit, Subject: o.Origin.Subject, Message: o.Origin.Message, SourceURL: o.Origin.SourceURL,
	}
	if asm != nil {
		stacks := spec.Among(asm, o.Targets()...)
		// This call only checks the assembly. It fails if the assembly contains secret parameter values in plaintext.
		if err := p.parameters(&draft{}, stacks, run.Submission{}); err != nil {
			return err
		}
		var archive *upload.Package
		if archive, o.Origin.Images, err = r.uploadAssets(ctx, o, asm, stacks); err != nil {
			return err
		}
		if err := p.upload(ctx, archive); err != nil {
			return err
		}
		o.Origin.Assembly = archive.Digest
	}
	return r.send(ctx, spec.Message{Rollout: o.ID, Caller: o.Caller, Order: o}, secrets)
}

// uploadAssets uploads the assets that any environment of a rollout lacks. Its results are those of Plane.uploadAll.
func (r rollouts) uploadAssets(ctx context.Context, o *spec.Order, asm *assembly.Assembly, stacks []*assembly.Stack) (*upload.Package, map[string]string, error) {
	p := r.plane
	if !omitsAssets(stacks) {
		return p.uploadAll(ctx, asm, stacks)
	}
	templates, err := upload.GatherTemplates(ctx, asm, nil)
	if err == nil {
		err = p.upload(ctx, templates) // once, before the concurrent runs need it
	}
	if err != nil {
		return nil, nil, err
	}
	type environment struct{ account, region, role string }
	targets := map[environment][]spec.Target{}
	for _, t := range o.Targets() {
		at := environment{t.Place.Account, t.Place.Region, t.Role}
		targets[at] = append(targets[at], t)
	}
	var mu sync.Mutex
	everywhere := map[string]bool{} // whether each environment so far has the asset
	group, finding := errgroup.WithContext(ctx)
	group.SetLimit(environmentsAtOnce)
	for at, here := range targets {
		stacks := spec.Among(asm, here...)
		assets := assetsOf(stacks)
		if len(assets) == 0 {
			continue
		}
		group.Go(func() error {
			d, err := p.draft(stacks, run.Submission{Command: runlog.CommandDeploy, Caller: o.Caller})
			if err != nil {
				return err
			}
			d.Account = at.account
			d.Region = at.region
			d.Role = at.role
			d.Assembly = templates.Digest
			found, err := p.findAssets(finding, d, nil)
			mu.Lock()
			defer mu.Unlock()
			for _, a := range assets {
				if soFar, seen := everywhere[a.ID]; soFar || !seen {
					everywhere[a.ID] = found[a.ID]
				}
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, nil, err
	}
	return p.uploadLacking(ctx, asm, stacks, everywhere)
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
func (r rollouts) Plans(ctx context.Context, id string) (request spec.Review, err error) {
	err = r.query(ctx, spec.Message{Rollout: id, Query: spec.QueryPlans}, &request)
	return request, err
}

// Versions implements plane.RolloutQueries.
func (r rollouts) Versions(ctx context.Context) (list []versions.Deployed, err error) {
	err = r.query(ctx, spec.Message{Query: spec.QueryVersions}, &list)
	return list, err
}

// Board implements plane.RolloutQueries.
func (r rollouts) Board(ctx context.Context) (b board.Board, err error) {
	err = r.query(ctx, spec.Message{Query: spec.QueryBoard}, &b)
	return b, err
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
		Severity: diag.Error, Code: codes.Unresponsive, Summary: "the control plane has not responded", Detail: "its execution is message-" + id,
	}}.WithNext("Ask an administrator to run ", diag.Slipway("doctor"), ". The request may still succeed: ",
		diag.Slipway("runs show", m.Rollout), " shows whether it has.")
	if m.Query != "" {
		late[0] = late[0].WithNext("Ask an administrator to run ", diag.Slipway("doctor"), ".")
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
