//go:build !localonly

package planewalk

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/shapes"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// withFreezer returns a walk with two versions in production, whose approver may freeze production.
func withFreezer(t *testing.T) *walk {
	t.Helper()
	w := newWalk(t, 1)
	w.inProduction(2)

	const rule = `{"principals": [%q], "stacks": ["*"], "accounts": [%q], "commands": [%s], "roles": [%q]}`
	policy := `{"version": 1, "rules": [` +
		fmt.Sprintf(rule, string(developer), production.account, `"*"`, production.role()) + "," +
		fmt.Sprintf(rule, string(approver), production.account, `"freeze"`, production.role()) + "]}"
	_, err := w.engine.Objects.Put(t.Context(), layout.PolicyKey, []byte(policy), objectstore.Condition{})
	w.check(err)
	return w
}

// isRefused deploys the newest version again, and reports whether a freeze has refused that.
func (w *walk) isRefused() bool {
	w.pause() // Runs that begin in the same millisecond have no order.
	w.change(w.newest, production, append([]string{"deploy"}, w.selectors(production, stacks)...)...)
	w.pause()
	return w.newestRun().Failure.HasCode(codes.Frozen)
}

func TestACallersFreezeRefusesDeploysUntilItIsEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := withFreezer(t)
		const reason = `INC-12 <b>"down"</b> *`

		begun := w.run(approver, nil, "freeze", "--for", "4h", "--reason", reason)
		w.check(begun.err())
		clitest.Output(t, begun.stdout).Has("Stacks * in " + production.account + " are frozen until")
		clitest.Output(t, w.run(developer, nil, "rollout", "list").stdout).Has(reason)
		clitest.Output(t, w.run(developer, nil, "runs", "list", "--since", "1h", "--json").stdout).Has(`"command": "freeze"`, "freezes until")
		if !w.isRefused() {
			t.Error("a deploy has passed during the freeze")
		}

		ended := w.run(approver, nil, "freeze", "--end", "--json")
		w.check(ended.err())
		w.check(shapes.CheckPrinted("freeze", []byte(ended.stdout)))
		if w.isRefused() {
			t.Error("a deploy is refused after the freeze")
		}
	})
}

func TestACallersFreezeEndsByItselfAndAllowsARevert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := withFreezer(t)
		w.check(w.run(approver, nil, "freeze", "--for", "1h", "--reason", "the sale").err())

		w.change(nil, production, "revert", "**")
		w.pause()
		w.wantInProduction("v1")

		time.Sleep(time.Hour)
		if w.isRefused() {
			t.Error("a deploy is refused after the end of the freeze")
		}
	})
}

func TestAStarDoesNotAllowAFreeze(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := withFreezer(t)
		w.check(w.run(approver, nil, "freeze", "--for", "1h", "--reason", "the sale").err())

		for _, args := range [][]string{{"freeze", "--for", "1h", "--reason", "mine"}, {"freeze", "--end"}} {
			clitest.Output(t, w.run(developer, nil, args...).stderr).Has("none of your rules lists the command freeze")
		}
		if !w.isRefused() {
			t.Error("the freeze has ended")
		}
	})
}

func TestDamagedFreezesAllowNoDeploy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := withFreezer(t)
		_, err := w.engine.Objects.Put(t.Context(), layout.Freezes.Key(), []byte("{"), objectstore.Condition{})
		w.check(err)

		w.isRefused()

		if h := w.newestRun(); !h.Failure.HasCode("invalid_admission_policy") {
			t.Errorf("the deploy has ended with %+v", h.Failure)
		}
	})
}
