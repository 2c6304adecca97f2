package views

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/activity"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestBothViewsShowBytesAndRateAndOnlyVerboselyABuildsOutput(t *testing.T) {
	for _, live := range []bool{false, true} {
		for _, verbose := range []bool{false, true} {
			var out bytes.Buffer
			s := &Streams{Live: live, Verbose: verbose, Err: Stream{Writer: &out, Terminal: live, Size: func() (int, int) { return 100, 24 }}}
			view := s.Progress("Deploying", nil, nil)
			began := time.Unix(0, 0)
			view.Events([]runlog.Event{{Type: runlog.AssetStarted, Time: began, RunID: "d1", LogicalID: "Code", ResourceType: "asset", Action: "publish"}})
			view.(activityRenderer).activity(began, nil, []activity.Line{{Name: "Image", Text: "step \x1b]0;title\a1"}})
			for second := range int64(11) {
				now := began.Add(time.Duration(second) * time.Second)
				view.(activityRenderer).activity(now, map[activity.Task]activity.Transfer{{Run: "d1", Name: "Code"}: {Done: second * 2e6, Total: 120e6}}, nil)
				view.Tick(now)
			}
			if text := out.String(); !strings.Contains(text, "20 MB of 120 MB, 2.0 MB/s") || strings.Contains(text, "Image | step 1") != verbose {
				t.Errorf("live %v, verbose %v: it writes %q", live, verbose, text)
			}
		}
	}
}

func TestTheRateIsThatOfTheLastSeconds(t *testing.T) {
	var m meter
	for _, step := range []struct {
		name     string
		at       time.Duration
		done     int64
		want     string
		everySec bool
	}{
		{name: "at first", want: "0 B of 120 MB"},
		{name: "with the parts of an earlier attempt", at: time.Second / 2, done: 80e6, want: "80 MB of 120 MB"},
		{name: "a second later", at: 3 * time.Second / 2, done: 81e6, want: "81 MB of 120 MB, 1.0 MB/s"},
		{name: "in an outage", at: 20 * time.Second, done: 81e6, want: "81 MB of 120 MB, 0 B/s", everySec: true},
		{name: "for the next destination", at: 21 * time.Second, done: 1e6, want: "1.0 MB of 120 MB"},
	} {
		for at := 3 * time.Second; step.everySec && at < step.at; at += time.Second {
			m.read(time.Unix(0, 0).Add(at), step.done, 120e6)
		}
		if got := m.read(time.Unix(0, 0).Add(step.at), step.done, 120e6); got != step.want {
			t.Errorf("%s: got %q, want %q", step.name, got, step.want)
		}
	}
}
