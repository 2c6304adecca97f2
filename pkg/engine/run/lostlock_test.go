package run_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestARecoveryWithoutItsLockRecordsAHandlersReplacement(t *testing.T) {
	version := func(v string) object {
		return resources(object{"A": object{"Type": "Custom::Thing", "Properties": object{"ServiceToken": "arn:aws:lambda:eu-west-1:1:function:f", "V": v}}})
	}
	w := newWorld(t)
	w.succeeded(w.deploy(version("1")))
	w.cloud.script("update A", script{id: "replacement"})
	m := w.submitDeploy(version("2"))
	m.until(m.atItem("A"))
	m.diesIn("A", runlog.OpSucceeded)
	m.stop()
	w.unlock("App")
	w.clk.Advance(time.Hour)
	w.cloud.forget()

	w.settle(w.process("process-2"), m.runID)

	equal(t, 0, len(w.cloud.steps("update"))+len(w.cloud.steps("delete")), "the recovery has sent %d requests to the handler")
	equal(t, "replacement", w.record("App").Resources["A"].PhysicalID, "the state has %s")
	w.succeeded(w.deploy(version("2")), lives(1))
}

func TestARunRecoversAPredecessorThatIsUnlockedJustBeforeItTakesTheLock(t *testing.T) {
	app := resources(object{"A": topic(nil)})
	w := newWorld(t)
	first := w.submitDeploy(app)
	first.until(first.atItem("A"))
	first.diesIn("A", runlog.OpSucceeded)
	second := w.submitDeploy(app, waits(7200)).waitIn()

	// The second run lists the line after it has read the first one's lock.
	w.faults.before = map[string]func(){w.states.QueuePrefix("App", region): func() {
		first.stop()
		w.unlock("App")
		w.clk.Advance(time.Hour)
	}}
	w.succeeded(w.finishOnly(second), lives(1))

	equal(t, runlog.StatusClosed, w.header(first.runID).Status, "the first run is %s")
}

func TestANestedStackThatAnAbortedDestroyHasDeletedLeavesItsParent(t *testing.T) {
	t.Run("the delete of its state arrives before the recovery", func(t *testing.T) { abortNestedDestroy(t, false) })
	t.Run("the delete of its state arrives after the recovery", func(t *testing.T) { abortNestedDestroy(t, true) })
}

func abortNestedDestroy(t *testing.T, arrivesLate bool) {
	w := newWorld(t)
	kid, nested := w.nesting(resources(object{"Inner": showing("inner")}), nil, nil)
	w.succeeded(w.deployAll(appStack{name: "App", template: resources(object{"Kid": kid}), nested: nested}))
	m := w.submitApp(app{command: runlog.CommandDestroy, stacks: []appStack{{name: "App"}}})
	w.faults.meanwhile("delete cdkd/App~Kid/eu-west-1/state.json", func() {
		for _, x := range w.running() {
			x.stop()
		}
		w.unlock("App")
		for _, h := range must(w.log.ListRuns(t.Context(), runlog.Filter{}))(t) {
			if strings.HasSuffix(h.Stack.Name, "~Kid") && h.Result == "" {
				if err := w.engine.Revoke(t.Context(), h.RunID); err != nil {
					t.Error(err)
				}
			}
		}
		if arrivesLate {
			w.clk.Advance(time.Hour)
			w.settle(w.process("process-2"), m.runID)
		}
	})
	for w.stepAll() {
	}
	w.clk.Advance(time.Hour)
	w.settle(w.process("process-2"), m.runID)

	if _, _, err := w.states.Load(t.Context(), "App~Kid", region); !state.IsNotFound(err) {
		t.Fatalf("reading the state of the nested stack returns %v, want that it is not found", err)
	}
	if rec := w.record("App"); rec != nil && rec.Resources["Kid"] != nil {
		t.Errorf("the parent still lists the nested stack: %+v", rec.Resources["Kid"])
	}
}

// busyCloudControl rejects the first request of a delete, because an earlier operation is still running. The next poll sends it again.
type busyCloudControl struct{ *cloud }

func (busyCloudControl) Delete(context.Context, provider.Request) (provider.Progress, error) {
	unsent := &provider.Handle{Version: 1, Provider: "test", Data: []byte(`{}`)}
	return provider.Progress{Handle: unsent, RetryAfter: time.Hour}, nil
}

func (b busyCloudControl) Poll(ctx context.Context, req provider.Request, _ provider.Handle) (provider.Progress, error) {
	return b.cloud.Delete(ctx, req)
}

func TestARecoveryWithoutItsLockSendsNoDeleteThatCloudControlHasRejected(t *testing.T) {
	w := newWorld(t)
	w.engine.Providers = &provider.Registry{CloudControl: busyCloudControl{w.cloud}, Provisionable: func(string) bool { return true }}
	w.succeeded(w.deploy(one("A", topic(object{}))))

	m := w.submit(order{command: runlog.CommandDestroy})
	m.until(m.atItem("A"))
	m.step()
	m.stop()
	w.unlock("App")
	w.clk.Advance(time.Hour)

	w.settle(w.engine, m.runID)

	equal(t, 0, len(w.cloud.steps("delete")), "the recovery has sent %d deletes")
	w.failed(w.header(m.runID), recorded("A"), lives(1))
}
