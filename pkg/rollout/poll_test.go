package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// cluster is a fake Host that has a clock and one Kubernetes object. The object's field n counts how many times the object was read.
type cluster struct {
	*world
	now time.Time
	// readTime is how long a read takes.
	readTime time.Duration
	// sleepTime returns how long a sleep really takes. If it is nil, a sleep does not return the current time.
	sleepTime func(time.Duration) time.Duration
	reads     int
}

func newCluster(t *testing.T, body string) *cluster {
	const helpers = `
load("module:gitlab-function", "run")

_WEB = {"agent_id": 1, "api_version": "v1", "kind": "Pod", "namespace": "shop", "name": "web"}

def _count(invoke, scale, **kwargs):
	status, _, pod = invoke(**kwargs)
	return "n", pod["n"] * scale

_counter = derived_action(get_object, transform = _count)

def _poll(check, action = _counter, kwargs = dict(_WEB, scale = 10), interval = 5, timeout = 12):
	return gather(poll(action, check, kwargs, interval * time.second, timeout * time.second, timeout_value = "late"))
`
	return &cluster{
		world: newWorld(t, helpers+handler(body)), now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC),
		sleepTime: func(d time.Duration) time.Duration { return d },
	}
}

// Do implements Host.
func (c *cluster) Do(ctx context.Context, call Call) (any, error) {
	answer, err := c.world.Do(ctx, call)
	switch {
	case call.Kind == KindObject:
		c.reads = c.reads + 1
		c.now = c.now.Add(c.readTime)
		return []any{200, object{}, object{"n": c.reads}}, err
	case call.Kind == KindSleep && c.sleepTime != nil:
		c.now = c.now.Add(c.sleepTime(time.Duration(call.Input["seconds"].(float64) * float64(time.Second))))
		return c.now.Format(time.RFC3339Nano), err
	}
	return answer, err
}

func (c *cluster) run(host Host) error {
	return program(c.t, c.world).Run(c.t.Context(), host, c.with(flow(rolls)), func(_, line string) { c.log = append(c.log, line) })
}

// trace formats the calls that the host received, except for event reports. A sleep appears as its duration in seconds, and an idempotent
// call ends with a question mark.
func (c *cluster) trace() string {
	var out []string
	for _, call := range c.calls {
		switch {
		case call.Kind == KindSleep:
			out = append(out, fmt.Sprint(call.Input["seconds"]))
		case call.Idempotent:
			out = append(out, string(call.Kind)+"?")
		case call.Kind != KindReport:
			out = append(out, string(call.Kind))
		}
	}
	return strings.Join(out, " ")
}

func TestPollsAndDerivedActions(t *testing.T) {
	const timesOut = "0 object? 5 object? 5 object? 2"
	for name, test := range map[string]struct {
		expression, result, trace string
		prepare                   func(*cluster)
	}{
		"the first attempt does not wait":           {`_poll("true")`, `("n", 10)`, "0 object?", nil},
		"the check sees the transformed result":     {`_poll("ret[0] == 'n' && ret[1] + 1 > 30")`, `("n", 30)`, "0 object? 5 object? 5 object?", nil},
		"an action needs no transform":              {`_poll("ret[2].n >= 1.5", get_object, _WEB)`, `(200, {}, {"n": 2})`, "0 object? 5 object?", nil},
		"the last wait ends at the timeout":         {`_poll("false")`, "late", timesOut, nil},
		"a timeout of zero allows one attempt":      {`_poll("false", timeout = 0)`, "late", "0 object? 0", nil},
		"the timeout value is None by default":      {`gather(poll(get_object, "false", _WEB, time.second, time.second))`, "None", "0 object? 1", nil},
		"slow attempts count towards the timeout":   {`_poll("false")`, "late", "0 object? 5 object? 1", func(c *cluster) { c.readTime = 6 * time.Second }},
		"a host without a clock counts the waits":   {`_poll("false")`, "late", timesOut, func(c *cluster) { c.sleepTime = nil }},
		"a shortened wait counts in full":           {`_poll("false")`, "late", timesOut, func(c *cluster) { c.sleepTime = func(time.Duration) time.Duration { return 0 } }},
		"an outage counts towards the timeout":      {`_poll("ret[1] == 20")`, "late", "0 object? 5", func(c *cluster) { c.sleepTime = func(d time.Duration) time.Duration { return 100 * d } }},
		"a poll that is not gathered does nothing":  {`poll(get_object, "true", _WEB, time.second, time.second)`, "<poll>", "", nil},
		"a derived action works without a poll":     {`gather(_counter(7, **_WEB))`, `("n", 7)`, "object?", nil},
		"an action can be derived twice":            {`gather(derived_action(_counter, lambda invoke: [invoke(n, **_WEB)[1] for n in [3, 4]])())`, "[3, 8]", "object? object?", nil},
		"a function is idempotent only when polled": {`(_poll("ret.ok", run, {"function": "f", "inputs": {}}), gl_run("f", {}))[0]`, `{"ok": True}`, "0 function? function", nil},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, "print('result %s' % ("+test.expression+",))")
			c.function = func(string, object) (any, error) { return object{"ok": true}, nil }
			if test.prepare != nil {
				test.prepare(c)
			}
			if err := c.run(c); err != nil {
				t.Fatal(err)
			}
			if !slices.Contains(c.log, "result "+test.result) || c.trace() != test.trace {
				t.Errorf("it printed %q after the calls %q, want %s after %q", c.log, c.trace(), test.result, test.trace)
			}
		})
	}
}

func TestAPollResumesAfterEveryCall(t *testing.T) {
	const body = `print(_poll("ret[1] == 30"), _poll("false"))`
	whole, parts := newCluster(t, body), newCluster(t, body)
	whole.readTime, parts.readTime = time.Second/2, time.Second/2
	if err := whole.run(whole); err != nil {
		t.Fatal(err)
	}
	var journal Replay
	for err := parts.run(journal); err != nil; err = parts.run(journal) {
		waiting, ok := errors.AsType[*Waiting](err)
		if !ok {
			t.Fatal(err)
		}
		answer, callErr := parts.Do(t.Context(), waiting.Call)
		record, err := Answered(waiting.Call, answer)
		if err := errors.Join(callErr, err); err != nil {
			t.Fatal(err)
		}
		journal = append(journal, record)
	}
	if parts.trace() != whole.trace() || !parts.printed(`("n", 30) late`) {
		t.Errorf("the calls are %q, want %q; it printed %q", parts.trace(), whole.trace(), parts.log)
	}
}

func TestALongPollSlowsDown(t *testing.T) {
	c := newCluster(t, `_poll("false", interval = 1, timeout = 86400)`)
	start := c.now
	if err := c.run(c); err != nil {
		t.Fatal(err)
	}
	steady := strings.HasPrefix(c.trace(), "0"+strings.Repeat(" object? 1", steadyAttempts)+" ")
	if took := c.now.Sub(start).Round(time.Millisecond); !steady || c.reads >= 800 || took != 24*time.Hour {
		t.Errorf("the poll made %d attempts in %s; the first %d kept the interval: %t", c.reads, took, steadyAttempts, steady)
	}
}

func TestAWrongPollFailsInTheDriver(t *testing.T) {
	for body, want := range map[string]string{
		`_poll("ret[0] ==")`:                             "not a valid CEL expression",
		`_poll("result == 1")`:                           "undeclared reference to 'result'",
		`_poll("ret[0]")`:                                "of the type string: it must return true or false",
		`_poll("ret[2].ready", get_object, _WEB)`:        "no such key: ready",
		`_poll("true", interval = 0)`:                    "the interval is 0s",
		`_poll("true", timeout = -1)`:                    "the timeout is -1s",
		`_poll("true", gl_run)`:                          "poll: the action is a function",
		`_poll("true", kwargs = {1: 2})`:                 "kwargs has the key 1",
		`_poll("true", get_object, {})`:                  "missing argument for agent_id",
		`_poll("true", kwargs = dict(_WEB, scale = {}))`: "unknown binary op",
		`derived_action(sleep, transform = _count)`:      "derived_action: the action is a builtin_function_or_method",
		`derived_action(get_object, transform = 1)`:      "want callable",

		`_poll("true", derived_action(run, lambda invoke: invoke), {})`: "can't be checked",
	} {
		c := newCluster(t, body)
		failed, ok := errors.AsType[*ProgramError](c.run(c))
		if !ok || !strings.HasPrefix(failed.Position, "driver-0.star:") || !strings.Contains(failed.Error(), want) {
			t.Errorf("%s ends with %v, want %q", body, failed, want)
		}
	}
}

func TestAGlobalDerivedActionIsFrozen(t *testing.T) {
	w := newWorld(t, `
def _make():
	seen = []
	def transform(invoke):
		seen.append(derived)
	derived = derived_action(get_object, transform)
	return derived

_probe = _make()
`+handler("gather(_probe())"))
	if err := w.run(flow(rolls)); err == nil || !strings.Contains(err.Error(), "frozen list") {
		t.Errorf("the transform changed its state, and the program ended with %v", err)
	}
}
