package views

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

func TestWaitingPrintsTheElapsedTime(t *testing.T) {
	for live, want := range map[bool]string{
		true:  "Synthesizing the app…\nSynthesizing the app: 10s\nSynthesizing the app: 20s\n",
		false: "",
	} {
		synctest.Test(t, func(t *testing.T) {
			var printed bytes.Buffer
			s := &Streams{Err: Stream{Writer: &printed}, Live: live}
			done := s.Waiting("Synthesizing the app", clock.Real{})
			time.Sleep(25 * time.Second)
			done()
			if printed.String() != want {
				t.Errorf("it says %q, want %q", printed.String(), want)
			}
		})
	}
}
