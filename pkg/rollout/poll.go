package rollout

import (
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common"
	units "go.starlark.net/lib/time"
	"go.starlark.net/starlark"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

const (
	// steadyAttempts is the number of attempts after which a poll slows down. Each wait lasts at least 1/steadyAttempts of the time that
	// has elapsed. Every attempt is recorded so that the rollout can resume, and slowing down keeps that log small. For example, a poll of
	// one day at an interval of one second makes fewer than 800 attempts.
	steadyAttempts = 100
	// maxCheckCost is the CEL cost limit for one evaluation of poll()'s check expression. It amounts to about a tenth of a second. The CEL
	// policies that allow or refuse a plan have the same limit.
	maxCheckCost = 1_000_000
)

// poller repeats an action until its result passes a check.
//
// A rollout resumes by replaying its recorded calls. A poll needs no extra state for that, because it consists of ordinary calls: a
// zero-length sleep that returns the start time, and then attempts that alternate with sleeps. A replay therefore continues a poll after
// its last recorded call.
type poller struct {
	attempt           *future
	check             cel.Program
	interval, timeout time.Duration
	timeoutValue      starlark.Value
}

// poll implements poll(action, check, kwargs, interval, timeout, timeout_value), which returns a future.
func poll(thread *starlark.Thread, b *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	var (
		given             starlark.Value
		check             string
		arguments         *starlark.Dict
		interval, timeout units.Duration
		timeoutValue      starlark.Value = starlark.None
	)
	err := starlark.UnpackArgs(b.Name(), args, kwargs,
		"action", &given, "check", &check, "kwargs", &arguments, "interval", &interval, "timeout", &timeout, "timeout_value?", &timeoutValue)
	if err != nil {
		return nil, err
	}
	if interval <= 0 {
		return nil, fmt.Errorf("poll: the interval is %s: it must be positive", interval)
	}
	if timeout < 0 {
		return nil, fmt.Errorf("poll: the timeout is %s: it must not be negative", timeout)
	}
	a, err := actionArgument(b, given)
	if err != nil {
		return nil, err
	}
	for _, key := range arguments.Keys() {
		if _, ok := key.(starlark.String); !ok {
			return nil, fmt.Errorf("poll: kwargs has the key %s: its keys must be strings", key)
		}
	}
	p := &poller{interval: time.Duration(interval), timeout: time.Duration(timeout), timeoutValue: timeoutValue}
	if p.check, err = compileCheck(check); err != nil {
		return nil, fmt.Errorf("poll: the check is not a valid CEL expression over ret: %w", err)
	}
	if p.attempt, err = a.future(thread, nil, arguments.Items()); err != nil {
		return nil, err
	}
	return &future{captured: captured{starlark.Tuple{p.attempt, timeoutValue}}, name: b.Name(), await: p.run}, nil
}

// run returns the first result that passes the check, or the timeout value. It always makes at least one attempt, and starts no further
// attempts after the timeout.
func (p *poller) run(r *threadState) (starlark.Value, error) {
	r.polls++
	defer func() { r.polls-- }()
	start, err := r.timedSleep(0)
	if err != nil {
		return nil, err
	}
	for elapsed := time.Duration(0); ; {
		result, err := p.attempt.await(r)
		if err != nil {
			return nil, err
		}
		if passed, err := p.passes(result); passed || err != nil {
			return result, err
		}
		wait := min(max(p.interval, elapsed/steadyAttempts), p.timeout-elapsed)
		now, err := r.timedSleep(wait)
		if err != nil {
			return nil, err
		}
		// Count the full requested wait as elapsed, even if the simulated AWS shortened the sleep. If the host's clock shows that more time
		// has passed, use the clock instead. The clock includes the time spent in attempts, and any time when no process was running.
		elapsed += wait
		if !start.IsZero() {
			elapsed = max(elapsed, now.Sub(start))
		}
		if elapsed >= p.timeout {
			return p.timeoutValue, nil
		}
	}
}

// timedSleep sleeps and returns the time at which the sleep ended. It returns the zero time if the host does not report one.
func (r *threadState) timedSleep(d time.Duration) (time.Time, error) {
	answer, err := r.do(KindSleep, map[string]any{"seconds": d.Seconds(), "clock": true})
	text, reported := answer.(string)
	if err != nil || !reported {
		return time.Time{}, err
	}
	return time.Parse(time.RFC3339Nano, text)
}

var checkEnvironment = sync.OnceValues(func() (*cel.Env, error) { return cel.NewEnv(cel.Variable("ret", cel.DynType)) })

func compileCheck(source string) (cel.Program, error) {
	env, err := checkEnvironment()
	if err != nil {
		return nil, err
	}
	tree, issues := env.CompileSource(common.NewStringSource(source, "check"))
	if err := issues.Err(); err != nil {
		return nil, err
	}
	return env.Program(tree, cel.CostLimit(maxCheckCost))
}

// passes evaluates the check expression, with the variable `ret` bound to the result of an attempt.
func (p *poller) passes(result starlark.Value) (bool, error) {
	ret, err := fromValue(result, 0)
	if err != nil {
		return false, fmt.Errorf("poll: the result of the action can't be checked: %w", err)
	}
	verdict, _, err := p.check.Eval(map[string]any{"ret": jsonvalue.Map(ret, celNumber)})
	if err != nil {
		return false, fmt.Errorf("poll: evaluating the check: %w", err)
	}
	passed, ok := verdict.Value().(bool)
	if !ok {
		return false, fmt.Errorf("poll: the check returned a value of the type %s: it must return true or false", verdict.Type().TypeName())
	}
	return passed, nil
}

// celNumber converts a json.Number to an int64 or a float64, which are CEL's int and double. It returns any other leaf as it is.
func celNumber(leaf any) any {
	number, ok := leaf.(json.Number)
	if !ok {
		return leaf
	}
	if n, err := number.Int64(); err == nil {
		return n
	}
	f, _ := number.Float64() // a number that is out of range becomes an infinity
	return f
}
