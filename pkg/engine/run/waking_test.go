package run_test

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// withOwnExecution is a deployment whose stack App gets an execution of its own. Its other stack has nothing to do and needs none.
func (w *world) withOwnExecution(template object) app {
	w.Helper()
	idle := appStack{name: "Idle", template: one("I", topic(object{}))}
	w.succeeded(w.deployAll(idle))

	a := only(template)
	a.stacks = append(a.stacks, idle)
	return a
}

// waiting is a deployment that has begun to wait for its only running stack, and the tokens that are answered.
func waiting(t *testing.T) (w *world, deployment, stack *machine, woken *[]string) {
	w, woken = newWorld(t), new([]string)
	a := w.withOwnExecution(one("A", topic(object{})))
	w.engine.Wake = func(_ context.Context, token string) error {
		*woken = append(*woken, token)
		return nil
	}
	w.engine.Logger = slog.New(slog.NewTextHandler(complaints{t}, nil))
	deployment = w.submitApp(a)
	deployment.until(func() bool { return slices.Contains(kinds(deployment), step.Wait) })
	return w, deployment, w.machines[w.children(deployment.runID)["App"].Execution], woken
}

// complaints is a log in which nothing is expected.
type complaints struct{ testing.TB }

func (c complaints) Write(line []byte) (int, error) {
	c.Errorf("logged: %s", line)
	return len(line), nil
}

// await leaves the token of the wait that was decided last.
func (m *machine) await(token string) {
	m.w.Helper()
	in := run.PlannerInput{Action: run.ActionAwait, RunID: m.runID, Decision: m.next.Decision, Token: token}
	equal(m.w, nil, m.w.call(m.w.engine.HandlePlanner, in, &struct{}{}), "awaiting: %v")
}

func TestTheEndOfAStackWakesItsDeploymentWheneverThatBeginsToWait(t *testing.T) {
	for at, more := 0, true; more; at++ {
		w, deployment, stack, woken := waiting(t)
		more = stack.proceed(at)
		deployment.await("token")
		equal(t, more, len(*woken) == 0, "it sleeps: %v")
		w.finishOnly(stack)
		same(w, "woken", []string{"token"}, *woken)

		stack.ended = false // Step Functions has not heard of it yet
		deployment.step()
		equal(t, true, deployment.ended, "the deployment is done: %v")
	}
}

func TestAStackThatStillHasItsLockIsNotOver(t *testing.T) {
	w, deployment, stack, woken := waiting(t)
	w.faults.meanwhile("delete "+w.states.LockKey("App", region), func() {
		deployment.step()
		deployment.await("token")
		equal(t, false, deployment.ended, "the deployment is done: %v")
		empty(t, *woken, "woken: %v")
	})
	w.finishOnly(stack)
	same(w, "woken", []string{"token"}, *woken)
}

// TestAWaveInManyProcessesEndsWhenSomethingCanBegin: Next waits for A and B, which take one and two seconds, and not for Slow.
func TestAWaveInManyProcessesEndsWhenSomethingCanBegin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.engine.Wake = func(context.Context, string) error { return nil }
		w.cloud.clk = clock.Real{}
		for id, takes := range map[string]time.Duration{"A": time.Second, "B": 2150 * time.Millisecond, "Slow": 4 * time.Second} {
			w.cloud.script("create "+id, script{takes: takes})
		}
		m := w.submitDeploy(resources(object{
			"A": topic(object{}), "B": topic(object{}), "Slow": topic(object{}), "Next": with(topic(object{}), object{"DependsOn": []any{"A", "B"}}),
		}))
		m.until(func() bool { return len(m.items) > 0 })
		began := time.Now()
		var wave sync.WaitGroup
		for _, it := range m.items {
			e := w.process(it.Op)
			e.Clock = clock.Real{}
			wave.Go(func() { must(m.provision(e, it.Op))(t) })
		}
		wave.Wait()
		equal(t, 2250*time.Millisecond, time.Since(began), "the wave has taken %s")
		looks := slices.DeleteFunc(w.faults.names, func(call string) bool { return !strings.HasSuffix(call, ".end.json") })
		equal(t, true, len(looks) < 30, "each has looked five times a second at most: %v")
		equal(t, runlog.OpRunning, w.op(m.runID, "Slow").Status, "Slow is %s")
	})
}

func TestAWaveIncludesAPollThatIsDueSoon(t *testing.T) {
	w := newWorld(t)
	w.engine.Together = true
	w.cloud.script("create Slow", script{takes: 8 * time.Second})
	// A custom resource is never a link of a chain, so Next needs a wave of its own.
	next := with(handled(firstHandler, "1"), object{"DependsOn": "Slow"})
	m := w.submitDeploy(resources(object{"A": showing("x"), "Slow": showing("x"), "Next": next}))
	m.until(m.atNext)
	w.clk.Advance(4 * time.Second)
	m.until(m.atItem("Next"))
	equal(t, false, slices.Contains(kinds(m), step.Wait), "it has waited outside of a wave: %v")
	equal(t, 1, len(w.cloud.steps("poll")), "%d polls")
}
