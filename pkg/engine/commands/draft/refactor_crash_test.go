package draft_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// deployWithMove submits a deploy that moves the bucket Logs of stack First to the new stack Second. It is bound to its own plan.
func (w *world) deployWithMove(o request.Options) runlog.Header {
	w.Helper()
	w.runs++
	w.clock.Advance(time.Second)
	link := moves.Link{
		Account: account, Region: region, From: moves.Address{Stack: "First", ID: ".Logs"}, Steps: 1,
		To: moves.Resource{Stack: "Second", LogicalID: "Files", Type: "AWS::S3::Bucket"},
	}
	h, err := w.engine.Submit(w.Context(), request.Request{
		Version: request.Version, RunID: state.DeploymentRunID(w.clock.Now(), uint32(w.runs)), Command: runlog.CommandDeploy,
		Submitted: request.Submitted{Caller: "me@host", Region: region, CreatedAt: w.clock.Now()},
		ShowPlan:  true, Options: o, Moves: request.Moves{Links: []moves.Link{link}},
		Stacks: []request.Stack{w.stack("First", resources(object{"Rest": bucket("rest")})), w.stack("Second", resources(object{"Files": bucket("logs")}))},
	})
	w.must(err)
	return h
}

func (w *world) beforeMove() {
	w.deployed(w.stack("First", resources(object{"Rest": bucket("rest"), "Logs": bucket("logs")})))
}

func (w *world) hasMoved(h runlog.Header) {
	w.Helper()
	w.succeeded(h)
	w.owns("First", ids{"Rest": "rest"})
	w.owns("Second", ids{"Files": "logs"})
	w.importsUnlocked()
	w.changed()
}

func TestADeployMovesOnceWhereverItCrashes(t *testing.T) {
	for _, after := range []string{"a retry", "the janitor", "the next deploy"} {
		t.Run(fmt.Sprint("then ", after), func(t *testing.T) {
			atEveryWrite(t, func(w *world) runlog.Header {
				w.beforeMove()
				w.retries = after == "a retry"
				return w.deployWithMove(request.Options{})
			}, func(w *world, h runlog.Header) {
				if after == "the janitor" {
					w.recoverDead()
					w.importsUnlocked()
				}
				if !w.retries {
					h = w.finish(w.deployWithMove(request.Options{WaitForLock: 600}))
				}
				w.hasMoved(h)
			})
		})
	}
}

func TestAMoveNeedsTheLocksOfBothStacks(t *testing.T) {
	w := newWorld(t)
	w.beforeMove()
	held, err := w.States(w.clock).Acquire(w.Context(), "Second", region, "somebody@else", "deploy")
	w.must(err)
	w.refused(w.finish(w.deployWithMove(request.Options{WaitForLock: 20})), "somebody@else")
	w.owns("First", ids{"Rest": "rest", "Logs": "logs"})
	w.must(held.Release(w.Context()))
	w.hasMoved(w.finish(w.deployWithMove(request.Options{})))
}
