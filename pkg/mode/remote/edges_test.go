package remote_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload/uploadtest"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// idleStarter is a Starter whose executions never run.
type idleStarter struct{}

func (idleStarter) StartExecution(context.Context, string, []byte) error { return nil }

func (idleStarter) Running(context.Context, string, []byte) (bool, error) { return false, nil }

func TestSubmitTimesOutIfTheRunNeverStarts(t *testing.T) {
	w := newWorld(t)
	p := w.as(ann)
	clk := clocktest.NewFake(time.Date(2026, 11, 29, 21, 0, 0, 0, time.UTC))
	clk.AutoAdvance = true
	p.Clock = clk
	p.Start = idleStarter{}
	p.Console = func(name string) string { return "https://console/" + name }
	asm := w.synthesized(webApp())
	id, err := p.Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy})
	if err == nil || !strings.Contains(err.Error(), "has not started the run") || !run.ValidRunID(id) {
		t.Errorf("got %s: %v; want a valid run ID and an error that the run has not started", id, err)
	}
}

func TestAnExecutionThatIsNotTheRunsOwnIsRefused(t *testing.T) {
	w := newWorld(t)
	id := run.NewRunID(time.Now())
	good := run.PlannerInput{
		Action: run.ActionAdmit, RunID: id, Command: runlog.CommandDeploy, Upload: &execution.UploadRef{Key: "inbox/web/app.zip"},
		Execution: execution.Name("deployment", runlog.CommandDeploy, id),
	}
	for name, change := range map[string]func(*run.PlannerInput){
		"no run id":       func(in *run.PlannerInput) { in.RunID = "../../policy" },
		"no command":      func(in *run.PlannerInput) { in.Command = "" },
		"another command": func(in *run.PlannerInput) { in.Command = "format" },
		"no upload":       func(in *run.PlannerInput) { in.Upload = nil },
		"another name":    func(in *run.PlannerInput) { in.Execution = "deployment-destroy-" + id },
	} {
		in := good
		change(&in)
		var refused *run.HandlerError
		if _, err := w.plane.Engine.Admit(w.ctx, in); !errors.As(err, &refused) || refused.Name != run.ErrorBadRequest {
			t.Errorf("%s: got %v, want %s", name, err, run.ErrorBadRequest)
		}
	}
	if _, err := w.plane.Log().Header(w.ctx, id); !errors.Is(err, runlog.ErrNotFound) {
		t.Errorf("a run was made: %v", err)
	}
}

func TestTheConsoleLinkDependsOnThePartition(t *testing.T) {
	for partition, want := range map[string]string{
		"aws":        "https://eu-west-1.console.aws.amazon.com/states/home?region=eu-west-1#/v2/executions/details/arn:aws:states:eu-west-1:111122223333:execution:slipway-run:deployment-deploy-x",
		"aws-cn":     "https://eu-west-1.console.amazonaws.cn/states/home?region=eu-west-1#/v2/executions/details/arn:aws-cn:states:eu-west-1:111122223333:execution:slipway-run:deployment-deploy-x",
		"aws-us-gov": "https://eu-west-1.console.amazonaws-us-gov.com/states/home?region=eu-west-1#/v2/executions/details/arn:aws-us-gov:states:eu-west-1:111122223333:execution:slipway-run:deployment-deploy-x",
		"aws-iso":    "",
	} {
		d := descriptor.Descriptor{
			StateMachine: "arn:" + partition + ":states:eu-west-1:111122223333:stateMachine:slipway-run", Region: "eu-west-1", Account: "111122223333",
			UploadsBucket: "uploads", Table: "slipway",
		}
		p := remote.Connect(aws.Config{Region: "us-east-1"}, d, "AIDAX")
		p.Runs = &memory.RunLog{}
		if _, err := p.Runs.CreateRun(t.Context(), runlog.Header{RunID: "x", Root: "x", Execution: "deployment-deploy-x"}); err != nil {
			t.Fatal(err)
		}
		if got := p.Link("x"); got != want {
			t.Errorf("%s: got %s, want %q", partition, got, want)
		}
		if account, region, err := p.Identity(context.Background()); err != nil || account != "111122223333" || region != "us-east-1" {
			t.Errorf("the identity is %s in %s, %v", account, region, err)
		}
	}
}

func TestUploadProgressAlwaysStartsAndEnds(t *testing.T) {
	w := newWorld(t)
	p := w.as(ann)
	var reported []string
	p.WatchUploads(func() (func(done, total int64), func()) {
		reported = append(reported, "watch")
		return func(done, total int64) {
				switch done {
				case 0:
					reported = append(reported, "begin")
				case total:
					reported = append(reported, "all")
				}
			}, func() {
				reported = append(reported, "end")
			}
	})
	asm := w.synthesized(webApp())
	w.bucket.Fail = func(call, _ string) error {
		if call == "PutObject" {
			return uploadtest.Status(http.StatusServiceUnavailable)
		}
		return nil
	}
	sub := secretValue(runlog.CommandPlan, runlog.CommandDeploy)
	if _, err := p.Submit(w.ctx, asm, asm.Stacks, sub); err == nil {
		t.Fatal("it has not failed")
	}
	w.bucket.Fail = nil
	for range 2 { // the second time, the archive already exists
		if _, err := p.Submit(w.ctx, asm, asm.Stacks, sub); err != nil {
			t.Fatal(err)
		}
	}
	if want := []string{"watch", "begin", "end", "watch", "begin", "all", "end", "watch", "end"}; !slices.Equal(reported, want) {
		t.Errorf("it is told %v, want %v", reported, want)
	}
}
