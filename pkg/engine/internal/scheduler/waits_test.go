package scheduler

import (
	"fmt"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var failedAt = time.Date(2026, 11, 29, 21, 0, 0, 0, time.UTC)

func TestHowLongProvisionersMayRun(t *testing.T) {
	ended := func(ago time.Duration) runlog.Op { return runlog.Op{FinishedAt: failedAt.Add(-ago)} }
	for _, c := range []struct {
		name                     string
		items, inFlight, waiting int
		ended                    []runlog.Op
		want                     time.Duration
	}{
		{"nothing waits for them", 40, 40, 0, nil, 5 * time.Minute},
		{"nothing else can unblock what waits", 1, 1, 9, nil, 5 * time.Minute},
		{"another one is in flight", 1, 2, 9, nil, 30 * time.Second},
		{"two items", 2, 1, 9, nil, 30 * time.Second},
		{"something has ended a while ago", 2, 2, 9, []runlog.Op{ended(5 * time.Minute), ended(200 * time.Second), ended(4 * time.Minute)}, 10 * time.Second},
		{"something has ended a moment ago", 2, 2, 1, []runlog.Op{ended(time.Second)}, 5 * time.Second},
		{"two turns of the map", 41, 41, 0, nil, 150 * time.Second},
		{"as many as go in one turn", 40, 40, 0, nil, 5 * time.Minute},
		{"five turns", 200, 200, 0, nil, time.Minute},
		{"more turns than there is time for", 4000, 4000, 0, nil, 5 * time.Second},
		{"no items", 0, 0, 0, nil, 5 * time.Minute},
	} {
		tr := &Turn{Clock: clocktest.NewFake(failedAt), Header: runlog.Header{StartedAt: failedAt.Add(-10 * time.Minute)}, Ops: map[string]runlog.Op{}}
		for i, op := range c.ended {
			op.OpID = fmt.Sprint(i)
			tr.Take(op)
		}
		if got := tr.Slice(c.items, c.inFlight, c.waiting); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

// faster is a clock on which AWS is played 60 times faster.
type faster struct {
	clock.Scaled
	now time.Time
}

func (f faster) Now() time.Time { return f.now }

func TestTimeSlicesScaleWithTheSpeedOfTheSimulation(t *testing.T) {
	tr := &Turn{Clock: faster{clock.Scaled{Speed: 60}, failedAt}, Header: runlog.Header{StartedAt: failedAt.Add(-10 * time.Second)}}
	if got := tr.Slice(2, 2, 9); got != 30*time.Second {
		t.Errorf("ten minutes into the run, which were ten seconds: %s", got)
	}
}

func TestAWaitIsWholeSecondsAndNeverLong(t *testing.T) {
	for d, want := range map[time.Duration]int{
		-time.Second: 1, 0: 1, time.Millisecond: 1, time.Second: 1, time.Second + 1: 2, 29500 * time.Millisecond: 30, 30 * time.Second: 30, time.Hour: 30,
	} {
		tr := &Turn{Clock: clocktest.NewFake(failedAt)}
		answer := tr.WaitFor(d)
		if answer.Kind != step.Wait || answer.Seconds != want || !tr.Decision.Until.Equal(failedAt.Add(time.Duration(want)*time.Second)) {
			t.Errorf("for %s: %+v until %s", d, answer, tr.Decision.Until)
		}
	}
	// A clock that is behind the end of the last wait is not believed.
	tr := &Turn{Clock: clocktest.NewFake(failedAt), Last: Decision{Until: failedAt.Add(time.Minute)}}
	if got := tr.Now(); !got.Equal(failedAt.Add(time.Minute)) {
		t.Errorf("it is %s", got)
	}
	tr.Last.Until = failedAt.Add(-time.Minute)
	if got := tr.Now(); !got.Equal(failedAt) {
		t.Errorf("it is %s", got)
	}
}

func TestStacksArePolledLessAndLessOften(t *testing.T) {
	tr := &Turn{}
	for i, want := range []int{1, 1, 2, 3, 5, 5, 5} {
		answer := tr.WaitForStacks()
		if answer.Seconds != want || tr.Decision.Idle != i+1 {
			t.Errorf("wait %d: %+v, idle %d", i+1, answer, tr.Decision.Idle)
		}
		tr.Last.Idle = tr.Decision.Idle
	}
}

func TestAnHourOfWaitingForStacksNeedsFewPolls(t *testing.T) {
	for here, most := range map[bool]int{false: 120, true: 80} {
		tr, looks, last := &Turn{}, 0, 0
		if here {
			tr.Await = func([][]string) {}
		}
		for waited := 0; waited < 3600; looks++ {
			last = tr.WaitForStacks().Seconds
			waited += last
			tr.Last.Idle = tr.Decision.Idle
		}
		if looks > most || last != 60 {
			t.Errorf("in this process: %v: %d looks, the last after %d seconds", here, looks, last)
		}
	}
}

func TestADeploymentThatCanBeWokenBacksOffToTwoMinutes(t *testing.T) {
	tr := &Turn{Header: runlog.Header{Kind: runlog.KindDeployment}, Await: func([][]string) {}, Last: Decision{Idle: 30}}
	if got := tr.WaitForStacks().Seconds; got != 120 {
		t.Errorf("after %d seconds", got)
	}
}
