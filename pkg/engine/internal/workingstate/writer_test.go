package workingstate

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestWhenAStateIsSavedWhileItsRunContinues(t *testing.T) {
	now := time.UnixMilli(1e12)
	for _, c := range []struct {
		name   string
		change func(*State)
		due    bool
	}{
		{"a quarter is pending", func(l *State) { l.Results.Pending = make([]string, 20) }, false},
		{"more is", func(l *State) { l.Results.Pending = make([]string, 21) }, true},
		{"a minute has passed", func(l *State) { l.Persisted.LastModified -= 60_000 }, true},
		{"it is the first", func(l *State) { l.Persisted, l.StateETag = nil, "" }, true},
		{"another tool has written", func(l *State) { l.Conflicts = []string{"A"} }, true},
	} {
		l := &State{Persisted: &state.Record{LastModified: now.UnixMilli()}, StateETag: "1"}
		c.change(l)
		if (Writer{Clock: clocktest.NewFake(now)}).Due(l, 80) != c.due {
			t.Errorf("%s: due is not %v", c.name, c.due)
		}
	}
}
