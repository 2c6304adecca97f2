package rollout

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.starlark.net/starlark"
)

// maxSteps limits the execution steps of the Starlark interpreter in one call of Program.Run. It is far more than a rollout needs, and
// amounts to one or two seconds of CPU time.
const maxSteps = 50_000_000

// ErrTooLong means that a rollout's Starlark code has exceeded the limit on the interpreter's execution steps.
var ErrTooLong = errors.New("the program computes without end")

// Log receives the text that a rollout's Starlark code prints. The `at` argument is the source position of the print call if that call is
// in a driver (a module that adds step types). It is "" for engine.star.
type Log func(at, text string)

// Run runs a rollout. arguments are passed to the engine's main function: flow_definition, environments, version_set and any other details
// of the rollout. log may be nil.
//
// If the rollout fails in an expected way, Run returns nil and the reported events contain the reason. An error either comes from the host
// or is a *ProgramError.
func (p *Program) Run(ctx context.Context, host Host, arguments map[string]any, log Log) error {
	kwargs, err := keywords(arguments)
	if err != nil {
		return err
	}
	return limited(ctx, log, func(thread *starlark.Thread) error {
		engine, err := p.load(thread)
		if err != nil {
			return err
		}
		thread.SetLocal(threadStateKey, &threadState{ctx: ctx, host: host, thread: thread})
		_, err = starlark.Call(thread, engine["main"], starlark.Tuple{starlark.None}, kwargs)
		return withPosition(err)
	})
}

// limited runs the callback with a Starlark thread. The thread is cancelled when ctx ends or after maxSteps steps.
func limited(ctx context.Context, log Log, do func(*starlark.Thread) error) error {
	if log == nil {
		log = func(_, _ string) {}
	}
	thread := &starlark.Thread{Name: "rollout", Print: func(t *starlark.Thread, text string) {
		if at := t.CallFrame(1).Pos; at.Filename() != engineFile {
			log(at.String(), text)
		} else {
			log("", text)
		}
	}}
	thread.SetMaxExecutionSteps(maxSteps)
	stopped := false
	thread.OnMaxSteps = func(t *starlark.Thread) {
		stopped = true
		t.Cancel(ErrTooLong.Error())
	}
	defer context.AfterFunc(ctx, func() { thread.Cancel(context.Cause(ctx).Error()) })()

	err := do(thread)
	var failed *ProgramError
	switch {
	case err != nil && ctx.Err() != nil:
		return context.Cause(ctx)
	case stopped && errors.As(err, &failed):
		return &ProgramError{Position: failed.Position, Err: ErrTooLong}
	}
	return err
}

// keywords converts the arguments to frozen Starlark keyword arguments.
func keywords(arguments map[string]any) ([]starlark.Tuple, error) {
	var out []starlark.Tuple
	for _, name := range slices.Sorted(maps.Keys(arguments)) {
		v, err := toValue(arguments[name])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		v.Freeze()
		out = append(out, starlark.Tuple{starlark.String(name), v})
	}
	return out, nil
}
