//go:build emulators

package endtoend

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sfn/types"

	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/rollout/callbacktest"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// rolloutFixture runs the rollout commands of one user, and receives the rollout's events.
type rolloutFixture struct {
	*world
	home     string
	where    []string
	receiver *callbacktest.Receiver
	url      string
}

func newRolloutFixture(t *testing.T) *rolloutFixture {
	r := &rolloutFixture{world: newWorld(t), home: t.TempDir(), receiver: callbacktest.New("7", "token")}
	server := httptest.NewServer(r.receiver)
	t.Cleanup(server.Close)
	r.url = server.URL
	if err := os.CopyFS(r.home, os.DirFS("../../../examples/rollout")); err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *rolloutFixture) file(name, text string) string {
	if err := os.WriteFile(filepath.Join(r.home, name), []byte(text), 0o600); err != nil {
		r.Fatal(err)
	}
	return name
}

// commandGroup returns the group of a command that acts on a rollout.
func commandGroup(command string) []string {
	if slices.Contains([]string{"show", "watch", "approve"}, command) {
		return []string{"runs"}
	}
	return []string{"rollout"}
}

// rollout runs a command and then checks the rollout's status. An empty status matches any status.
func (r *rolloutFixture) rollout(status string, args ...string) (s eventlog.Summary) {
	r.Helper()
	out, stderr, _ := slipwayIn(r.T, r.home, r.prefix, slices.Concat(commandGroup(args[0]), args, r.where, []string{"--json"})...)
	if err := json.Unmarshal(out, &s); err != nil || s.ID == "" || !strings.HasPrefix(s.Status, status) {
		r.Fatalf("after rollout %s it is %s, want %s: %v\n%s", args[0], s.Status, status, err, stderr)
	}
	return s
}

func (r *rolloutFixture) wantEvents(want string) {
	r.Helper()
	if got := strings.Join(r.receiver.Taken(), " "); got != want {
		r.Errorf("the receiver has\n  %s, want\n  %s", got, want)
	}
}

func TestARolloutTakesTheGuestbookToProduction(t *testing.T) {
	for _, mode := range []string{"control plane", "direct"} {
		t.Run(mode, func(t *testing.T) {
			r := newRolloutFixture(t)
			if mode == "direct" {
				r.where = []string{"--direct", "--state-bucket", r.descriptor.StateBucket}
			}
			for _, in := range []string{"eu-west-1", "eu-central-1"} {
				_, err := s3store.NewClient(r.cfg, in).CreateBucket(t.Context(), &sdk.CreateBucketInput{
					Bucket:                    aws.String("cdk-hnb659fds-assets-" + account + "-" + in),
					CreateBucketConfiguration: &s3types.CreateBucketConfiguration{LocationConstraint: s3types.BucketLocationConstraint(in)},
				})
				if _, there := errors.AsType[*s3types.BucketAlreadyOwnedByYou](err); err != nil && !there {
					t.Fatal(err)
				}
			}
			run := []string{"run", "--app", guestbook(t).Dir, "--environments", r.file("places.yaml", `{
				staging: {region: eu-west-1, parameters: {UploadRetentionDays: 7}}, production: {region: eu-central-1}}`)}
			deployed := func(want string) {
				t.Helper()
				_, _, staging := r.plane.Engine.States.Load(t.Context(), webStack, "eu-west-1")
				_, _, production := r.plane.Engine.States.Load(t.Context(), webStack, "eu-central-1")
				if fmt.Sprint(staging == nil, production == nil) != want {
					t.Errorf("staging: %v, production: %v; want %s", staging, production, want)
				}
			}
			id := r.rollout("WAITING", append(run, "flow.yaml", "--policy", "staging-first.cel", "--callback", r.url, "--rollout-id", "7", "--until-approval")...).ID
			deployed("true false")
			r.rollout("", "approve", id)
			r.rollout("SUCCEEDED", "watch", id)
			deployed("true true")
			const deploy = "step_started service_started service_started service_succeeded service_succeeded step_succeeded "
			const verify = "step_started service_started service_succeeded service_started service_succeeded step_succeeded "
			r.wantEvents("stage_started " + deploy + verify + "step_started step_succeeded stage_succeeded step_started approval_requested step_succeeded " +
				"stage_started " + deploy + "stage_succeeded rollout_succeeded")

			r.rollout("SUCCEEDED", append(run, r.file("away.yaml", `{
				environments: {staging: &all {services: {GuestbookData: {}, GuestbookWeb: {}}}, production: *all},
				steps: [{type: com.slipway.steps.destroy, environment: staging}, {type: com.slipway.steps.destroy, environment: production}]}`))...)
			deployed("false false")
		})
	}
}

func TestARolloutCallsAFunctionAndIsClosedOutWhenItsExecutionIsStopped(t *testing.T) {
	r := newRolloutFixture(t)
	app := assemblyFromTemplate(t, "Tested", `{"Outputs":{"Test":{"Value":{"Fn::GetAtt":["Test","Arn"]}}},"Resources":{
		"Role":{"Type":"AWS::IAM::Role","Properties":{"AssumeRolePolicyDocument":{"Version":"2012-10-17",
			"Statement":[{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"Service":"lambda.amazonaws.com"}}]}}},
		"Test":{"Type":"AWS::Lambda::Function","Properties":{"Runtime":"python3.13","Handler":"index.test","Timeout":60,"Role":{"Fn::GetAtt":["Role","Arn"]},
			"Code":{"ZipFile":"def test(event, context):\n  assert event['well'], 'it is unwell'"}}}}}`)
	run := func(steps string) []string {
		return []string{"run", "--until-approval", "--app", app.Dir, r.file("flow.yaml",
			`{environments: {e: {services: {Tested: {}}}}, steps: [{type: com.gitlab.cd.steps.stage, name: s, steps: [`+steps+`]}]}`)}
	}
	const smoke = `{type: com.slipway.steps.smoke, environment: e, service: Tested, output: Test, payload: {well: %t}}, `
	s := r.rollout("FAILED", run(fmt.Sprintf(`{type: com.slipway.steps.deploy, environment: e}, `+smoke+smoke, true, false))...)
	if s.Failure.Path() != "steps[0].steps[2]" || !strings.Contains(s.Failure.Error, "it is unwell") {
		t.Errorf("it has failed for %+v", s.Failure)
	}

	id := r.rollout("WAITING", append(run(`{type: com.slipway.steps.destroy, environment: e}, {type: com.gitlab.cd.steps.approval}`), "--callback", r.url, "--rollout-id", "7")...).ID
	running, err := r.machines.ListExecutions(t.Context(), &sfn.ListExecutionsInput{StateMachineArn: &r.descriptor.RolloutStateMachine, StatusFilter: types.ExecutionStatusRunning})
	if err != nil || len(running.Executions) != 1 {
		t.Fatalf("%+v run: %v", running, err)
	}
	if _, err := r.machines.StopExecution(t.Context(), &sfn.StopExecutionInput{ExecutionArn: running.Executions[0].ExecutionArn}); err != nil {
		t.Fatal(err)
	}
	if s := r.rollout("FAILED", "watch", id); s.Failure.Reason != "com.slipway.reason.aborted" {
		t.Errorf("it has failed for %+v", s.Failure)
	}
	r.wantEvents("stage_started step_started service_started service_succeeded step_succeeded step_started approval_requested step_failed stage_failed")
}

func TestMotoRunsARolloutThroughItsApproval(t *testing.T) {
	w := newMotoWorld(t)
	app := assemblyFromTemplate(t, "Staged", `{"Resources":{"Jobs":{"Type":"AWS::SQS::Queue"}}}`)
	o := &spec.Order{ID: spec.NewID(time.Now()), CreatedAt: time.Now(), Organization: "1", ApprovalTimeout: 3600, Stacks: spec.StacksOf(app)}
	err := json.Unmarshal([]byte(`{"environments":{"staging":{},"production":{"region":"eu-west-1"}},"flow":{
		"environments":{"staging":{"services":{"Staged":{}}},"production":{"services":{"Staged":{}}}},"steps":[
		{"type":"com.slipway.steps.deploy","environment":"staging"},{"type":"com.gitlab.cd.steps.wait","seconds":12},
		{"type":"com.gitlab.cd.steps.approval"},{"type":"com.slipway.steps.deploy","environment":"production"}]}}`), o)
	rollouts := remote.Connect(w.cfg, w.descriptor, "AIDAANN").Capabilities().Rollouts
	if err := errors.Join(err, rollouts.Begin(t.Context(), o, spec.Secrets{}, app)); err != nil {
		t.Fatal(err)
	}
	var s eventlog.Summary
	w.until("the rollout has ended", func(ctx context.Context) (bool, error) {
		events, err := eventlog.Log{Store: w.plane.Engine.Log}.Events(ctx, o.ID, 0)
		s.Add(events...)
		if s.Approval != nil {
			err = rollouts.Decide(ctx, o.ID, spec.Decision{Reply: s.Approval.Reply, Result: spec.Approve})
		}
		return s.Over(), err
	})
	if _, _, err := w.plane.Engine.States.Load(t.Context(), "Staged", "eu-west-1"); err != nil || !s.Complete {
		t.Errorf("production: %v, after %+v", err, s.Failure)
	}
}
