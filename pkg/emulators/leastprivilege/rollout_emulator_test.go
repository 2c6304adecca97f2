//go:build emulators

package leastprivilege

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/durable"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/eventlog"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/hosted"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/isolated"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/remote"
)

const rolloutMachine = "arn:aws:states:" + region + ":" + account + ":stateMachine:slipway-rollout"

// bothExecutions are those of rollouts: Step Functions is asked for the recording's sake, and then this process.
type bothExecutions struct {
	theirs, ours durable.Executions
	callers      remote.Starter
}

func (x bothExecutions) StartExecution(ctx context.Context, name string, input []byte) error {
	_ = x.callers.StartExecution(ctx, name, input)
	return x.ours.Start(ctx, name, input)
}

func (x bothExecutions) Start(ctx context.Context, name string, input []byte) error {
	_ = x.theirs.Start(ctx, name, input)
	return x.ours.Start(ctx, name, input)
}

func (x bothExecutions) Ending(ctx context.Context, name string) (string, error) {
	_, _ = x.theirs.Ending(ctx, "rollout") // its name is another one each time
	return x.ours.Ending(ctx, name)
}

func (x bothExecutions) Wake(ctx context.Context, token string) error {
	_ = x.theirs.Wake(ctx, token)
	return x.ours.Wake(ctx, token)
}

// rollout takes a stack through every kind of step, and an approval.
func (w *world) rollout() {
	ctx, cfg, p := w.Context(), w.config("rollout"), w.caller()
	w.rollouts = hosted.New(controlplane.Stores(cfg, w.env, nil), cfg, w.env)
	both := bothExecutions{theirs: w.rollouts.Engine.Executions, ours: durable.InProcess{Executor: w.executor, Machine: rolloutMachine}, callers: p.StartRollout}
	w.rollouts.Engine.Executions, w.rollouts.Engine.Program, p.StartRollout = both, isolated.Here, both
	w.put(stateBucket, admission.PolicyKey, []byte(`{"version":1,"rules":[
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
	rollouts := p.Capabilities().Rollouts
	w.must(rollouts.Begin(ctx, o, spec.Secrets{Parameters: map[string]map[string]map[string]string{"e": {"web": {"Secret": "correct-horse"}}}}, asm))
	var s eventlog.Summary
	for open := true; open; time.Sleep(100 * time.Millisecond) {
		infos, err := w.rollouts.Engine.Runs.Objects.List(ctx, durable.Prefix+"open/")
		w.must(err)
		events, err := eventlog.Log{Store: p.Log()}.Events(ctx, o.ID, 0)
		w.must(err)
		if s.Add(events...); s.Approval != nil {
			w.must(rollouts.Decide(ctx, o.ID, spec.Decision{Reply: s.Approval.Reply, Result: spec.Approve}))
		}
		open = len(infos) > 0
	}
	if !s.Complete {
		w.Errorf("the rollout has failed: %+v", s.Failure)
	}
	w.call("rollout", durable.Input{Action: "admit", Upload: admission.RolloutKey(userID, "gone")}, &struct{}{})
}
