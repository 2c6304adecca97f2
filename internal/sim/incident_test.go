package sim

import "testing"

func TestIncidents(t *testing.T) {
	playScenarios(t, 70,
		createHangs, updateHangs, revertHangs, nestedHangs, rollingHangs, takeoverHangs, updateBlocked, waitSkipped, updatesMerged,
		stoppedByCancel, stoppedByRollout, stoppedByCommand, stoppedByUnlock, stoppedByFailure,
		string(throughParameter), string(fromParent), string(byText), string(afterNewID),
	)
}

func TestIncidentsAreDeterministic(t *testing.T) { playTwice(t) }
