package sim

import "testing"

func TestIncidents(t *testing.T) {
	playScenarios(t, 60,
		createHangs, updateHangs, revertHangs, nestedHangs, rollingHangs, takeoverHangs, updateBlocked, waitSkipped, updatesMerged,
		stoppedByCancel, stoppedByRollout, stoppedByCommand, stoppedByUnlock, stoppedByFailure,
	)
	savedSeeds{
		1:       "updates-not-merged.patch",
		86:      "retry-waits-for-slice.patch",
		1800282: "recovery-awaits-unscheduled.patch",
		1800497: "pkg/asl.TestWakeReachesTheExecutionThatAnExecutionWaitsFor",
		1800722: "pkg/runlog/objects.TestAProcessCanRecoverItsOwnRunThatAnotherHasFenced",
		5200866: "cancelled-rollback-waits.patch",
		5201158: "pkg/sim.TestCallsOfSeveralProcessesCountAsOverlapping",
		6100117: "pkg/run.TestTheDeployThatRepeatsACutOffUpdateMakesThePostponedDeletes",
		6200777: "awaited-update-keeps-deletes.patch",
		6202144: "deployment-sleeps-through-recovery.patch",
		6203501: "nested-lock-outlives-recovery.patch",
	}.replay(t)
}

func TestIncidentsAreDeterministic(t *testing.T) { playTwice(t) }
