package sim

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	mergesInOrder      = "merges deploy in their order"
	mergesIgnoreOthers = "a merge neither waits for nor supersedes another caller's deploy"
)

// The situations that the merges must cover.
const (
	mergeWaits      = "a merge waits for the deploy before it"
	mergeSuperseded = "a merge is superseded"
	mergeReverts    = "a merge has fewer stacks than the one before it"
	mergePasses     = "a merge succeeds while another caller's earlier deploy is open"
)

func TestMerges(t *testing.T) {
	playScenarios(t, 30, mergeWaits, mergeSuperseded, mergeReverts, mergePasses, approvedChange, stepOvertaken)
}

// withMerges plays three merges that arrive at random moments of each other's deploys. Each deploys an app, and may first deploy a stack
// that the app depends on. In half of the histories there are faults, so that a deploy may fail. Before one of the merges, another
// caller deploys the same stacks. That deploy waits for its approval, so it holds no lock and no capacity.
// In every third history, each merge starts a rollout instead.
func withMerges(w *world) func() {
	if w.seed%3 == 0 {
		return withRolloutForEachMerge(w)
	}

	w.useControlPlane()
	w.approvals.required = w.rng.IntN(2) == 0
	w.queue.limit = []int{0, 2, 750}[w.rng.IntN(3)]
	w.putPolicy()

	// Other tools and forced unlocks keep no order.
	w.s.faults.rate[SecondWriter] = 0
	w.s.faults.rate[ForceUnlock] = 0
	w.impatientDestroys = maxImpatientDestroys
	if w.rng.IntN(2) == 0 {
		w.stopFaults()
	}

	marker := &resource{id: "Version", typ: "AWS::SSM::Parameter"}
	app := &stack{name: "App", env: home, resources: []*resource{marker}, everRetained: map[string]bool{}}
	w.stacks = []*stack{w.stacks[0], app}

	return func() {
		faulty := !w.s.faults.off
		var merges []string
		var foreign string
		foreignBefore := w.rng.IntN(3)
		for version := range 3 {
			marker.text = version
			if version == foreignBefore {
				foreign = w.deployDetached(bystander, w.stacks)
			}

			merges = append(merges, w.merge(app))
			w.pause(time.Duration(w.rng.IntN(1<<w.rng.IntN(16))) * time.Millisecond)
		}

		w.quiesce()
		w.recover()
		w.checkForeignDeploy(foreign, merges[foreignBefore])
		w.checkMerges(app, merges, faulty)
		w.converge()
	}
}

// useControlPlane gives a history a control plane, whichever mode its seed has chosen.
func (w *world) useControlPlane() {
	if w.local {
		w.local = false
		w.writeBehind = false
		w.log = &memory.RunLog{}
		w.newExecutionHost(false)
	}
	w.lagging = w.log
}

// merge changes the app's stacks, and deploys them with deployDetached.
func (w *world) merge(app *stack) string {
	stacks := w.stacks
	if w.rng.IntN(3) == 0 {
		if len(app.dependsOn) > 0 {
			w.recordSituation(mergeReverts)
		}
		stacks = []*stack{app}
		app.dependsOn = nil
	} else {
		w.stacks[0].resources[0].text++
		app.dependsOn = []string{w.stacks[0].name}
	}

	return w.deployDetached(requester, stacks)
}

// deployDetached submits a deploy, and returns when the control plane has admitted it. It returns "" if that takes too long.
func (w *world) deployDetached(caller string, stacks []*stack) string {
	w.commands++
	options := request.Options{WaitForLock: run.MaxWaitForLock, ForceStatefulRecreation: true}
	runID := w.submit(order{command: runlog.CommandDeploy, stacks: stacks, options: options, caller: caller})

	for pause := 10 * time.Millisecond; pause < time.Minute; pause *= 2 {
		if h, err := w.log.Header(context.Background(), runID); err == nil && h.Audit != nil {
			return runID
		}
		w.pause(pause)
	}
	return ""
}

// checkMerges checks that no merge was stale, and that the app has at least the version of each merge that has succeeded.
func (w *world) checkMerges(app *stack, merges []string, faulty bool) {
	ctx := context.Background()
	if faulty && slices.Contains(merges, "") {
		return // A submission that arrives after a later one has begun keeps no order.
	}

	live := -1
	if rec, _, err := w.storeOf(app).Load(ctx, app.name, region); err == nil && rec.Resources["Version"] != nil {
		r := rec.Resources["Version"]
		must(fmt.Sscanf(textOf(r.ResourceType, r.Properties), "App/Version v%d", &live))
	}

	for version, runID := range merges {
		for _, part := range must(w.log.ListRuns(ctx, runlog.Filter{Root: runID})) {
			if part.Failure.HasCode(codes.StalePlan) {
				w.violate(mergesInOrder, "run %s is stale", part.RunID)
			}
		}
		if len(must(w.objects.List(ctx, layout.Follower.Prefix(runID), objectstore.Bounds{}))) > 0 {
			w.recordSituation(mergeWaits)
		}

		h := must(w.log.Header(ctx, runID))
		succeeded := h.Result == runlog.ResultSucceeded
		switch {
		case succeeded && live < version:
			w.violate(mergesInOrder, "merge %d has succeeded, and the app has version %d", version, live)
		case h.Failure.HasCode(codes.Superseded) && version < len(merges)-1:
			w.recordSituation(mergeSuperseded)
		case !succeeded && !faulty:
			w.violate(mergesInOrder, "merge %d is %s: %s", version, h.Result, failureOf(h))
		}
	}
}

// checkForeignDeploy checks that the merges have ignored another caller's deploy. next is the first merge after it.
func (w *world) checkForeignDeploy(runID, next string) {
	if runID == "" {
		return
	}

	ctx := context.Background()
	if followers := must(w.objects.List(ctx, layout.Follower.Prefix(runID), objectstore.Bounds{})); len(followers) > 0 {
		w.violate(mergesIgnoreOthers, "%d merges have waited for run %s", len(followers), runID)
	}

	foreign := must(w.log.Header(ctx, runID))
	if foreign.Failure.HasCode(codes.Superseded) {
		w.violate(mergesIgnoreOthers, "run %s is superseded", runID)
	}

	if h, err := w.log.Header(ctx, next); err == nil && h.Result == runlog.ResultSucceeded && h.FinishedAt.Before(foreign.FinishedAt) {
		w.recordSituation(mergePasses)
	}
}
