package run_test

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestARunStoresWhetherItsRollbackWasComplete(t *testing.T) {
	retention := func(seconds int) object { return queue(object{"MessageRetentionPeriod": seconds}) }
	failing := resources(object{"A": retention(300), "New": topic(object{}), "Bad": with(topic(object{}), object{"DependsOn": []any{"A", "New"}})})
	for _, c := range []struct {
		name    string
		prepare func(w *world) *machine
		want    runlog.Rollback
	}{
		{"the plan has a warning about a resource", func(w *world) *machine { return w.submitDeploy(failing) }, runlog.RollbackComplete},
		{"a revert fails", func(w *world) *machine {
			w.cloud.script("delete New", script{fails: fails(provider.KindInvalid)})
			return w.submitDeploy(failing)
		}, runlog.RollbackIncomplete},
		{"the rollback is cancelled", func(w *world) *machine {
			m := w.submitDeploy(failing)
			w.cloud.script("delete New", script{fails: failsUntil(3, provider.KindConflict), before: func() { w.cancel(m.runID) }})
			return m
		}, runlog.RollbackIncomplete},
		{"there is no rollback", func(w *world) *machine { return w.submitDeploy(failing, noRollback) }, ""},
	} {
		w := newWorld(t, c.name)
		same(w, "the rollback of a success", "", w.succeeded(w.deploy(one("A", retention(600)))).Rollback)
		same(w, "the rollback", c.want, w.failed(w.finish(c.prepare(w)), warns("A")).Rollback)
	}
}

func TestALockThatCannotBeReleasedIsAWarningOfTheRunAndTheReasonOfTheNext(t *testing.T) {
	w := newWorld(t)
	var allowed atomic.Bool
	w.base.Intercept = func(c intercept.Call, do func() error) error {
		if c.Name == "delete" && strings.HasSuffix(c.Of, "/lock.json") && !allowed.Load() {
			return &smithy.GenericAPIError{Code: "AccessDenied", Message: "s3:DeleteObject is denied"}
		}
		return do()
	}
	// Unlike w.deploy, this does not demand that a closed run has no lock.
	deploy := func(id string) runlog.Header {
		m := w.submitDeploy(one(id, topic(object{})))
		for i := 0; !m.ended && i < 100; i++ {
			m.step()
		}
		return w.header(m.runID)
	}
	h := w.succeeded(deploy("A"))
	if d := h.Diagnostics; len(d) != 1 || d[0].Code != codes.LockNotReleased || !strings.Contains(d[0].Next, "`slipway force-unlock "+account+"/"+region+"/App`") {
		t.Fatalf("the run's diagnostics are %+v, want the warning about its lock", d)
	}
	w.failed(deploy("B"), says("can't be released", "s3:DeleteObject is denied"), recorded("A"))
	same(w, "the first run's diagnostics", 1, len(w.header(h.RunID).Diagnostics))
	allowed.Store(true)
	w.succeeded(w.deploy(one("B", topic(object{}))), recorded("B"))
}
