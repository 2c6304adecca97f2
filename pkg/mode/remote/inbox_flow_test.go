package remote_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/appsettings"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/inboxnotice"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

const (
	flowKey = "inbox/web/app.zip"

	inboxDeploys = `{"inboxes":["web"],"stacks":["web-*"],"accounts":["` + stagingAccount + `","` + productionAccount + `"],"regions":["eu-*"]}`
	// sharedRule allows everything, and names both the inbox and a principal.
	sharedRule = `{"principals":["` + ann + `"],"inboxes":["web"],"stacks":["web-*"],"accounts":["` + stagingAccount + `","` + productionAccount + `"],
		"commands":["*"],"origins":["https://*"],"functions":["*"],"roles":[{"name":"deploy"}]}`

	stagingStep    = "{type: deploy, environment: staging}"
	productionStep = "{type: deploy, environment: production}"
	destroyStep    = "{type: destroy, environment: staging}"
)

// newInbox returns a control plane whose planner invokes the rollout function. The boss may approve its rollouts.
func newInbox(t *testing.T, rules ...string) *pipeline {
	t.Parallel()
	p := &pipeline{staging: newStaging(t)}
	p.admitter.Engine.Site = alarmSite{p.admitter.Engine.Site, p}

	engine := p.plane.Engine
	engine.Outside = nil
	engine.Executions = waitingExecutions{engine.Executions, &p.waiting}
	engine.Clock = unscaled{engine.Clock}
	engine.StartRollout = p.admitter.Start
	p.admitter.Engine.Executions = startedExecutions{p.staging, map[string]bool{}}

	p.allow(rules...)
	return p
}

// startedExecutions knows which executions of the rollout state machine were started.
type startedExecutions struct {
	*staging
	names map[string]bool
}

func (x startedExecutions) Start(ctx context.Context, name string, input []byte) error {
	x.names[name] = true
	return x.staging.Start(ctx, name, input)
}

func (x startedExecutions) Ending(_ context.Context, name string) (string, error) {
	if !x.names[name] {
		return "", durable.ErrNotStarted
	}
	return "", nil
}

func (p *pipeline) allow(rules ...string) {
	p.policy(policyOf(strings.Join(append(rules, bossApproves), ",")))
}

// withFlow returns the files of an upload with a flow, whose app has a topic with the given display name.
func withFlow(value string, steps ...string) map[string]string {
	files := webApp()
	files["web.template.json"] = `{"Parameters": {"Secret": {"Type": "String", "NoEcho": true, "Default": "none"}, "Size": {"Type": "Number", "Default": 1}},
		"Resources": {"Topic": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": "` + value + `", "Tags": [{"Key": "size", "Value": {"Ref": "Size"}}]}}}}`
	files["slipway.json"] = `{"version": 1, "flow": "flow.yaml", "environments": "./ci/environments.yaml", "commit": "4f2a9c1", "message": "More anchors"}`
	files["flow.yaml"] = "steps: [" + strings.Join(steps, ", ") + "]"
	files["ci/environments.yaml"] = environmentsWith("")
	return files
}

// environmentsWith returns a file of environments in which production has further keys.
func environmentsWith(keys string) string {
	return "staging: {account: " + stagingAccount + ", region: eu-west-1}\nproduction: {account: " + productionAccount + ", region: eu-west-1, " + keys + "}"
}

// announce stores an archive and the trigger's notice. sequencer orders the uploads.
func (p *pipeline) announce(files map[string]string, sequencer int) execution.Upload {
	p.Helper()
	ref := execution.UploadRef{Key: flowKey, Version: p.bucket.Store(flowKey, zipped(p, files)), Sequencer: fmt.Sprintf("%016X", sequencer)}
	x := execution.Upload{RunID: run.NewRunID(time.Now()), Command: runlog.CommandDeploy, Upload: ref}
	p.must(inboxnotice.Write(p.ctx, p.plane.Engine.Objects, inboxnotice.Notice{Execution: x, Uploader: runlog.Uploader{Requester: "444455556666"}}))
	return x
}

// upload returns the ended run of an upload that is newer than all others.
func (p *pipeline) upload(files map[string]string) runlog.Header {
	p.Helper()
	x := p.announce(files, int(time.Now().UnixNano()))
	p.startUpload(x)
	return p.header(x.RunID)
}

// rolloutOf advances the rollout that a run has started.
func (p *pipeline) rolloutOf(h runlog.Header) *merge {
	p.Helper()
	if h.Result != runlog.ResultSucceeded {
		p.Fatalf("run %s ended as %s: %v", h.RunID, h.Result, h.Diagnostics)
	}
	p.nextRollout(func(o *spec.Order) { o.ID = h.Audit.StartedRollout })
	return p.follow()
}

func (p *pipeline) wantRollouts(want int) {
	p.Helper()
	ids, err := eventlog.Log{Store: p.plane.Log()}.IDs(p.ctx)
	p.must(err)
	if len(ids) != want {
		p.Fatalf("the rollouts are %v, want %d", ids, want)
	}
}

// admit takes the first step of an upload's execution, which leaves its run open.
func (p *pipeline) admit(x execution.Upload) {
	p.Helper()
	p.waiting.Store(x.Name(), true)
	_, err := p.plane.Engine.Admit(p.ctx, run.PlannerInput{RunID: x.RunID, Command: x.Command, Upload: &x.Upload, Execution: x.Name()})
	p.must(err)
}

func TestAnUploadWithAFlowGoesAllTheWayToProduction(t *testing.T) {
	p := newInbox(t, inboxDeploys)
	files := withFlow("one", stagingStep, "{type: approval}", productionStep)
	files["ci/environments.yaml"] = environmentsWith("parameters: {Size: 7}")
	files[appsettings.FileName] = `{"version": 1, "tags": {"team": "shop"}, "templates": "others"}`

	h := p.upload(files)
	p.bucket.Store(flowKey, []byte("a later version"))
	m := p.rolloutOf(h)
	m.wantStatus("WAITING")
	p.wantLive(stagingAccount, "one")
	if string(p.published("page.html")) != "<html>" {
		t.Error("the archive's asset is not published")
	}

	m.decide(spec.Approve)
	m.wantStatus("SUCCEEDED")
	p.wantLive(productionAccount, "one")
	live, err := p.plane.Sandbox().List(p.ctx, sandbox.Filter{Account: productionAccount})
	p.must(err)
	for _, want := range []string{`"Value":"7"`, `"Value":"shop"`} {
		if got := string(toJSON(t, live)); !strings.Contains(got, want) {
			t.Errorf("production has %s, want %s", got, want)
		}
	}

	p.wantRecords(audit.Filter{}, "inbox/web deploy SUCCEEDED 111", "inbox/web deploy SUCCEEDED 222 +rollout:"+boss)
	for _, record := range p.records(audit.Filter{}) {
		if u := record.Audit.Uploader; u == nil || *u != *h.Audit.Uploader {
			t.Errorf("a deploy names the uploader %+v, want %+v", u, h.Audit.Uploader)
		}
		if got := record.Audit.Commit + " " + record.Audit.Message; got != "4f2a9c1 More anchors" {
			t.Errorf("a deploy has the commit and the message %q", got)
		}
	}
	if !slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Code == "settings_outdated" }) {
		t.Errorf("the upload's run has the warnings %v, want that of the outdated settings", h.Diagnostics)
	}
}

func TestABrokenOrForbiddenFlowIsARefusedRunWithARecord(t *testing.T) {
	sample.Slow(t)
	type files = map[string]string
	beside := func(key string) files {
		return files{"slipway.json": `{"version": 1, "flow": "flow.yaml", ` + key + `}`}
	}
	then := func(step string) files { return files{"flow.yaml": "steps: [" + stagingStep + ", " + step + "]"} }
	production := func(keys string) files { return files{"ci/environments.yaml": environmentsWith(keys)} }
	const ownRules = "none of the inbox's rules without principals"

	for name, c := range map[string]struct {
		rule  string
		files files
		want  string
	}{
		"no flow file":           {files: files{"slipway.json": `{"version": 1, "flow": "other.yaml"}`}, want: "has no file other.yaml"},
		"a folder as the flow":   {files: files{"slipway.json": `{"version": 1, "flow": "ci"}`}, want: "has no file ci"},
		"a file outside":         {files: beside(`"environments": "../environments.yaml"`), want: "has no file ../environments.yaml"},
		"only environments":      {files: files{"slipway.json": `{"version": 1, "environments": "flow.yaml"}`}, want: `but no "flow"`},
		"stacks":                 {files: beside(`"stacks": []`), want: `both "flow" and "stacks"`},
		"exclusively":            {files: beside(`"exclusively": true`), want: `both "flow" and "exclusively"`},
		"options":                {files: beside(`"Options": {"noRollback": true}`), want: `both "flow" and "Options"`},
		"parameters":             {files: beside(`"parameters": {}`), want: `both "flow" and "parameters"`},
		"region":                 {files: beside(`"region": "eu-west-2"`), want: `both "flow" and "region"`},
		"role":                   {files: beside(`"role": "x"`), want: `both "flow" and "role"`},
		"a driver":               {files: beside(`"drivers": ["canary.star"]`), want: "drivers"},
		"malformed YAML":         {files: files{"flow.yaml": "steps: ["}, want: "flow.yaml in the upload can't be read"},
		"an empty flow":          {files: files{"flow.yaml": ""}, want: "it is empty"},
		"a list as the flow":     {files: files{"flow.yaml": "[1]"}, want: "flow.yaml can't be rolled out"},
		"malformed environments": {files: files{"ci/environments.yaml": "a: b: c"}, want: "ci/environments.yaml in the upload can't be read"},
		"an unknown step":        {files: then("{type: com.example.canary}"), want: "com.example.canary"},
		"an unknown environment": {files: then("{type: deploy, environment: prod}"), want: "prod"},
		"an unknown option":      {files: then("{type: deploy, environment: production, options: {fast: true}}"), want: "there is no option fast"},
		"a NoEcho value":         {files: production("parameters: {Secret: " + password + "}"), want: "was uploaded in plaintext"},
		"a misspelled key":       {files: production("paramters: {Secret: " + password + "}"), want: "paramters"},
		"an unknown parameter":   {files: production("parameters: {Sise: 2}"), want: "unknown parameter Sise in the environment production"},
		"an invalid value":       {files: production("parameters: {Size: many}"), want: "Size"},
		"a function of its own":  {files: then("{type: smoke, function: check}"), want: "can't give a rollout a function"},
		"an image that is not built": {
			files: files{"web.assets.json": `{"version": "48.0.0", "dockerImages": {"app": {"source": {"directory": "asset.code"},
				"destinations": {"d": {"repositoryName": "images", "imageTag": "app"}}}}}`},
			want: "does not hold the container image",
		},

		"no rule":          {rule: strings.Replace(inboxDeploys, `["web"]`, `["api"]`, 1), want: "no rule of this control plane's policy is for inbox/web"},
		"another stack":    {rule: strings.Replace(inboxDeploys, "web-*", "api-*", 1), want: "is for stack web-app"},
		"another account":  {rule: strings.Replace(inboxDeploys, productionAccount, "333333333333", 1), want: "in account " + productionAccount},
		"another region":   {files: files{"ci/environments.yaml": strings.ReplaceAll(environmentsWith(""), "eu-west-1", "us-east-2")}, want: "in region us-east-2"},
		"another role":     {files: production("role: 'arn:aws:iam::" + productionAccount + ":role/admin'"), want: "role/admin"},
		"a guarded option": {files: then("{type: deploy, environment: production, options: {forceStatefulRecreation: true}}"), want: "the option forceStatefulRecreation"},
		"a destroy":        {files: then(destroyStep), want: "allows destroy"},
		"another origin": {
			rule: strings.Replace(inboxDeploys, "}", `,"origins":["https://shop.acme.test"]}`, 1), files: then("{type: probe, url: 'https://other.acme.test'}"),
			want: "https://other.acme.test among its origins",
		},

		"a destroy under a shared rule":    {rule: sharedRule, files: then(destroyStep), want: "only under a rule without principals"},
		"a probe under a shared rule":      {rule: sharedRule, files: then("{type: probe, url: 'https://shop.acme.test'}"), want: ownRules},
		"a smoke test under a shared rule": {rule: sharedRule, files: then("{type: smoke, environment: staging, service: web, output: F}"), want: ownRules},
	} {
		t.Run(name, func(t *testing.T) {
			p := newInbox(t, cmp.Or(c.rule, inboxDeploys))
			upload := withFlow("one", stagingStep, productionStep)
			maps.Copy(upload, c.files)

			h := p.upload(upload)

			p.failed(h.RunID, c.want)
			if got := standing.OfRun(h, false); h.Audit.HasFlow() && got != standing.Refused {
				t.Errorf("the run is %s, want it refused", got)
			}
			p.wantRollouts(0)
			records, err := audit.Search(p.ctx, p.plane.Engine.Objects, audit.Filter{}, p.plane.Engine.Clock.Now())
			p.must(err)
			if len(records) != 1 || records[0].Audit.Principal != "inbox/web" || records[0].Audit.Uploader.Version == "" {
				t.Errorf("the audit trail is %s, want one record of the inbox and its upload", toJSON(t, records))
			}
			stored, err := p.plane.Engine.Objects.List(p.ctx, "", objectstore.Bounds{})
			p.must(err)
			for _, info := range stored {
				if obj, _ := p.plane.Engine.Objects.Get(p.ctx, info.Key); strings.Contains(string(obj.Body), password) {
					t.Errorf("%s has the secret", info.Key)
				}
			}
		})
	}
}

func TestAFlowDestroysOnlyUnderTheApprovalOfTheInboxsOwnRule(t *testing.T) {
	own := strings.Replace(inboxDeploys, "}", `,"commands":["destroy"],"approval":{"by":["`+boss+`"]}}`, 1)
	p := newInbox(t, strings.Replace(sharedRule, `,"roles":[{"name":"deploy"}]`, "", 1), own)

	m := p.rolloutOf(p.upload(withFlow("one", stagingStep, destroyStep)))
	p.wantLive(stagingAccount, "one")

	m.approve()
	m.wantStatus("SUCCEEDED")
	if left := p.stateKeys(); len(left) > 0 {
		t.Errorf("the destroy has left %v", left)
	}
}

func TestAFrozenFlowDeploysUntilItsFirstFrozenStep(t *testing.T) {
	p := newInbox(t)
	freezes := `"freezes":[{"reason":"the winter sale","until":"2999-01-01T00:00:00Z","accounts":["` + productionAccount + `"]}],`
	p.policy(strings.Replace(policyOf(inboxDeploys), `"rules"`, freezes+`"rules"`, 1))

	m := p.rolloutOf(p.upload(withFlow("one", stagingStep, productionStep)))

	m.wantStatus("FAILED frozen")
	p.wantLive(stagingAccount, "one")
	p.wantRecords(audit.Filter{}, "inbox/web deploy SUCCEEDED 111", "inbox/web deploy FAILED frozen 222")
}

func TestAnInboxsRolloutLosesWhatItsRuleLoses(t *testing.T) {
	p := newInbox(t, inboxDeploys)
	m := p.rolloutOf(p.upload(withFlow("one", stagingStep, "{type: approval}", productionStep)))

	p.allow(strings.Replace(inboxDeploys, productionAccount, "333333333333", 1))
	m.decide(spec.Approve)

	m.wantStatus("FAILED not_allowed")
	p.wantRecords(audit.Filter{}, "inbox/web deploy SUCCEEDED 111", "inbox/web deploy FAILED not_admitted 222")
}

func TestAFlowLosesNoDataWithoutConsent(t *testing.T) {
	p := newInbox(t)
	p.policy(policyOf(strings.Replace(inboxDeploys, "web-*", "web", 1)))
	upload := func(app map[string]string, step string) *merge {
		files := withFlow("", step)
		maps.Copy(files, app)
		return p.rolloutOf(p.upload(files))
	}
	upload(appWith(jobsQueue), stagingStep).wantStatus("SUCCEEDED")

	upload(appWith(), stagingStep).wantStatus("FAILED data_loss")
	p.wantJobs(true)

	upload(appWith(), "{type: deploy, environment: staging, options: {allowChange: ['stateful=web/Jobs']}}").wantStatus("SUCCEEDED")
	p.wantJobs(false)
}

func TestARetryAndARevertOfAnInboxsRolloutHaveTheirCallersRights(t *testing.T) {
	annDeploysTo := func(account string) string {
		return `{"principals":["` + ann + `"],"stacks":["web-*"],"accounts":["` + account + `"]}`
	}
	p := newInbox(t, inboxDeploys, annDeploysTo(stagingAccount))
	p.rolloutOf(p.upload(withFlow("one", stagingStep, productionStep))).wantStatus("SUCCEEDED")
	h := p.upload(withFlow("two", stagingStep, "{type: approval}", productionStep))
	m := p.rolloutOf(h)
	m.decide(spec.Reject)
	p.must(p.plane.Engine.Objects.Delete(p.ctx, layout.ArchiveIndex.Key(h.RunID), objectstore.Condition{})) // The upload's run has expired.

	p.must(p.retryOrRevert(ann, &spec.Retry{Of: m.id}, nil))
	p.follow().wantStatus("FAILED not_allowed")
	p.refused(p.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"production"}}), "production")

	p.allow(annDeploysTo("*"))
	p.must(p.retryOrRevert(ann, &spec.Retry{Of: m.id}, nil))
	retry := p.follow()
	retry.decide(spec.Approve)
	retry.wantStatus("SUCCEEDED")
	p.wantLive(productionAccount, "two")
	p.wantRecords(audit.Filter{}, ann+" deploy SUCCEEDED 222 +rollout:"+boss)
	if u := p.records(audit.Filter{})[0].Audit.Uploader; u != nil {
		t.Errorf("the caller's retry names the uploader %+v", u)
	}

	p.must(p.retryOrRevert(ann, nil, &spec.Revert{Environments: []string{"production"}}))
	p.follow().wantStatus("SUCCEEDED")
	p.wantLive(productionAccount, "one")
}

func TestAFailedStageOfAnInboxsRolloutIsReverted(t *testing.T) {
	p := newInbox(t, inboxDeploys)
	p.rolloutOf(p.upload(withFlow("good", productionStep))).wantStatus("SUCCEEDED")
	p.firing = true

	m := p.rolloutOf(p.upload(withFlow("bad", revertingStage(productionStep, bakeProduction))))

	m.wantEvent(rollout.StepFailed, "errors")
	p.wantLive(productionAccount, "good")
}

func TestACallerCannotActAsAnInbox(t *testing.T) {
	p := newInbox(t, inboxDeploys, `{"principals":["`+mallory+`"],"stacks":["hers"]}`)
	h := p.upload(withFlow("one", stagingStep, "{type: approval}", productionStep))
	m := p.rolloutOf(h)
	stored, err := p.admitter.Engine.Order(p.ctx, m.id)
	p.must(err)

	// The input of a rollout's execution names the inbox's key.
	p.must(p.StartExecution(p.ctx, "", []byte(`{"upload":"`+flowKey+`"}`)))
	receipt, err := eventlog.Log{Store: p.plane.Log()}.Receipt(p.ctx, flowKey)
	p.must(err)
	p.refused(receipt.Refusal, "not a valid rollout message")

	// The input of a run's execution names it, without the trigger's notice.
	forged := execution.Upload{RunID: run.NewRunID(time.Now()), Command: runlog.CommandDeploy, Upload: stored.Origin.Inbox.UploadRef}
	p.startUpload(forged)
	p.failed(forged.RunID, "not announced by the trigger")

	// The rollout function starts nothing for a run that has ended.
	for _, runID := range []string{forged.RunID, h.RunID, run.NewRunID(time.Now()), "../x"} {
		_, err := durable.Handle(p.ctx, toJSON(t, durable.Input{Action: "start", RunID: runID}), p.admitter.Do)
		p.refused(err, "names no open run")
	}

	// A caller's order claims the inbox's origin.
	p.nextRollout(func(o *spec.Order) {
		o.Flow = stored.Flow
		o.Stacks = stored.Stacks
		o.Origin = stored.Origin
	})
	p.send(mallory)
	receipt, err = eventlog.Log{Store: p.plane.Log()}.Receipt(p.ctx, admission.RolloutKey(mallory, p.order.ID))
	p.must(err)
	p.refused(receipt.Refusal, "the upload is gone") // It is looked for among the caller's own uploads.

	p.refused(p.rolloutsAs(mallory).Cancel(p.ctx, m.id, "m"), "is for stack web-app")
	p.wantRollouts(1)
}

// failingObjects fails one write, after or before it is made.
type failingObjects struct {
	objectstore.Store
	left *int
	made bool
}

func (s failingObjects) Put(ctx context.Context, key string, body []byte, c objectstore.Condition) (string, error) {
	if *s.left--; *s.left != -1 {
		return s.Store.Put(ctx, key, body, c)
	}
	if s.made {
		_, _ = s.Store.Put(ctx, key, body, c)
	}
	return "", errCrashed
}

func TestARolloutStartsOnceWhereverItsFunctionCrashes(t *testing.T) {
	sample.Slow(t)
	for _, made := range []bool{false, true} {
		for writes := range 8 {
			t.Run(fmt.Sprintf("write %d, made: %t", writes, made), func(t *testing.T) {
				p := newInbox(t, inboxDeploys)
				x := p.announce(withFlow("one", stagingStep), 1)
				p.admit(x)

				engine := p.plane.Engine
				objects := engine.Objects
				engine.Objects = failingObjects{objects, &writes, made}
				_, err := p.admitter.Start(p.ctx, x.RunID)
				engine.Objects = objects
				if crashed := writes < 0; crashed != errors.Is(err, errCrashed) {
					t.Fatalf("the first attempt returns %v", err)
				}

				p.startUpload(x)
				p.rolloutOf(p.header(x.RunID)).wantStatus("SUCCEEDED")
				p.wantRollouts(1)
				p.wantRecords(audit.Filter{}, "inbox/web deploy SUCCEEDED 111")
			})
		}
	}
}

func TestAPlannerThatRepeatsItsRequestFindsTheRolloutThatHasEnded(t *testing.T) {
	p := newInbox(t, inboxDeploys)
	x := p.announce(withFlow("one", stagingStep), 1)
	p.admit(x)
	started, err := p.admitter.Start(p.ctx, x.RunID) // The planner crashes before it has the response.
	p.must(err)
	p.order.ID = started.Rollout
	p.follow().wantStatus("SUCCEEDED")
	p.allow()

	p.startUpload(x)

	if got := p.header(x.RunID).Audit.StartedRollout; got != started.Rollout {
		t.Errorf("the run names the rollout %q, want %s", got, started.Rollout)
	}
	if open, err := p.admitter.Engine.IsOpen(p.ctx, started.Rollout); open || err != nil {
		t.Errorf("the rollout is open again: %t, %v", open, err)
	}
}

func TestAnInterruptedRunNamesTheRolloutThatItHasStarted(t *testing.T) {
	p := newInbox(t, inboxDeploys)
	x := p.announce(withFlow("one", stagingStep), 1)
	p.admit(x)
	started, err := p.admitter.Start(p.ctx, x.RunID)
	p.must(err)

	p.waiting.Delete(x.Name())
	p.crashes = []string{"States.Runtime"}
	p.execute(x.Name(), x.RunID)

	if got := standing.OfRun(p.header(x.RunID), false); got != standing.Failed {
		t.Errorf("the run is %s, want it failed", got)
	}
	if got := p.header(x.RunID).Failure.Detail; !strings.Contains(got, "`slipway runs show "+started.Rollout+"`") {
		t.Errorf("the run has failed with %q, want its rollout", got)
	}
}

func TestCancellingTheRunOfAFlowStopsItsRollout(t *testing.T) {
	rules := []string{inboxDeploys, strings.Replace(inboxDeploys, `"inboxes":["web"]`, `"principals":["`+ann+`"]`, 1), `{"principals":["` + mallory + `"],"stacks":["hers"]}`}

	t.Run("before it is stored", func(t *testing.T) {
		p := newInbox(t, rules...)
		x := p.announce(withFlow("one", stagingStep), 1)
		p.admit(x)

		p.refused(p.as(mallory).Cancel(p.ctx, x.RunID, "m"), "that you may cancel")
		p.must(p.as(ann).Cancel(p.ctx, x.RunID, "ann"))
		p.startUpload(x)

		p.failed(x.RunID, "cancelled")
		p.wantRollouts(0)
	})
	t.Run("after it is stored", func(t *testing.T) {
		p := newInbox(t, rules...)
		x := p.announce(withFlow("one", stagingStep), 1)
		p.admit(x)
		_, err := p.admitter.Start(p.ctx, x.RunID)
		p.must(err)

		p.must(p.as(ann).Cancel(p.ctx, x.RunID, "ann"))
		p.startUpload(x)

		p.rolloutOf(p.header(x.RunID)).wantStatus("FAILED cancelled")
	})
}

func TestTheNewestUploadWins(t *testing.T) {
	steps := []string{stagingStep, "{type: approval}", productionStep}

	t.Run("a late event starts no rollout", func(t *testing.T) {
		p := newInbox(t, inboxDeploys)
		older := p.announce(withFlow("older", steps...), 1)
		p.rolloutOf(p.upload(withFlow("newer", steps...)))

		p.startUpload(older)

		if h := p.header(older.RunID); !h.Failure.HasCode(codes.Superseded) {
			t.Errorf("the older upload ended as %s: %v", h.Result, h.Diagnostics)
		}
		p.wantRollouts(1)
	})
	t.Run("a flow supersedes by default", func(t *testing.T) {
		p := newInbox(t, inboxDeploys)
		p.allow(strings.Replace(inboxDeploys, "}", `,"approval":{"by":["`+boss+`"]}}`, 1))
		older := p.rolloutOf(p.upload(withFlow("older", productionStep)))

		newer := p.rolloutOf(p.upload(withFlow("newer", productionStep)))
		older.wantStatus("PARTIAL superseded")
		newer.advance()
		newer.approve()

		p.wantLive(productionAccount, "newer")
	})
}
