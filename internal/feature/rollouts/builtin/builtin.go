// Package builtin defines the built-in functions of rollouts and validates calls to them against the rollout's spec, without any request
// to AWS. Package durable executes the calls. The driver that makes them is stacks.star in pkg/rollout.
package builtin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/web"
	"github.com/slipway-cdk/slipway/pkg/input"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// The built-in functions, each with its inputs → outputs. A function that fails returns {failure}.
const (
	Prefix   = "builtin://slipway."
	Check    = Prefix + "check"    // calls → failures, each with the index of a call that would be rejected
	Services = Prefix + "services" // environment → the services that are stacks, dependencies first
	Deploy   = Prefix + "deploy"   // environment, service, options → run
	Destroy  = Prefix + "destroy"  // same as Deploy
	Verify   = Prefix + "verify"   // environment, service → run
	Smoke    = Prefix + "smoke"    // function, or environment, service and output; payload, repeatable
	Probe    = Prefix + "probe"    // url, or environment, service and output; path, status, contains
)

// Call is a call to a built-in function.
type Call struct {
	Function string
	Inputs   Inputs
}

// Inputs is the union of the inputs of all built-in functions.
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
	spec.Target
	run.Submission
}

// Need is the access that a call requires. Exactly one field is set.
type Need struct {
	// Work is the run that the call starts. For a test of a stack output it is a plan of that stack, because a caller that may plan a
	// stack may also read its outputs.
	Work     *Work
	Function *spec.Function
	// Origin is the scheme, host and port of the URL to probe.
	Origin string
}

// options lists the fields of run.Options that a step may set.
var options = []string{"concurrency", "noRollback", "replace", "forceStatefulRecreation", "disableValidation", "removeProtection", "skipFinalSnapshot", "wait"}

// Need returns the access that the call requires. The error is a *spec.Failure.
func (c Call) Need(o *spec.Order) (Need, error) {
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
		return Need{}, spec.Failf("function_not_allowed", "there is no function %s", c.Function)
	}
	sub.Caller = o.Caller + " by rollout " + o.ID
	if err := readOptions(in.Options, &sub.Options); err != nil {
		return Need{}, err
	}
	target, err := o.Target(in.Environment, in.Service)
	if err == nil {
		err = checkNotShared(o, target)
	}
	return Need{Work: &Work{target, sub}}, err
}

func readOptions(given map[string]any, into *run.Options) error {
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if !slices.Contains(options, name) {
			return spec.Failf("step_invalid", "there is no option %s: a step may have %s", name, strings.Join(options, ", "))
		}
		one, err := json.Marshal(map[string]any{name: given[name]})
		if err != nil || input.Decode(one, into) != nil || into.Concurrency < 0 {
			return spec.Failf("step_invalid", "the option %s can't be %v", name, given[name])
		}
	}
	switch into.Wait {
	case provider.WaitDefault, provider.WaitFull, provider.WaitNone:
	case "default":
		into.Wait = provider.WaitDefault
	default:
		return spec.Failf("step_invalid", "the option wait can't be %s: it is full, default or none", into.Wait)
	}
	return nil
}

// checkNotShared rejects a stack that two environments would share because neither names an account or a region. Otherwise a deploy to
// staging would change production.
func checkNotShared(o *spec.Order, t spec.Target) error {
	for _, other := range o.Targets() {
		if other.Place == t.Place && other.Environment != t.Environment && !t.Placed && !other.Placed {
			return spec.Failf("environment_invalid", "the environments %s and %s would have the same stack %s: say where each is with --environments",
				t.Environment, other.Environment, t.Place.Name)
		}
	}
	return nil
}

// Declared returns the function that the spec declares under name. The error is a *spec.Failure.
func Declared(o *spec.Order, name string) (spec.Function, error) {
	f, ok := o.Functions[name]
	if !ok {
		return f, spec.Failf("function_not_allowed", "the rollout has no function %s: give it one with --function %s=TARGET", name, name)
	}
	return f, nil
}

// Address returns the URL that a probe requests, which is in.Path below base, and its origin. The error is a *spec.Failure.
func (in Inputs) Address(base string) (address, origin string, err error) {
	if address = base; in.Path != "" {
		address = strings.TrimRight(base, "/") + "/" + strings.TrimLeft(in.Path, "/")
	}
	if origin, err = web.Origin(address); err != nil {
		return "", "", spec.Failf("step_invalid", "the address can't be probed: %v", err)
	}
	return address, origin, nil
}

// Checked applies check to each call and builds the result of the Check function. A *spec.Failure from check becomes an entry of the
// result; any other error is returned.
func Checked(calls []Call, check func(Call) error) (any, error) {
	failures := []any{}
	for i, c := range calls {
		err := check(c)
		if f, refused := errors.AsType[*spec.Failure](err); refused {
			failures = append(failures, map[string]any{"index": i, "reason": f.Reason, "message": f.Message})
		} else if err != nil {
			return nil, err
		}
	}
	return map[string]any{"failures": failures}, nil
}

// Offline returns a host that implements only the Check function, using nothing but the spec.
func Offline(o *spec.Order) rollout.Host {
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
