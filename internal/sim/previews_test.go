package sim

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/functionroles"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/schedule"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const previewTTL = 12 * time.Hour

// TestPreviews injects faults while it deploys a permanent stack and a preview, which is a group of stacks that is destroyed when it
// expires. One deploy of the preview races with the preview's expiry.
func TestPreviews(t *testing.T) {
	playAll(t, max(*seed, 1), cmp.Or(*seeds, sample.Count(t, 40)))
}

// previewHistory is a simulation whose app is deployed as a preview.
type previewHistory struct {
	*world
	app       []*stack
	permanent *stack
	// disposable is the set of the commands that deployed the temporary group of stacks (the preview). The map key is deploymentOf(runID).
	disposable map[string]bool
}

func withPreviews(w *world) func() {
	h := &previewHistory{world: w, app: w.stacks, permanent: newStack(w.rng, "Permanent", nil), disposable: map[string]bool{}}
	w.stacks = append(slices.Clone(w.stacks), h.permanent)
	for _, s := range w.all() {
		s.resources = append(s.resources, &resource{id: "Kept", typ: "AWS::EC2::DHCPOptions", policy: "Retain", replacePolicy: "Retain"})
	}
	// Disable other tools, because a preview does not delete their resources. Disable forced unlocks, because a preview relies on the lock to
	// track the resources that it has created.
	w.s.faults.rate[SecondWriter] = 0
	w.s.faults.rate[ForceUnlock] = 0
	w.onDelete = h.checkDelete

	all := []string{"*"}
	ordinary := admission.Rule{Principals: all, Stacks: all, Options: all, Commands: []string{"deploy", "destroy"}}
	previews := ordinary
	previews.Previews = &admission.Previews{MaxLife: "1d", MaxCount: 1}
	policy := encodeJSON(admission.Policy{Version: 1, Rules: []admission.Rule{ordinary, previews}})
	must(w.objects.Put(context.Background(), layout.PolicyKey, []byte(policy), objectstore.Condition{}))
	return h.play
}

func (h *previewHistory) play() {
	permanent := []*stack{h.permanent}
	h.submit(order{command: runlog.CommandDeploy, stacks: permanent})
	h.deploy(permanent) // A stack's first deploy determines whether the stack is permanent or a preview.
	h.quiesce()
	for range 1 + h.rng.IntN(2) {
		h.edit()
		h.deploy(h.app)
		h.quiesce()
	}

	h.pause(previewTTL + time.Minute)
	h.edit()
	rivals := []func(){h.expire, func() { h.deploy(h.app) }}
	first := h.rng.IntN(2)
	rivals[first]()
	h.pause(time.Duration(h.rng.IntN(2)*h.rng.IntN(3000)) * time.Millisecond)
	rivals[1-first]()
	h.quiesce()

	h.recover()
	h.next(phaseRedeployed)
	h.quiesce()
	h.recover()
	h.checkAfterRecovery("after the race")
	for range 2 {
		h.pause(previewTTL + time.Minute)
		h.expire()
		h.quiesce()
		h.sweep() // The janitor's job does both. The sweep closes a destroy whose execution has died, so that the next one can begin.
	}
	h.checkNothingIsLeft()
	h.submit(order{command: runlog.CommandDestroy, stacks: permanent})
	h.quiesce()
	h.checkAfterRecovery("after the expiry")
	h.s.mu.Lock()
	defer h.s.mu.Unlock()
	h.finished = true
}

func (h *previewHistory) edit() {
	h.commands++
	for _, s := range h.app {
		s.mutate(h.rng)
		if h.rng.IntN(5) == 0 {
			s.breakResource(h.rng)
		}
	}
	h.mutateNested()
}

func (h *previewHistory) deploy(stacks []*stack) {
	h.restartCLI()
	id := h.submit(order{command: runlog.CommandDeploy, stacks: stacks, options: request.Options{
		Group:      stackgroup.Spec{Name: "pr", Preview: true, Seconds: int64(previewTTL.Seconds())},
		NoRollback: h.rng.IntN(3) == 0, WaitForLock: h.rng.IntN(2) * 600, ForceStatefulRecreation: true, AllowHandlerChange: true,
	}})
	h.disposable[deploymentOf(id)] = true
}

// expire handles expired previews, as the control plane's scheduled job (the janitor) does each time it runs.
func (h *previewHistory) expire() {
	h.restartCLI()
	pl := h.executionHost
	ctx := context.Background()
	p := h.commandLine("expiry")
	p.reads = collections.Map(h.stacks, (*stack).ref)
	if pl.local {
		p.machine = pl
		h.s.mu.Lock()
		pl.adopt(p)
		h.s.mu.Unlock()
	} else {
		ctx = functionroles.As(ctx, functionroles.Function(janitor))
	}
	p.run(func() error {
		e := pl.engine(p)
		e.Start = stepFunctions{pl, p}.Start
		_, failures := schedule.Previews{Engine: e, Announce: func(context.Context, schedule.Expiring) error { return nil }}.Expire(ctx)
		return errors.Join(failures...)
	})
}

func (h *previewHistory) checkDelete(runID string, t *liveResource) {
	ctx := context.Background()
	req, _ := (&run.Engine{Objects: h.objects}).Request(ctx, runID) // This can't fail, because a run stores its request before it deletes anything.
	expiry := req.Options.Group.IfExpired
	retained := t.owner == "Permanent/Kept" && !t.remnant && t.createdBy != deploymentOf(runID)
	if !h.disposable[t.createdBy] && t.createdBy != deploymentOf(runID) && (retained || expiry) {
		h.violate("no resource outside a preview is deleted against its policy", "run %s deletes %s of %s", runID, t.id, t.owner)
	}
	if !expiry {
		return
	}
	for _, deploy := range must(h.log.ListRuns(ctx, runlog.Filter{Stack: req.Stacks[0].StackRef})) {
		if deploy.Command == runlog.CommandDeploy && deploy.Result == runlog.ResultSucceeded && h.s.time().Sub(deploy.CreatedAt) < previewTTL-2*maxSkew {
			h.violate("a deploy extends the life of its preview", "run %s deletes %s of %s after the deploy %s", runID, t.id, t.owner, deploy.RunID)
		}
	}
}

func (h *previewHistory) checkNothingIsLeft() {
	const invariant = "an expired preview leaves nothing"
	groups := must(stackgroup.Index{Objects: h.objects, States: stackstate.New(h.states, h.log)}.Read(context.Background()))
	h.s.mu.Lock()
	defer h.s.mu.Unlock()
	live := h.clouds[home].live
	for _, key := range slices.Sorted(maps.Keys(live)) {
		if h.disposable[live[key].createdBy] {
			h.violate(invariant, "%s of %s is still live", key, live[key].owner)
		}
	}
	if len(groups) > 0 {
		h.violate(invariant, "the index has %s", encodeJSON(groups))
	}
}
