package rollout

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"go.starlark.net/lib/json"
	units "go.starlark.net/lib/time"
	"go.starlark.net/starlark"
	"go.starlark.net/starlarkstruct"
)

// Kind is the type of a Call.
type Kind string

// The kinds of Call. Each comment lists the inputs and, after the arrow, the result.
const (
	KindFunction Kind = "function" // run a function: function, inputs → its output
	KindReport   Kind = "report"   // send an event: method, path, headers, body → status, headers, body, error
	KindRequest  Kind = "request"  // request an approval: path, headers, value → the same result as KindReport
	KindReceive  Kind = "receive"  // wait for a value on a channel: channel, timeout → the value, or null after the timeout
	KindEvaluate Kind = "evaluate" // evaluate the policies: trigger, resource, context → verdict, decision_id
	KindObject   Kind = "object"   // read a Kubernetes object → status, headers, object
	KindSleep    Kind = "sleep"    // wait: seconds, clock → null, or the time in RFC 3339 format if clock is true
)

// Call is a request from a rollout's Starlark code to the Go code that runs it (the Host). The Starlark code makes a Call for anything that
// it can't compute itself, such as sending an event or sleeping.
type Call struct {
	// Seq is the call's position among all calls that the rollout's Starlark code has made, starting at 0.
	Seq   int
	Kind  Kind
	Input map[string]any
	// At is the source position of the call: file, line and column.
	At string
	// Idempotent is true for a read-only call, which is either get_object() or a function call made by poll(). If the outcome of such a
	// call is unknown, the Host may retry it. This field is not saved when the call is recorded for a later replay.
	Idempotent bool
}

// Host does the work that a rollout's Starlark code can't do itself, such as sending an event, deploying a stack or sleeping.
type Host interface {
	Do(ctx context.Context, c Call) (any, error)
}

// HostFunc adapts a function to a Host.
type HostFunc func(ctx context.Context, c Call) (any, error)

// Do implements Host.
func (f HostFunc) Do(ctx context.Context, c Call) (any, error) { return f(ctx, c) }

// Channel is a Starlark value that names where the reply to an approval request is delivered, such as "reply-1".
type Channel string

var _ starlark.Value = Channel("")

func (c Channel) String() string        { return string(c) }
func (c Channel) Type() string          { return "channel" }
func (c Channel) Freeze()               {}
func (c Channel) Truth() starlark.Bool  { return true }
func (c Channel) Hash() (uint32, error) { return starlark.String(c).Hash() }

// threadState is the state of a thread that runs a rollout.
type threadState struct {
	ctx      context.Context //nolint:containedctx // storing a context is safe, because the struct lives for only one Starlark call
	host     Host
	thread   *starlark.Thread
	calls    int
	channels int
	// polls is the number of poll() calls in progress. Polls can be nested: poll() may repeat a derived_action() whose function calls
	// poll() itself.
	polls int
}

const threadStateKey = "rollout"

func threadStateOf(thread *starlark.Thread) (*threadState, error) {
	if r, ok := thread.Local(threadStateKey).(*threadState); ok {
		return r, nil
	}
	return nil, errors.New("nothing can be called while the program is loaded")
}

func (r *threadState) do(kind Kind, input map[string]any) (any, error) {
	c := Call{Seq: r.calls, Kind: kind, Input: input, At: position(r.thread.CallStack())}
	c.Idempotent = kind == KindObject || kind == KindFunction && r.polls > 0
	r.calls++
	return r.host.Do(r.ctx, c)
}

// sleep waits for a duration.
func sleep(thread *starlark.Thread, b *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	var d units.Duration
	if err := starlark.UnpackPositionalArgs(b.Name(), args, kwargs, 1, &d); err != nil {
		return nil, err
	}
	r, err := threadStateOf(thread)
	if err != nil {
		return nil, err
	}
	_, err = r.do(KindSleep, map[string]any{"seconds": time.Duration(d).Seconds()})
	return starlark.None, err
}

// channel implements the Starlark built-in channel(), which names where the reply to an approval request is delivered. The names are
// numbered in order, so a rollout that is resumed by replaying its calls gets the same names again.
func channel(thread *starlark.Thread, b *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	if err := starlark.UnpackPositionalArgs(b.Name(), args, kwargs, 0); err != nil {
		return nil, err
	}
	r, err := threadStateOf(thread)
	if err != nil {
		return nil, err
	}
	r.channels++
	return Channel(fmt.Sprintf("reply-%d", r.channels)), nil
}

// universe holds the predeclared names that all of a rollout's Starlark code can use. That code can't read the clock, so the time module
// provides only units of duration.
var universe = starlark.StringDict{
	"gather":         starlark.NewBuiltin("gather", gather),
	"sleep":          starlark.NewBuiltin("sleep", sleep),
	"poll":           starlark.NewBuiltin("poll", poll),
	"derived_action": starlark.NewBuiltin("derived_action", derivedAction),
	"json":           json.Module,
	"time": &starlarkstruct.Module{Name: "time", Members: starlark.StringDict{
		"millisecond": units.Duration(time.Millisecond), "second": units.Duration(time.Second), "minute": units.Duration(time.Minute),
		"hour": units.Duration(time.Hour),
	}},
}

// modules are the Starlark modules that engine.star, the script that runs a rollout's steps, may load.
var modules = map[string]starlark.StringDict{
	"module:gitlab": {
		"call_api":   hostAction("call_api", KindReport, true, "method", "path", "headers", "body"),
		"post_value": hostAction("post_value", KindRequest, true, "path", "headers", "value"),
		"receive":    hostAction("receive", KindReceive, false, "channel", "timeout?"),
		"channel":    starlark.NewBuiltin("channel", channel),
	},
	"module:governance": {
		"evaluate": hostAction("evaluate", KindEvaluate, false, "trigger", "resource", "context"),
		"ALLOW":    starlark.String("allow"), "DENY": starlark.String("deny"), "REQUIRE_APPROVAL": starlark.String("require_approval"),
	},
	"module:gitlab-function": driverModules["module:gitlab-function"],
	"module:kubernetes":      driverModules["module:kubernetes"],
}

// driverModules are the Starlark modules that drivers (the Starlark files that add step types) may load. engine.star, the script that runs
// the steps, may load them too. These modules can't send events, request approvals or evaluate policies. Only engine.star does those
// things, which keeps them consistent within a rollout.
var driverModules = map[string]starlark.StringDict{
	"module:gitlab-function": {"run": hostAction("run", KindFunction, false, "function", "inputs")},
	"module:kubernetes": {
		"get_object": hostAction("get_object", KindObject, true, "agent_id", "api_version", "kind", "namespace", "name"),
	},
}

func modulesFor(known map[string]starlark.StringDict) func(*starlark.Thread, string) (starlark.StringDict, error) {
	return func(_ *starlark.Thread, name string) (starlark.StringDict, error) {
		if m, ok := known[name]; ok {
			return m, nil
		}
		return nil, fmt.Errorf("there is no module %s here: one of %v is expected", name, slices.Sorted(maps.Keys(known)))
	}
}
