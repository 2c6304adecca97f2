package durable

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/replaylog"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

func TestTheVerdictsAreThoseOfTheOldFunctions(t *testing.T) {
	stack := runlog.StackRef{Name: "Web"}
	for _, states := range []map[string]replaylog.State{nil, {stack.String(): {}}, {stack.String(): {ETag: "1", Content: "a"}}} {
		for _, state := range []replaylog.State{{}, {ETag: "1", Content: "a"}, {ETag: "2", Content: "a"}, {ETag: "2", Content: "b"}} {
			approved, now := &replaylog.Plan{States: states}, observed{State: state}
			if want := approved.States[stack.String()].Content != now.Content; changedSincePlan(approved, stack, now) != want {
				t.Errorf("%v and %v: want %t", states, state, want)
			}
		}
	}
}
