package durable

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Executions controls the executions of the rollout state machine.
type Executions interface {
	// Start starts an execution, unless one with that name exists.
	Start(ctx context.Context, name string, input []byte) error
	// Ending returns the status that an execution ended with, or "" while it runs. It returns ErrNotStarted if there is no execution
	// with that name.
	Ending(ctx context.Context, name string) (string, error)
	// Wake completes the task that waits with the task token. It does nothing if no task waits.
	Wake(ctx context.Context, token string) error
}

// ErrNotStarted means that there is no execution with the given name.
var ErrNotStarted = errors.New("the execution was not started")

// runner records which state machine execution is assigned to a rollout. It is stored only while the rollout is open, so the secrets in it
// are deleted when the rollout ends.
type runner struct {
	// Execution is the name of the execution, or "" until one is assigned. The name must be unguessable, because anyone who is allowed to
	// send messages to the control plane can also start executions.
	Execution string `json:"execution,omitempty"`
	// Holder identifies the process that started the execution.
	Holder string `json:"holder,omitempty"`
	// Token is the Step Functions task token of the execution's latest wait.
	Token string `json:"token,omitempty"`
	// Awaits lists the S3 keys at which an approval decision or a stop request would be written. The waiting execution is woken as soon as
	// one of these objects exists.
	Awaits []string `json:"awaits,omitempty"`
	Sealed []byte   `json:"sealed,omitempty"`
}

// is reports whether the named execution is the one assigned to the rollout, or a continuation of it. A continuation's name starts with the
// name of the assigned execution.
func (c *runner) is(execution string) bool {
	return c != nil && c.Execution != "" && strings.HasPrefix(execution, c.Execution)
}

// takeOver assigns the rollout to a new state machine execution and starts that execution. It does nothing if another process assigns one
// first.
func (e *Engine) takeOver(ctx context.Context, id string, was *runner, etag string) error {
	name := fmt.Sprintf("rollout-%s-%016x", id, e.random())
	now, err := write(ctx, e, openKey(id), &runner{Execution: name, Holder: e.Runs.Holder, Sealed: was.Sealed}, etag)
	if err != nil || !now.is(name) {
		return err
	}
	return e.start(ctx, id, name)
}

func (e *Engine) start(ctx context.Context, id, name string) error {
	return e.Executions.Start(ctx, name, []byte(`{"rollout":"`+id+`","turn":0}`))
}

// ensureRunning starts the execution recorded in c if necessary, and wakes it if an approval decision or a stop request has arrived. If
// the execution has ended, ensureRunning returns its final status.
func (e *Engine) ensureRunning(ctx context.Context, id string, c *runner) (string, error) {
	status, err := e.Executions.Ending(ctx, c.Execution)
	switch {
	case errors.Is(err, ErrNotStarted):
		return "", e.start(ctx, id, c.Execution)
	case err != nil || status != "":
		return status, err
	}
	return "", e.wakeIfSignaled(ctx, c)
}

// Reconcile makes sure that an unfinished rollout on a control plane has a running Step Functions execution. If the execution has ended
// before the rollout, it was stopped or could not continue. Reconcile then marks the rollout as aborted, and starts another execution to
// close the rollout.
func (e *Engine) Reconcile(ctx context.Context, id string) error {
	c, etag, err := read[runner](ctx, e, openKey(id))
	if err != nil || c == nil {
		return err
	}
	if c.Execution != "" {
		status, err := e.ensureRunning(ctx, id, c)
		if err != nil || status == "" {
			return err
		}
		// The rollout may have closed since c was read. The execution of a failed rollout then has the status FAILED too.
		if now, _, err := read[runner](ctx, e, openKey(id)); err != nil || !now.is(c.Execution) {
			return err
		}
		if _, err := write(ctx, e, stopKey(id), spec.Failf("aborted", "the execution of the rollout has ended as %s", status), ""); err != nil {
			return err
		}
	}
	return e.takeOver(ctx, id, c, etag)
}

// Sweep calls Reconcile for each open rollout that has events in this engine's run log. Rollouts without such events were started with
// --direct or by another control plane that shares the state bucket. Sweep continues after an error.
func (e *Engine) Sweep(ctx context.Context) error {
	infos, err := e.Runs.Objects.List(ctx, openPrefix, objectstore.Bounds{})
	for _, info := range infos {
		id := strings.TrimPrefix(info.Key, openPrefix)
		events, failed := e.log().Events(ctx, id, 0)
		if failed == nil && len(events) > 0 {
			failed = e.Reconcile(ctx, id)
		}
		err = errors.Join(err, failed)
	}
	return err
}

// Resume continues a rollout whose process has exited. It is for --local and --direct, where the state machine runs inside the CLI's
// process. If no live process is running the rollout, Resume calls ready and, if that succeeds, takes over the rollout. It reports whether
// this process is now busy with the rollout. Merely waiting for an approval decision does not count as busy.
func (e *Engine) Resume(ctx context.Context, id string, ready func() error) (bool, error) {
	c, etag, err := read[runner](ctx, e, openKey(id))
	switch {
	case err != nil || c == nil:
		return false, err
	case c.Holder == e.Runs.Holder:
		status, err := e.ensureRunning(ctx, id, c)
		if err != nil || status == "" {
			return !e.idle(ctx, id, c), err
		}
		if now, _, err := read[runner](ctx, e, openKey(id)); err != nil || !now.is(c.Execution) {
			return now != nil, err // The execution has ended normally since c was read.
		}
		return true, fmt.Errorf("the execution of rollout %s has ended as %s", id, status)
	case c.Holder != "" && e.Runs.Executions.HolderAlive(ctx, c.Holder):
		return false, nil
	}
	if err := ready(); err != nil {
		return true, err
	}
	return true, e.takeOver(ctx, id, c, etag)
}

// idle reports whether the rollout's execution is waiting for an approval decision that has not been made. An idle execution emits no more
// events until the decision arrives.
func (e *Engine) idle(ctx context.Context, id string, c *runner) bool {
	signaled, err := e.signaled(ctx, c)
	return err == nil && !signaled && slices.ContainsFunc(c.Awaits, func(key string) bool { return key != stopKey(id) })
}

// park stores the task token of an execution that waits for a signal (an approval decision or a stop request), and then checks for
// signals. The sender of a signal does the reverse: it writes the signal and then reads the token. At least one side therefore sees both
// the token and the signal, so no wake-up is lost.
func (e *Engine) park(ctx context.Context, in Input) error {
	c, etag, err := read[runner](ctx, e, openKey(in.Rollout))
	if err != nil {
		return err
	}
	if !c.is(in.Execution) {
		return e.Executions.Wake(ctx, in.Token)
	}
	j, summary, err := e.loadLog(ctx, in.Rollout)
	if err != nil {
		return err
	}
	if summary.Approval != nil {
		o, err := e.Order(ctx, in.Rollout)
		if err != nil {
			return err
		}
		if _, err := (freshness{Engine: e, order: o, j: j}).decideIfOvertaken(ctx, summary.Approval); err != nil {
			return err
		}
	}

	c.Token = in.Token
	c.Awaits = nil
	if j.Pending != nil && j.Pending.Lease == nil {
		c.Awaits = append(c.Awaits, stopKey(in.Rollout))
	}
	if summary.Approval != nil {
		c.Awaits = append(c.Awaits, decisionKey(in.Rollout, summary.Approval.Reply))
	}
	if c, err = write(ctx, e, openKey(in.Rollout), c, etag); err != nil {
		return err
	}
	if c == nil || c.Token != in.Token {
		return e.Executions.Wake(ctx, in.Token)
	}
	return e.wakeIfSignaled(ctx, c)
}

// wakeIfSignaled wakes the waiting execution if any of the objects listed in c.Awaits exists.
func (e *Engine) wakeIfSignaled(ctx context.Context, c *runner) error {
	if signaled, err := e.signaled(ctx, c); err != nil || !signaled {
		return err
	}
	return e.Executions.Wake(ctx, c.Token)
}

func (e *Engine) signaled(ctx context.Context, c *runner) (bool, error) {
	for _, key := range c.Awaits {
		if _, err := e.Runs.Objects.Head(ctx, key); !errors.Is(err, objectstore.ErrNotFound) {
			return err == nil, err
		}
	}
	return false, nil
}

// Paused reports whether a rollout is unfinished and its process has exited. It applies to --local and --direct, where an execution ends
// with its process. A rollout needs no process while it waits for a decision, so it is paused only once its request is answered.
func (e *Engine) Paused(ctx context.Context, id string) (bool, error) {
	c, _, err := read[runner](ctx, e, openKey(id))
	if err != nil || c == nil || !e.isPaused(ctx, c) {
		return false, err
	}

	_, now, err := e.loadLog(ctx, id)
	if err != nil || now.Approval == nil {
		return err == nil, err
	}
	return e.isAnswered(ctx, id, now.Approval.Reply)
}

func (e *Engine) isPaused(ctx context.Context, c *runner) bool {
	return c.Holder != "" && c.Holder != e.Runs.Holder && !e.Runs.Executions.HolderAlive(ctx, c.Holder)
}
