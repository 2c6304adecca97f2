package views

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/mattn/go-runewidth"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var start = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func at(seconds float64) time.Time { return start.Add(time.Duration(seconds * float64(time.Second))) }

// resource returns an event for a resource in the run with ID "s1".
func resource(t runlog.EventType, second float64, id, typeName, action string) runlog.Event {
	return runlog.Event{
		Version: 1, ID: runlog.EventID(1, id, t, 1), Type: t, Time: at(second), RunID: "s1", Root: "d1", Stack: "shop",
		Region: "eu-west-1", LogicalID: id, ResourceType: typeName, Action: action, Wave: 1, Attempt: 1,
	}
}

func runEvent(t runlog.EventType, second float64, runID string) runlog.Event {
	e := runlog.Event{Version: 1, ID: runlog.EventID(0, "run", t, 0), Type: t, Time: at(second), RunID: runID, Root: "d1", Command: runlog.CommandDeploy}
	if runID != "d1" {
		e.Stack, e.Region = "shop", "eu-west-1"
	}
	return e
}

// sampleDeployEvents returns the events of a deploy that exercises every feature of a renderer.
func sampleDeployEvents() []runlog.Event {
	planned := runEvent(runlog.Planned, 0, "s1")
	planned.Total = 5
	done := resource(runlog.OpDone, 2, "Queue", "AWS::SQS::Queue", "create")
	done.DurationMs = 1900
	retry := resource(runlog.OpRetry, 3, "Role", "AWS::IAM::Role", "update")
	retry.Message = "throttled"
	progress := resource(runlog.OpProgress, 4, "Nat", "AWS::EC2::NatGateway", "create")
	progress.Message = "waiting for its address"
	failed := resource(runlog.OpFail, 5, "Bucket", "AWS::S3::Bucket", "replace")
	failed.Error = &runlog.OpError{Code: "AlreadyExists", Message: "the name\nis \x1b[31mtaken"}
	skip := resource(runlog.OpSkip, 6, "Policy", "AWS::S3::BucketPolicy", "create")
	skip.Message = "Bucket failed"
	rollback := runEvent(runlog.RollbackStarted, 7, "s1")
	rollback.Message = "Bucket failed"
	finished := runEvent(runlog.RunFinished, 9, "s1")
	finished.Result = runlog.ResultFailed
	finished.DurationMs = 9000
	finished.Counts = &runlog.Counts{Created: 1, Failed: 1, Skipped: 1}
	asset := runlog.Event{ID: runlog.EventID(1, "asset.1", runlog.AssetStarted, 1), Type: runlog.AssetStarted, Time: at(0), RunID: "d1", Root: "d1", LogicalID: "handler 代码", ResourceType: "asset", Action: "publish"}
	published := asset
	published.Type, published.Time, published.ID = runlog.AssetPublished, at(1), runlog.EventID(1, "asset.1", runlog.AssetPublished, 1)
	return []runlog.Event{
		runEvent(runlog.RunStarted, 0, "d1"),
		planned,
		asset,
		resource(runlog.OpStarted, 0, "Queue", "AWS::SQS::Queue", "create"),
		resource(runlog.OpStarted, 0, "Nat", "AWS::EC2::NatGateway", "create"),
		published,
		done,
		resource(runlog.OpStarted, 2, "Role", "AWS::IAM::Role", "update"),
		retry,
		resource(runlog.OpStarted, 3, "Bucket", "AWS::S3::Bucket", "replace"),
		progress,
		failed,
		skip,
		rollback,
		resource(runlog.OpDone, 8, "Nat", "AWS::EC2::NatGateway", "create"),
		finished,
	}
}

// checkScreen checks the invariants of a frame: no line wraps or exceeds the terminal's width, and the block's height is bounded.
func checkScreen(t *testing.T, v *terminal, l *Live) {
	t.Helper()
	if v.wrapped > 0 {
		t.Fatalf("%d×%d: a line was wider than the terminal:\n%s", v.width, v.height, v.text())
	}
	for _, line := range v.screen() {
		if w := runewidth.StringWidth(line); w > v.width {
			t.Fatalf("%d×%d: a line is %d columns wide: %q", v.width, v.height, w, line)
		}
	}
	if len(l.drawn) > max(1, v.height-1) {
		t.Fatalf("%d×%d: the block has %d rows", v.width, v.height, len(l.drawn))
	}
	if v.noWrap {
		t.Fatal("a frame left wrapping switched off")
	}
}

func TestLiveFrames(t *testing.T) {
	for _, size := range [][2]int{{100, 24}, {60, 12}, {28, 6}, {12, 3}, {5, 2}, {3, 1}} {
		t.Run(fmt.Sprintf("%d×%d", size[0], size[1]), func(t *testing.T) {
			v := newTerminal(t, size[0], size[1])
			l := NewLive(v.stream(), "Deploying shop", Expectation{"shop": 5})
			var frames strings.Builder
			for i, e := range sampleDeployEvents() {
				l.Events([]runlog.Event{e})
				l.Tick(e.Time)
				checkScreen(t, v, l)
				if i == 4 || i == 10 || i == 13 {
					fmt.Fprintf(&frames, "--- after %s\n%s", e.ID, v.text())
				}
			}
			l.Finish()
			checkScreen(t, v, l)
			fmt.Fprintf(&frames, "--- at the end\n%s", v.text())
			if strings.TrimSpace(v.lines[len(v.lines)-1]) != "" {
				t.Errorf("the block is still there: %q", v.lines[len(v.lines)-1])
			}
			if size[0] >= 28 {
				golden.Check(t, fmt.Sprintf("testdata/live-%dx%d.golden", size[0], size[1]), frames.String())
			}
		})
	}
}

func TestLiveShowsEveryFinishedLineOnceWhateverHappensBelow(t *testing.T) {
	v := newTerminal(t, 80, 10)
	l := NewLive(v.stream(), "Deploying shop", nil)
	const n = 50
	now := 0.0
	for i := range n {
		l.Events([]runlog.Event{resource(runlog.OpStarted, now, fmt.Sprintf("R%02d", i), "AWS::SQS::Queue", "create")})
	}
	l.Tick(at(now))
	checkScreen(t, v, l)
	if !strings.Contains(v.text(), "more") {
		t.Errorf("50 operations in flight on 10 rows, and nothing says that there are more:\n%s", v.text())
	}
	for i := range n {
		now++
		l.Events([]runlog.Event{resource(runlog.OpDone, now, fmt.Sprintf("R%02d", i), "AWS::SQS::Queue", "create")})
		l.Tick(at(now))
		l.Tick(at(now + 0.5)) // a frame in which only the clock has moved
		checkScreen(t, v, l)
	}
	l.Finish()
	for i := range n {
		if got := strings.Count(v.text(), fmt.Sprintf("created     shop/R%02d ", i)); got != 1 {
			t.Errorf("R%02d is on the terminal %d times", i, got)
		}
	}
	if strings.Contains(v.text(), "in flight") {
		t.Errorf("a block was left behind:\n%s", v.text())
	}
}

// withoutWhitespace removes all white space from text, so that comparisons don't depend on line wrapping.
func withoutWhitespace(text string) string { return strings.Join(strings.Fields(text), "") }

func TestResizingWith200InFlightLeavesTheScrollbackWhole(t *testing.T) {
	sizes := [][2]int{{40, 24}, {80, 24}, {80, 8}, {132, 50}, {80, 24}, {27, 24}, {80, 24}, {60, 15}, {80, 24}}
	for _, reflow := range []bool{true, false} {
		v := newTerminal(t, 80, 24)
		want := strings.Repeat("what the shell has printed before\n", 30)
		fmt.Fprint(v, want)
		l := NewLive(v.stream(), "Deploying shop", nil)
		name := func(i int) string { return fmt.Sprintf("%s%03d", strings.Repeat("Queue", i%20), i) }
		for i := range 200 {
			l.Events([]runlog.Event{resource(runlog.OpStarted, 0, name(i), "AWS::SQS::Queue", "create")})
		}
		for i := range 200 {
			l.Tick(at(float64(i)))
			if screen := strings.Join(v.screen(), "\n"); !strings.Contains(screen, fmt.Sprintf(" %d/%d done, %d ", i, i, 200-i)) {
				t.Fatalf("reflow %t, frame %d: the head is not on the screen:\n%s", reflow, i, screen)
			}
			size := sizes[i%len(sizes)]
			v.resize(size[0], size[1], reflow)
			l.Events([]runlog.Event{resource(runlog.OpDone, float64(i), name(i), "", "create")})
			want += "√ created shop/" + name(i)
		}
		l.Finish()
		if withoutWhitespace(v.text()) != withoutWhitespace(want) || v.wrapped > 0 {
			t.Errorf("reflow %t: the terminal has more or less than each line once:\n%s", reflow, v.text())
		}
	}
}

func TestLiveColoursAreNeverCutOpen(t *testing.T) {
	var out strings.Builder
	l := NewLive(Stream{Writer: &out, Terminal: true, Color: true, Size: func() (int, int) { return 24, 8 }}, "Deploying shop", nil)
	for _, e := range sampleDeployEvents() {
		l.Events([]runlog.Event{e})
		l.Tick(e.Time)
	}
	l.Finish()
	for _, line := range strings.Split(out.String(), "\r\n") {
		if codes := regexp.MustCompile(`\x1b\[\d+m`).FindAllString(line, -1); len(codes) > 0 && codes[len(codes)-1] != "\x1b[0m" {
			t.Errorf("a colour is not reset at the end of its line: %q", line)
		}
	}
}

func TestLiveIgnoresAStartThatComesAfterTheEnd(t *testing.T) {
	v := newTerminal(t, 80, 10)
	l := NewLive(v.stream(), "Deploying shop", nil)
	l.Events([]runlog.Event{
		resource(runlog.OpDone, 1, "Queue", "AWS::SQS::Queue", "create"),
		resource(runlog.OpStarted, 0, "Queue", "AWS::SQS::Queue", "create"),
	})
	if n := len(l.p.activeOps()); n != 0 {
		t.Errorf("%d operations in flight, want none", n)
	}
}

func TestLiveHasNoLineForWhatACancellationSkips(t *testing.T) {
	for code, want := range map[string]bool{codes.Cancelled: false, "": true} {
		v := newTerminal(t, 80, 10)
		l := NewLive(v.stream(), "Deploying shop", Expectation{"shop": 1})

		l.Events([]runlog.Event{{Type: runlog.OpSkip, RunID: "run", Stack: "shop", LogicalID: "Route", Action: "create", Code: code}})
		l.Finish()
		if strings.Contains(v.text(), "Route") != want {
			t.Errorf("for the code %q, the screen has:\n%s", code, v.text())
		}
	}
}
