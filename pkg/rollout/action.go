package rollout

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.starlark.net/starlark"
)

// future is deferred work. The work runs each time that the future is passed to gather(), and at no other time.
type future struct {
	captured
	name  string
	await func(*threadState) (starlark.Value, error)
}

var _ starlark.Value = (*future)(nil)

func (f *future) String() string        { return "<" + f.name + ">" }
func (f *future) Type() string          { return "future" }
func (f *future) Truth() starlark.Bool  { return true }
func (f *future) Hash() (uint32, error) { return 0, errors.New("a future can't be a key") }

// action is a Starlark callable. Calling it has no effect other than returning a future, which holds the deferred work.
type action struct {
	*starlark.Builtin
	captured
}

var _ starlark.Callable = (*action)(nil)

func (a *action) Freeze() { a.captured.Freeze() }

// captured holds the Starlark values that a Go closure uses. They are frozen when the value that contains the closure is frozen.
type captured struct{ values starlark.Tuple }

// Freeze freezes the captured Starlark values. They may refer back to the value that holds c, so Freeze clears the list first to avoid
// endless recursion. If the list is already empty, Freeze writes nothing. A write would be a data race, because concurrent rollouts share
// the built-in Starlark functions.
func (c *captured) Freeze() {
	if values := c.values; values != nil {
		c.values = nil
		values.Freeze()
	}
}

// hostAction returns a Starlark function whose work is deferred. Calling the function only returns a future. Passing that future to
// gather() sends one Call of the given kind to the Host. `arguments` are the names of the function's parameters. If tuple is true and the
// Host returns a list, the list is converted to a tuple.
func hostAction(name string, kind Kind, tuple bool, arguments ...string) *action {
	return &action{Builtin: starlark.NewBuiltin(name, func(_ *starlark.Thread, b *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
		values := make([]starlark.Value, len(arguments))
		var pairs []any
		for i, argument := range arguments {
			pairs = append(pairs, argument, &values[i])
		}
		if err := starlark.UnpackArgs(b.Name(), args, kwargs, pairs...); err != nil {
			return nil, err
		}
		input := map[string]any{}
		for i, argument := range arguments {
			if values[i] == nil {
				continue
			}
			value, err := fromValue(values[i], 0)
			if err != nil {
				return nil, fmt.Errorf("%s of %s: %w", argument, b.Name(), err)
			}
			input[strings.TrimSuffix(argument, "?")] = value
		}
		return &future{name: string(kind), await: func(r *threadState) (starlark.Value, error) {
			answer, err := r.do(kind, input)
			if err != nil {
				return nil, err
			}
			out, err := toValue(answer)
			if err != nil {
				return nil, err
			}
			out.Freeze()
			if list, ok := out.(*starlark.List); ok && tuple {
				return starlark.Tuple(slices.Collect(starlark.Elements(list))), nil
			}
			return out, nil
		}}, nil
	})}
}

// actionArgument converts v, the "action" argument of the built-in function b, to an *action. It fails if v has another type.
func actionArgument(b *starlark.Builtin, v starlark.Value) (*action, error) {
	a, ok := v.(*action)
	if !ok {
		return nil, fmt.Errorf(`%s: the action is a %s: pass get_object, run from "module:gitlab-function", or the result of derived_action`, b.Name(), v.Type())
	}
	return a, nil
}

// future calls a with the given arguments. The call does no work yet. It returns a future, which does the work when it is passed to
// gather().
func (a *action) future(thread *starlark.Thread, args starlark.Tuple, kwargs []starlark.Tuple) (*future, error) {
	v, err := starlark.Call(thread, a, args, kwargs)
	f, _ := v.(*future)
	return f, err
}

// gather implements the Starlark built-in gather(future). It performs the deferred work that the future holds, and returns the result.
func gather(thread *starlark.Thread, b *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	var v starlark.Value
	if err := starlark.UnpackPositionalArgs(b.Name(), args, kwargs, 1, &v); err != nil {
		return nil, err
	}
	f, ok := v.(*future)
	if !ok {
		return nil, fmt.Errorf("gather takes what an action returns, not a %s", v.Type())
	}
	r, err := threadStateOf(thread)
	if err != nil {
		return nil, err
	}
	return f.await(r)
}

// derivedAction implements derived_action(action, transform), which wraps an action in a Starlark function. Running the new action calls
// transform(invoke, ...) with the caller's arguments. The invoke() callback runs the original action and returns its result. The replay
// log records only the results of invoke(), so every replay runs transform() again.
func derivedAction(_ *starlark.Thread, b *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	var given starlark.Value
	var transform starlark.Callable
	if err := starlark.UnpackArgs(b.Name(), args, kwargs, "action", &given, "transform", &transform); err != nil {
		return nil, err
	}
	original, err := actionArgument(b, given)
	if err != nil {
		return nil, err
	}
	invoke := starlark.NewBuiltin("invoke", func(thread *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
		f, err := original.future(thread, args, kwargs)
		if err != nil {
			return nil, err
		}
		return gather(thread, b, starlark.Tuple{f}, nil)
	})
	derived := starlark.NewBuiltin(transform.Name(), func(_ *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
		args = append(starlark.Tuple{invoke}, args...)
		kwargs = slices.Clone(kwargs)
		return &future{
			captured: captured{append(slices.Concat(kwargs...), transform, original, args)},
			name:     transform.Name(),
			await:    func(r *threadState) (starlark.Value, error) { return starlark.Call(r.thread, transform, args, kwargs) },
		}, nil
	})
	return &action{derived, captured{starlark.Tuple{original, transform}}}, nil
}
