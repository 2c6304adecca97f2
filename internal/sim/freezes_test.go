package sim

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestFreezes(t *testing.T) {
	playScenarios(t, 60, frozenUpload, frozenAfterWait, frozenReview, frozenRollback, frozenExcepted, frozenFinishes)
}

func TestFreezesAreDeterministic(t *testing.T) { playTwice(t) }

// withFreezes plays merges, uploads to an inbox and rollbacks, which may need approvals. Between any two of them an administrator may store
// a freeze or lift all. A stored freeze also begins and ends by itself, at any moment of the runs.
func withFreezes(w *world) func() {
	w.useControlPlane()
	w.approvals.required = w.rng.IntN(2) == 0
	w.queue.limit = []int{0, 2, 750}[w.rng.IntN(3)]
	w.inbox.used = w.rng.IntN(2) == 0
	w.putPolicy()
	w.clouds[home].slow = 0.4

	// Freezes don't bind other tools and forced unlocks.
	w.s.faults.rate[SecondWriter] = 0
	w.s.faults.rate[ForceUnlock] = 0

	return func() {
		for i := range 2 + w.rng.IntN(3) {
			if i > 0 && w.rng.IntN(3) == 0 {
				w.submit(order{command: runlog.CommandRollback, stacks: w.stacks, options: request.Options{WaitForLock: run.MaxWaitForLock}})
			} else {
				for range 1 + w.rng.IntN(2) { // A second merge waits for the first.
					w.mergeThatMayFail()
				}
			}

			w.pause(w.randomDuration())
			switch w.rng.IntN(4) {
			case 0, 1:
				w.addFreeze()
			case 2:
				w.liftFreezes()
			}
			w.pause(w.randomDuration())
		}

		// No run may stay open, even if a freeze outlasts them all.
		w.quiesce()
		w.recover()
		w.checkAfterRecovery("before the last freeze is lifted")
		w.checkFrozenRuns()

		w.liftFreezes()
		w.converge()
	}
}

// randomDuration returns up to a minute. Short times are likelier, so that many fall within a deploy.
func (w *world) randomDuration() time.Duration {
	return time.Duration(1+w.rng.IntN(1<<(6+w.rng.IntN(11)))) * time.Millisecond
}

// mergeThatMayFail deploys a new version. Some versions fail, and leave their changes to a rollback.
func (w *world) mergeThatMayFail() {
	w.commands++
	for _, s := range w.stacks {
		s.clearFailures()
		s.resources[0].text++
	}

	options := request.Options{WaitForLock: run.MaxWaitForLock, ForceStatefulRecreation: true}
	if w.rng.IntN(3) == 0 {
		w.stacks[w.rng.IntN(len(w.stacks))].breakResource(w.rng)
		options.NoRollback = w.rng.IntN(3) > 0
	}
	w.submit(order{command: runlog.CommandDeploy, stacks: w.stacks, options: options})
}

func (w *world) addFreeze() {
	f := &storedFreeze{from: w.s.time(), except: []string{"", "", requester, inboxAsRequester}[w.rng.IntN(4)]}
	if w.rng.IntN(2) == 0 {
		f.from = f.from.Add(w.randomDuration())
	}
	f.until = f.from.Add([]time.Duration{w.randomDuration(), 4 * time.Minute, 24 * time.Hour}[w.rng.IntN(3)])
	f.stack = []string{"", w.stacks[len(w.stacks)-1].name, "Other"}[w.rng.IntN(5)/2]

	w.administer("freeze", func() {
		f.lastProcess = w.ids
		w.freezes.all = append(w.freezes.all, f)
	})
}

func (w *world) liftFreezes() {
	w.administer("lift", func() {
		now := w.s.time()
		for _, f := range w.freezes.all {
			f.lifted = true
			if f.until.After(now) {
				f.until = now
			}
		}
	})
}

// administer changes the freezes and stores the policy, in one step of the scheduler.
func (w *world) administer(what string, change func()) {
	p := w.commandLine("administrator")
	p.noFaults = true
	p.run(func() error {
		return p.call(writes, "policy.put", what, storeFaults, func() error {
			change()
			w.putPolicy()
			return nil
		})
	})
}
