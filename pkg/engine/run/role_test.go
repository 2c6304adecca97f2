package run_test

import (
	"context"
	"maps"
	"slices"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// watched notes on whose behalf each call is made.
type watched struct {
	*world
	mu    sync.Mutex
	acted map[string]map[acting.Acting]bool // by what was called
	// refused are the accounts whose role can't be assumed.
	refused map[string]bool
}

func watch(w *world) *watched {
	x := &watched{world: w, acted: map[string]map[acting.Acting]bool{}, refused: map[string]bool{}}
	x.engine.Assets, x.engine.Facts, x.engine.Roles = x, x, x
	w.cloud.around = func(ctx context.Context, verb string, req provider.Request, do try) (provider.Progress, error) {
		x.note(ctx, verb+" "+req.LogicalID)
		return do()
	}
	w.cloud.unread = func(ctx context.Context, req provider.Request) *provider.Error {
		x.note(ctx, "read "+req.LogicalID)
		return nil
	}
	return x
}

func (w *watched) note(ctx context.Context, what string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.acted[what] == nil {
		w.acted[what] = map[acting.Acting]bool{}
	}
	w.acted[what][acting.Of(ctx)] = true
}

func (w *watched) Publish(ctx context.Context, a assembly.Asset, env asset.Env) (asset.Outcome, error) {
	w.note(ctx, "publish "+a.ID)
	return w.world.Publish(ctx, a, env)
}

func (w *watched) Zones(ctx context.Context, account, region string) ([]string, error) {
	w.note(ctx, "zones")
	return w.world.Zones(ctx, account, region)
}

func (w *watched) Check(ctx context.Context, account string) (*diag.Diagnostic, error) {
	w.note(ctx, "check "+account)
	if w.refused[account] {
		return &diag.Diagnostic{Severity: diag.Error, Summary: "no credentials for account " + account}, nil
	}
	return nil, nil
}

func roleOf(stack string) *acting.Role {
	return &acting.Role{ARN: "arn:aws:iam::" + account + ":role/slipway-execution-" + stack, ExternalID: "of-" + stack}
}

// only fails unless a call was made, and on behalf of nobody but the stack, in runs of these ids.
func (w *watched) only(what, stack string, runs ...string) {
	w.Helper()
	if len(w.acted[what]) == 0 {
		w.Errorf("there was no %s, but %v", what, slices.Sorted(maps.Keys(w.acted)))
	}
	for a := range w.acted[what] {
		if a.Stack != stackRef(stack) || a.Role != *roleOf(stack) || !slices.Contains(runs, a.RunID) {
			w.Errorf("%s was done on behalf of %+v", what, a)
		}
	}
}

func TestEachStackIsWorkedOnUnderItsOwnRole(t *testing.T) {
	w := watch(newWorld(t))
	zones := func(id string) object {
		return resources(object{id: queue(object{"KmsMasterKeyId": object{"Fn::Select": []any{0, object{"Fn::GetAZs": ""}}}})})
	}
	req := request.Request{
		Version: request.Version, RunID: w.newRunID(), Command: runlog.CommandDeploy,
		Submitted: request.Submitted{Caller: caller, Region: region, CreatedAt: w.clk.Now()},
		Assets:    []request.Asset{{ID: "code", Asset: assembly.Asset{ID: "code"}}},
		Stacks: []request.Stack{
			{StackRef: stackRef("Web"), StackSubmitted: request.StackSubmitted{TemplateKey: w.store(zones("W"))}, Role: roleOf("Web")},
			{StackRef: stackRef("Api"), StackSubmitted: request.StackSubmitted{TemplateKey: w.store(zones("A")), Assets: []string{"code"}}, Role: roleOf("Api")},
		},
	}
	h := must(w.engine.Submit(t.Context(), req))(t)
	w.succeeded(w.finish(w.start(h.Execution, h.RunID)))
	runs := slices.Collect(maps.Keys(w.acted))
	var ids []string
	for _, what := range runs {
		for a := range w.acted[what] {
			ids = append(ids, a.RunID)
		}
	}
	w.only("create W", "Web", ids...)
	w.only("create A", "Api", ids...)
	w.only("publish code", "Api", req.RunID)
	for _, what := range []string{"zones", "check " + account} {
		// In the deployment's plan and in each stack's own.
		if len(w.acted[what]) != 4 {
			t.Errorf("%s was done on behalf of %v", what, w.acted[what])
		}
		for a := range w.acted[what] {
			if a.Role != *roleOf(a.Stack.Name) {
				t.Errorf("%s was done on behalf of %+v", what, a)
			}
		}
	}
}

func withRole(req *request.Request) { req.Stacks[0].Role = roleOf("App") }

func TestRecoveryUsesTheRoleOfTheDeadRun(t *testing.T) {
	w := watch(newWorld(t))
	m := w.submit(order{template: before(), change: withRole})
	m.until(m.atItem("Changed"))
	// The process dies in the middle: the janitor makes the call again, under the same token.
	m.diesIn("Changed", runlog.OpSucceeded)
	m.stop()
	w.deadHolders["process-1"] = true
	// Somebody has recorded another resource meanwhile: what exists has to be looked at.
	theirs := &state.Record{Version: state.SchemaVersion, StackName: "App", Region: region, Resources: map[string]*state.Resource{
		"Changed": {PhysicalID: "theirs", ResourceType: "AWS::SNS::Topic", Properties: map[string]any{}},
	}}
	w.cloud.live["theirs"] = thing{Type: "AWS::SNS::Topic", LogicalID: "Changed"}
	must(w.states.Save(t.Context(), theirs, ""))(t)
	w.acted = map[string]map[acting.Acting]bool{}
	janitor := w.process("janitor")
	w.settle(janitor, m.runID)
	w.only("create Changed", "App", m.runID)
	w.only("read ", "App", m.runID)
}

func TestAFailedDeployIsRolledBackUnderItsRole(t *testing.T) {
	w := watch(newWorld(t))
	good := queue(nil)
	bad := object{"Type": "AWS::SQS::Queue", "DependsOn": "Good"}
	m := w.submit(order{template: resources(object{"Good": good, "Bad": bad}), change: withRole})
	if h := w.finish(m); h.Result == runlog.ResultSucceeded {
		t.Fatalf("got the header %+v, want the run to fail", h)
	}
	w.only("delete Good", "App", m.runID)
}

func TestARoleThatCannotBeAssumedIsReportedBeforeAnythingIsTouched(t *testing.T) {
	w := watch(newWorld(t))
	w.refused[account] = true
	m := w.submit(order{template: before(), change: withRole})
	h := w.finish(m)
	if h.Result != runlog.ResultFailed || len(h.Diagnostics) != 1 || h.Diagnostics[0].Stack != "App" {
		t.Errorf("got the header %+v, want a failure with one diagnostic about App", h)
	}
	empty(t, w.cloud.calls, "the calls are %v")
}
