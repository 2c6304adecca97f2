package sim

import "testing"

func TestDeadEnds(t *testing.T) {
	playScenarios(t, 40, exactUpdate, killedAt("DescribeStacks"), killedAt("CreateChangeSet"), killedAt("ExecuteChangeSet"),
		killedAt("SetStackPolicy"), killedAt("DeleteStack"))
}

// withDeadEnds plays merges whose updates Cloud Control rejects, so that they take the exact route. The only faults are crashes.
func withDeadEnds(w *world) func() {
	w.useControlPlane()
	w.clouds[home].deadEnd = true
	w.s.faults.rate = [numFaults]float64{CrashBefore: 0.002, CrashAfter: 0.012}

	return func() {
		for range 4 {
			w.mergeThatMayFail()
			w.quiesce()
		}

		w.recover()
		w.checkAfterRecovery("after the last merge")
		w.converge()
	}
}
