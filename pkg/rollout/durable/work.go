package durable

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Work is one deployment, destroy or plan of stacks in one environment.
type Work struct {
	// Targets are the stacks, dependencies first. There is at least one.
	Targets []spec.Target
	// Version is the ID of the rollout whose cloud assembly and parameters are deployed. For a revert, it is revert.Decision.To.
	Version string
	// Returning is true if the stacks are being reverted to versions that they had before. The request then needs no assembly.
	Returning bool
	// Converting is true if the request is not run, and only supplies the stacks of one of versions.Former.
	Converting bool
	// Level is the approval level at which the step waits for an approval. It is empty if the step never does.
	Level string
	// StepOptions holds the step's options, merged with the settings from cdk.json.
	StepOptions map[string]any
	// Moves is the step option that lists renamed or moved resources. A refactor command applies them before the deploy.
	Moves []revert.Move
	run.Submission
}

// newWork returns the Work that runs a command on the target stacks, with the options of a rollout step. Any error is of type
// *spec.Failure.
func newWork(o *spec.Order, command runlog.Command, targets []spec.Target, options map[string]any) (Work, error) {
	w := Work{Targets: targets, Version: o.Version(), StepOptions: options}
	if command == runlog.CommandDestroy {
		w.StepOptions = collections.Merge(collections.Omit(o.Settings, "tags", "stackNameTag", allowChangeOption), options)
	} else if len(o.Settings) > 0 {
		w.StepOptions = collections.Merge(o.Settings, options)
	}
	if i := slices.IndexFunc(targets, func(t spec.Target) bool { return t.Stack.Removed }); i >= 0 && command != runlog.CommandDestroy {
		return w, spec.Failf("stack_not_found", "the app has no stack %s, so only a destroy step can name it", targets[i].Stack.Name)
	}
	w.Command = command
	w.Caller = o.RunCaller()
	w.Commit = o.Origin.Commit
	w.Subject = o.Origin.Subject
	w.Message = o.Origin.Message
	w.SourceURL = o.Origin.SourceURL
	switch command {
	case runlog.CommandDeploy:
		// The rollout's next step relies on the new version. WaitFull therefore makes the deploy wait until resources such as ECS services
		// and CloudFront distributions are serving that version.
		w.Options = request.Options{WaitForLock: run.MaxWaitForLock, StateFormat: o.StateFormat, Wait: provider.WaitFull, MoreSmallStacks: true}
	case runlog.CommandDestroy:
		w.Options = request.Options{WaitForLock: run.MaxWaitForLock, MoreSmallStacks: true}
	default:
		w.Of = runlog.CommandDeploy
	}
	if err := w.readOptions(); err != nil {
		return w, err
	}
	if command == runlog.CommandDestroy {
		return w, nil
	}
	err := w.inheritAllowChange(o.Settings)
	return w, err
}

// Environment returns the name of the environment.
func (w Work) Environment() string { return w.Targets[0].Environment }

// Home returns the account and the region that the environment-agnostic stacks are deployed to.
func (w Work) Home() (account, region string) {
	account = w.Targets[0].Place.Account
	region = w.Targets[0].Place.Region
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

// Preview returns a Work that only plans w. Problems that would block the real run are reported as warnings, so that an approver still
// sees the changes.
func (w Work) Preview() Work {
	w.Of = w.Command
	w.Command = runlog.CommandPlan
	w.Options.Lenient = true
	return w
}

// Readiness returns a copy of w that deploys nothing. It only checks that the IAM roles and the asset storage that w needs are usable.
func (w Work) Readiness() Work {
	w.Of = w.Command
	w.Command = runlog.CommandPlan
	w.Options.AssetsOnly = true
	return w
}

// Refactor returns a copy of w that runs a refactor on the same stacks.
func (w Work) Refactor(input tasks.RefactorInput) Work {
	body, _ := json.Marshal(input) // This can't fail, because the input contains only strings and booleans.
	w.Command = tasks.Refactor
	w.Of = ""
	w.Options = request.Options{
		Task: &request.Task{Input: body, Templates: true}, SkipAssets: true, WaitForLock: w.Options.WaitForLock,
		StateFormat: w.Options.StateFormat, Tags: w.Options.Tags, StackNameTag: w.Options.StackNameTag, NoCloudFormation: w.Options.NoCloudFormation,
	}
	return w
}

// Changes reports whether w may modify its stacks' stored state. It is false only for a plan.
func (w Work) Changes() bool { return w.Command != runlog.CommandPlan }

// Locate returns an alarm's name, and the stack of w whose IAM role and region are used to read the alarm. If the alarm's name comes from a
// stack output, that stack is returned. Otherwise Locate picks a stack in the alarm's account, and returns it with the alarm's region. Any
// error is of type *spec.Failure.
func (w Work) Locate(a alarmRef) (spec.Target, string, error) {
	account, region := w.Home()
	name := a.Name
	if parsed, err := arn.Parse(name); err == nil && parsed.Service == "cloudwatch" {
		account = parsed.AccountID
		region = parsed.Region
		name = strings.TrimPrefix(parsed.Resource, "alarm:")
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
