package sim

import (
	"testing"
	"time"
)

func TestCallsOfSeveralProcessesCountAsOverlapping(t *testing.T) {
	one, other := &process{}, &process{}
	cases := map[string]struct {
		ready []*gate
		want  time.Duration
	}{
		"no call":                  {nil, 0},
		"two calls of one process": {[]*gate{{p: one}, {p: one}}, 0},
		"calls of two processes":   {[]*gate{{p: one}, {p: other}}, 5 * time.Second},
	}

	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			began := time.Unix(0, 0)
			s := &scheduler{now: began.Add(10 * time.Second)}

			s.noteQueueing(c.ready, began)

			if s.queued != c.want {
				t.Errorf("of 10 s, %s count as queueing, want %s", s.queued, c.want)
			}
		})
	}
}
