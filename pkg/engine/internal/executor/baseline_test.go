package executor

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// roleWithPolicy reads its inline policy only if the request names it, as the provider of a role does.
type roleWithPolicy struct {
	provider.Provider
	name string
}

func inlinePolicy(name string) map[string]any {
	return map[string]any{"Policies": []any{map[string]any{"PolicyName": name}}}
}

func (p roleWithPolicy) Read(_ context.Context, req provider.Request) (provider.Snapshot, error) {
	if req.Properties["Policies"].([]any)[0].(map[string]any)["PolicyName"] != p.name {
		return provider.Snapshot{Properties: map[string]any{}}, nil
	}
	return provider.Snapshot{Properties: inlinePolicy(p.name)}, nil
}

func TestAnItemThatAnUpdateRenamesIsNotTakenForRemovedByHand(t *testing.T) {
	before := &state.Resource{ResourceType: "AWS::IAM::Role", Properties: inlinePolicy("logs"), ObservedProperties: inlinePolicy("logs")}
	call := &providerCall{
		provider: roleWithPolicy{name: "logs"}, route: provider.RouteSDK, before: before,
		input: runstore.OperationInput{Properties: inlinePolicy("write-logs"), Overwrites: true},
		req:   provider.Request{Type: before.ResourceType, Previous: before.Properties, Properties: inlinePolicy("write-logs")},
	}
	op, err := Executor{Log: distantLog{}}.readBeforeUpdate(t.Context(), Invocation{}, call, runlog.Op{})
	if err != nil || op.Drifted == nil || len(op.Drifted) > 0 || op.Overwritten != nil {
		t.Errorf("the update finds drift in %q, and its rollback would restore %s (error: %v)", op.Drifted, op.Overwritten, err)
	}
}
