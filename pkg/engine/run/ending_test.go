package run_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestARefusedRunReportsItsFirstProblem(t *testing.T) {
	w := newWorld(t)
	h := w.deploy(resources(object{"C": object{"Type": "AWS::Nowhere::Thing", "Properties": object{}}}))
	if h.Result != runlog.ResultFailed || h.Failure == nil || h.Failure.Summary != h.Diagnostics[0].Summary {
		t.Errorf("%s: %+v of %v", h.Result, h.Failure, h.Diagnostics)
	}
}

// closing is a run that is about to be closed.
func closing(t *testing.T) (*world, *machine) {
	w := newWorld(t)
	m := w.submitDeploy(resources(object{"A": topic(object{})}))
	m.untilClose()
	return w, m
}

// TestTheSecondProcessToEndARunKeepsTheFirstResult: nothing is tried again, because the end is decided.
func TestTheSecondProcessToEndARunKeepsTheFirstResult(t *testing.T) {
	w, m := closing(t)
	w.faults.meanwhile("update header OPEN SUCCEEDED", func() {
		h := w.header(m.runID)
		h.Result, h.FinishedAt = runlog.ResultFailed, w.clk.Now()
		if _, err := w.log.UpdateHeader(t.Context(), h); err != nil {
			t.Error(err)
		}
	})
	w.failed(w.finish(m))
	equal(t, nil, m.failed, "closing has failed with %v")
	equal(t, 0, m.tries, "closing was tried again %d times")
}

// TestADecidedRunIsClosedThoughItsHeaderHasMoved: what others write into the header meanwhile does not reopen anything.
func TestADecidedRunIsClosedThoughItsHeaderHasMoved(t *testing.T) {
	w, m := closing(t)
	w.faults.meanwhile("update header CLOSED", func() {
		if _, err := w.log.UpdateHeader(t.Context(), w.header(m.runID)); err != nil {
			t.Error(err)
		}
	})
	w.succeeded(w.finish(m))
	equal(t, nil, m.failed, "closing has failed with %v")
	equal(t, 0, m.tries, "closing was tried again %d times")
}

func TestOnlyTheRootRunEmptiesTheVault(t *testing.T) {
	w := newWorld(t)
	w.engine.Vault = w.vault()
	full := func(root string) bool { return len(must(w.vault().Filled(t.Context(), root))(t)) > 0 }
	m := w.submitApp(chain())
	must(w.vault().Put(t.Context(), m.runID, "v"))(t)
	for w.children(m.runID)["One"].Status != runlog.StatusClosed {
		w.stepAll()
	}
	if !full(m.runID) {
		t.Error("the first stack has emptied the vault of the deployment")
	}
	w.finish(m)
	if full(m.runID) {
		t.Error("the deployment has left its vault full")
	}
}

// leaving is an app of one stack in which the deletion of what its second version lacks fails.
func leaving(w *world, name string) (old, next app) {
	version := func(r object) app {
		return app{command: runlog.CommandDeploy, stacks: []appStack{{name: name, template: resources(r)}}}
	}
	w.cloud.script("delete Gone"+name, script{fails: fails(provider.KindInvalid)})
	kept := "Kept" + name
	return version(object{kept: topic(object{}), "Gone" + name: topic(object{})}), version(object{kept: topic(object{})})
}

func TestADeploymentIsPartialWhenAStackIsAndFailedWhenAnotherFails(t *testing.T) {
	w := newWorld(t)
	old, next := leaving(w, "One")
	w.finish(w.submitApp(old))
	other := appStack{name: "Two", template: resources(object{"B": topic(object{})})}
	next.stacks = append(next.stacks, other)
	w.partial(w.finish(w.submitApp(next)))

	w.cloud.script("create C", script{fails: fails(provider.KindInvalid)})
	next.stacks[1].template = resources(object{"B": topic(object{}), "C": topic(object{})})
	h := w.failed(w.finish(w.submitApp(next)))
	// What a stack has failed of is in the deployment's journal too.
	ops := must(w.log.Ops(t.Context(), h.RunID))(t)
	if !slices.ContainsFunc(ops, func(op runlog.Op) bool {
		return op.Error != nil && strings.Contains(op.Error.Message, "C (AWS::SNS::Topic) failed")
	}) {
		t.Errorf("the journal does not tell of the failure: %+v", ops)
	}
}

func TestUnstartedOperationsAreCountedAsSkipped(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create A", script{fails: fails(provider.KindInvalid)})
	after := func(id string) object { return with(topic(object{}), object{"DependsOn": id}) }
	w.failed(w.deploy(resources(object{"A": topic(object{}), "B": after("A"), "C": after("B")}), noRollback), did(counts{Failed: 1, Skipped: 2}))
}

// TestAnEmptyStackGetsAState: it has been deployed, and can be listed and destroyed.
func TestAnEmptyStackGetsAState(t *testing.T) {
	w := newWorld(t)
	nothing := object{
		"Conditions": object{"Never": object{"Fn::Equals": []any{"a", "b"}}},
		"Resources":  object{"A": with(topic(object{}), object{"Condition": "Never"})},
	}
	w.succeeded(w.deploy(nothing))
	if w.record("App") == nil {
		t.Error("there is no record")
	}
	w.succeeded(w.destroy(), unrecorded)
}

// reports are what callers of uploads have been told.
type reports struct {
	outputs []map[string]any
	fails   error
}

func (r *reports) Planned(context.Context, request.Request, []plan.StackView) error { return nil }

func (r *reports) Failed(context.Context, request.Request, string, string) error { return nil }

func (r *reports) Deployed(_ context.Context, _ request.Request, _ string, outputs map[string]any) error {
	r.outputs = append(r.outputs, outputs)
	return r.fails
}

func TestOutputsAreReportedToTheUploader(t *testing.T) {
	template := func(label string) object {
		return object{"Resources": object{"A": topic(object{"DisplayName": label})}, "Outputs": object{
			"Out": object{"Value": ref("A"), "Export": object{"Name": "out"}},
		}}
	}
	for _, from := range []string{"", "uploads/me/submissions/x.json"} {
		w := newWorld(t)
		told := &reports{}
		w.engine.Reports = told
		o := order{template: template("one"), change: func(r *request.Request) { r.From = from }}
		w.succeeded(w.finish(w.submit(o)))
		if from == "" {
			empty(t, told.outputs, "nobody has uploaded it, and told is %v")
			continue
		}
		// The record has the names of exports as well.
		if len(told.outputs) != 1 || len(told.outputs[0]) != 1 || told.outputs[0]["Out"] == nil {
			t.Errorf("told is %v", told.outputs)
		}
		told.fails = errors.New("the bucket does not answer")
		o.template = template("two")
		equal(t, 1, len(w.succeeded(w.finish(w.submit(o))).Diagnostics), "there are %d diagnostics")
	}
}

func TestAnAdoptedResourceIsNotCountedTwice(t *testing.T) {
	w := orphaned(t)
	template := resources(object{"Data": data(object{"DisplayName": "one"}), "B": topic(object{})})
	w.succeeded(w.deploy(template), did(counts{Created: 1, Updated: 1}))
}
