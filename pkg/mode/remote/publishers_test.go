package remote_test

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	decision "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	pat       = "AROAPAY:pat"
	payTeam   = `{"principals": ["AROAPAY:*"], "inboxes": ["pay"], "stacks": ["pay-*"]}`
	webTeam   = `{"principals": ["AROAWEB:*"], "inboxes": ["web"], "stacks": ["web-*"]}`
	bobForWeb = `{"principals": ["` + bob + `"], "stacks": ["web-*"]}`
	untrusted = "asset_untrusted"
	scriptKey = "version-1.sh"
)

var (
	onlyPublish = run.Submission{Command: runlog.CommandDeploy, Options: request.Options{AssetsOnly: true}}
	skipAssets  = run.Submission{Command: runlog.CommandDeploy, Options: request.Options{SkipAssets: true}}
)

// digestBucket is a local bucket that has the digests and the conditional writes of S3.
type digestBucket struct {
	asset.LocalBucket

	mu sync.Mutex
	// first is written just before the next upload, as by another caller who wins a race. It may be nil.
	first func()
}

func (b *digestBucket) Inspect(_ context.Context, bucket, key string) (assettrust.Stored, error) {
	f, err := os.Open(filepath.Join(b.Dir, bucket, key))
	if err != nil {
		return assettrust.Stored{}, nil //nolint:nilerr // the object is missing
	}
	defer f.Close()
	digest, err := assettrust.DigestOf(f)
	return assettrust.Stored{Exists: true, Digest: digest}, err
}

func (b *digestBucket) PutOnce(ctx context.Context, bucket, key string, body io.ReadSeeker, size int64, _ string, _ assettrust.Stored) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.first != nil {
		b.first()
		b.first = nil
	}
	if there, err := b.Exists(ctx, bucket, key); there || err != nil {
		return err
	}
	return b.Put(ctx, bucket, key, body, size)
}

func newTeams(t *testing.T, rules ...string) *world {
	w := newWorld(t)
	w.policy(policyOf(append(rules, payTeam, webTeam)...))
	return w
}

// scriptApp has one stack, whose parameter refers to a file with a key that does not depend on its content.
func scriptApp(stack, content string) map[string]string {
	return map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "web", Name: stack, Assets: "assets.json"}),
		"web.json":      `{"Resources": {"Script": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "s3://assets/` + scriptKey + `"}}}}`,
		"assets.json": `{"version": "48.0.0", "files": {"script": {"source": {"path": "asset.sh", "packaging": "file"},
			"destinations": {"d": {"bucketName": "assets", "objectKey": "` + scriptKey + `"}}}}}`,
		"asset.sh": content,
	}
}

// replaced returns an app in whose files one text is replaced.
func replaced(app map[string]string, was, now string) map[string]string {
	for name, text := range app {
		app[name] = strings.ReplaceAll(text, was, now)
	}
	return app
}

// attempt submits a command. It checks that the command succeeds if code is "", and otherwise that it is refused with that code.
func (w *world) attempt(who string, sub run.Submission, app map[string]string, code string) runlog.Header {
	w.Helper()
	asm := w.synthesized(app)
	caller := w.as(who)
	caller.Images = &image.Builder{Command: "no-such-builder", TempDir: w.TempDir()}
	id, err := caller.Submit(w.ctx, asm, asm.Stacks, sub)
	if err != nil {
		w.Fatal(err)
	}
	return w.wantCode(id, code)
}

func (w *world) wantCode(runID, code string) runlog.Header {
	w.Helper()
	h := w.header(runID)
	family, err := w.plane.Log().ListRuns(w.ctx, runlog.Filter{Root: runID})
	if err != nil {
		w.Fatal(err)
	}
	var all diag.Diagnostics
	for _, member := range family {
		all = append(all, w.header(member.RunID).Diagnostics...)
	}
	if (h.Result == runlog.ResultSucceeded) != (code == "") || (code != "" && !hasCode(all, code)) {
		w.Fatalf("the run has ended as %s with %+v and %+v, want the code %q", h.Result, h.Failure, all, code)
	}
	return h
}

func hasCode(diags diag.Diagnostics, code string) bool {
	return slices.ContainsFunc(diags, func(d diag.Diagnostic) bool { return d.Code == code })
}

func TestAStackRefusesTheFileOfAnotherTeam(t *testing.T) {
	large := strings.Repeat("#", largePage)
	for name, c := range map[string]struct {
		first, second run.Submission
		padding       string
	}{
		"a small file":                   {plainDeploy, plainDeploy, ""},
		"a file that would be omitted":   {onlyPublish, deployYes, large},
		"a deploy that skips its assets": {onlyPublish, skipAssets, ""},
		"a command that only publishes":  {plainDeploy, onlyPublish, large},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTeams(t)
			w.attempt(pat, c.first, scriptApp("pay-api", "pay"+c.padding), "")
			before := w.stateKeys()
			h := w.attempt(ann, c.second, scriptApp("web-shop", "web"+c.padding), untrusted)
			if d := h.Diagnostics[0]; d.Stack != "web-shop" || !strings.Contains(d.Detail, pat) || !slices.Equal(w.stateKeys(), before) {
				t.Errorf("the refusal is %+v, and the states are %v", d, w.stateKeys())
			}
			w.attempt(ann, plainDeploy, replaced(scriptApp("web-shop", "web"), scriptKey, "salted.sh"), "")
		})
	}
}

func TestABucketWithoutDigestsProtectsAStackToo(t *testing.T) {
	w := newWorld(t)
	w.policy(policyOf(payTeam, webTeam))
	w.attempt(pat, plainDeploy, scriptApp("pay-api", "pay"), "")
	w.attempt(ann, plainDeploy, scriptApp("web-shop", "web"), untrusted)
	w.attempt(ann, plainDeploy, scriptApp("web-shop", "pay"), "")
}

func TestTeamsShareIdenticalAssets(t *testing.T) {
	for name, app := range map[string]func() map[string]string{"small": webApp, "large": func() map[string]string { return largeApp("one") }} {
		t.Run(name, func(t *testing.T) {
			w := newTeams(t)
			w.attempt(pat, deployYes, replaced(app(), "web-app", "pay-app"), "")
			w.attempt(ann, skipAssets, app(), untrusted)
			w.attempt(ann, onlyPublish, app(), "")
			w.attempt("AROAWEB:colleague", skipAssets, app(), "")
			w.expect(w.as("AROAWEB:next"), w.synthesized(app()), planOfDeploy, cost{0, planned})

			w.policy(policyOf(`{"inboxes": ["shop"], "stacks": ["web-*"]}`))
			x := inboxExecution(w, "shop", "app.zip", zipped(t, replaced(app(), "web-app", "web-shop")))
			w.startUpload(x)
			w.wantCode(x.RunID, "")

			other := app()
			other["asset.code/lib/a.js"] = "b"
			w.policy(policyOf(bobForWeb))
			w.attempt(bob, deployYes, replaced(other, "web-app", "web-other"), untrusted)
		})
	}
}

// The caller has deployed these keys before, so it first tries without their sources.
func TestADeployWithoutSourcesIsRepeatedWithThoseToCompare(t *testing.T) {
	w := newTeams(t)
	w.attempt(ann, deployYes, largeApp("one"), "")
	w.unpublish("page.html")
	theirs := replaced(largeApp("one"), "web-app", "pay-app")
	theirs["asset.page.html"] = "pay"
	w.attempt(pat, onlyPublish, theirs, "")
	id := w.expect(w.as(ann), w.synthesized(largeApp("two")), deployYes, cost{0, refused + ", " + refused + ", " + planned})
	w.wantCode(id, untrusted)
}

func TestWhoseAssetsADeployAccepts(t *testing.T) {
	rule := func(who, more string) string {
		return `{"principals": ["` + who + `"], "stacks": ["web-*", "own"]` + more + `}`
	}
	role := func(name string) string { return `, "roles": ["arn:aws:iam::123456789012:role/` + name + `"]` }
	const approved = `, "approval": {"by": ["` + boss + `"]}`
	const previews = `, "previews": {"maxLife": "2d", "maxCount": 2}`
	preview := planOfDeploy
	preview.Options.Group = previewOf("a", 1)
	for name, c := range map[string]struct {
		publisher, caller string
		sub               run.Submission
		want              string
	}{
		"a publisher who may deploy the stack":    {"", "", planOfDeploy, ""},
		"under the same role":                     {role("a"), role("a"), planOfDeploy, ""},
		"under another role":                      {role("b"), role("a"), planOfDeploy, untrusted},
		"under a role that the deploy lacks":      {role("a"), "", planOfDeploy, untrusted},
		"who may only plan":                       {`, "commands": ["plan"]`, "", planOfDeploy, untrusted},
		"in another region":                       {`, "regions": ["eu-*"]`, "", planOfDeploy, untrusted},
		"with an approval that the deploy lacks":  {approved, "", planOfDeploy, untrusted},
		"with the approval that the deploy needs": {approved, approved, planOfDeploy, ""},
		"with other approvers":                    {approved, `, "approval": {"by": ["AIDAOTHER"]}`, planOfDeploy, untrusted},
		"with an approval that is not due":        {`, "approval": {"by": ["AIDAOTHER"], "when": ["destructive"]}`, "", planOfDeploy, ""},
		"for previews only":                       {previews, "", planOfDeploy, untrusted},
		"for previews, in a preview":              {previews, previews, preview, ""},
		"whom the rule names":                     {previews, `, "acceptAssetsFrom": ["AIDAB*"]`, planOfDeploy, ""},
		"if the rule names only inboxes":          {previews, `, "acceptAssetsFrom": ["inbox/*"]`, planOfDeploy, untrusted},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTeams(t, rule(bob, ""))
			w.attempt(bob, onlyPublish, scriptApp("own", "bob"), "")
			w.policy(policyOf(rule(bob, c.publisher), rule(ann, c.caller)))
			c.sub.Options.SkipAssets = true
			w.attempt(ann, c.sub, scriptApp("web-shop", "ann"), c.want)
		})
	}
}

func TestAPlanWarnsItsApproverOfAnAssetThatWasNotCompared(t *testing.T) {
	const notice = "asset_of_another_caller"
	w := newTeams(t, bobForWeb)
	app := func() map[string]string { return scriptApp("web-shop", strings.Repeat("#", largePage)) }
	w.attempt(bob, onlyPublish, app(), "")
	if h := w.attempt(ann, planOfDeploy, app(), ""); hasCode(h.Diagnostics, notice) {
		t.Errorf("a plan without an approver has %v", h.Diagnostics)
	}
	w.policy(policyOf(bobForWeb, `{"principals": ["AROAWEB:*"], "stacks": ["web-*"], "approval": {"by": ["`+boss+`"]}}`))
	if h := w.attempt(ann, planOfDeploy, app(), ""); !hasCode(h.Diagnostics, notice) || !strings.Contains(h.Diagnostics[0].Detail, bob) {
		t.Errorf("the plan has %v", h.Diagnostics)
	}

	caller := w.as(ann)
	caller.Start = withoutWait{w}
	asm := w.synthesized(app())
	id, err := caller.Submit(w.ctx, asm, asm.Stacks, deployYes)
	for h := (runlog.Header{}); err == nil && h.Waiting == nil && h.Status != runlog.StatusClosed; {
		time.Sleep(5 * time.Millisecond)
		h, err = w.plane.Log().Header(w.ctx, id)
	}
	if err != nil {
		t.Fatal(err)
	}
	asked, err := w.as(boss).Capabilities().Queries.Review(w.ctx, id, "", decision.Decision{})
	if err != nil || !hasCode(asked.Warnings, notice) {
		t.Errorf("the approver gets the warnings %v: %v", asked.Warnings, err)
	}
}

func TestTheLoserOfARaceIsRefusedBeforeItsStackChanges(t *testing.T) {
	w := newTeams(t)
	bucket := w.assets
	w.attempt(pat, onlyPublish, scriptApp("pay-api", "pay"), "")
	w.unpublish(scriptKey)
	bucket.first = func() {
		if err := bucket.Put(w.ctx, "assets", scriptKey, strings.NewReader("pay"), 3); err != nil {
			t.Error(err)
		}
	}
	w.attempt(ann, plainDeploy, scriptApp("web-shop", "web"), untrusted)
	if len(w.stateKeys()) > 0 {
		t.Errorf("the deploy has left %v", w.stateKeys())
	}
	// The entry of the lost upload gives its caller no say, and the record blocks nobody once the asset is gone.
	w.attempt(ann, skipAssets, scriptApp("web-shop", "web"), untrusted)
	w.unpublish(scriptKey)
	w.attempt(ann, plainDeploy, scriptApp("web-shop", "web"), "")
	w.attempt(pat, plainDeploy, scriptApp("pay-api", "pay"), untrusted)
}

func TestAnAssetWithoutAnEntryIsAcceptedAndGetsNoOwner(t *testing.T) {
	w := newTeams(t)
	if err := w.assets.Put(w.ctx, "assets", scriptKey, strings.NewReader("old"), 3); err != nil {
		t.Fatal(err)
	}
	w.attempt(pat, plainDeploy, scriptApp("pay-api", "old"), "")
	w.attempt(ann, plainDeploy, scriptApp("web-shop", "web"), "")
}

func TestAStackKeepsItsContentWhenThePublisherLosesItsRule(t *testing.T) {
	w := newTeams(t, bobForWeb)
	w.attempt(bob, plainDeploy, scriptApp("web-shop", "bob"), "")
	w.policy(policyOf(payTeam, webTeam))
	changed := func(text string) map[string]string {
		return replaced(scriptApp("web-shop", "ann"), `"Type": "String"`, `"Description": "`+text+`", "Type": "String"`)
	}
	w.attempt(ann, plainDeploy, changed("one"), "")
	w.attempt(ann, onlyPublish, changed("one"), "")
	w.attempt(ann, plainDeploy, scriptApp("web-other", "ann"), untrusted)

	w.unpublish(scriptKey)
	w.attempt(pat, onlyPublish, scriptApp("pay-api", "pay"), "")
	w.attempt(ann, plainDeploy, changed("two"), untrusted)
}

func TestAResourceKeepsItsContentWhenItMovesToAnotherStack(t *testing.T) {
	w := newTeams(t, bobForWeb)
	w.attempt(bob, plainDeploy, scriptApp("web-shop", "bob"), "")
	w.policy(policyOf(`{"principals": ["`+ann+`"], "stacks": ["web-*"], "commands": ["refactor"]}`, payTeam, webTeam))
	moved := scriptApp("web-store", "ann")
	w.attempt(ann, plainDeploy, moved, untrusted)
	moved["slipway.moves.json"] = `{"moves": [{"from": "web-shop.Script", "to": "web-store.Script"}]}`
	w.attempt(ann, plainDeploy, moved, "")
	w.attempt(ann, plainDeploy, replaced(moved, `"Type": "String"`, `"Description": "changed", "Type": "String"`), "")
}

func TestARevertReturnsToTheAssetsOfAFormerCaller(t *testing.T) {
	s := newStaging(t, toProduction)
	roll := func(who, key string) {
		t.Helper()
		asm := s.synthesized(replaced(scriptApp("web-shop", key), scriptKey, key))
		s.nextRollout(func(o *spec.Order) { o.Stacks = spec.StacksOf(asm) })
		s.must(s.rolloutsAs(who).Begin(s.ctx, s.order, spec.Secrets{}, asm))
		s.advanceTo("SUCCEEDED", 1)
	}
	s.policy(withRule(`"stacks":["web-*"],"accounts":["*"]`))
	roll(bob, "first.sh")
	s.policy(rules)
	roll(ann, "second.sh")
	s.must(s.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"production"}}))
	s.advanceTo("SUCCEEDED", 1)
}

func TestAStackIsJudgedForAnAssetInTheManifestOfAnotherStack(t *testing.T) {
	w := newTeams(t)
	w.attempt(pat, onlyPublish, scriptApp("pay-api", "pay"), "")
	app := scriptApp("web-shop", "web")
	app["manifest.json"] = testfiles.Manifest(
		testfiles.Stack{ID: "borrower", Name: "web-borrower", Template: "web.json"},
		testfiles.Stack{ID: "web", Name: "web-shop", Assets: "assets.json"},
	)
	asm := w.synthesized(app)
	id, err := w.as(ann).Submit(w.ctx, asm, asm.Stacks[:1], plainDeploy)
	if err != nil || asm.Stacks[0].Name != "web-borrower" {
		t.Fatalf("deploying %s: %v", asm.Stacks[0].Name, err)
	}
	w.wantCode(id, untrusted)
}

// publishedTemplates reads templates from the world's asset bucket.
type publishedTemplates struct{ dir string }

func (p publishedTemplates) Template(_ context.Context, url string) ([]byte, error) {
	return os.ReadFile(filepath.Join(p.dir, "assets", "assets", url[strings.LastIndexByte(url, '/'):]))
}

func TestANestedStackRefusesTheTemplateOfAnotherTeam(t *testing.T) {
	w := newTeams(t)
	w.plane.Engine.Templates = publishedTemplates{w.dir}
	w.attempt(pat, onlyPublish, scriptApp("pay-api", `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}}}`), "")
	parent := func(stack string) map[string]string {
		app := scriptApp(stack, "")
		app["assets.json"] = `{"version": "48.0.0"}`
		app["web.json"] = `{"Resources": {"Inner": {"Type": "AWS::CloudFormation::Stack",
			"Properties": {"TemplateURL": "https://s3.us-east-1.amazonaws.com/assets/` + scriptKey + `"}}}}`
		return app
	}
	w.attempt(ann, plainDeploy, parent("web-shop"), untrusted)
	w.attempt("AROAPAY:colleague", plainDeploy, parent("pay-shop"), "")
}

func TestAStackRefusesTheImageOfAnotherTeam(t *testing.T) {
	w, _ := newImageWorld(t)
	w.policy(policyOf(payTeam, webTeam))
	_, theirs := archived(t, 11)
	_, ours := archived(t, 12)
	app := imageApp(theirs)
	app["manifest.json"] = strings.ReplaceAll(app["manifest.json"], "web-app", "pay-app")
	w.attempt(pat, onlyPublish, app, "")
	w.attempt(ann, deployYes, imageApp(ours), untrusted)

	// Only the publisher can compare the tar file of an inbox.
	upload := func(archive, code string) {
		t.Helper()
		x := inboxExecution(w, "web", "app.zip", zipped(t, imageApp(archive)))
		w.startUpload(x)
		w.wantCode(x.RunID, code)
	}
	upload(ours, untrusted)
	upload(theirs, "")
	w.attempt(ann, deployYes, imageApp(ours), "")
}

func TestNoCallerPublishesToAReservedDestination(t *testing.T) {
	w := newTeams(t)
	for _, to := range [][2]string{
		{"slipway-assets-123456789012-us-east-1", "code.zip"}, {"state", "slipway/asset-records/a/record.json"},
		{"assets-hrzrlukc5m36ft7okagglf3gmwluquse1b-s3alias", "code.zip"}, {"arn:aws:s3:us-east-1:123456789012:accesspoint/assets", "code.zip"},
	} {
		app := replaced(scriptApp("pay-api", "pay"), `"bucketName": "assets", "objectKey": "`+scriptKey+`"`, fmt.Sprintf(`"bucketName": %q, "objectKey": %q`, to[0], to[1]))
		w.attempt(pat, onlyPublish, app, "asset_destination_refused")
	}
}
