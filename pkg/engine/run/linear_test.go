package run_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// TestTheCostOfAWaveDependsOnlyOnItsChanges deploys resources one after the other, and counts what grows with the stack: reads and writes
// of what is as large as it.
func TestTheCostOfAWaveDependsOnlyOnItsChanges(t *testing.T) {
	calls := func(length int) map[string]int {
		w := newWorld(t)
		chain := object{}
		for i := range length {
			r := queue(object{"VisibilityTimeout": i})
			if i > 0 {
				r["DependsOn"] = []any{fmt.Sprintf("Q%03d", i-1)}
			}
			chain[fmt.Sprintf("Q%03d", i)] = r
		}
		w.faults.names = nil
		w.deploy(resources(chain))
		n := map[string]int{}
		for _, name := range w.faults.names {
			for _, large := range []string{"get slipway/templates/", "/plan.json", "/request.json", "get cdkd/App/eu-west-1/state.json", "put cdkd/App/eu-west-1/state.json", "ops "} {
				if strings.Contains(name, large) && !strings.HasPrefix(name, "put slipway") && !strings.HasPrefix(name, "some") {
					n[large]++
				}
			}
		}
		if n["put cdkd/App/eu-west-1/state.json"] == 0 || n["get slipway/templates/"] == 0 {
			t.Fatalf("nothing was counted: %v", n)
		}
		return n
	}
	short, long := calls(32), calls(96)
	for large, n := range long {
		if n > short[large]+2 {
			t.Errorf("%s: %d calls for 32 resources in a row, %d for 96", large, short[large], n)
		}
	}
	if n := long["put cdkd/App/eu-west-1/state.json"]; n > 14 {
		t.Errorf("the record is written %d times", n)
	}
}

// TestTheRemnantOfAFailedAttemptIsRecordedBeforeTheNextAttempt: the run log only has the last attempt. The run dies at every point.
func TestTheRemnantOfAFailedAttemptIsRecordedBeforeTheNextAttempt(t *testing.T) {
	for at := 0; ; at++ {
		w := newWorld(t)
		w.engine.Unsaved = 100
		w.deploy(one("B", topic(object{})))
		w.cloud.script("create A", script{remnant: true, fails: failsUntil(3, provider.KindUnavailable)})
		w.cloud.script("delete A", script{fails: fails(provider.KindFailed)})
		m := w.submitDeploy(resources(object{"A": topic(object{}), "B": topic(object{})}))
		if !m.proceed(at) {
			if at < 8 {
				t.Errorf("the run has only %d points", at)
			}
			return
		}
		m.buried()
		w.accounted()
		if t.Failed() {
			t.Fatalf("at point %d", at)
		}
	}
}

func TestTheWritesOfAStateTotalAFewTimesItsSize(t *testing.T) {
	w := newWorld(t)
	key, written := w.states.StateKey("App", region), 0
	w.engine.States.Objects = intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		err := do(w.objects)
		if c.Name == "put" && c.Of == key {
			written += len(w.objects.Bodies(key)[key])
		}
		return err
	})
	chain := object{"Q0": queue(object{})}
	for i := 1; i < 240/stride(t); i++ {
		chain[fmt.Sprint("Q", i)] = with(queue(object{}), object{"DependsOn": fmt.Sprint("Q", i-1)})
	}
	w.succeeded(w.deploy(resources(chain)))
	times := float64(written) / float64(len(w.objects.Bodies(key)[key]))
	t.Logf("%.1f times its size", times)
	if times < 1 || times > 10 {
		t.Fail()
	}
}
