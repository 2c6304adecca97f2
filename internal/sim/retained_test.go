package sim

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	cutReplacement       = "a deploy ends between the replacement of a retained store and its cleanup"
	cutNestedReplacement = "that store is in a nested stack"
)

// TestRetainedStores replaces a retained store, cancels that deploy or lets it fail, and deploys the previous commit. The planted bug
// release-before-cleanup.patch breaks seed 1.
func TestRetainedStores(t *testing.T) {
	const usual = 30
	first := cmp.Or(*seed, 1)
	n := cmp.Or(*seeds, sample.Count(t, usual))

	report := &Report{}
	for i := range n {
		r := play(t, first+uint64(i), Options{Faults: *maxFaults, scenario: withReplacedStore})
		report.Add(r)
		if *verbose {
			fmt.Print(r.History())
		}
		if r.Violation != "" {
			fmt.Printf("violated by seed %d, history %d: %s\n", r.Seed, i+1, r.Violation)
			t.Fatal(r.Why)
		}
	}

	for _, scenario := range []string{cutReplacement, cutNestedReplacement} {
		t.Logf("%d of %d: %s", report.Scenarios[scenario], n, scenario)
		if n >= usual && report.Scenarios[scenario] == 0 {
			t.Errorf("no history has come to this: %s", scenario)
		}
	}
}

// replacedStore is a simulation in which a deploy replaces a retained store by mistake.
type replacedStore struct {
	*world
	// owner has the store, and root is its outermost stack.
	owner, root *stack
	store       *resource
	// last is updated after the store. Until it has its new version, no cleanup can have begun.
	last *resource
}

func withReplacedStore(w *world) func() {
	all := w.all()
	h := &replacedStore{
		world: w, owner: all[max(w.rng.IntN(len(all)), w.rng.IntN(len(all)))], // Nested stacks follow their parents.
		store: &resource{id: "Store", typ: "AWS::SQS::Queue", policy: "Retain", replacePolicy: "Retain"},
		last:  &resource{id: "Last", typ: "AWS::SSM::Parameter", dependsOn: "User"},
	}

	// The first resource is the stack's export or output, and the parameter of its nested stack.
	h.owner.resources = slices.Insert(h.owner.resources, w.rng.IntN(2), h.store)
	h.owner.resources = append(h.owner.resources, &resource{id: "User", typ: "AWS::SSM::Parameter", refs: []string{"Store"}})
	for h.root = h.owner; h.root.outer != nil; h.root = h.root.outer {
		h.last.dependsOn = "Kid"
	}
	h.root.resources = append(h.root.resources, h.last)

	// Other tools don't read the cleanup list, and a forced unlock may lose the result of the replacement.
	w.s.faults.rate[SecondWriter] = 0
	w.s.faults.rate[ForceUnlock] = 0
	w.impatientDestroys = maxImpatientDestroys
	w.lagging = w.log
	w.clouds[home].slow = 0.4
	if w.rng.IntN(3) == 0 {
		w.stopFaults()
	}
	return h.play
}

func (h *replacedStore) play() {
	h.deploy(false)
	h.quiesce()
	if original, last := h.live(h.owner, h.store.id), h.live(h.root, h.last.id); len(original) == 1 && len(last) == 1 && h.hasSucceeded() {
		h.replaceAndRevert(original[0], last[0])
	}
	h.converge()
}

func (h *replacedStore) replaceAndRevert(original, last *liveResource) {
	mayHaveCleanedUp := false
	h.s.beforeStep = func() {
		mayHaveCleanedUp = mayHaveCleanedUp || strings.HasSuffix(textOf(last.typ, last.props), " v1")
		h.injectFaultsBetweenSteps()
	}

	h.store.replacements = 1
	h.last.text = 1
	h.last.bad = h.rng.IntN(4) == 0
	id := h.deploy(h.last.bad)
	for i := 0; i < 300 && len(h.live(h.owner, h.store.id)) == 1; i++ {
		h.pause(200 * time.Millisecond)
	}
	if !h.last.bad {
		h.cancel(id)
	}
	h.quiesce()
	replaced := len(h.live(h.owner, h.store.id)) > 1

	h.store.replacements = 0
	h.last.text = 0
	h.last.bad = false
	h.deploy(h.rng.IntN(2) == 0)
	h.quiesce()

	// The faults may have failed that deploy, so it is repeated without them.
	h.recover()
	h.next(phaseRecovered)
	h.quiesce()
	h.recover()
	h.redeploy("the previous commit")
	h.quiesce()
	if replaced && !mayHaveCleanedUp {
		h.checkOriginal(original)
	}
}

func (h *replacedStore) checkOriginal(original *liveResource) {
	h.recordSituation(cutReplacement)
	if h.owner != h.root {
		h.recordSituation(cutNestedReplacement)
	}

	users := h.live(h.owner, "User")
	usesOriginal := func(t *liveResource) bool {
		return slices.Contains(strings.Fields(textOf(t.typ, t.props)), original.id)
	}
	if !slices.ContainsFunc(users, usesOriginal) || !slices.Contains(h.live(h.owner, h.store.id), original) {
		h.violate("after a deploy that has not reached its cleanup, the previous commit ends on the original store", "the app has left %s", original.id)
	}
}

func (h *replacedStore) deploy(noRollback bool) string {
	h.commands++
	h.restartForChange()
	return h.submit(order{command: runlog.CommandDeploy, stacks: h.stacks, options: request.Options{
		NoRollback: noRollback, WaitForLock: 300, ForceStatefulRecreation: true,
	}})
}

// hasSucceeded reports whether every run so far has succeeded.
func (h *replacedStore) hasSucceeded() bool {
	runs := must(h.log.ListRuns(context.Background(), runlog.Filter{}))
	return !slices.ContainsFunc(runs, func(r runlog.Header) bool { return r.Result != runlog.ResultSucceeded })
}

// live returns the resources that the simulated cloud has for a logical ID.
func (h *replacedStore) live(s *stack, logicalID string) (found []*liveResource) {
	h.s.mu.Lock()
	defer h.s.mu.Unlock()
	for _, t := range h.clouds[home].live {
		if t.owner == s.name+"/"+logicalID && !t.remnant {
			found = append(found, t)
		}
	}
	return found
}
