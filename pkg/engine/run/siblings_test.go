package run_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/parentlock"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const siblingWrite = 100 * time.Millisecond

func filterOf(group any, pattern string) object {
	return object{"Type": "AWS::Logs::MetricFilter", "Properties": object{
		"LogGroupName": group, "FilterPattern": pattern,
		"MetricTransformations": []any{object{"MetricName": "m", "MetricNamespace": "n", "MetricValue": "1"}},
	}}
}

// filters returns n resources for each parent.
func filters(n int, pattern string, groups ...string) object {
	all := object{}
	for _, group := range groups {
		for i := range n {
			all[fmt.Sprintf("%s%02d", group, i)] = filterOf(group, pattern)
		}
	}
	return all
}

// oneWriteAtATime makes each write take time and its turn, as an SDK provider does. The test fails if two writes of a parent overlap.
func (h *hosted) oneWriteAtATime() {
	var busy sync.Map
	h.cloud.around = func(ctx context.Context, verb string, req provider.Request, do try) (provider.Progress, error) {
		defer parentlock.Take(ctx)()
		parent := req.Properties["LogGroupName"]
		if verb == "delete" {
			parent = req.Previous["LogGroupName"]
		}
		if other, taken := busy.LoadOrStore(parent, req.LogicalID); taken && parent != nil {
			h.Errorf("the %s of %s overlaps a write of %s", verb, req.LogicalID, other)
		}
		defer busy.Delete(parent)
		time.Sleep(siblingWrite)
		return do()
	}
}

func TestSiblingsTakeTurnsInOneProvisioner(t *testing.T) {
	onControlPlane(t, func(h *hosted) {
		h.oneWriteAtATime()
		var provisioners atomic.Int64
		h.beforeInvocations(func(call string) error {
			if strings.HasPrefix(call, "provisioner") {
				provisioners.Add(1)
			}
			return nil
		})
		for _, c := range []struct {
			app  app
			want counts
		}{
			{only(resources(filters(20, "a", "A", "B"))), counts{Created: 40}},
			{only(resources(filters(20, "b", "A", "B"))), counts{Updated: 40}},
			{app{command: runlog.CommandDestroy, stacks: []appStack{{name: "App"}}}, counts{Deleted: 40}},
		} {
			h.succeeded(h.execute(h.submitApp(c.app)), did(c.want))
			equal(h, 2, int(provisioners.Swap(0)), "the writes of two parents took %d provisioners")
		}
	})
}

func TestSiblingsDoNotWaitWhileAChangePropagates(t *testing.T) {
	onControlPlane(t, func(h *hosted) {
		h.oneWriteAtATime()
		all := filters(20, "a", "A")
		for id := range all {
			h.cloud.script("create "+id, script{takes: time.Minute})
		}
		began := time.Now()
		h.succeeded(h.execute(h.submitApp(only(resources(all)))), did(counts{Created: 20}))
		if took := time.Since(began); took >= 2*time.Minute {
			h.Errorf("the deploy took %s", took)
		}
	})
}

func TestALinkDoesNotWriteToTheParentOfAnotherProvisioner(t *testing.T) {
	onControlPlane(t, func(h *hosted) {
		h.oneWriteAtATime()
		all := filters(5, "a", "A")
		all["Head"] = showing("x")
		all["Link"] = with(filterOf("A", "a"), object{"DependsOn": "Head"})
		header := h.succeeded(h.execute(h.submitApp(only(resources(all)))), did(counts{Created: 7}))
		equal(h, 2, h.children(header.RunID)["App"].Waves, "the deploy took %d waves")
	})
}

func TestSiblingsStopAfterAFailureAndTakeTurnsInTheRollback(t *testing.T) {
	onControlPlane(t, func(h *hosted) {
		h.oneWriteAtATime()
		h.cloud.script("create A05", script{fails: fails(provider.KindInvalid)})
		h.failed(h.execute(h.submitApp(only(resources(filters(30, "a", "A"))))))
		equal(h, 0, len(h.cloud.steps("create A29")), "the last sibling was created %d times")
		equal(h, 0, len(h.cloud.exists()), "%d resources are left")
	})
}

func TestSiblingsStopAfterACancellation(t *testing.T) {
	onControlPlane(t, func(h *hosted) {
		h.oneWriteAtATime()
		m := h.submitApp(only(resources(filters(40, "a", "A"))))
		h.cloud.script("create A00", script{before: func() { h.cancel(m.runID) }})
		h.execute(m)
		equal(h, 0, len(h.cloud.steps("create A39")), "the last sibling was created %d times")
	})
}

func TestSiblingsSurviveEveryBrokenCallAndEveryDeath(t *testing.T) {
	a := only(resources(filters(3, "a", "A")))
	stage := func(t testing.TB) (*world, *machine) {
		w := newWorld(t)
		m := w.submitApp(a)
		*w.faults = faults{}
		return w, m
	}
	clean, m := stage(t)
	clean.finish(m)
	onlyOperations := func(_ int, name string) bool { return !strings.Contains(name, "op ") }
	breaking(t, clean.faults.names, onlyOperations, func(t *testing.T, b breakage) {
		w, m := stage(t)
		w.faults.strike(b)
		for !w.faults.struck && !m.ended {
			m.step()
		}
		if b.dies && w.faults.struck {
			m.settle(errBroken)
			m = w.submitApp(a)
		}
		w.succeeded(w.finish(m))
		equal(t, 3, len(w.cloud.effects()), "the deploy had %d effects")
	})
}
