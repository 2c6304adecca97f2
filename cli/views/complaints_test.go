package views

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/cli/views/timeleft"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These tests check that Slipway avoids display problems that users have reported in other tools. Tests that need to run a whole command
// are in package command.

func shows(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(withoutWhitespace(text), withoutWhitespace(part)) {
			t.Errorf("%q is missing:\n%s", part, text)
		}
	}
}

// https://github.com/aws/aws-cdk/issues/8893
func TestComplaintAProgressBarHidesDetail(t *testing.T) {
	v := newTerminal(t, 80, 24)
	l := NewLive(v.stream(), "Deploying shop", nil)
	for _, e := range sampleDeployEvents()[:11] {
		l.Events([]runlog.Event{e})
		l.Tick(e.Time)
	}
	shows(t, strings.Join(v.screen(), "\n"), "created shop/Queue 1.9 s", "retrying update shop/Role throttled", "2/6 done", "4.0 s creating shop/Nat waiting for its address")
}

// https://github.com/aws/aws-cdk/issues/29367
func TestComplaintAnErrorIsLostWhenTheScreenIsRedrawn(t *testing.T) {
	v := newTerminal(t, 40, 12)
	l := NewLive(v.stream(), "Deploying shop", nil)
	message := strings.Repeat("a long story, ", 12) + "and at its end the cause"
	events := sampleDeployEvents()
	events[11].Error.Message = message
	for _, e := range events {
		l.Events([]runlog.Event{e})
		l.Tick(e.Time)
	}
	l.Finish()
	shows(t, v.text(), message)
	(&Streams{Err: v.stream()}).Failures(l.Failures())
	shows(t, strings.Join(v.screen(), "\n"), "shop/Bucket", message)
}

// earlierRunLog is a run log with an earlier run, in which a database took ten minutes to deploy.
type earlierRunLog struct{}

func (earlierRunLog) ListRuns(context.Context, runlog.Filter) ([]runlog.Header, error) {
	return []runlog.Header{{Status: runlog.StatusClosed, Counts: runlog.Counts{Updated: 1}}}, nil
}

func (earlierRunLog) Events(context.Context, string, string) ([]runlog.Event, error) {
	return []runlog.Event{database(runlog.OpStarted, -86400), database(runlog.OpDone, -85800)}, nil
}

func database(t runlog.EventType, second float64) runlog.Event {
	return resource(t, second, "Db", "AWS::RDS::DBInstance", "update")
}

// waitForDatabase renders the progress of a deploy in which a database update starts, and then nothing happens for the given number of
// seconds.
func waitForDatabase(t *testing.T, s *Streams, seconds int) {
	synctest.Test(t, func(*testing.T) {
		change := diff.Change{LogicalID: "Db", Type: "AWS::RDS::DBInstance", Action: diff.ActionUpdate}
		forecast := timeleft.New(earlierRunLog{}, []plan.StackView{{Stack: "shop", Region: "eu-west-1", Changes: []diff.Change{change}}})
		view := s.Progress("Deploying shop", Expectation{"shop": 1}, forecast.Estimate)
		started := []runlog.Event{database(runlog.OpStarted, 0)}
		forecast.Events(started)
		view.Events(started)
		for second := 0.0; second <= float64(seconds); second += 10 {
			forecast.Tick(at(second))
			synctest.Wait()
			view.Tick(at(second))
		}
	})
}

// https://github.com/aws/aws-cdk/issues/27824
func TestComplaintNoTimeLeft(t *testing.T) {
	for seconds, want := range map[int]string{180: "about 7 min left", 570: "about 30 s left", 900: "slower than before"} {
		v := newTerminal(t, 80, 24)
		waitForDatabase(t, &Streams{Err: v.stream(), Live: true}, seconds)
		shows(t, v.text(), want)
	}
}

// https://github.com/aws/aws-cdk/issues/5000
func TestComplaintTenSilentMinutes(t *testing.T) {
	for _, quiet := range []bool{false, true} {
		s, _, log := buffers()
		s.Quiet = quiet
		waitForDatabase(t, s, 590)
		shows(t, log.String(), "still working, 0/1 done, about 5 min left; updating shop/Db (5m")
	}
}

// https://github.com/pulumi/pulumi/issues/14069
func TestComplaintDotsInCILogs(t *testing.T) {
	s, _, log := buffers()
	waitForDatabase(t, s, 3600)
	if lines := strings.Count(log.String(), "\n"); lines != 15 || strings.Count(log.String(), "updating shop/Db") != lines || bytes.ContainsAny(log.Bytes(), ".\r\x1b") {
		t.Errorf("an hour in %d lines:\n%s", lines, log)
	}
}

// https://github.com/pulumi/pulumi/issues/1602
func TestComplaintCIKillsASilentJob(t *testing.T) {
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	synctest.Test(t, func(*testing.T) {
		s := NewStreams(log, log, log, func(string) string { return "" })
		defer s.KeepAlive(clock.Real{})()
		time.Sleep(15*time.Minute + time.Second) // simulates an app that bundles assets before any run has started
		for range 2 {
			s.Notice("a sign of life")
			time.Sleep(maxHeartbeat)
		}
	})
	text, _ := os.ReadFile(log.Name())
	if want := "00:06:00  still running after 6m 00s\n00:13:00  still running after 13m 00s\na sign of life\na sign of life\n"; string(text) != want {
		t.Errorf("the log has:\n%s", text)
	}
}

// https://github.com/pulumi/pulumi/issues/5441
func TestComplaintATreeTallerThanTheTerminal(t *testing.T) {
	v := newTerminal(t, 80, 24)
	l := NewLive(v.stream(), "Deploying shop", nil)
	for i := range 200 {
		l.Events([]runlog.Event{resource(runlog.OpStarted, float64(i), fmt.Sprint("R", i), "AWS::SQS::Queue", "create")})
		l.Tick(at(float64(i)))
	}
	shows(t, v.text(), "200 in flight", "3m 19s creating shop/R0", "and 195 more")
	if v.top > 0 {
		t.Errorf("%d rows have left the screen", v.top)
	}
}

// https://github.com/aws/aws-cdk/issues/26526
func TestComplaintADiffFullOfUnchangedStacks(t *testing.T) {
	plans := make([]plan.StackView, 700)
	for i := range plans {
		plans[i] = plan.StackView{Stack: fmt.Sprint("tenant-", i), Unchanged: 1}
	}
	plans[350].Changes = []diff.Change{{LogicalID: "Queue", Action: diff.ActionDelete}}
	s, out, _ := buffers()
	s.Plan(s.Out, plans, Detail)
	shows(t, out.String(), "Stack tenant-350", "699 stacks without changes")
	if lines := strings.Count(out.String(), "\n"); lines != 5 {
		t.Errorf("%d lines", lines)
	}
	s.Verbose = true
	s.Plan(s.Out, plans, Detail)
	shows(t, out.String(), "Stack tenant-699")
}
