package remote_test

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// largePage is the size of an asset that is not sent without a reason.
const largePage = 1<<20 + 1

var (
	planOfDeploy = run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}
	plainDeploy  = run.Submission{Command: runlog.CommandDeploy}
	deployYes    = run.Submission{Command: runlog.CommandDeploy, ShowPlan: true}
)

// largeApp is webApp with a page that does not compress, and with the given word in its template.
func largeApp(word string) map[string]string {
	noise := make([]byte, largePage)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	app := webApp()
	app["asset.page.html"] = string(noise)
	app["web.template.json"] = strings.Replace(app["web.template.json"], `"one"`, `"`+word+`"`, 1)
	return app
}

// cost is what a command has caused.
type cost struct {
	// pages is the number of uploads that are large enough to hold the page.
	pages int
	// runs has the command and the result of each run, sorted.
	runs string
}

// costOf returns what a function has caused.
func (w *world) costOf(do func()) (c cost) {
	w.Helper()
	before := w.bucket.Keys()
	clear(w.inputs)
	do()
	for _, key := range w.bucket.Keys() {
		if body, _ := w.bucket.Body(key); len(body) >= largePage && !slices.Contains(before, key) {
			c.pages++
		}
	}
	headers, err := w.plane.Log().ListRuns(w.ctx, runlog.Filter{})
	if err != nil {
		w.Fatal(err)
	}
	var runs []string
	for _, h := range headers {
		if h.Kind == runlog.KindDeployment && w.inputs[h.Execution] != "" {
			runs = append(runs, fmt.Sprint(h.Command, " ", h.Result))
		}
	}
	slices.Sort(runs)
	c.runs = strings.Join(runs, ", ")
	return c
}

// expect submits a command and checks its cost.
func (w *world) expect(caller *remote.Plane, asm *assembly.Assembly, sub run.Submission, want cost) (runID string) {
	w.Helper()
	got := w.costOf(func() {
		var err error
		if runID, err = caller.Submit(w.ctx, asm, asm.Stacks, sub); err != nil {
			w.Fatal(err)
		}
	})
	if got != want {
		h := w.header(runID)
		w.Fatalf("the %s has cost %+v, want %+v: %+v %v", sub.Command, got, want, h.Failure, h.Diagnostics)
	}
	return runID
}

func (w *world) unpublish(key string) {
	w.Helper()
	if err := os.Remove(filepath.Join(w.dir, "assets", "assets", key)); err != nil {
		w.Fatal(err)
	}
}

const (
	planned         = "plan SUCCEEDED"
	deployed        = "deploy SUCCEEDED"
	refused         = "deploy FAILED"
	askedAndDeploys = deployed + ", " + planned
)

func TestADeployUploadsOnlyTheFilesThatTheirDestinationsLack(t *testing.T) {
	w := newWorld(t)
	app := largeApp("one")
	asm := w.synthesized(app)
	me := w.as(ann)
	w.expect(me, asm, planOfDeploy, cost{0, planned})
	w.expect(me, asm, plainDeploy, cost{1, deployed})
	if string(w.published("page.html")) != app["asset.page.html"] {
		t.Error("the page was not published as it is")
	}
	code := w.published("code.zip")
	if z, err := zip.NewReader(bytes.NewReader(code), int64(len(code))); err != nil || len(z.File) != 2 || z.File[1].Name != "lib/a.js" {
		t.Errorf("the code was not published as it is: %v", err)
	}
	w.expect(w.as(ann), asm, deployYes, cost{0, deployed})
	w.expect(w.as(ann), w.synthesized(largeApp("two")), deployYes, cost{0, deployed})

	// Others need not even have the source.
	app = largeApp("three")
	delete(app, "asset.page.html")
	w.expect(w.as(bob), w.synthesized(app), deployYes, cost{0, askedAndDeploys})
	w.unpublish("code.zip")
	me = w.as(mallory)
	asm = w.synthesized(largeApp("four"))
	w.expect(me, asm, planOfDeploy, cost{0, planned})
	w.expect(me, asm, plainDeploy, cost{0, deployed})
	if !bytes.Equal(w.published("code.zip"), code) {
		t.Error("the code was not published again")
	}
}

func TestSmallAssetsNeedNoOtherRunAndAPlanHasNone(t *testing.T) {
	w := newWorld(t)
	asm := w.synthesized(webApp())
	w.expect(w.as(ann), asm, planOfDeploy, cost{0, planned})
	for _, key := range w.bucket.Keys() {
		if body, _ := w.bucket.Body(key); bytes.Contains(body, []byte("asset.code/index.js")) {
			t.Errorf("the plan has uploaded an asset in %s", key)
		}
	}
	w.expect(w.as(ann), asm, deployYes, cost{0, deployed})
}

func TestAnEmptyDirectoryIsPublishedAsAnEmptyArchive(t *testing.T) {
	w := newWorld(t)
	asm := w.synthesized(webApp())
	source := filepath.Join(asm.Dir, "asset.code")
	if err := errors.Join(os.RemoveAll(source), os.Mkdir(source, 0o755)); err != nil {
		t.Fatal(err)
	}
	w.expect(w.as(ann), asm, deployYes, cost{0, askedAndDeploys})
	code := w.published("code.zip")
	if z, err := zip.NewReader(bytes.NewReader(code), int64(len(code))); err != nil || len(z.File) != 0 {
		t.Errorf("the archive is not empty: %v", err)
	}
}

func TestAnAssetThatHasDisappearedStopsTheDeployBeforeAnyChange(t *testing.T) {
	w := newWorld(t)
	asm := w.synthesized(largeApp("one"))
	publish := run.Submission{Command: runlog.CommandDeploy, Options: request.Options{AssetsOnly: true}}
	w.expect(w.as(ann), asm, publish, cost{1, askedAndDeploys})

	me := w.as(bob)
	w.expect(me, asm, planOfDeploy, cost{0, planned})
	w.unpublish("page.html")
	w.failed(w.expect(me, asm, plainDeploy, cost{0, refused}), request.SummaryOmitted)

	// It disappears after the deploy has checked it.
	e := w.plane.Engine
	honest := e.AssetPublished
	e.AssetPublished = func(context.Context, assembly.Asset, asset.Env) (bool, error) { return true, nil }
	h := w.header(w.expect(me, asm, deployYes, cost{0, refused}))
	if !strings.Contains(fmt.Sprint(h.Failure), "is no longer at its destination") || len(w.stateKeys()) > 0 {
		t.Fatalf("the deploy has failed with %+v, and left the states %v", h.Failure, w.stateKeys())
	}

	// The advice works, although the caller has deployed these assets before.
	e.AssetPublished = honest
	w.expect(me, asm, deployYes, cost{1, refused + ", " + askedAndDeploys})
	w.published("page.html")
}

func TestAnAssetThatCannotBeCheckedIsUploaded(t *testing.T) {
	w := newWorld(t)
	w.plane.Engine.AssetPublished = func(context.Context, assembly.Asset, asset.Env) (bool, error) {
		return false, errors.New("access denied")
	}
	me := w.as(ann)
	var notices string
	me.Capabilities().WatchDelays(func(message diag.Text) { notices += message.Plain })
	w.expect(me, w.synthesized(largeApp("one")), deployYes, cost{1, askedAndDeploys})
	if !strings.Contains(notices, "access denied") || !strings.Contains(notices, "s3:ListBucket") {
		t.Errorf("the caller was told %q", notices)
	}
}

func TestOnlyACallerWhoMayDeployLearnsWhatIsPublished(t *testing.T) {
	w := newWorld(t)
	w.policy(policyOf(previewRule, `{"principals": ["`+mallory+`"], "stacks": ["*"], "commands": ["plan"]}`))
	asm := w.synthesized(largeApp("one"))
	preview := deployYes
	preview.Options.Group = previewOf("a", 1)
	w.expect(w.as(ann), asm, preview, cost{1, askedAndDeploys})
	w.expect(w.as("AROAWEB:bob"), asm, preview, cost{0, askedAndDeploys})

	w.plane.Engine.AssetPublished = func(_ context.Context, a assembly.Asset, _ asset.Env) (bool, error) {
		t.Errorf("the plan has looked for %s", a.ID)
		return true, nil
	}
	check := planOfDeploy
	check.Options.AssetsOnly = true
	id := w.expect(w.as(mallory), asm, check, cost{0, planned})
	if report, _ := w.bucket.Body(admission.ReportKey(mallory, id)); len(report) == 0 || bytes.Contains(report, []byte("present")) {
		t.Errorf("the report is %q", report)
	}
}

// submitSources starts a deploy whose assembly names the archives of its assets, and returns its ID.
func (w *world) submitSources(who string, asm *assembly.Assembly, separate map[string]string) string {
	w.Helper()
	archive, err := upload.GatherTemplates(w.ctx, asm, separate)
	if err == nil {
		_, err = w.as(who).Uploads.Upload(w.ctx, admission.ArchiveKey(who, archive.Digest), archive, nil)
	}
	if err != nil {
		w.Fatal(err)
	}
	s := admission.NewSubmission(run.NewRunID(w.plane.Engine.Clock.Now()), runlog.CommandDeploy)
	s.Assembly = archive.Digest
	s.Stacks = []admission.Stack{{ID: "web"}}
	key := admission.SubmissionKey(who, s.RunID)
	w.bucket.Store(key, toJSON(w, s))
	w.startUpload(execution.Upload{RunID: s.RunID, Command: s.Command, Upload: execution.UploadRef{Key: key}})
	return s.RunID
}

func TestADeployPublishesOnlyTheArchivesThatWereAdmitted(t *testing.T) {
	w := newWorld(t)
	asm := w.synthesized(webApp())
	separate := map[string]string{}
	for _, a := range asm.Stacks[0].Assets {
		archive, err := upload.GatherAsset(w.ctx, asm, a)
		if err == nil {
			_, err = w.as(ann).Uploads.Upload(w.ctx, admission.ArchiveKey(ann, archive.Digest), archive, nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		separate[filepath.Base(a.Path)] = archive.Digest
	}
	page := separate["asset.page.html"]
	w.failed(w.submitSources(mallory, asm, separate), request.SummaryOmitted)
	w.failed(w.submitSources(mallory, asm, map[string]string{"asset.page.html": "../../" + ann + "/assemblies/" + page}), "is not a valid digest")

	// The content under a digest is not what the digest says.
	other, _ := w.bucket.Body(admission.ArchiveKey(ann, separate["asset.code"]))
	for _, digest := range separate {
		w.bucket.Store(admission.ArchiveKey(mallory, digest), other)
	}
	if h := w.header(w.submitSources(mallory, asm, separate)); !strings.Contains(fmt.Sprint(h.Failure), "its name says "+page) || len(w.stateKeys()) > 0 {
		t.Errorf("the deploy has ended as %s: %+v", h.Result, h.Failure)
	}

	// The archive is replaced after the admission, as it could be while the run waits for an approval.
	e := w.plane.Engine
	e.Admission = afterAdmission{e.Admission, func() { w.bucket.Store(admission.ArchiveKey(ann, page), other) }}
	if h := w.header(w.submitSources(ann, asm, separate)); h.Result != runlog.ResultSucceeded || string(w.published("page.html")) != "<html>" {
		t.Errorf("the deploy has ended as %s: %+v", h.Result, h.Failure)
	}
}

// afterAdmission calls a function after each request has been admitted.
type afterAdmission struct {
	run.Admission
	then func()
}

func (a afterAdmission) Request(ctx context.Context, runID string, command runlog.Command, ref execution.UploadRef) (request.Request, error) {
	defer a.then()
	return a.Admission.Request(ctx, runID, command, ref)
}

func TestNobodyBuildsAnImageThatTheRegistryHas(t *testing.T) {
	w, r := newImageWorld(t)
	want, archive := archived(t, 4)
	asm := w.synthesized(imageApp(archive))
	me := w.as(ann)
	w.expect(me, asm, planOfDeploy, cost{0, planned})
	me.Images = &image.Builder{Command: "no-such-builder", TempDir: t.TempDir()}
	w.expect(me, asm, plainDeploy, cost{0, deployed})
	r.has(t, "images-"+w.account(), "server", want)

	colleague := w.as(bob) // has no builder
	w.expect(colleague, asm, planOfDeploy, cost{0, planned})
	w.expect(colleague, asm, plainDeploy, cost{0, deployed})
	w.expect(colleague, asm, plainDeploy, cost{0, askedAndDeploys})
}

func TestARolloutUploadsWhatAnyEnvironmentLacksAndCanRevert(t *testing.T) {
	s := newStaging(t, toStaging, toProduction)
	s.policy(withRule(`"stacks":["web-*"],"accounts":["*"]`))
	roll := func(who, word string, pages int) {
		t.Helper()
		app := largeApp(word)
		app["web.assets.json"] = strings.Replace(app["web.assets.json"], `"page.html"`, `"page-${AWS::AccountId}-${AWS::Region}"`, 1)
		asm := s.synthesized(app)
		s.nextRollout(func(o *spec.Order) { o.Stacks = spec.StacksOf(asm) })
		p := s.as(who)
		p.StartRollout = s
		got := s.costOf(func() { s.must(p.Capabilities().Rollouts.Begin(s.ctx, s.order, spec.Secrets{}, asm)) })
		if want := (cost{pages, planned + ", " + planned}); got != want {
			t.Fatalf("rollout %s has cost %+v, want %+v", word, got, want)
		}
		s.advanceTo("SUCCEEDED", 2)
	}
	roll(ann, "one", 1)
	roll(bob, "two", 0)
	s.unpublish("page-222222222222-eu-west-1")
	roll(bob, "three", 1)
	s.published("page-222222222222-eu-west-1")
	s.must(s.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"production"}}))
	s.advanceTo("SUCCEEDED", 2)
}
