// Package builtin says what the calls of the built-in functions mean, and what is wrong with them by the order alone. Package durable
// carries them out; the driver that makes them is stacks.star in pkg/rollout.
package builtin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/order"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/web"
	"github.com/slipway-cdk/slipway/pkg/input"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// The functions. One that has failed returns {failure}.
const (
	Prefix   = "builtin://slipway."
	Check    = Prefix + "check"    // calls → failures, each with the index of a call that would be refused
	Services = Prefix + "services" // environment → services, those that are stacks, dependencies first
	Deploy   = Prefix + "deploy"   // environment, service, options → run
	Destroy  = Prefix + "destroy"  // the same
	Verify   = Prefix + "verify"   // environment, service → run
	Smoke    = Prefix + "smoke"    // function, or environment, service and output; payload, repeatable
	Probe    = Prefix + "probe"    // url, or environment, service and output; path, status, contains
)

// Call is one of a built-in function.
type Call struct {
	Function string
	Inputs   Inputs
}

// Inputs are those of all built-in functions.
type Inputs struct {
	Calls                        []Call
	Environment, Service, Output string
	Options                      map[string]any
	Function                     string
	Payload                      map[string]any
	Repeatable                   bool
	URL, Path, Contains          string
	Status                       int
}

// Work is a run on one stack.
type Work struct {
	order.Target
	run.Submission
}

// Need is what a call has to be allowed: one of these.
type Need struct {
	// Work is, for a test of an output, the plan of its stack: who may plan may know that.
	Work     *Work
	Function *order.Function
	// Origin is that of a URL.
	Origin string
}

// options are those of run.Options that a step may have.
var options = []string{"concurrency", "noRollback", "replace", "forceStatefulRecreation", "disableValidation", "removeProtection", "skipFinalSnapshot", "wait"}

// Need finds what a call needs. The error is an *order.Failure.
func (c Call) Need(o *order.Order) (Need, error) {
	in := c.Inputs
	sub := run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}
	switch {
	case c.Function == Smoke && in.Service == "":
		f, err := Declared(o, in.Function)
		return Need{Function: &f}, err
	case c.Function == Probe && in.Service == "":
		_, origin, err := in.Address(in.URL)
		return Need{Origin: origin}, err
	case c.Function == Deploy:
		// The next step relies on the new version, so a deploy waits until its services and distributions serve it.
		sub = run.Submission{Command: runlog.CommandDeploy, Options: run.Options{WaitForLock: run.MaxWaitForLock, StateFormat: o.StateFormat, Wait: provider.WaitFull}}
	case c.Function == Destroy:
		sub = run.Submission{Command: runlog.CommandDestroy, Options: run.Options{WaitForLock: run.MaxWaitForLock}}
	case c.Function != Verify && c.Function != Smoke && c.Function != Probe:
		return Need{}, order.Failf("function_not_allowed", "there is no function %s", c.Function)
	}
	sub.Caller = o.Caller + " by rollout " + o.ID
	if err := readOptions(in.Options, &sub.Options); err != nil {
		return Need{}, err
	}
	target, err := o.Target(in.Environment, in.Service)
	if err == nil {
		err = alone(o, target)
	}
	return Need{Work: &Work{target, sub}}, err
}

func readOptions(given map[string]any, into *run.Options) error {
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if !slices.Contains(options, name) {
			return order.Failf("step_invalid", "there is no option %s: a step may have %s", name, strings.Join(options, ", "))
		}
		one, err := json.Marshal(map[string]any{name: given[name]})
		if err != nil || input.Decode(one, into) != nil || into.Concurrency < 0 {
			return order.Failf("step_invalid", "the option %s can't be %v", name, given[name])
		}
	}
	switch into.Wait {
	case provider.WaitDefault, provider.WaitFull, provider.WaitNone:
	case "default":
		into.Wait = provider.WaitDefault
	default:
		return order.Failf("step_invalid", "the option wait can't be %s: it is full, default or none", into.Wait)
	}
	return nil
}

// alone refuses a stack that two environments share because nothing says where they are: staging would be production.
func alone(o *order.Order, t order.Target) error {
	for _, other := range o.Targets() {
		if other.Place == t.Place && other.Environment != t.Environment && !t.Placed && !other.Placed {
			return order.Failf("environment_invalid", "the environments %s and %s would have the same stack %s: say where each is with --environments",
				t.Environment, other.Environment, t.Place.Name)
		}
	}
	return nil
}

// Declared returns a function that the order allows. The error is an *order.Failure.
func Declared(o *order.Order, name string) (order.Function, error) {
	f, ok := o.Functions[name]
	if !ok {
		return f, order.Failf("function_not_allowed", "the rollout has no function %s: give it one with --function %s=TARGET", name, name)
	}
	return f, nil
}

// Address is what a probe asks below a URL, and its origin. The error is an *order.Failure.
func (in Inputs) Address(base string) (address, origin string, err error) {
	if address = base; in.Path != "" {
		address = strings.TrimRight(base, "/") + "/" + strings.TrimLeft(in.Path, "/")
	}
	if origin, err = web.Origin(address); err != nil {
		return "", "", order.Failf("step_invalid", "the address can't be probed: %v", err)
	}
	return address, origin, nil
}

// Checked is the answer of Check. An error of check is a refusal where it is an *order.Failure.
func Checked(calls []Call, check func(Call) error) (any, error) {
	failures := []any{}
	for i, c := range calls {
		err := check(c)
		if f, refused := errors.AsType[*order.Failure](err); refused {
			failures = append(failures, map[string]any{"index": i, "reason": f.Reason, "message": f.Message})
		} else if err != nil {
			return nil, err
		}
	}
	return map[string]any{"failures": failures}, nil
}

// Offline answers Check by the order alone, and no other function.
func Offline(o *order.Order) rollout.Host {
	return rollout.HostFunc(func(_ context.Context, c rollout.Call) (any, error) {
		var in Inputs
		if c.Input["function"] != Check || c.Argument("inputs", &in) != nil {
			return nil, fmt.Errorf("%s: %w", c.At, rollout.ErrCalls)
		}
		return Checked(in.Calls, func(c Call) error {
			_, err := c.Need(o)
			return err
		})
	})
}
