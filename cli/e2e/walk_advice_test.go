package e2e

import (
	"slices"

	"github.com/slipway-cdk/slipway/internal/testsupport/advice"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// This file has the steps in which a random walk gets into trouble that another deploy would repeat, and follows the advice.

// getIntoTrouble deploys the app, and then lets the deploy of one account fail.
func (w *walk) getIntoTrouble() {
	w.deploy()
	account := choose(w, walkAccounts)
	r := &walkResource{walkKind: walkTopic, id: "Trouble", stack: choose(w, walkStacks), version: w.app.next()}
	reader := &walkResource{walkKind: walkParameter, id: "Reader", stack: r.stack, source: r}
	w.app.resources = append(w.app.resources, r, reader)
	w.deploy()
	plane := w.plane.(*local.Plane)
	physical := walkPlace{account: account, id: w.current[walkPlace{account, r.stack, r.id}]}
	delete(w.kept, r)
	if w.chance(50) {
		w.log = append(w.log, "delete "+physical.id+" by hand")
		all, err := advice.Resources(w.Context(), plane)
		w.must(err)
		w.must(all[slices.IndexFunc(all, func(d advice.Deployed) bool { return d.PhysicalID == physical.id })].DeleteByHand(w.Context(), plane))
		w.deletedByHand = physical
		w.update(r)
		w.update(choose(w, w.app.resources))
	} else {
		w.log = append(w.log, "every delete fails from now on")
		w.protected = true
		w.released[physical] = true
		choose(w, []func(*walkResource){w.remove, w.replace})(r)
	}
	args := []string{"deploy", "--all", "--account", account}
	if w.chance(50) {
		args = append(args, "--no-rollback")
	}
	user := advice.User{
		Run: func(args ...string) advice.Outcome {
			code, _, text := w.run(append(args, "--yes")...)
			return advice.Outcome{Code: code, Text: text}
		},
		Deploy: func() advice.Outcome {
			code, text := w.change(w.withApp("", args...)...)
			return advice.Outcome{Code: code, Text: text}
		},
		Stores: func() []string {
			stores, err := advice.Stores(w.Context(), plane)
			w.must(err)
			return stores
		},
		Twins: func() map[string]string {
			states, err := advice.States(w.Context(), plane, func(stack addrs.StackRef) bool { return stack.Account != account })
			w.must(err)
			return states
		},
	}
	w.must(user.Follow(user.Deploy()))
	w.protected = false
	w.deletedByHand = walkPlace{}
}
