package run_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const longThrottling = 70 * time.Minute

// topics is a template of n topics that depend on nothing, and of which each takes some time to stabilize.
func topics(w *world, prefix string, n int, takes time.Duration) object {
	all := object{}
	for i := range n {
		id := fmt.Sprintf("%s%02d", prefix, i)
		all[id] = topic(object{})
		w.cloud.script("create "+id, script{takes: takes})
	}
	return resources(all)
}

func TestLongThrottlingDelaysADeployAndDoesNotFailIt(t *testing.T) {
	sample.Slow(t)
	phases := map[string][]string{
		"opening": {`"action":"open"`}, "publishing": {"publisher "}, "provisioning": {"provisioner ", `"op":"B"`},
		"planning": {`"action":"next"`, `"decision":3`}, "waiting": {`"action":"await"`}, "closing": {`"execution":"Last-`, `"action":"next"`},
	}
	all := []string{"opening", "publishing", "provisioning", "planning", "waiting", "closing"}
	for service, in := range map[string][]string{
		"Lambda": all, "DynamoDB": all, "S3": all, "DynamoDB writes": all, "DynamoDB transactions": {"publishing", "provisioning"},
		"provisioner": {"provisioning"}, "publisher": {"publishing"},
		"Throttling": {"publishing"}, "ExecutionLimitExceeded": {"publishing"}, "DescribeExecution": {"provisioning"},
	} {
		for _, phase := range sample.Of(t, in) {
			t.Run(service+" while "+phase, func(t *testing.T) {
				onControlPlane(t, func(h *hosted) {
					h.cloud.script("create A", script{takes: 20 * time.Second})
					h.throttleFrom(service, longThrottling, phases[phase]...)
					began := time.Now()
					root := h.execute(h.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{{
						name: "App", assets: []string{"code"}, template: resources(object{"A": showing("x"), "B": showing(ref("A")), "C": showing(ref("A"))}),
					}, {name: "Last", dependsOn: []string{"App"}, template: one("D", showing("x"))}}}))
					h.succeeded(root)
					h.succeeded(h.children(root.RunID)["App"], did(counts{Created: 3}))
					if took := time.Since(began); took < longThrottling || took > longThrottling+5*time.Minute {
						h.Errorf("the deploy took %s", took)
					}
					if h.refused > 1500 {
						h.Errorf("it made %d requests while it was throttled", h.refused)
					}
				})
			})
		}
	}
}

func TestThrottlingBySTSUsesNoAttemptOfAnOperation(t *testing.T) {
	for _, from := range []string{`"action":"open"`, "provisioner "} {
		onControlPlane(t, func(h *hosted) {
			h.engine.Roles = h
			h.throttleFrom("STS", longThrottling, from)
			began := time.Now()
			stack := h.execute(h.submit(order{template: one("A", topic(object{})), change: func(r *request.Request) {
				r.Stacks[0].Role = &acting.Role{ARN: "arn:aws:iam::" + account + ":role/deploy"}
			}}))
			h.succeeded(stack, calls("create A"))
			equal(h, true, time.Since(began) >= longThrottling, "the deploy has waited for STS: %v")
		})
	}
}

func TestAThrottledWideWaveContinuesInSuccessorsBeforeItsHistoryIsFull(t *testing.T) {
	onControlPlane(t, func(h *hosted) {
		h.throttleFrom("provisioner", longThrottling, "provisioner ")
		stack := h.execute(h.submitDeploy(topics(h.world, "T", 15, 0)))
		h.succeeded(stack, did(counts{Created: 15}))
		total := 0
		for _, x := range must(h.x.Store.List(h.Context(), asl.Query{}))(h) {
			n := len(must(h.x.Store.History(h.Context(), x.ARN, 0))(h))
			total += n
			if n > 14000 {
				h.Errorf("execution %s has %d events, more than the planner allows", x.Name, n)
			}
		}
		equal(h, true, total > 25000, "one execution could not have held the events: %v")
		equal(h, 1, len(h.events(stack.RunID, runlog.Warned)), "%d warnings")
	})
}

func TestThePlannersOwnRetriesCountTowardsTheHistory(t *testing.T) {
	onControlPlane(t, func(h *hosted) {
		h.engine.History = 300
		h.throttleFrom("Lambda", longThrottling, `"action":"next"`, `"decision":2`)
		h.succeeded(h.execute(h.submitDeploy(resources(object{"A": showing("x"), "B": showing(ref("A")), "C": showing(ref("A"))}))))
		equal(h, 2, len(must(h.x.Store.List(h.Context(), asl.Query{}))(h)), "%d executions")
	})
}

func TestStrikesEndAnOperationWhoseFunctionCrashesBetweenThrottling(t *testing.T) {
	onControlPlane(t, func(h *hosted) {
		calls, crashes := 0, 0
		h.beforeInvocations(func(call string) error {
			if !strings.HasPrefix(call, "provisioner ") {
				return nil
			}
			if calls++; calls%7 != 0 { // two waves are throttled, and the third crashes
				return &asl.FunctionError{Type: "Lambda.TooManyRequestsException"}
			}
			crashes++
			return &asl.FunctionError{Type: "Runtime.ExitError"}
		})
		stack := h.execute(h.submitDeploy(one("A", topic(object{}))))
		equal(h, runlog.ResultFailed, stack.Result, "the result is %s")
		equal(h, 5, crashes, "it crashed %d times")
		equal(h, "NotInvoked", h.op(stack.RunID, "A").Error.Code, "the operation's error is %s")
	})
}

func TestAFunctionThatIsNotReadyCostsNoStrike(t *testing.T) {
	for _, code := range awscall.NotReadyCodes() {
		onControlPlane(t, func(h *hosted) {
			began := time.Now()
			h.beforeInvocations(func(call string) error {
				if strings.HasPrefix(call, "provisioner ") && time.Since(began) < 5*time.Minute {
					return &asl.FunctionError{Type: "Lambda." + code}
				}
				return nil
			})
			equal(h, runlog.ResultSucceeded, h.execute(h.submitDeploy(one("A", topic(object{})))).Result, code+": the result is %s")
		})
	}
}

func TestStrikesEndAPollThatCrashesBetweenWaits(t *testing.T) {
	onControlPlane(t, func(h *hosted) {
		began, crashes := time.Now(), 0
		h.beforeInvocations(func(call string) error {
			if !strings.HasPrefix(call, "provisioner ") || time.Since(began) < time.Minute {
				return nil
			}
			if !strings.Contains(call, `"polling"`) { // after that crash, the operation is polled in waves
				crashes++
			}
			return &asl.FunctionError{Type: "Runtime.ExitError"}
		})
		stack := h.execute(h.submitDeploy(topics(h.world, "T", 1, time.Hour), noRollback))
		equal(h, runlog.ResultFailed, stack.Result, "the result is %s")
		equal(h, 5, crashes, "it crashed %d times")
	})
}

func TestAStackWhoseStartIsAlwaysThrottledIsGivenUpAfterTwoHours(t *testing.T) {
	onControlPlane(t, func(h *hosted) {
		h.throttleFrom("Throttling", 24*time.Hour, `"action":"open"`)
		began := time.Now()
		a := only(one("A", topic(object{})))
		a.stacks = append(a.stacks, appStack{name: "Last", dependsOn: []string{"App"}, template: one("B", topic(object{}))})
		root := h.execute(h.submitApp(a))
		if took := time.Since(began); root.Result != runlog.ResultFailed || took < 2*time.Hour || took > 150*time.Minute {
			h.Errorf("the deploy ended as %s after %s", root.Result, took)
		}
	})
}

func TestProvisionersDoNotWaitInLambdaForSlowResources(t *testing.T) {
	for _, width := range []int{0, 2} {
		onControlPlane(t, func(h *hosted) {
			const n, takes = 5, 20 * time.Minute
			began := time.Now()
			m := h.submit(order{template: topics(h.world, "T", n, takes), change: func(r *request.Request) { r.Width = width }})
			h.succeeded(h.execute(m), did(counts{Created: n}))
			if h.provisioning > n*40*time.Second {
				h.Errorf("width %d: the provisioners ran for %s", width, h.provisioning)
			}
			if late := time.Since(began) - takes; late > 35*time.Second {
				h.Errorf("width %d: the run ended %s after its resources were ready", width, late)
			}
			if polls := len(h.cloud.steps("poll")); polls > n*80 {
				h.Errorf("width %d: %d polls", width, polls)
			}
		})
	}
}

func TestTheWidthLimitsAWaveAndNotTheOperationsInFlight(t *testing.T) {
	w := newWorld(t)
	w.engine.Wake = func(context.Context, string) error { return nil }
	m := w.submit(order{template: topics(w, "T", 5, 3*time.Minute), change: func(r *request.Request) { r.Width = 2 }})
	w.succeeded(w.finish(m), did(counts{Created: 5}))
	var order []string
	for i, s := range slices.DeleteFunc(m.steps, func(s step.Step) bool { return s.Kind != step.Wave }) {
		if len(s.Items) > 2 || i < 2 && s.Slice != 1 {
			t.Errorf("wave %d has %d items and a slice of %d seconds", s.Wave, len(s.Items), s.Slice)
		}
		for _, it := range s.Items {
			order = append(order, it.Op)
		}
	}
	same(w, "the first items", []string{"T00", "T01", "T02", "T03", "T04", "T00", "T01", "T02", "T03"}, order[:9])
}

func TestRunsOfOneAccountShareAPace(t *testing.T) {
	onControlPlane(t, func(h *hosted) {
		// The first run meets the throttling. The second one learns of it only from the shared pace.
		var mu sync.Mutex
		var second []time.Time
		first, other := topics(h.world, "A", 1, 0), topics(h.world, "B", 6, 0)
		h.cloud.script("create A00", script{fails: failsUntil(2, provider.KindThrottled)})
		h.beforeInvocations(func(call string) error {
			if strings.Contains(call, `"op":"B`) {
				mu.Lock()
				defer mu.Unlock()
				second = append(second, time.Now())
			}
			return nil
		})
		h.succeeded(h.execute(h.submit(order{stack: "One", template: first})))
		var stored struct {
			Paces map[string]struct{ PerSecond float64 }
		}
		equal(h, nil, json.Unmarshal(must(h.objects.Get(h.Context(), "slipway/paces/"+account+".json"))(h).Body, &stored), "reading the paces: %v")
		equal(h, 0.5, stored.Paces[region+"/SNS"].PerSecond, "the pace is %v")

		h.succeeded(h.execute(h.submit(order{stack: "Two", template: other})))
		if took := second[5].Sub(second[0]); took < time.Second {
			h.Errorf("the second run started its operations within %s", took)
		}

		time.Sleep(6 * time.Minute)
		second = nil
		h.succeeded(h.execute(h.submit(order{stack: "Three", template: other})))
		equal(h, time.Duration(0), second[5].Sub(second[0]), "after the pace expired, the operations started within %s")
	})
}

func TestTheProvisionerReportsThatAnAccountsAPIThrottledIt(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create A", script{fails: failsUntil(2, provider.KindThrottled)})
	m := w.submitDeploy(resources(object{"A": topic(object{}), "B": topic(object{})}))
	m.until(m.atItem("A"))
	equal(t, true, must(m.provision(w.engine, "A"))(t).APIThrottled, "A was throttled: %v")
	equal(t, false, must(m.provision(w.engine, "B"))(t).APIThrottled, "B was throttled: %v")
}
