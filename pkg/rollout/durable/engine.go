// Package durable executes rollouts in all modes. It implements the Lambda function that statemachine/rollout.asl.json invokes.
//
// A rollout advances in turns. A turn replays the rollout's program from the replay log and then executes the program's next calls, until
// a call has to wait for a run, a timer or a person. The state machine does the waiting and then requests the next turn. The runner is the
// state machine execution that is assigned to the rollout. A signal is a write-once object that brings an approval decision or a stop
// request to the rollout. An execution is "parked" while it waits for a signal with a task token.
//
// A turn may be retried, may crash at any point and may run concurrently with another turn. This is safe because the replay log is written
// before every side effect. An event is logged before it is sent, a run's ID is logged before the run is submitted, and a lease is logged
// before a function is called.
//
// The files are:
//   - handler.go: the function's input and output. ending.go describes a closed rollout to its execution.
//   - turn.go: replaying the program and recording its calls. replaylog.go stores them, and prefetch.go saves round trips.
//   - builtin.go, functions.go, bake.go: built-in functions, the user's functions, and watching alarms. builtin_calls.go and work.go
//     validate the calls, and invoke.go and web.go reach functions and URLs.
//   - stacks.go: deploying, destroying and verifying stacks. jobs.go follows their runs, and stale.go keeps them from overwriting newer work.
//     crashes.go recognizes the runs that are worth repeating. prepare.go runs the drift checks and refactors before a deploy, and
//     readiness.go checks the environments before the first step. supersede.go lets the newest rollout win at each environment, and
//     overtaken.go ends the older ones that wait for a step's approval.
//   - gates.go, policies.go: sleeps, approvals and policies. policy.go evaluates CEL and Rego, and plans.go makes the plans that approvers
//     see.
//   - revert.go: returning environments to an earlier version. records.go stores which versions each stack has had, and restore.go finds
//     their resources. reverted.go warns a rollout whose earlier stage has been reverted. failures.go says which failures cause a revert.
//   - refusals.go, audit.go: the audit records of refused steps, and the approvals in the records of runs.
//   - outbox.go: delivering events to the run log and the receiver. callback.go has the receiver's format.
//   - begin.go, commands.go: starting, approving and cancelling a rollout. rank.go orders rollouts. board.go reads the board.
//     retry.go says whether a view may advise a retry.
//   - precheck.go: finding out whether a rollout would fail before its first step, without starting it.
//   - runner.go: assigning, parking and waking executions. executor.go runs them in this process.
//   - localsite.go: what a rollout may do with --local and --direct. Package hosted has the same for a control plane.
package durable

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Engine executes rollouts. It keeps their state in the object store and uses conditional writes instead of locks, so several processes can
// work on the same rollout. Each invocation reads the rollout's definition and its whole replay log (the recorded results of its calls so
// far). Engine is safe for concurrent use.
type Engine struct {
	// Runs is the engine that executes the runs that rollouts submit. It also provides the stores, the secrets vault and the clock.
	Runs       *run.Engine
	Site       Site
	Executions Executions
	Program    isolated.Runner
	Web        WebClient
	// Simulated is true with simulated AWS, where deployed resources run no code and serve no requests.
	Simulated bool
	// Notify announces an approval request. It may be called twice for the same request. It may be nil.
	Notify func(context.Context, announce.Notice)
	// Finished announces the end of a rollout or a revert. It may be called twice for the same one. It may be nil.
	Finished func(context.Context, announce.Outcome)
	// Random is the source of generated names and IDs. If it is nil, the global source is used.
	Random rand.Source
}

// Site abstracts the differences between --local, --direct and a control plane: what a rollout is allowed to do, and where its cloud
// assembly is stored. The engine checks permissions before the first step and again at every use. A denial is a diag.Diagnostics; any
// other error is treated as transient.
type Site interface {
	// MayWork returns an error unless the rollout may start the deploy, destroy or plan that w describes.
	MayWork(ctx context.Context, o *spec.Order, w Work) error
	// LossApprover says who can agree to the losses that the deploy w has in some stacks, none of which is nested.
	LossApprover(ctx context.Context, o *spec.Order, w Work, stacks []addrs.StackRef) (Approver, error)
	// Request builds the request for the run that performs w.
	Request(ctx context.Context, o *spec.Order, w Work, runID string) (request.Request, error)
	// Alarms returns a function that reads CloudWatch alarms in the account and region of the stack "at".
	Alarms(ctx context.Context, o *spec.Order, at spec.Target) (spec.AlarmReader, error)
	// Keep stores the cloud assembly of a new rollout (see versions.Store). If the rollout is a retry, Keep checks that the assembly of the
	// failed rollout is still available.
	Keep(ctx context.Context, o *spec.Order) error
	// MayReach returns an error unless the rollout may send HTTP requests to the origin.
	MayReach(ctx context.Context, o *spec.Order, origin string) error
	// MayTest returns an error if the rollout may reach no origin, for a probe, or else may call no function. It is for a test of an output,
	// whose value is not known before the first step.
	MayTest(ctx context.Context, o *spec.Order, isProbe bool) error
	// Function returns a way to invoke f, a function that the user gave the rollout. It returns an error if the rollout may not call f.
	Function(ctx context.Context, o *spec.Order, f spec.Function) (Function, error)
	// Release frees the data that was stored for a rollout. It is called after the rollout has ended.
	Release(id string) error
}

var openPrefix = layout.OpenRollout.Prefix()

func openKey(id string) string            { return layout.OpenRollout.Key(id) }
func orderKey(id string) string           { return layout.RolloutOrder.Key(id) }
func stopKey(id string) string            { return layout.RolloutStop.Key(id) }
func decisionKey(id, reply string) string { return layout.RolloutDecision.Key(id, reply) }

func (e *Engine) log() eventlog.Log { return eventlog.Log{Store: e.Runs.Log} }

func (e *Engine) states() stackstate.Bucket { return stackstate.New(e.Runs.States, e.Runs.Log) }

func (e *Engine) now() time.Time { return e.Runs.Clock.Now().UTC() }

func (e *Engine) random() uint64 {
	if e.Random == nil {
		return rand.Uint64()
	}
	return e.Random.Uint64()
}

// loadLog loads the replay log of a rollout and summarizes its events.
func (e *Engine) loadLog(ctx context.Context, id string) (*replayLog, eventlog.Summary, error) {
	var s eventlog.Summary
	j, err := loadReplayLog(ctx, e.Runs.Objects, id, fmt.Sprintf("%016x", e.random()))
	if err == nil {
		s.Add(j.Events...)
	}
	return j, s, err
}

// read returns a document and its ETag, or nil if the document doesn't exist.
func read[T any](ctx context.Context, e *Engine, key string) (*T, string, error) {
	obj, err := e.Runs.Objects.Get(ctx, key)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, "", nil
	}
	v := new(T)
	if err == nil {
		err = spec.Documents.Decode(key, obj.Body, v)
	}
	if err != nil {
		return nil, "", fmt.Errorf("reading %s: %w", key, err)
	}
	return v, obj.ETag, nil
}

// write stores a document conditionally: the stored document must have the given ETag, or must not exist if etag is "". On success write
// returns v. If the condition fails, it returns the document that another writer stored, or nil if there is none.
func write[T any](ctx context.Context, e *Engine, key string, v *T, etag string) (*T, error) {
	body, err := spec.Documents.Encode(v)
	if err == nil {
		_, err = e.Runs.Objects.Put(ctx, key, body, objectstore.Condition{IfNoneMatch: etag == "", IfMatch: etag})
	}
	if errors.Is(err, objectstore.ErrPrecondition) || errors.Is(err, objectstore.ErrNotFound) {
		v, _, err = read[T](ctx, e, key)
	}
	if err != nil {
		return nil, fmt.Errorf("writing %s: %w", key, err)
	}
	return v, nil
}
