package statecmd_test

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// narrowRole reads a user with a role that may list its managed policies, but not its inline policies.
type narrowRole struct{ provider.Provider }

func (narrowRole) Read(_ context.Context, req provider.Request) (provider.Snapshot, error) {
	if slices.Contains(req.AlsoRead, "Policies") {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindAccessDenied, Message: "not authorized to perform iam:ListUserPolicies"}
	}
	found := provider.Snapshot{Properties: map[string]any{"Path": "/"}}
	for _, name := range []string{"Groups", "ManagedPolicyArns", "Policies"} {
		if !slices.Contains(req.AlsoRead, name) {
			found.Unread = append(found.Unread, name)
		} else if name == "ManagedPolicyArns" {
			found.Properties[name] = []any{"arn:admin"}
		}
	}
	return found, nil
}

func TestADeniedReadLeavesOnlyThatPropertyUncompared(t *testing.T) {
	w := newWorld(t)
	w.engine.Providers = &provider.Registry{Fallback: narrowRole{}}
	user := &state.Resource{PhysicalID: "ci", ResourceType: "AWS::IAM::User", ObservedProperties: map[string]any{"Path": "/"}}
	drift.AfterCreate(user, []string{"Groups", "ManagedPolicyArns", "Policies"})
	_, err := w.engine.States.Save(t.Context(), &state.Record{StackName: "Users", Region: region, Resources: map[string]*state.Resource{"Ci": user}}, "")
	w.must(err)

	id := w.submitFor("Users", "", tasks.Drift, request.Task{}, 0)
	w.must(w.carry(id))
	stored, err := run.TaskReport(t.Context(), w.engine, id)
	w.must(err)
	var report tasks.DriftReport
	w.must(json.Unmarshal(stored.Body, &report))

	stack := report.Stacks[0]
	if result := w.header(id).Result; result != runlog.ResultSucceeded || stack.Count(tasks.Modified) != 1 || len(stack.NotCompared) != 1 {
		t.Fatalf("the run is %s, and its report is %s", result, stored.Body)
	}
	if counts := w.header(id).Counts; counts != (runlog.Counts{Drifted: 1}) {
		t.Errorf("the run counts %+v, want one drifted resource", counts)
	}
	if gaps := stack.NotCompared[0].Properties; len(gaps) != 1 || gaps[0].Property != "Policies" || !strings.Contains(gaps[0].Reason, "iam:ListUserPolicies") {
		t.Errorf("not compared: %+v", gaps)
	}
}
