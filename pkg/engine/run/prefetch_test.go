package run_test

import (
	"context"
	"encoding/json"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// requestTimes records when each request to the state bucket began.
type requestTimes struct {
	mu    sync.Mutex
	began map[string]time.Time
}

// timeRequests enables prefetching, and gives the state bucket a latency in virtual time.
func (w *world) timeRequests() *requestTimes {
	r := &requestTimes{began: map[string]time.Time{}}
	w.engine.Objects = ahead.Store{Store: intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		r.add(c.Name + " " + c.Of)
		return do(w.objects)
	})}
	w.engine.States.Objects = w.engine.Objects
	return r
}

func (r *requestTimes) add(request string) {
	r.mu.Lock()
	if r.began[request].IsZero() {
		r.began[request] = time.Now()
	}
	r.mu.Unlock()
	time.Sleep(time.Millisecond)
}

// Check records the check of a role like a request.
func (r *requestTimes) Check(ctx context.Context, _ string) (*diag.Diagnostic, error) {
	r.add("role of " + acting.Of(ctx).RunID)
	return nil, nil
}

// together checks that the first requests which match two patterns began at the same time.
func (r *requestTimes) together(t *testing.T, a, b string) {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	first := func(pattern string) (at time.Time) {
		for request, began := range r.began {
			if regexp.MustCompile(pattern).MatchString(request) && (at.IsZero() || began.Before(at)) {
				at = began
			}
		}
		return at
	}
	if first(a).IsZero() || !first(a).Equal(first(b)) {
		t.Errorf("%q began at %v and %q at %v, want the same time", a, first(a), b, first(b))
	}
}

func TestTheStepsOfAnUnchangedDeployReadDuringEarlierWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, g := admitting(t)
		w.deploy(one("A", topic(object{})))
		withoutRole := g.request
		g.request = func(runID string) (request.Request, error) {
			req, err := withoutRole(runID)
			req.Stacks[0].Role = roleOf("App")
			return req, err
		}
		requests := w.timeRequests()
		w.engine.Roles = requests
		root := w.newRunID()
		in := uploaded(root, runlog.CommandDeploy)
		must(w.engine.HandlePlanner(t.Context(), must(json.Marshal(in))(w)))(w)
		w.succeeded(w.header(root), did(counts{Unchanged: 1}))
		stack := w.children(root)["App"].RunID
		requests.together(t, "put .*"+root+"/request", "get .*"+root+"/plan")
		requests.together(t, "role of "+stack, "get .*/lock.json")
		requests.together(t, "put .*"+root+"/plan", "get .*"+root+"/decisions/00001")
		requests.together(t, "put .*"+root+"/decisions/00001", "get .*"+stack+"/plan")
		requests.together(t, "put .*"+root+"/decisions/00001", "get .*"+root+"/decisions/00002")
	})
}

func TestEarlyReadsAreDiscardedAfterADuplicateInvocation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, m := inlineStage(t, after())
		payload, err := json.Marshal(m.next)
		if err != nil {
			t.Fatal(err)
		}
		w.engine.Objects = ahead.Store{Store: intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
			if c.Writes && strings.HasSuffix(c.Of, m.runID+"/plan.json") {
				synctest.Wait() // the early read finds no decision
				if _, err := w.process("duplicate").HandlePlanner(t.Context(), payload); err != nil {
					t.Errorf("the duplicate returned %v, want no error", err)
				}
			}
			return do(w.objects)
		})}
		if _, err := w.engine.HandlePlanner(t.Context(), payload); err != nil {
			t.Errorf("the overtaken invocation returned %v, want the stored decision", err)
		}
	})
}

func TestAFirstDeployWithAssetsListsAndReadsDuringOtherRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.engine.Together = true
		w.engine.States.Account = account
		a := only(one("A", showing("x")))
		a.stacks[0].assets = []string{"code"}
		m := w.submitApp(a)
		// The first invocation plans the deployment. Only the requests of the stack's run are of interest.
		must(w.engine.HandlePlanner(t.Context(), must(json.Marshal(m.next))(w)))(w)
		requests := w.timeRequests()
		w.succeeded(w.finish(m))
		requests.together(t, "get .*/state.json", "list .*/App~")
		requests.together(t, "put .*/sidecar.json", "get .*/exports.json")
	})
}
