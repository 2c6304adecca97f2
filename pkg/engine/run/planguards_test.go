package run_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func bucket(properties object) object {
	return object{"Type": "AWS::S3::Bucket", "Properties": properties}
}

func unforced(o *request.Options) { o.ForceStatefulRecreation = false }

func TestReplacingAStatefulResourceNeedsConsent(t *testing.T) {
	for _, c := range []struct {
		name string
		next object
		path string // "" where nothing is lost
	}{
		{"its name changes", bucket(object{"BucketName": "two"}), "BucketName"},
		{"its type changes", topic(object{}), "Type"},
		{"something else changes", bucket(object{"BucketName": "one", "Tags": []any{object{"Key": "k", "Value": "v"}}}), ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t)
			w.deploy(one("B", bucket(object{"BucketName": "one"})))
			w.cloud.forget()
			h := w.deploy(one("B", c.next), unforced)
			if c.path != "" {
				w.failed(h, calls(), says("can't be changed in place has changed: "+c.path))
			} else {
				w.succeeded(h)
			}
			w.succeeded(w.deploy(one("B", c.next)))
		})
	}
	// Where a plan is only looked at it is a warning.
	w := newWorld(t)
	w.deploy(one("B", bucket(object{"BucketName": "one"})))
	h := w.finish(w.submitApp(app{
		command: runlog.CommandPlan, of: runlog.CommandDeploy, options: request.Options{Lenient: true},
		stacks: []appStack{{name: "App", template: one("B", bucket(object{"BucketName": "two"}))}},
	}))
	if h.Result != runlog.ResultSucceeded || len(h.Diagnostics) != 1 || h.Diagnostics[0].Severity != diag.Warning || !told(h, "BucketName") {
		t.Errorf("got %s with %v, want success with one warning about BucketName", h.Result, h.Diagnostics)
	}
}

func TestAReadOnlyPlanAcceptsADamagedButReadableState(t *testing.T) {
	for body, planned := range map[string]bool{
		`{"version":8,"stackName":"App","region":"` + region + `","resources":"none"}`: true,
		`no JSON`: false,
	} {
		for _, lenient := range []bool{true, false} {
			w := newWorld(t)
			w.putRaw(w.states.StateKey("App", region), body)
			h := w.finish(w.submitApp(app{
				command: runlog.CommandPlan, of: runlog.CommandDeploy, options: request.Options{Lenient: lenient}, stacks: []appStack{{name: "App", template: before()}},
			}))
			if ok := h.Result == runlog.ResultSucceeded; ok != (planned && lenient) || len(h.Diagnostics) == 0 {
				t.Errorf("%s, lenient %v: %s %v", body, lenient, h.Result, h.Diagnostics)
			}
		}
	}
}

// TestAStackDoesNotFailForWhatOneBeforeItWouldHaveExported: the first can't be planned, which says nothing of the second.
func TestAStackDoesNotFailForWhatOneBeforeItWouldHaveExported(t *testing.T) {
	first := one("A", topic(object{"DisplayName": ref("Nothing")}))
	first["Outputs"] = object{
		"Plain": object{"Value": "v"}, "Fixed": object{"Value": "v", "Export": object{"Name": "fixed"}},
		"Made": object{"Value": "v", "Export": object{"Name": object{"Fn::Sub": "${AWS::StackName}-made"}}},
	}
	second := resources(object{
		"B": queue(object{"KmsMasterKeyId": importOf("fixed")}), "C": queue(object{"KmsMasterKeyId": importOf("One-made")}),
		"D": queue(object{"KmsMasterKeyId": object{"Fn::GetStackOutput": object{"StackName": "One", "Region": region, "OutputName": "Plain"}}}),
	})
	w := newWorld(t)
	h := w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{
		{name: "One", template: first}, {name: "Two", template: second, dependsOn: []string{"One"}},
	}}))
	w.failed(h, says("Nothing"))
	for _, d := range h.Diagnostics {
		if d.Stack == "Two" {
			t.Errorf("the second stack is refused: %v", d)
		}
	}
}

func TestWhichSubmissionsDeploy(t *testing.T) {
	for sub, deploys := range map[[2]runlog.Command]bool{
		{runlog.CommandDeploy, ""}: true, {runlog.CommandPlan, runlog.CommandDeploy}: true, {runlog.CommandPlan, runlog.CommandDestroy}: false,
		{runlog.CommandDestroy, ""}: false, {runlog.CommandRollback, ""}: false, {runlog.CommandDestroy, runlog.CommandDeploy}: false,
	} {
		if got := (run.Submission{Command: sub[0], Of: sub[1]}).Deploys(); got != deploys {
			t.Errorf("%s of %q: %v", sub[0], sub[1], got)
		}
	}
}

func TestAnUploadedAssetNeedsAnUploadReader(t *testing.T) {
	w := newWorld(t)
	m := w.submitApp(chain())
	req := w.request(m.runID)
	req.Upload = &request.Upload{}
	w.put("slipway/runs/"+m.runID+"/request.json", req)
	w.failed(w.finish(m), because("", "nothing here can read uploads"))
	equal(t, 0, w.published["code"], "it was published %d times")
}

func TestAnUnreadableOldResourceIsAssumedToExistIfNothingCouldHaveDeletedIt(t *testing.T) {
	for name, c := range map[string]struct {
		policy   object
		lose     bool // the list of what waits for its cleanup is lost
		replaces []string
	}{
		"it waits for its cleanup": {object{}, false, []string{"delete A"}},
		"it is retained":           {object{"UpdateReplacePolicy": "Retain"}, true, nil}, // and so is the replacement
		"neither":                  {object{}, true, []string{"create A", "delete A"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.strays = c.lose
			w.deploy(one("A", with(topic(object{}), c.policy)))
			w.deploy(resources(object{"A": with(topic(object{"FifoTopic": true}), c.policy), "Bad": with(topic(object{}), object{"DependsOn": "A"})}), noRollback)
			if c.lose {
				w.editSidecar(func(c *state.Sidecar) { c.Cleanup = nil })
				w.editStored("App", func(rec *state.Record) { rec.Superseded = nil })
			}
			w.cloud.unread = func(context.Context, provider.Request) *provider.Error {
				return &provider.Error{Kind: provider.KindUnsupported}
			}
			w.cloud.forget()
			w.succeeded(w.rollback(), calls(c.replaces...))
		})
	}
}

// planReports are the plans that callers of uploads have been told.
type planReports struct {
	reports
	views []plan.StackView
}

func (r *planReports) Planned(_ context.Context, _ request.Request, views []plan.StackView) error {
	if r.fails != nil {
		err := r.fails
		r.fails = nil
		return err
	}
	r.views = views
	return nil
}

func TestAPlanIsReportedToTheUploader(t *testing.T) {
	for _, from := range []string{"", "uploads/me/submissions/x.json"} {
		w := newWorld(t)
		told := &planReports{}
		told.fails = errors.New("the bucket does not answer") // once: the step is repeated
		w.engine.Reports = told
		m := w.submitApp(app{command: runlog.CommandPlan, of: runlog.CommandDeploy, stacks: []appStack{{name: "App", template: before()}}})
		req := w.request(m.runID)
		req.From = from
		w.put("slipway/runs/"+m.runID+"/request.json", req)
		h := w.finish(m)
		if uploaded := from != ""; h.Result != runlog.ResultSucceeded || (len(told.views) == 1) != uploaded || (told.fails == nil) != uploaded {
			t.Errorf("from %q: %s, told %d plans", from, h.Result, len(told.views))
		}
	}
}

func TestARunThatWaitedExplainsHowToContinueWithoutTheShownPlan(t *testing.T) {
	for _, wait := range []int{0, 60} {
		w := newWorld(t)
		planned := w.submitApp(app{command: runlog.CommandPlan, of: runlog.CommandDeploy, stacks: []appStack{{name: "App", template: before()}}})
		w.finish(planned)
		w.deploy(after())
		h := w.finish(w.submit(order{
			template: before(), options: request.Options{WaitForLock: wait, ForceStatefulRecreation: true},
			change: func(r *request.Request) { r.PlanRun = planned.runID },
		}))
		if h.Result != runlog.ResultFailed || !told(h, "has changed since its plan was shown") || strings.Contains(nextSteps(h), "--yes") != (wait > 0) {
			t.Errorf("waiting for %d seconds: %s %v", wait, h.Result, h.Diagnostics)
		}
	}
}

func TestAPlanRunWritesNothing(t *testing.T) {
	w := newWorld(t)
	a := chain()
	a.command, a.of = runlog.CommandPlan, runlog.CommandDeploy
	m := w.submitApp(a)
	w.succeeded(w.finish(m), calls())
	if views := must(w.engine.PlanViews(t.Context(), m.runID))(t); len(views) != 3 || len(views[0].Changes) != 1 {
		t.Errorf("got the plans %+v, want three, with one change in the first", views)
	}
	equal(t, 0, len(w.objects.Bodies("cdkd/")), "it has written %d objects")
}

func TestADeployIsBoundToThePlanThatWasShown(t *testing.T) {
	for _, meanwhile := range []bool{false, true} {
		t.Run(fmt.Sprintf("changed %v", meanwhile), func(t *testing.T) {
			w := newWorld(t)
			w.deploy(before())
			planned := w.submitApp(app{command: runlog.CommandPlan, of: runlog.CommandDeploy, stacks: []appStack{{name: "App", template: after()}}})
			w.finish(planned)
			if meanwhile {
				w.deploy(resources(object{"Same": topic(object{"DisplayName": "other"})}))
			}
			m := w.submit(order{template: after(), options: allowingLossOf("App/Gone"), change: func(r *request.Request) {
				r.PlanRun = planned.runID
				r.Stacks[0].TemplateKey = w.request(planned.runID).Stacks[0].TemplateKey
			}})
			h := w.finish(m)
			if meanwhile != (h.Result == runlog.ResultFailed) {
				t.Errorf("got %s with the events %s, want failed = %t", h.Result, w.story(m.runID), meanwhile)
			}
		})
	}
}

func TestADeferredCleanupDeletesTheOldIDOfACustomResourceThatWasShownAsAnUpdate(t *testing.T) {
	version := func(n string) app {
		thing := object{"Type": "Custom::Thing", "Properties": object{"ServiceToken": "arn:aws:lambda:eu-west-1:1:function:f", "Version": n}}
		outputs := object{"Out": object{"Value": ref("Thing"), "Export": object{"Name": "thing"}}}
		return app{command: runlog.CommandDeploy, stacks: []appStack{
			{name: "Producer", template: object{"Resources": object{"Thing": thing}, "Outputs": outputs}},
			{name: "Consumer", template: one("C", queue(object{"KmsMasterKeyId": importOf("thing")})), dependsOn: []string{"Producer"}},
		}}
	}
	w := newWorld(t)
	w.succeeded(w.finish(w.submitApp(version("1"))))
	old := w.record("Producer").Resources["Thing"].PhysicalID
	w.cloud.script("update Thing", script{id: "another-id"})

	second := version("2")
	second.planRun = w.finish(w.submitApp(app{command: runlog.CommandPlan, of: runlog.CommandDeploy, stacks: second.stacks})).RunID
	w.succeeded(w.finish(w.submitApp(second)))
	if deletes := w.cloud.steps("delete Thing"); len(deletes) != 1 || deletes[0].physicalID != old {
		t.Errorf("the deletes are %+v, want one of %s", deletes, old)
	}
}

func TestARefusedRecreationBlamesNoProperty(t *testing.T) {
	w := newWorld(t)
	template := one("B", bucket(object{}))
	w.deploy(template)

	h := w.deploy(template, unforced, func(o *request.Options) { o.Recreate = []string{"B"} })
	w.failed(h, says("the command asks to recreate it"), silent("physicalId"))
}
