package rollout

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.starlark.net/starlark"
)

// maxSteps is how much a program may compute in a run: far more than a flow needs, and a second or two of a processor.
const maxSteps = 50_000_000

// ErrTooLong: a program has computed more than any flow needs.
var ErrTooLong = errors.New("the program computes without end")

// Log gets what a program prints. at is the position in a driver, "" for the engine.
type Log func(at, text string)

// Run carries out a rollout. arguments are those of the engine's main: flow_definition, environments and version_set, and what
// else is known of the rollout. log may be nil.
//
// A rollout that fails for a reason that can be described ends without an error: its reports have the reason. An error is the
// host's, or a *ProgramError.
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
		thread.SetLocal(runningKey, &running{ctx: ctx, host: host, thread: thread})
		_, err = starlark.Call(thread, engine["main"], starlark.Tuple{starlark.None}, kwargs)
		return described(err)
	})
}

// limited gives do a thread that ends with ctx, or when it has computed too much.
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

// keywords are the arguments as the program gets them: nobody can change them.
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
