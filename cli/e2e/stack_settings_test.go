package e2e

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func TestAChangeOfTerminationProtectionIsARowOfThePlan(t *testing.T) {
	w := newGroupWorld(t)
	synth := func(protected bool) {
		w.write("Shop.json", oneTopic)
		w.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "Shop", Protected: protected}))
	}
	synth(true)
	w.expect(0, deployAll)

	synth(false)

	w.expect(1, "diff --all --fail", "termination protection of the stack: on → off", "1 stack setting to change")
	w.expect(1, "deploy --all", "approval is needed")
	w.expect(0, deployAll, "1 stack setting changed")
	w.expect(0, "diff --all --fail")
}
