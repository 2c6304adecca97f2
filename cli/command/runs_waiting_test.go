package command

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestADeploymentShowsTheWaitOfItsStack(t *testing.T) {
	root := runlog.Header{RunID: "root", Root: "root", Kind: runlog.KindDeployment, Status: runlog.StatusOpen, Audit: &runlog.Audit{Principal: "ann"}}
	for _, test := range []struct {
		waiting               runlog.Waiting
		state, next, reviewed string
	}{
		{runlog.Waiting{For: runlog.ForApproval}, "needs approval", "slipway runs approve child", "child"},
		{runlog.Waiting{For: runlog.ForLock, Place: 1, Reason: "the lock is held by bob"}, "waiting for lock", "held by bob", "root"},
		{runlog.Waiting{For: runlog.ForRun, Place: 1, Run: "older", Reason: "run older has not ended"}, "waiting for older", "run older", "root"},
		// Release 0.3.0 stored only a waiting run's position in the queue, and not why it waits.
		{runlog.Waiting{For: runlog.ForQueue, Place: 3}, "queued (3)", "slipway runs watch root", "root"},
	} {
		child := runlog.Header{RunID: "child", Root: "root", Kind: runlog.KindStack, Status: runlog.StatusNew, Waiting: &test.waiting}
		stacks := []runlog.Header{child}
		if got := runEntry(root, stacks).Waiting; got != child.Waiting {
			t.Errorf("the deployment waits for %+v, want %+v", got, child.Waiting)
		}
		if got := views.RunSummary(child); !strings.HasSuffix(got, test.state) {
			t.Errorf("the summary is %q, want %q", got, test.state)
		}
		if got := nextStep(root, stacks).Plain; !strings.Contains(got, test.next) {
			t.Errorf("the next step is %q, want %q", got, test.next)
		}
		log := &memory.RunLog{}
		for _, h := range []runlog.Header{root, child} {
			if _, err := log.CreateRun(t.Context(), h); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := runToReview(t.Context(), log, root); err != nil || got.RunID != test.reviewed || got.Audit == nil {
			t.Errorf("the run to review is %+v with the error %v, want %s with its requester", got, err, test.reviewed)
		}
	}
}
