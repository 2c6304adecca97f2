package builtin

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/input"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Work is one deployment, destroy or plan of stacks in one environment.
type Work struct {
	// Targets are the stacks, dependencies first. There is at least one.
	Targets []spec.Target
	// Version is the rollout whose assembly and parameters are used. Returning is true if the stacks have had it before.
	Version   string
	Returning bool
	// Inherits has the parameters that the stacks of a return had in that version, by runlog.StackRef.String.
	Inherits map[string]*request.Inherited
	// StepOptions are the options as the step has them.
	StepOptions map[string]any
	run.Submission
}

// NewWork returns the work of a step with the given options. The error is a *spec.Failure.
func NewWork(o *spec.Order, command runlog.Command, targets []spec.Target, options map[string]any) (Work, error) {
	w := Work{Targets: targets, Version: o.Version(), StepOptions: options}
	w.Command, w.Caller, w.Commit = command, o.Caller+" by rollout "+o.ID, o.Origin.Commit
	switch command {
	case runlog.CommandDeploy:
		// The next step relies on the new version, so a deploy waits until its services and distributions serve it.
		w.Options = run.Options{WaitForLock: run.MaxWaitForLock, StateFormat: o.StateFormat, Wait: provider.WaitFull}
	case runlog.CommandDestroy:
		w.Options = run.Options{WaitForLock: run.MaxWaitForLock}
	default:
		w.Of = runlog.CommandDeploy
	}
	err := readOptions(options, &w.Options)
	return w, err
}

// Environment returns the name of the environment.
func (w Work) Environment() string { return w.Targets[0].Environment }

// Home returns the account and the region that the environment-agnostic stacks go to.
func (w Work) Home() (account, region string) {
	account, region = w.Targets[0].Place.Account, w.Targets[0].Place.Region
	for _, t := range w.Targets {
		if t.Stack.Account == "" {
			account = t.Place.Account
		}
		if t.Stack.Region == "" {
			region = t.Place.Region
		}
	}
	return account, region
}

// Preview returns the plan of the work. The plan reports what would block the run as a warning, so that an approver still sees the changes.
func (w Work) Preview() Work {
	w.Command, w.Of, w.Options.Lenient = runlog.CommandPlan, w.Command, true
	return w
}

// Locate returns the target under whose role an alarm is read, with the alarm's region in its place, and the alarm's name. For an alarm
// that an output names, it returns the target of that service. The error is a *spec.Failure.
func (w Work) Locate(a Alarm) (spec.Target, string, error) {
	account, region := w.Home()
	name := a.Name
	if parsed, err := arn.Parse(name); err == nil && parsed.Service == "cloudwatch" {
		account, region, name = parsed.AccountID, parsed.Region, strings.TrimPrefix(parsed.Resource, "alarm:")
	} else if a.Service != "" {
		if i := slices.IndexFunc(w.Targets, func(t spec.Target) bool { return t.Service == a.Service }); i >= 0 {
			return w.Targets[i], name, nil
		}
		return spec.Target{}, "", spec.Failf("step_invalid", "an alarm names the service %s, which the step does not have in %s", a.Service, w.Environment())
	}
	for _, t := range w.Targets {
		if t.Place.Account == account {
			t.Place.Region = region
			return t, name, nil
		}
	}
	return spec.Target{}, "", spec.Failf("step_invalid", "the alarm %s is in account %s, where %s has no stack", name, account, w.Environment())
}

// options lists what a step may set. They are the JSON keys of run.Options, except that stackConcurrency has the name of its flag.
var options = []string{
	"allowHandlerChange", "buildImages", "cloudControl", "cloudFormation", "concurrency", "disableValidation", "forceStatefulRecreation",
	"noCfnFallback", "noRollback", "policies", "recreateVia", "relaxVpcRoutes", "removeProtection", "replace", "skipAssets",
	"skipFinalSnapshot", "stackConcurrency", "stackNameTag", "tags", "wait", "waitForLock",
}

func readOptions(given map[string]any, into *run.Options) error {
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if !slices.Contains(options, name) {
			return spec.Failf("step_invalid", "there is no option %s: a step may have %s", name, strings.Join(options, ", "))
		}
		key := name
		if name == "stackConcurrency" {
			key = "stacks"
		}
		one, err := json.Marshal(map[string]any{key: given[name]})
		if err != nil || input.DecodeKnown(one, into) != nil || min(into.Concurrency, into.Stacks, into.WaitForLock) < 0 || into.WaitForLock > run.MaxWaitForLock {
			return spec.Failf("step_invalid", "the option %s can't be %v", name, given[name])
		}
	}
	for id, route := range into.RecreateVia {
		if route != provider.RouteSDK && route != provider.RouteCloudControl {
			return spec.Failf("step_invalid", "the option recreateVia can't have %s for %s: it is %s or %s", route, id, provider.RouteSDK, provider.RouteCloudControl)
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
