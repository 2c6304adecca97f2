package sim

import (
	"testing"
	"time"
)

func TestCallsOfSeveralProcessesCountAsOverlapping(t *testing.T) {
	one := &process{}
	var ofOne, ofFive []*gate
	for range 5 {
		ofOne = append(ofOne, &gate{p: one})
		ofFive = append(ofFive, &gate{p: &process{}})
	}

	cases := map[string]struct {
		ready []*gate
		want  time.Duration
	}{
		"five calls of one process": {ofOne, 0},
		"calls of four processes":   {ofFive[:4], 0},
		"calls of five processes":   {ofFive, 8 * time.Second},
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
