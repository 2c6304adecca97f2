package controlplane

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sfn"

	"github.com/slipway-cdk/slipway/internal/awscall"
	"github.com/slipway-cdk/slipway/internal/retention"
	"github.com/slipway-cdk/slipway/internal/stackstate"
	"github.com/slipway-cdk/slipway/internal/tasks"
	"github.com/slipway-cdk/slipway/pkg/admission"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// What schedules ask of the janitor, besides its sweep.
const (
	ActionDrift   = "drift"
	ActionCollect = "gc"
)

const (
	// driftPeriod: whoever asks twice within one of these gets the same runs. EventBridge delivers at least once.
	driftPeriod = time.Hour
	// collectTime leaves the rest of a collection to the next one, before Lambda ends the invocation.
	collectTime = 12 * time.Minute
)

// scheduled is the janitor's answer to both.
type scheduled struct {
	Started []string `json:"started,omitempty"`
	Runs    int      `json:"runs,omitempty"`
}

// checkDrift starts a run for each stack that has a record and that the policy has a rule for. One that fails does not keep it from the rest.
func (p *Plane) checkDrift(ctx context.Context) ([]byte, error) {
	policy, err := admission.ReadPolicy(ctx, p.Engine.Objects)
	if err != nil {
		return nil, err
	}
	refs, err := stackstate.New(p.Engine.States, p.Engine.Log).List(ctx)
	if err != nil {
		return nil, err
	}
	var answer scheduled
	var failures []error
	for _, ref := range refs {
		if state.OutermostStack(ref.Name) != ref.Name || ref.Region == "" {
			continue
		}
		stack := run.StackRequest{StackRef: ref.StackRef, DisplayName: ref.Name}
		var allowed bool
		if stack.Role, allowed = policy.Scheduled(stack.StackRef, p.env.Account()); allowed {
			id, err := p.startDrift(ctx, stack)
			answer.Started, failures = append(answer.Started, id), append(failures, err)
		}
	}
	out, err := json.Marshal(answer)
	return out, errors.Join(append(failures, err)...)
}

func (p *Plane) startDrift(ctx context.Context, stack run.StackRequest) (string, error) {
	now := p.clock.Now().UTC()
	id := state.DeploymentRunID(now.Truncate(driftPeriod), crc32.ChecksumIEEE([]byte(p.env.RunStateMachine.String()+"/"+stack.String())))
	h, err := p.Engine.Submit(ctx, run.Request{
		Version: run.RequestVersion, RunID: id, Command: tasks.Drift, Caller: "schedule", Region: stack.Region, CreatedAt: now, Stacks: []run.StackRequest{stack},
	})
	if err == nil && h.Status == runlog.StatusNew {
		_, err = p.machine.client.StartExecution(ctx, &sfn.StartExecutionInput{
			StateMachineArn: aws.String(p.env.RunStateMachine.String()), Name: &h.Execution, Input: aws.String(`{"runId":"` + id + `"}`),
		})
	}
	if err != nil && awscall.Code(err) != "ExecutionAlreadyExists" {
		return id, fmt.Errorf("starting the drift check of stack %s: %w", stack.Name, err)
	}
	return id, nil
}

// withDrift adds to the planner's last answer for a scheduled run how many resources have drifted, which becomes a metric. The runs of
// callers report to those, and leave nothing here.
func (p *Plane) withDrift(ctx context.Context, payload, answer []byte) ([]byte, error) {
	var asked run.PlannerInput
	if json.Unmarshal(payload, &asked) != nil || asked.Action != run.ActionClose || asked.Execution != (run.UploadExecution{RunID: asked.RunID, Command: tasks.Drift}).Name() {
		return answer, nil
	}
	report, err := run.TaskReport(ctx, p.Engine, asked.RunID)
	if err != nil || len(report.Body) == 0 {
		return answer, err
	}
	var found tasks.DriftReport
	var told map[string]any
	if err := errors.Join(json.Unmarshal(report.Body, &found), json.Unmarshal(answer, &told)); err != nil {
		return nil, fmt.Errorf("reading the report of run %s: %w", asked.RunID, err)
	}
	told["drifted"] = found.Drifted()
	return json.Marshal(told)
}

// collect deletes the runs whose events have expired. The bucket of uploads has a lifecycle of its own.
func (p *Plane) collect(ctx context.Context) ([]byte, error) {
	if p.env.JournalRetention == 0 {
		return json.Marshal(scheduled{})
	}
	ctx, cancel := context.WithTimeout(ctx, collectTime)
	defer cancel()
	old, err := retention.Find(ctx, readable{p.Engine.Objects}, p.log, p.clock.Now(), p.env.JournalRetention)
	if err != nil {
		return nil, err
	}
	if err := old.Delete(ctx); err != nil && ctx.Err() == nil {
		return nil, err
	}
	return json.Marshal(scheduled{Runs: len(old.Runs)})
}

// readable is the state bucket without the records under other prefixes: the functions may not read those, and no run of theirs is
// named there.
type readable struct{ objectstore.Store }

// List implements objectstore.Store.
func (r readable) List(ctx context.Context, prefix string) ([]objectstore.Info, error) {
	infos, err := r.Store.List(ctx, prefix)
	return slices.DeleteFunc(infos, func(info objectstore.Info) bool {
		return !strings.HasPrefix(info.Key, state.DefaultPrefix+"/") && !strings.HasPrefix(info.Key, "slipway/")
	}), err
}
