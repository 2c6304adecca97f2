package sim

import (
	"testing"
	"time"
)

func TestWhatCountsTowardTheMinuteOfAStoppingRun(t *testing.T) {
	cases := map[string]struct {
		interval
		elapsed, want time.Duration
	}{
		"a pause without a fault counts":                   {interval{}, 57 * time.Second, 57 * time.Second},
		"the pause after a fault does not count":           {interval{faults: 1}, 57 * time.Second, 0},
		"nor does the pause after a call in an outage":     {interval{metOutage: true}, 57 * time.Second, 0},
		"what exceeds the longest retry pause counts":      {interval{metOutage: true}, 90 * time.Second, 30 * time.Second},
		"a fault leaves the rest of its allowance":         {interval{faults: 1}, 2 * time.Second, -8 * time.Second},
		"a call in an outage leaves no allowance":          {interval{metOutage: true}, 2 * time.Second, 0},
		"a fault during an excused wait leaves no more":    {interval{faults: 1}, -time.Hour, -10 * time.Second},
		"the time in the scheduler's queue does not count": {interval{queued: 2 * time.Second}, 3 * time.Second, time.Second},
	}

	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			if got := c.charge(c.elapsed); got != c.want {
				t.Errorf("%s count, want %s", got, c.want)
			}
		})
	}
}
