package durable

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file defines the built-in functions that a rollout's Starlark program can call, such as "deploy" and "bake". It validates a call
// against the rollout's definition (spec.Order), without any request to AWS. The script stacks.star in pkg/rollout makes the calls, and
// builtin.go executes them.

// These are the names of the built-in functions. A function that fails returns an object with the key "failure".
const (
	builtinPrefix = "builtin://slipway."
	// builtinCheck validates a list of calls (the input "calls") without executing them. Its output "failures" has an entry for each call that
	// would be rejected, with the call's index.
	builtinCheck = builtinPrefix + "check"
	// builtinServices takes the inputs "environment" and "services". It returns the names of those services that are stacks, with dependencies
	// first.
	builtinServices = builtinPrefix + "services"
	// builtinDeploy deploys one stack. Its inputs are "environment", "service" and "options", and its output is "run". The Starlark script of
	// release 0.2.0 uses it to deploy one stack at a time.
	builtinDeploy = builtinPrefix + "deploy"
	// builtinDestroy destroys one stack. It has the same inputs and output as builtinDeploy.
	builtinDestroy = builtinPrefix + "destroy"
	// builtinVerify checks that a new plan of a stack has no changes. Its inputs are "environment" and "service", and its output is "run".
	builtinVerify = builtinPrefix + "verify"
	// builtinSmoke invokes a function as a smoke test. Its inputs are "payload", "repeatable" and "function". Instead of "function", the
	// inputs "environment", "service" and "output" can select a stack output that identifies the function.
	builtinSmoke = builtinPrefix + "smoke"
	// builtinProbe checks the response to an HTTP request. Its inputs are "path", "status", "contains" and "url". Instead of "url", the inputs
	// "environment", "service" and "output" can select a stack output that has the URL.
	builtinProbe = builtinPrefix + "probe"
	// builtinDeployAll runs one deployment in each environment, all at once.
	// Its inputs are "environments", "services" and "options". Its output "failures" is keyed by environment and then by service.
	builtinDeployAll = builtinPrefix + "deploy_all"
	// builtinBake watches CloudWatch alarms for a set time. Its inputs are "environments", "services", "alarms", "seconds", "interval" and
	// "allowNoData".
	builtinBake = builtinPrefix + "bake"
)

// builtinCall is a call to a built-in function.
type builtinCall struct {
	Function string
	Inputs   builtinInputs
}

// builtinInputs is the union of the inputs of all built-in functions.
type builtinInputs struct {
	Calls                        []builtinCall
	Environment, Service, Output string
	// Services may be nil, which selects all services of each environment.
	Environments, Services []string
	Options                map[string]any
	Function               string
	Payload                map[string]any
	Repeatable             bool
	URL, Path, Contains    string
	Status                 int
	// Alarms lists the alarms to watch. If it is nil, all alarms of the services are watched.
	Alarms            []alarmRef
	Seconds, Interval int
	AllowNoData       bool
}

// alarmRef identifies a CloudWatch alarm. Either Name is the alarm's name or ARN, or Service and Output identify a stack output that
// contains the name or ARN.
type alarmRef struct{ Name, Service, Output string }

// callNeed describes what a rollout must be allowed to do in order to make a call to a built-in function. Exactly one field is set.
type callNeed struct {
	// Work lists the runs that the user who started the rollout must be allowed to start, one for each environment. A test or an alarm
	// check starts no run, but it reads a stack's outputs or alarms. Permission to plan the stack covers those reads, so a plan is listed
	// for such a call.
	Work     []Work
	Function *spec.Function
	// Origin is the scheme, host and port of the URL to probe.
	Origin string
}

// Need returns the access that the call requires. Any error is of type *spec.Failure.
func (c builtinCall) Need(o *spec.Order) (callNeed, error) {
	in := c.Inputs
	command := runlog.CommandPlan
	switch {
	case c.Function == builtinSmoke && in.Service == "":
		f, err := declaredFunction(o, in.Function)
		return callNeed{Function: &f}, err
	case c.Function == builtinProbe && in.Service == "":
		_, origin, err := in.Address(in.URL)
		return callNeed{Origin: origin}, err
	case c.Function == builtinDeploy || c.Function == builtinDeployAll:
		command = runlog.CommandDeploy
	case c.Function == builtinDestroy:
		command = runlog.CommandDestroy
	case !slices.Contains([]string{builtinVerify, builtinSmoke, builtinProbe, builtinBake}, c.Function):
		return callNeed{}, spec.Failf("function_not_allowed", "there is no function %s", c.Function)
	}
	if c.Function != builtinDeployAll && c.Function != builtinBake {
		in.Environments = []string{in.Environment}
		in.Services = []string{in.Service}
	}
	if len(in.Environments) == 0 {
		return callNeed{}, spec.Failf("step_invalid", "%s needs an environment", c.Function)
	}
	var need callNeed
	for _, environment := range in.Environments {
		targets, err := o.Services(environment, in.Services)
		if err != nil {
			return callNeed{}, err
		}
		w, err := newWork(o, command, targets, in.Options)
		if err != nil {
			return callNeed{}, err
		}
		if err := checkAlarms(in.Alarms, w); err != nil {
			return callNeed{}, err
		}
		need.Work = append(need.Work, w)
	}
	return need, nil
}

// checkAlarms returns an error if an alarm in list belongs to a stack or an account that is not among the step's targets (w.Targets).
func checkAlarms(list []alarmRef, w Work) error {
	for _, a := range list {
		if _, _, err := w.Locate(a); err != nil {
			return err
		}
	}
	return nil
}

// declaredFunction returns the function that the user gave the rollout with --function NAME=TARGET. Any error is of type *spec.Failure.
func declaredFunction(o *spec.Order, name string) (spec.Function, error) {
	f, ok := o.Functions[name]
	if !ok {
		return f, spec.Failf("function_not_allowed", "the rollout has no function %s: give it one with --function %s=TARGET", name, name)
	}
	return f, nil
}

// Address returns the URL that a probe requests, and the origin of that URL. The URL is in.Path appended to base. The error is a
// *spec.Failure.
func (in builtinInputs) Address(base string) (address, origin string, err error) {
	address = base
	if in.Path != "" {
		address = strings.TrimRight(base, "/") + "/" + strings.TrimLeft(in.Path, "/")
	}
	if origin, err = originOf(address); err != nil {
		return "", "", spec.Failf("step_invalid", "the address can't be probed: %v", err)
	}
	return address, origin, nil
}

// checkCalls computes the result of the built-in function builtinCheck. It passes each call to the callback. If the callback returns a
// *spec.Failure, the failure is listed in the result. Any other error makes checkCalls fail.
func checkCalls(calls []builtinCall, check func(builtinCall) error) (any, error) {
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

// OfflineHost returns a rollout.Host for validating a rollout's steps without running them. It implements only the built-in function
// builtinCheck, which compares calls with the rollout's definition o. Any other call fails.
func OfflineHost(o *spec.Order) rollout.Host { return checkingHost(o, func(callNeed) {}) }

// checkingHost is OfflineHost, but also reports what each valid call needs.
func checkingHost(o *spec.Order, report func(callNeed)) rollout.Host {
	return rollout.HostFunc(func(_ context.Context, c rollout.Call) (any, error) {
		var in builtinInputs
		if c.Input["function"] != builtinCheck || c.Argument("inputs", &in) != nil {
			return nil, fmt.Errorf("%s: %w", c.At, rollout.ErrCalls)
		}
		return checkCalls(in.Calls, func(c builtinCall) error {
			need, err := c.Need(o)
			if err == nil {
				report(need)
			}
			return err
		})
	})
}
