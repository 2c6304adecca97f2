//go:build emulators

package leastprivilege

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/calls"
	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// recording is the file that lists the recorded AWS calls. The tests in package infra check the control plane's IAM policies against it.
const recording = "../../../infra/testdata/calls.jsonl"

// app returns an app of two stacks. The first uses every feature for which a control plane function calls AWS. The second imports from the
// first.
func app(t *testing.T, shown string) map[string]string {
	// The old and new values of an update are 200 KB each, so together they exceed DynamoDB's item size limit.
	big, err := json.Marshal(shown + strings.Repeat("x", 200_000))
	if err != nil {
		t.Fatal(err)
	}
	return map[string]string{
		"manifest.json": testfiles.Manifest(
			testfiles.Stack{ID: "web", Template: "web.template.json", Assets: "web.assets.json"},
			testfiles.Stack{ID: "api", Template: "api.template.json", DependsOn: []string{"web"}},
		),
		"web.template.json": fmt.Sprintf(`{"Parameters":{
				"Secret":{"Type":"String","NoEcho":true,"Default":"none"},
				"Version":{"Type":"AWS::SSM::Parameter::Value<String>","Default":"/cdk-bootstrap/hnb659fds/version"},
				"Image":{"Type":"AWS::SSM::Parameter::Value<String>","Default":"/aws/service/test/image"}},
			"Resources":{
				"Jobs":{"Type":"AWS::SQS::Queue","Properties":{"VisibilityTimeout":%s,"Tags":[{"Key":"zone","Value":{"Fn::Select":[0,{"Fn::GetAZs":""}]}},{"Key":"image","Value":{"Ref":"Image"}}]}},
				"Hidden":{"Type":"AWS::SSM::Parameter","Properties":{"Type":"String","Value":{"Ref":"Secret"},"Description":{"Fn::Sub":"${Version} ${Jobs}"}}},
				"Board":{"Type":"AWS::CloudWatch::Dashboard","Properties":{"DashboardName":"board","DashboardBody":%s}}},
			"Outputs":{"Queue":{"Value":{"Fn::GetAtt":["Jobs","Arn"]},"Export":{"Name":"Jobs"}}}}`, shown, big),
		"web.assets.json":   `{"version":"48.0.0","files":{"code":{"source":{"path":"asset.code","packaging":"zip"},"destinations":{"d":{"bucketName":"` + assets + `","objectKey":"code-` + shown + `.zip"}}}}}`,
		"asset.code/a.js":   "a",
		"api.template.json": `{"Resources":{"Topic":{"Type":"AWS::SNS::Topic","Properties":{"DisplayName":{"Fn::Select":[5,{"Fn::Split":[":",{"Fn::ImportValue":"Jobs"}]}]}}}}}`,
	}
}

// customResourceJSON returns the JSON definition of a custom resource.
func customResourceJSON(shown int) string {
	return fmt.Sprintf(`{"Type":"Custom::Thing","Properties":{"ServiceToken":%q,"Shown":%d}}`, handlerFunction, shown)
}

// synthesized writes an app to a directory and reads it.
func (w *world) synthesized(files map[string]string) *assembly.Assembly {
	w.Helper()
	asm, err := assembly.Read(testfiles.Dir(w, files))
	w.must(err)
	return asm
}

func zipped(t *testing.T, files map[string]string) []byte {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for name, body := range files {
		f, err := z.Create(name)
		if err == nil {
			_, err = f.Write([]byte(body))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// byCaller runs a command as a user of the control plane would. It waits for the run, and returns the run's header (its status record).
func (w *world) byCaller(command, of runlog.Command, asm *assembly.Assembly, change func(*run.Submission)) runlog.Header {
	w.Helper()
	p := w.caller()
	sub := run.Submission{Command: command, Of: of, Caller: "ann@laptop", Options: request.Options{ForceStatefulRecreation: true}}
	if change != nil {
		change(&sub)
	}
	id, err := p.Submit(w.Context(), asm, asm.Stacks, sub)
	w.must(err)
	h, err := p.Wait(w.Context(), id)
	w.must(err)
	_, err = p.Log().Events(w.Context(), id, "")
	w.must(err)
	_, err = p.Log().ListRuns(w.Context(), runlog.Filter{})
	w.must(err)
	_, err = p.Log().ListRuns(w.Context(), runlog.Filter{Open: true})
	w.must(err)
	if h.Result != runlog.ResultSucceeded {
		for _, d := range h.Diagnostics {
			w.Log(d.Error(), d.Detail)
		}
	}
	return h
}

func (w *world) want(h runlog.Header, result runlog.Result, what string) {
	w.Helper()
	if h.Result != result {
		w.Errorf("%s ended as %s: %+v %v", what, h.Result, h.Failure, h.Diagnostics)
	}
}

func (w *world) rules(roles string) {
	w.put(stateBucket, layout.PolicyKey, []byte(`{"version":1,"rules":[{"principals":["`+userID+`"],"inboxes":["ci"],"stacks":["*"],"commands":["deploy","destroy","rollback","plan","cancel"],"options":["*"]`+roles+`}]}`))
}

// TestEveryCallOfWholeRunsIsRecorded exercises a control plane's features twice. The first time, stacks are deployed under an execution
// role. The second time, the control plane's Lambda functions use their own permissions. The test also covers the recovery of interrupted
// runs.
func TestEveryCallOfWholeRunsIsRecorded(t *testing.T) {
	if emulated.Name() == emulated.Moto {
		return // moto lacks S3's conditional requests and some of the services
	}
	w := newWorld(t)
	w.secretAttribute()
	secret := func(s *run.Submission) {
		s.Parameters = map[string]map[string]string{"web": {"Secret": "correct-horse"}}
	}
	for i, roles := range []string{`,"roles":[{"arn":"` + role + `","externalId":"acme","sourceIdentity":true}]`, ""} {
		w.rules(roles)
		// The planner remembers the asset bucket for some minutes. It must check the bucket in each pass, however long the first one took.
		planner := w.planes["planner"].Engine
		planner.AssetTargets = accounts.NewAssetStorage(planner.Roles.(*accounts.Accounts), false)
		files := func(shown int) map[string]string {
			files := app(t, fmt.Sprint(shown+i))
			if roles != "" {
				// Add a custom resource only if there is an execution role, because the control plane invokes custom resource handlers only
				// under such a role.
				files["web.template.json"] = strings.Replace(files["web.template.json"], `"Resources":{`, fmt.Sprintf(`"Resources":{"Thing":%s,`, customResourceJSON(shown)), 1)
			}
			return files
		}
		first, second := w.synthesized(files(30)), w.synthesized(files(60))
		w.want(w.byCaller(runlog.CommandPlan, runlog.CommandDeploy, first, secret), runlog.ResultSucceeded, "the plan")
		w.want(w.byCaller(runlog.CommandDeploy, "", first, secret), runlog.ResultSucceeded, "the deploy")
		w.want(w.byCaller(runlog.CommandDeploy, "", second, secret), runlog.ResultSucceeded, "the update")
		broken := files(90)
		broken["web.template.json"] = strings.Replace(broken["web.template.json"], `"Board":{`, `"First":{"Type":"AWS::SQS::Queue","Properties":{"QueueName":"taken"}},
			"Bad":{"Type":"AWS::SQS::Queue","DependsOn":["Jobs","First"],"Properties":{"QueueName":{"Fn::GetAtt":["First","QueueName"]}}},"Board":{`, 1)
		w.want(w.byCaller(runlog.CommandDeploy, "", w.synthesized(broken), secret), runlog.ResultFailed, "the broken deploy")
		w.deadRuns(i)
		// Simulate an object that cdkd, the tool whose state format Slipway shares, leaves in the state bucket.
		w.put(stateBucket, "_cdkd-registry/"+region+"/web.json", []byte(`{"prefix":"cdkd"}`))
		w.want(w.byCaller(runlog.CommandDestroy, "", second, nil), runlog.ResultSucceeded, "the destroy")
		w.inbox(i)
	}
	w.foreignAsset()
	w.runMaintenance()
	w.rollout()
	w.compare()
	// count runs two more deploys to measure their usage. Their calls are not added to calls.jsonl.
	w.count()
}

// secretAttribute deploys a custom resource that responds with NoEcho. This scenario runs first, while Slipway's key for hashing secrets
// does not exist yet. The Lambda function that creates resources therefore has to create that key, and the AWS calls for that get recorded.
func (w *world) secretAttribute() {
	w.Helper()
	w.rules(`,"roles":[{"arn":"` + role + `","externalId":"acme"}]`)
	asm := w.synthesized(map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "web"}),
		"web.json":      `{"Resources":{"` + secretResource + `":` + customResourceJSON(0) + `}}`,
	})
	w.want(w.byCaller(runlog.CommandDeploy, "", asm, nil), runlog.ResultSucceeded, "the deploy of a secret attribute")
	w.want(w.byCaller(runlog.CommandDestroy, "", asm, nil), runlog.ResultSucceeded, "the destroy of a secret attribute")
}

// foreignAsset deploys a stack without an execution role, whose asset has been published by a caller who may no longer deploy it. The
// planner then reads the asset's digest with its own permissions.
func (w *world) foreignAsset() {
	w.Helper()
	w.put(stateBucket, layout.PolicyKey, []byte(`{"version":1,"rules":[{"inboxes":["ci"],"stacks":["*"]}]}`))
	defer w.rules("")
	const key = "inbox/ci/foreign.zip"
	files := app(w.T, "31")
	files["asset.code/a.js"] = "b"
	files["slipway.json"] = `{"version":1,"stacks":["web"]}`
	started, err := w.trigger.Handle(w.Context(), objectCreatedEvent(key, w.put(uploads, key, zipped(w.T, files))))
	w.must(err)
	h, err := w.planes["planner"].Engine.Log.Header(w.Context(), started.RunID)
	w.must(err)
	if h.Failure == nil || h.Failure.Code != "asset_untrusted" {
		w.Errorf("the deploy with the asset of another caller ended as %s: %+v", h.Result, h.Failure)
	}
}

// inbox uploads an app's archive under "inbox/", the S3 prefix where an upload starts a deploy. It then delivers the S3 event twice.
func (w *world) inbox(i int) {
	w.Helper()
	key := fmt.Sprintf("inbox/ci/app-%d.zip", i)
	files := app(w.T, fmt.Sprint(120+i))
	files["slipway.json"] = `{"version":1,"stacks":["web"]}`
	version := w.put(uploads, key, zipped(w.T, files))
	for range 2 {
		started, err := w.trigger.Handle(w.Context(), objectCreatedEvent(key, version))
		w.must(err)
		h, err := w.planes["planner"].Engine.Log.Header(w.Context(), started.RunID)
		w.must(err)
		w.want(h, runlog.ResultSucceeded, "the inbox's deployment")
	}
	_, err := w.trigger.Handle(w.Context(), objectCreatedEvent(fmt.Sprintf("inbox/ci/gone-%d.zip", i), "absent"))
	w.must(err)
}

// deadRuns interrupts two successive deploys of a stack while they create a resource. The second deploy recovers the first one. The janitor
// (the control plane's cleanup function) recovers the second one, and then runs its periodic cleanup.
func (w *world) deadRuns(i int) {
	w.Helper()
	planner := w.planes["planner"].Engine
	stack := request.Stack{StackRef: addrs.StackRef{Account: account, Region: region, Name: fmt.Sprintf("dead-%d", i)}, DisplayName: "dead"}
	first := `{"Type":"AWS::SQS::Queue","Properties":{"VisibilityTimeout":5}}`
	if i == 0 {
		stack.Role = &acting.Role{ARN: role, ExternalID: "acme"}
		first = customResourceJSON(5)
	}
	stack.TemplateKey = layout.Template.Key(fmt.Sprint("dead-", i))
	_, err := planner.Objects.Put(w.Context(), stack.TemplateKey, []byte(`{"Resources":{"Q":`+first+`,"R":{"Type":"AWS::SQS::Queue","DependsOn":"Q"}}}`), objectstore.Condition{})
	w.must(err)
	var id string
	for range 2 {
		now := time.Now().UTC()
		h, err := planner.Submit(w.Context(), request.Request{
			Version: request.Version, RunID: run.NewRunID(now), Command: runlog.CommandDeploy,
			Submitted: request.Submitted{Caller: "me@host", Region: region, CreatedAt: now},
			Stacks:    []request.Stack{stack},
		})
		w.must(err)
		id = w.abandonRun(h.RunID, h.Execution)
	}
	var settled run.Settled
	for !settled.Settled {
		w.call("janitor", run.SettleInput{Action: run.ActionSettle, RunID: id}, &settled)
	}
	var swept run.Swept
	w.call("janitor", run.SettleInput{Action: run.ActionSweep}, &swept)
}

// abandonRun simulates a deploy that dies. It starts the parent run with the given ID and the child run for its one stack. It drops the AWS
// request of the stack's first operation, and then leaves the runs unfinished. It returns the child run's ID.
func (w *world) abandonRun(deployment, execution string) string {
	w.Helper()
	in := run.PlannerInput{Action: run.ActionOpen, RunID: deployment, Execution: execution, Proceed: true}
	var wave step.Step
	// The run waits while it recovers the stack's previous run, which was interrupted.
	for wave.Kind != step.Wave {
		wave = step.Step{}
		w.call("planner", in, &wave)
		in = run.PlannerInput{Action: run.ActionNext, RunID: wave.RunID, Decision: wave.Decision, Execution: execution, Proceed: true}
		switch wave.Kind {
		case step.Open:
			in.Action = run.ActionOpen
		case step.Next, step.Wait, step.Wave:
		default:
			w.Fatalf("the planner's response is %+v, want a wave", wave)
		}
	}

	child := wave.RunID
	w.router.dropCreates.Store(true)
	var status run.OperationStatus
	w.call("provisioner", run.ProvisionInput{RunID: child, Wave: wave.Wave, Epoch: wave.Epoch, Slice: 1, Op: wave.Items[0].Op}, &status)
	w.router.dropCreates.Store(false)
	return child
}

// These patterns match the timestamps and hashes in resource names, which differ each time the AWS calls are recorded. No IAM policy
// depends on them.
var (
	auditTime     = regexp.MustCompile(`/(audit|audit-reads)/\d{4}/\d\d/\d\d/[\d.]+-`)
	executionHash = regexp.MustCompile(`-[0-9a-f]{12}-([a-z]+-\{run\})`)
	failureHash   = regexp.MustCompile(`/failed\.[0-9a-f]{16}\.json$`)
	// rolloutID also matches the IDs that the test chooses, which begin with chosenRollouts and are the same in every recording.
	rolloutID = regexp.MustCompile(`\b\d{18}\b`)
)

const chosenRollouts = "2611292131"

// withoutRolloutIDs replaces the IDs of the rollouts that an inbox has started, because they derive from the time.
func withoutRolloutIDs(text string) string {
	return rolloutID.ReplaceAllStringFunc(text, func(id string) string {
		if strings.HasPrefix(id, chosenRollouts) {
			return id
		}
		return "{rollout}"
	})
}

// dependsOnTiming matches the recorded calls that a provisioner makes only if an operation or a wave lasts long enough. They stay in the
// recording when a run does not make them.
var dependsOnTiming = regexp.MustCompile(`"provisioner".*("dynamodb:GetItem".*"run#|"s3:DeleteObject".*/log/op\.|/cancel\.json")`)

// compare checks the recorded calls against the recording in the repository.
func (w *world) compare() {
	w.Helper()
	got, err := w.recorder.Calls()
	w.must(err)
	key := calls.General(iampolicy.Call{Resource: w.vaultKey}).Resource
	for i := range got {
		got[i].Resource = strings.ReplaceAll(got[i].Resource, key, "arn:aws:kms:"+region+":"+account+":key/vault")
		got[i].Resource = executionHash.ReplaceAllString(auditTime.ReplaceAllString(got[i].Resource, "/$1/{time}-"), "-{hash}-$1")
		got[i].Resource = failureHash.ReplaceAllString(got[i].Resource, "/failed.{hash}.json")
	}
	seen := map[string]bool{}
	got = slices.DeleteFunc(got, func(c calls.Recorded) bool {
		text := fmt.Sprint(c)
		known := seen[text]
		seen[text] = true
		return known
	})
	var lines bytes.Buffer
	w.must(calls.Write(&lines, got))
	made := bytes.NewBufferString(withoutRolloutIDs(lines.String()))
	known, err := os.ReadFile(recording)
	w.must(err)
	for line := range strings.Lines(string(known)) {
		if dependsOnTiming.MatchString(line) && !strings.Contains(made.String(), line) {
			made.WriteString(line)
		}
	}
	if os.Getenv("SLIPWAY_RECORD_CALLS") != "" {
		w.must(os.WriteFile(recording, made.Bytes(), 0o644))
		return
	}
	for line := range strings.Lines(made.String()) {
		if !strings.Contains(string(known), line) {
			w.Errorf("this call is not in the recording: %s", line)
		}
	}
	for line := range strings.Lines(string(known)) {
		if !strings.Contains(made.String(), line) {
			w.Errorf("this call of the recording was not made: %s", line)
		}
	}
}
