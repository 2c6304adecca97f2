package migration

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Without the marker, nothing shows that the state has the resources that CloudFormation is about to release.
func TestAMigrationStopsIfItsMarkerIsMissingFromTheState(t *testing.T) {
	st := &task.Stack{Working: &workingstate.State{Record: &state.Record{}}}
	done, err := new(handover).retain(t.Context(), "retain", st)
	if done || err == nil || !strings.Contains(err.Error(), "another tool has written the state") {
		t.Errorf("retain returned %t, %v, want an error that another tool has written the state", done, err)
	}
}
