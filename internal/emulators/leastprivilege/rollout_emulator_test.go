//go:build emulators

package leastprivilege

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/rollouthost"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	cwprovider "github.com/slipway-cdk/slipway/pkg/providers/sdk/cloudwatch"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	rolloutMachine = "arn:aws:states:" + region + ":" + account + ":stateMachine:slipway-rollout"
	otherAccount   = "333333333333"
	alarm          = "job-errors"
)

// mirroredExecutions starts and controls the state machine executions of rollouts. It sends each call to Step Functions only so that the
// call is recorded. The real work is done by a state machine executor in this process.
type mirroredExecutions struct {
	stepFunctions, inProcess durable.Executions
	callers                  remote.Starter
}

func (x mirroredExecutions) StartExecution(ctx context.Context, name string, input []byte) error {
	_ = x.callers.StartExecution(ctx, name, input)
	return x.inProcess.Start(ctx, name, input)
}

func (x mirroredExecutions) Running(ctx context.Context, name string, input []byte) (bool, error) {
	return x.callers.Running(ctx, name, input)
}

func (x mirroredExecutions) Start(ctx context.Context, name string, input []byte) error {
	_ = x.stepFunctions.Start(ctx, name, input)
	return x.inProcess.Start(ctx, name, input)
}

func (x mirroredExecutions) Ending(ctx context.Context, name string) (string, error) {
	// This call exists only to be recorded. Give it a fixed execution name, because the real name differs every time.
	_, _ = x.stepFunctions.Ending(ctx, "rollout")
	return x.inProcess.Ending(ctx, name)
}

func (x mirroredExecutions) Wake(ctx context.Context, token string) error {
	_ = x.stepFunctions.Wake(ctx, token)
	return x.inProcess.Wake(ctx, token)
}

// rollout runs a rollout of one stack that uses every kind of step, including an approval.
func (w *world) rollout() {
	cfg, p := w.config("rollout"), w.caller()
	w.rollouts = rollouthost.New(controlplane.Stores(cfg, w.env, nil), cfg, w.env)
	both := mirroredExecutions{stepFunctions: w.rollouts.Engine.Executions, inProcess: durable.InProcess{Executor: w.executor, Machine: rolloutMachine}, callers: p.StartRollout}
	w.rollouts.Engine.Executions, w.rollouts.Engine.Program, p.StartRollout = both, isolated.Here, both
	w.put(stateBucket, layout.PolicyKey, []byte(`{"version":1,"rules":[
		{"principals":["*"],"stacks":["*"],"commands":["deploy","destroy","approve"],"functions":["*"],"roles":["`+role+`"]}]}`))

	asm := w.synthesized(app(w.T, "150"))
	o := &spec.Order{
		ID: "261129213124123456", Organization: "1", CreatedAt: time.Now(), ApprovalTimeout: 600, Stacks: spec.StacksOf(asm),
		Functions: map[string]spec.Function{"f": {ARN: handlerFunction}},
	}
	w.must(format.Unmarshal([]byte(`{"environments":{"e":{}},"flow":{"environments":{"e":{"services":{"web":{}}}},"steps":[
		{"type":"com.slipway.steps.deploy","environment":"e"},{"type":"com.slipway.steps.verify","environment":"e"},
		{"type":"com.slipway.steps.smoke","function":"f"},{"type":"com.gitlab.cd.steps.approval"},
		{"type":"com.slipway.steps.destroy","environment":"e"}]}}`), o))
	if s := w.follow(p, o, asm); !s.Complete {
		w.Errorf("the rollout has failed: %+v", s.Failure)
	}
	w.call("rollout", durable.Input{Action: "admit", Upload: admission.RolloutKey(userID, "gone")}, &struct{}{})
	w.revert(p)

	w.put(stateBucket, "slipway/drift/cdkd/"+w.env.Account()+"/"+region+"/web.json", []byte(`{"version":1}`))
	_, err := p.Capabilities().RolloutQueries.Board(w.Context())
	w.must(err)
	w.rolloutOfInbox()
}

const rolloutFunction = "slipway-rollout"

// rolloutInvoker runs the rollout function for a request to Lambda.
type rolloutInvoker struct{ w *world }

func (r rolloutInvoker) RoundTrip(req *http.Request) (*http.Response, error) {
	payload, err := io.ReadAll(req.Body)
	if err != nil {
		return nil, err
	}
	// The planner's context has the state of its own request, which a real function would not get.
	out, err := r.w.Invoke(r.w.Context(), "rollout", payload)
	if err != nil {
		return nil, err
	}
	return httpResponse(req, http.StatusOK, string(out)), nil
}

// rolloutOfInbox uploads an app with a flow to an inbox, and waits for the end of its rollout.
func (w *world) rolloutOfInbox() {
	w.put(stateBucket, layout.PolicyKey, []byte(`{"version":1,"rules":[{"inboxes":["ci"],"stacks":["*"]}]}`))
	const key = "inbox/ci/flow.zip"
	version := w.put(uploads, key, zipped(w.T, map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "jobs"}),
		"jobs.json":     `{"Resources":{"Jobs":{"Type":"AWS::SQS::Queue"}}}`,
		"slipway.json":  `{"version":1,"flow":"flow.yaml"}`,
		"flow.yaml":     `{environments: {own: {}}, steps: [{type: deploy, environment: own}]}`,
	}))
	started, err := w.trigger.Handle(w.Context(), objectCreatedEvent(key, version))
	w.must(err)
	h, err := w.planes["planner"].Engine.Log.Header(w.Context(), started.RunID)
	w.must(err)
	w.want(h, runlog.ResultSucceeded, "the upload with a flow")

	for open := true; open; time.Sleep(100 * time.Millisecond) {
		open, err = w.rollouts.Engine.IsOpen(w.Context(), h.Audit.StartedRollout)
		w.must(err)
	}
	events, err := eventlog.Log{Store: w.rollouts.Engine.Runs.Log}.Events(w.Context(), h.Audit.StartedRollout, 0)
	w.must(err)
	var s eventlog.Summary
	s.Add(events...)
	if !s.Complete {
		w.Errorf("the inbox's rollout has failed: %+v", s.Failure)
	}
}

// revert rolls out two versions, each to two accounts at once. The second version fails the step that watches an alarm, and is reverted.
// The test configures no execution role for the control plane's own account. There, the rollout's Lambda function therefore reads the alarm
// with its own permissions.
func (w *world) revert(p *remote.Plane) {
	w.put(stateBucket, layout.PolicyKey, []byte(`{"version":1,"rules":[{"principals":["*"],"stacks":["*"]},
		{"principals":["*"],"stacks":["*"],"accounts":["`+otherAccount+`"],"roles":["`+strings.Replace(role, account, otherAccount, 1)+`"]}]}`))
	var s eventlog.Summary
	for i, bake := range []string{"", `,{"type":"com.slipway.steps.bake","environment":"own","alarms":["` + alarm + `"],"seconds":3,"interval":1}`} {
		asm := w.synthesized(map[string]string{
			"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "jobs"}),
			"jobs.json": fmt.Sprintf(`{"Parameters":{"Secret":{"Type":"String","NoEcho":true}},"Resources":{
				"Jobs":{"Type":"AWS::SQS::Queue","Properties":{"VisibilityTimeout":%d,"Tags":[{"Key":"k","Value":{"Ref":"Secret"}}]}}}}`, 30+i),
		})
		o := &spec.Order{ID: fmt.Sprint("26112921312500000", i), Organization: "1", CreatedAt: time.Now(), ApprovalTimeout: 600, Stacks: spec.StacksOf(asm)}
		w.must(format.Unmarshal([]byte(`{"environments":{"own":{},"other":{"account":"`+otherAccount+`"}},"flow":{
			"environments":{"own":{"services":{"jobs":{}}},"other":{"services":{"jobs":{}}}},
			"steps":[{"type":"com.gitlab.cd.steps.stage","name":"s","on_failure":"revert","steps":[
				{"type":"com.slipway.steps.deploy","environments":["own","other"]}`+bake+`]}]}}`), o))
		s = w.follow(p, o, asm)
	}
	list, err := p.Capabilities().RolloutQueries.Versions(w.Context())
	w.must(err)
	if s.Failure == nil || s.Failure.Reason != "com.slipway.reason.alarm_no_data" || len(list) != 2 ||
		slices.ContainsFunc(list, func(d versions.Deployed) bool { return d.Version == s.Version }) {
		w.Errorf("the versions are %+v after the failure %+v", list, s.Failure)
	}
}

// flapAlarm returns a function that sets the alarm to OK and back to INSUFFICIENT_DATA. The router calls it before each read of the alarm.
// The rollout step that watches the alarm therefore never sees data, but finds a recent transition and has to read the alarm's history.
func flapAlarm(admin aws.Config) func(context.Context) error {
	alarms := cwprovider.NewClient(admin)
	return func(ctx context.Context) error {
		for _, state := range []types.StateValue{types.StateValueOk, types.StateValueInsufficientData} {
			in := &cloudwatch.SetAlarmStateInput{AlarmName: aws.String(alarm), StateValue: state, StateReason: aws.String("little traffic")}
			if _, err := alarms.SetAlarmState(ctx, in); err != nil {
				return err
			}
		}
		return nil
	}
}

// follow creates the alarm, starts a rollout, approves its plans, and returns when the rollout has ended.
func (w *world) follow(p *remote.Plane, o *spec.Order, asm *assembly.Assembly) (s eventlog.Summary) {
	ctx, rollouts := w.Context(), p.Capabilities().Rollouts
	_, err := cwprovider.NewClient(adminConfig(w.T)).PutMetricAlarm(ctx, &cloudwatch.PutMetricAlarmInput{
		AlarmName: aws.String(alarm), Namespace: aws.String("jobs"), MetricName: aws.String("Errors"), Statistic: types.StatisticSum, Period: aws.Int32(60),
		EvaluationPeriods: aws.Int32(1), Threshold: aws.Float64(0), ComparisonOperator: types.ComparisonOperatorGreaterThanThreshold,
	})
	w.must(err)
	secrets := spec.Secrets{Parameters: map[string]map[string]map[string]string{}}
	for name := range spec.Members(o.Environments) {
		secrets.Parameters[name] = map[string]map[string]string{asm.Stacks[0].ID: {"Secret": "correct-horse"}}
	}
	w.must(rollouts.Begin(ctx, o, secrets, asm))
	for open := true; open; time.Sleep(100 * time.Millisecond) {
		infos, err := w.rollouts.Engine.Runs.Objects.List(ctx, layout.RolloutFolder.Prefix()+"open/", objectstore.Bounds{})
		w.must(err)
		events, err := eventlog.Log{Store: p.Log()}.Events(ctx, o.ID, 0)
		w.must(err)
		s = eventlog.Summary{}
		s.Add(events...)
		if s.Approval != nil {
			_, err := p.Capabilities().RolloutQueries.Plans(ctx, o.ID)
			w.must(errors.Join(err, rollouts.Decide(ctx, o.ID, spec.Decision{Reply: s.Approval.Reply, Result: spec.Approve})))
		}
		open = len(infos) > 0
	}
	return s
}
