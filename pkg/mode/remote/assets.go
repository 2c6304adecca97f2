package remote

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A deploy builds and uploads only the assets that their destinations lack. A caller can't see the destinations, so a plan run reports
// which assets are present. That is the plan before the deploy, or else a run that checks only the assets. Two kinds of deploy save that run:
//
//   - If all assets together are small, they are sent in the archive of the assembly.
//   - If the caller has deployed the same assets before, the deploy is submitted without any. The control plane refuses it before any change
//     if one is missing, and the deploy is then submitted in the ordinary way.

// smallAssets is the total size in bytes up to which sending assets takes less time than a run that looks for them.
const smallAssets = 1 << 20

// earlierPlan is a plan run that reports which assets are present.
type earlierPlan struct {
	stacks []*assembly.Stack
	runID  string
}

// omitsAssets reports whether a deploy of the stacks leaves out the assets that are present.
func omitsAssets(stacks []*assembly.Stack) bool {
	var total int64
	for _, a := range assetsOf(stacks) {
		if a.Kind == assembly.AssetImage || asset.Made(a.Asset) {
			return true
		}
		// A source that can't be read may not be needed. An empty directory can be told from an omitted one only by an archive of its own.
		files, err := asset.Files(a.Asset)
		if err != nil || len(files) == 0 {
			return true
		}
		for _, f := range files {
			info, err := os.Stat(f.Path)
			if err != nil {
				return true
			}
			if total += info.Size(); total > smallAssets {
				return true
			}
		}
	}
	return false
}

// submitDeploy submits a deploy that publishes assets.
func (p *Plane) submitDeploy(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, d draft) (runID string, err error) {
	var archive *upload.Package
	if !omitsAssets(stacks) {
		if archive, d.Images, err = p.uploadAll(ctx, asm, stacks); err != nil {
			return "", err
		}
		return p.send(ctx, d, archive)
	}
	mark := layout.DeployedAssets.Key(p.Who, p.assetsDigest(stacks))
	var present map[string]bool
	var known bool
	if earlier := p.planned.Swap(nil); earlier != nil && slices.Equal(earlier.stacks, stacks) {
		if present, known, err = p.presentIn(ctx, earlier.runID); err != nil {
			return "", err
		}
	}
	if !known {
		if archive, err = upload.GatherTemplates(ctx, asm, nil); err != nil {
			return "", err
		}
		if d.ShowPlan && !d.Detach { // The caller waits for the plan anyway, and nobody else is notified of a refusal.
			if runID, err := p.deployAgain(ctx, d, archive, mark); runID != "" || err != nil {
				return runID, err
			}
		}
		if present, err = p.findAssets(ctx, d, archive); err != nil {
			return "", err
		}
	}
	if archive, d.Images, err = p.uploadLacking(ctx, asm, stacks, present); err != nil {
		return "", err
	}
	var marking errgroup.Group
	marking.Go(func() error { return p.Uploads.Replace(ctx, mark, bytes.NewReader(nil), 0) })
	runID, err = p.send(ctx, d, archive)
	_ = marking.Wait() // without the mark, the next deploy only takes longer
	return runID, err
}

// assetsDigest identifies the assets of stacks, and the environments that they are published for.
func (p *Plane) assetsDigest(stacks []*assembly.Stack) string {
	sum := sha256.New()
	for _, s := range stacks {
		for _, a := range s.Assets {
			fmt.Fprintf(sum, "%q %q %q %q %q\n", p.Region, s.Account, s.Region, a.ID, a.Destinations)
		}
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// deployAgain submits a deploy without any asset if the mark of an earlier deploy exists. It returns no run ID if there is no mark, or if
// the control plane lacks an asset.
func (p *Plane) deployAgain(ctx context.Context, d draft, templates *upload.Package, mark string) (runID string, err error) {
	var marked bool
	var looking errgroup.Group
	looking.Go(func() (err error) {
		marked, err = p.Uploads.Has(ctx, mark)
		return err
	})
	s, err := p.stage(ctx, d, templates) // A submission has no effect until its execution is started.
	if looking.Wait() != nil || !marked || err != nil {
		return "", err
	}
	if err := p.admit(ctx, s, d.subject); err != nil {
		return s.RunID, err
	}
	// After an error or an interruption the caller still needs the ID, to follow or cancel the run.
	h, _ := p.awaitPlanned(ctx, s.RunID)
	if slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Code == codes.AssetOmitted }) {
		return "", nil
	}
	return s.RunID, nil
}

// awaitPlanned waits until a deploy has been planned, or has begun to wait.
func (p *Plane) awaitPlanned(ctx context.Context, runID string) (runlog.Header, error) {
	for began := p.Clock.Now(); ; {
		polled := p.Clock.Now()
		h, err := p.Log().Header(ctx, runID)
		if err != nil || h.Status != runlog.StatusNew || h.Waiting != nil {
			return h, err
		}
		if err := p.pause(ctx, polled, min(polled.Sub(began)/20, maxWaitPause)); err != nil {
			return h, err
		}
	}
}

// findAssets returns the IDs of the assets that a deploy need not upload. If the control plane refuses to tell, it returns none, and the
// deploy reports the reason if that concerns it too. templates is nil if the draft already names an uploaded archive.
func (p *Plane) findAssets(ctx context.Context, deploy draft, templates *upload.Package) (map[string]bool, error) {
	d := draft{Submission: deploy.Submission}
	d.Command = runlog.CommandPlan
	d.Of = runlog.CommandDeploy
	d.Options.AssetsOnly = true
	d.FindAssets = true
	d.PlanRun = ""
	d.ShowPlan = false
	d.Detach = false
	runID, err := p.send(ctx, d, templates)
	if err != nil {
		return nil, err
	}
	h, err := p.Wait(ctx, runID)
	if err != nil || h.Result != runlog.ResultSucceeded {
		return nil, err
	}
	present, _, err := p.presentIn(ctx, runID)
	return present, err
}

// presentIn reads the assets that a plan run has found. known is false if the run has no report.
func (p *Plane) presentIn(ctx context.Context, runID string) (present map[string]bool, known bool, err error) {
	r, err := p.report(ctx, runID)
	if err != nil || r == nil {
		return nil, false, err
	}
	if r.Unchecked != "" {
		p.notify("Assets are uploaded although they may be published, because the control plane could not look for them. " +
			"It needs s3:ListBucket for files, and ecr:GetAuthorizationToken and ecr:BatchGetImage for images. The error is: " + r.Unchecked)
	}
	return collections.Set(r.Present), true, nil
}

// submitPlan submits the plan of a deploy, or another command that needs the templates and publishes nothing.
func (p *Plane) submitPlan(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, d draft, sub run.Submission) (string, error) {
	templates, err := upload.GatherTemplates(ctx, asm, nil)
	if err != nil {
		return "", err
	}
	d.FindAssets = sub.Command == runlog.CommandPlan && !sub.ReadOnly && !sub.Options.SkipAssets && omitsAssets(stacks)
	runID, err := p.send(ctx, d, templates)
	if err == nil && d.FindAssets {
		p.planned.Store(&earlierPlan{stacks: slices.Clone(stacks), runID: runID})
	}
	return runID, err
}
