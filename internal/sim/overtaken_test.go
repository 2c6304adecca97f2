package sim

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	rollouts "github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

const (
	overtakenStepEnds  = "a step that a newer rollout has overtaken does not wait for its approval"
	oneDecisionPerStep = "an approval that was accepted is the decision of its request"
)

const (
	stepOvertaken    = "a step is overtaken while it waits for its approval"
	stepApprovedLate = "a step is approved although a newer rollout has begun"
)

// withRolloutForEachMerge plays three rollouts whose deploy waits for its requireApproval, with and without a control plane. People approve
// the newest one, and seldom an older one. In half of the histories there are faults.
func withRolloutForEachMerge(w *world) func() {
	w.prepareRace()
	w.putPolicy()
	w.race.supersede = true
	w.race.stepsAsk = true
	w.s.faults.rate[SecondWriter] = 0

	return func() {
		live := w.stacks[0]
		w.deployFirstVersion(live)
		faulty := w.rng.IntN(2) == 0
		if !faulty {
			w.stopFaults()
		}

		stage := strings.Replace(raceStage("production", false), `"options":{`, `"options":{"requireApproval":"any-change",`, 1)
		var merges []*racer
		for range 3 {
			merges = append(merges, &racer{kind: "a merge", app: w.nextVersion(live)})
			w.begin(merges[len(merges)-1], w.raceOrder(stage))
			w.pause(time.Duration(w.rng.IntN(1<<w.rng.IntN(15))) * time.Millisecond)
		}

		newest := merges[len(merges)-1]
		accepted := map[*racer]bool{}
		for round := 0; w.violation == "" && !w.hasEnded(newest); round++ {
			if round == 40 {
				w.stopFaults()
			}
			for _, r := range merges {
				if r == newest || w.rng.IntN(12) == 0 {
					accepted[r] = w.approveStep(r) || accepted[r]
				}
				w.supervise(r.id)
			}
			w.endRound(round)
		}

		w.stopFaults()
		w.checkNoStepWaits(merges, faulty)
		for round := 0; w.violation == "" && w.rolloutOpen(); round++ {
			for _, r := range merges {
				w.approveStep(r)
				w.supervise(r.id)
			}
			w.endRound(round)
		}

		w.checkDecisions(merges, accepted)
		if w.violation == "" {
			w.finishRollouts(w.checkRace)
		}
	}
}

func (w *world) hasEnded(r *racer) bool {
	s, _ := w.rolloutEvents(r.id)
	return s.Over()
}

// approveStep approves a rollout's open request, and reports whether that was accepted.
func (w *world) approveStep(r *racer) bool {
	s, _ := w.rolloutEvents(r.id)
	return s.Approval != nil && w.asUser(func(e *durable.Engine) error {
		return e.Decide(context.Background(), r.id, rollouts.Decision{Reply: s.Approval.Reply, Result: rollouts.Approve})
	})
}

// checkNoStepWaits checks that no merge waits for an approval after the last one has deployed. A fault may delay that until the longest
// wait of an execution is over.
func (w *world) checkNoStepWaits(merges []*racer, faulty bool) {
	if !merges[len(merges)-1].deployed {
		return
	}

	rounds := 2
	if faulty {
		rounds = 40
	}
	for range rounds {
		for _, r := range merges {
			w.supervise(r.id)
		}
		w.pause(time.Minute)
	}

	for _, r := range merges {
		if s, _ := w.rolloutEvents(r.id); s.Approval != nil {
			w.violate(overtakenStepEnds, "%s is %s", r, s.Status)
		}
	}
}

// checkDecisions checks that no request was both approved and superseded.
func (w *world) checkDecisions(merges []*racer, accepted map[*racer]bool) {
	for i, r := range merges {
		_, events := w.rolloutEvents(r.id)
		overtaken := slices.ContainsFunc(events, func(e eventlog.Event) bool { return e.Type == eventlog.ApprovalDecided && e.Result == codes.Superseded })
		switch {
		case overtaken && accepted[r]:
			w.violate(oneDecisionPerStep, "the request of %s is superseded", r)
		case overtaken:
			w.recordSituation(stepOvertaken)
		case accepted[r] && i < len(merges)-1:
			w.recordSituation(stepApprovedLate)
		}
	}
}
