package e2e

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// hookedProvider lets a test count or fail the reads and updates of the sandbox.
type hookedProvider struct {
	provider.Provider
	before func(call string, req provider.Request) error
}

func (h hookedProvider) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	if err := h.before("read", req); err != nil {
		return provider.Snapshot{}, err
	}
	return h.Provider.Read(ctx, req)
}

func (h hookedProvider) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if err := h.before("update", req); err != nil {
		return provider.Progress{}, err
	}
	return h.Provider.Update(ctx, req)
}

// hooked returns the project with a sandbox that calls before.
func (k deployedProject) hooked(before func(call string, req provider.Request) error) deployedProject {
	k.open = func(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
		wrap := func(p provider.Provider) provider.Provider { return hookedProvider{p, before} }
		p, err := local.Open(ctx, local.Options{Dir: g.LocalDir, WrapProvider: wrap})
		if err != nil {
			return nil, err
		}
		return p, p.Start()
	}
	return k
}

func TestAPlanReadsNothingWithoutAChangeOrForCodeAlone(t *testing.T) {
	var reads atomic.Int32
	k := newDeployedProject(t, templateOfIt("AWS::Lambda::Function", function)).hooked(func(call string, _ provider.Request) error {
		if call == "read" {
			reads.Add(1)
		}
		return nil
	})
	for properties, want := range map[string]int32{
		function: 0,
		strings.Replace(function, `"ZipFile":"x"`, `"ZipFile":"y"`, 1): 0,
		function + `,"Timeout":5`:                                      1,
	} {
		reads.Store(0)
		k.expectRun("deploy --dry-run --app "+appWith(t, "AWS::Lambda::Function", properties), command.ExitDone)
		if got := reads.Load(); got != want {
			t.Errorf("the plan of %s reads %d times, want %d", properties, got, want)
		}
	}
}

// A policy that was written for release 0.6.0 does not have to allow any read before an update.
func TestARoleThatMayNotReadStillDeploys(t *testing.T) {
	k := newDeployedProject(t, templateOfIt("AWS::Logs::LogGroup", `"RetentionInDays":3`)).hooked(func(call string, _ provider.Request) error {
		if call != "read" {
			return nil
		}
		return &provider.Error{Kind: provider.KindAccessDenied, Code: "AccessDenied", Message: "User: ci is not authorized to perform: logs:DescribeLogGroups"}
	})
	next := " --app " + appWith(t, "AWS::Logs::LogGroup", `"RetentionInDays":7`)
	const warning = "could not be read without logs:DescribeLogGroups, so the plan uses the recorded ones"
	k.expectRun("diff --fail-on stateful"+next, command.ExitDone, warning)
	k.expectRun("deploy --require-approval stateful"+next, command.ExitDone, warning, "1 updated")
	k.expectRun("diff --fail"+next, command.ExitDone)
}

func TestARollbackUsesTheEarlierTemplateIfAWSRejectsALiveValue(t *testing.T) {
	k := newDeployedProject(t, templateOfIt("AWS::Lambda::Function", function+`,"Description":"first"`))
	k.setByHand(`"Description":"by-hand"`)
	k.hooked(func(call string, req provider.Request) error {
		if call == "update" && req.Properties["Description"] == "by-hand" {
			return &provider.Error{Kind: provider.KindInvalid, Code: "ValidationException", Message: "the value is no longer valid"}
		}
		return nil
	}).expectRun("deploy --yes --app "+appWith(t, "AWS::Lambda::Function", function+`,"Description":"second"`, failing), command.ExitFailed,
		"can't restore what was changed outside Slipway in Description")
	k.expectRun("drift", command.ExitDone, "1 in sync")
	k.expectRun("diff --fail --app @", command.ExitDone)
}

func TestARevertReachesANestedStack(t *testing.T) {
	k := deployedProject{newInProcess(t, `{"Resources":{"Kid":{"Type":"AWS::CloudFormation::Stack","Metadata":{"aws:asset:path":"kid.json"},
		"Properties":{"TemplateURL":"https://s3.amazonaws.com/assets/kid"}}}}`)}
	k.write("kid.json", templateOfIt("AWS::SQS::Queue", `"DelaySeconds":1`))
	k.expectRun("deploy --yes --app @", command.ExitDone)
	k.withDirectAccess(func(p *local.Plane, _ *state.Record) error {
		rec, _, err := p.States().Load(t.Context(), "App~Kid", localRegion)
		if err != nil {
			return err
		}
		queue := rec.Resources["It"]
		service, _, _ := p.Engine.Providers.For(queue.ResourceType, provider.Route(queue.ProvisionedBy), nil)
		return changeLive(t.Context(), service, queue, func(live object) { live["DelaySeconds"] = 7 })
	})
	k.expectRun("deploy --yes --on-drift fail --app @", command.ExitFailed, "there is drift in 1")
	k.expectRun("deploy --yes --on-drift revert --app @", command.ExitDone, "reverts the drift of DelaySeconds")
	k.expectRun("drift", command.ExitDone, "1 in sync")
}

func TestARejectedUpdateNamesTheDriftThatItHasKept(t *testing.T) {
	const alarm = `"Namespace":"n","MetricName":"m","Statistic":"Sum","Threshold":1,"ComparisonOperator":"GreaterThanThreshold"`
	k := newDeployedProject(t, templateOfIt("AWS::CloudWatch::Alarm", alarm+`,"Period":60,"EvaluationPeriods":1`)).hooked(func(call string, _ provider.Request) error {
		if call == "update" {
			return &provider.Error{Kind: provider.KindInvalid, Code: "ValidationException", Call: "CloudWatch PutMetricAlarm", Message: "too long", NoEffect: true}
		}
		return nil
	})
	deploy := "deploy --yes --app " + appWith(t, "AWS::CloudWatch::Alarm", alarm+`,"Period":86400,"EvaluationPeriods":1`)
	if text := k.expectRun(deploy, command.ExitFailed, "too long"); strings.Contains(text, "--on-drift") {
		t.Errorf("nothing has drifted:\n%s", text)
	}
	k.setByHand(`"EvaluationPeriods":100`)
	k.expectRun(deploy, command.ExitFailed, "has kept what was changed outside Slipway in EvaluationPeriods", "--on-drift revert")
}
