package executor

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// deleteRecorder notes its deletes and polls under its name. A delete takes one poll.
type deleteRecorder struct {
	provider.Provider
	name  string
	calls *[]string
}

func (d deleteRecorder) Delete(context.Context, provider.Request) (provider.Progress, error) {
	*d.calls = append(*d.calls, d.name+" delete")
	return provider.Progress{Handle: &provider.Handle{Provider: d.name}}, nil
}

func (d deleteRecorder) Poll(context.Context, provider.Request, provider.Handle) (provider.Progress, error) {
	*d.calls = append(*d.calls, d.name+" poll")
	return provider.Progress{Done: true}, nil
}

func recordingDeletes(typeName string) (Executor, *[]string) {
	calls := new([]string)
	return Executor{Clock: clocktest.NewFake(time.Unix(0, 0)), Providers: &provider.Registry{
		Direct:        map[string]provider.Provider{typeName: deleteRecorder{name: "sdk", calls: calls}},
		CloudControl:  deleteRecorder{name: provider.CloudControlHandle, calls: calls},
		Provisionable: func(string) bool { return true },
	}}, calls
}

func TestOnlyTheSDKProviderDeletesADatabase(t *testing.T) {
	for name, input := range map[string]runstore.OperationInput{
		"one that Cloud Control has created": {Operation: plan.Operation{Action: plan.ActionDelete}, Route: provider.RouteCloudControl},
		"with --cloud-control":               {Operation: plan.Operation{Action: plan.ActionDelete}, Route: provider.RouteSDK, CloudControl: true},
		"a preview's":                        {Operation: plan.Operation{Action: plan.ActionDelete}, Route: provider.RouteCloudControl, Dispose: true},
		"before its replacement is created":  {Operation: plan.Operation{Action: plan.ActionReplace, DeleteFirst: true}, CloudControl: true},
	} {
		for _, typeName := range []string{"AWS::RDS::DBCluster", "AWS::RDS::DBInstance"} {
			e, _ := recordingDeletes(typeName)
			before := &state.Resource{ResourceType: typeName, ProvisionedBy: string(provider.RouteCloudControl)}

			chosen, err := e.providerOf(input, runlog.Op{Type: typeName}, before)
			if err != nil {
				t.Fatal(err)
			}
			if chosen.route != provider.RouteSDK {
				t.Errorf("%s, %s: the route is %q, want the SDK provider", typeName, name, chosen.route)
			}
		}
	}
}

func TestWhichProviderDeletesWhatAFailedCreateHasLeft(t *testing.T) {
	for typeName, deleter := range map[string]string{"AWS::RDS::DBInstance": "sdk", "AWS::SQS::Queue": provider.CloudControlHandle} {
		t.Run(typeName, func(t *testing.T) {
			e, calls := recordingDeletes(typeName)
			input := runstore.OperationInput{Operation: plan.Operation{Action: plan.ActionCreate}, CloudControl: true}
			chosen, err := e.providerOf(input, runlog.Op{Type: typeName}, nil)
			if err != nil {
				t.Fatal(err)
			}

			if _, err := chosen.provider.Poll(t.Context(), provider.Request{}, provider.Handle{Provider: provider.CloudControlHandle}); err != nil {
				t.Fatal(err)
			}
			if err := e.removeRemnant(t.Context(), chosen.provider, provider.Request{}, "left", e.Clock.Now().Add(time.Minute)); err != nil {
				t.Fatal(err)
			}

			if want := []string{"cloudcontrol poll", deleter + " delete", deleter + " poll"}; !slices.Equal(*calls, want) {
				t.Errorf("the calls are %q, want %q", *calls, want)
			}
		})
	}
}
