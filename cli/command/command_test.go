package command

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// session runs commands in this process, with a fake plane and scripted user input.
type session struct {
	plane     *fakePlane
	out, errs bytes.Buffer
	// interrupts optionally lets the test simulate Ctrl-C.
	interrupts *interrupts
}

func (s *session) run(ctx context.Context, typed string, args ...string) int {
	env := &Environment{
		Streams: &views.Streams{
			Out: views.Stream{Writer: &s.out}, Err: views.Stream{Writer: &s.errs},
			In: strings.NewReader(typed), InTerminal: true,
		},
		Getenv:     func(string) string { return "" },
		Clock:      &clocktest.Fake{AutoAdvance: true},
		Open:       func(context.Context, GlobalFlags) (plane.Plane, error) { return s.plane, nil },
		interrupts: s.interrupts,
	}
	return Run(ctx, env, append(args, "--local"))
}

// onePlan returns a fake plane with one stack, which has the given changes and deploys successfully.
func onePlan(changes ...diff.Change) *fakePlane {
	stack := addrs.StackRef{Account: "1", Region: "eu-west-1", Name: "shop-data"}
	return &fakePlane{
		Views: []plan.StackView{{Stack: "shop-data", Region: "eu-west-1", Changes: changes, Unchanged: 2}},
		Runs: []runlog.Header{
			{RunID: "d1", Root: "d1", Kind: runlog.KindDeployment, Command: runlog.CommandDeploy, Status: runlog.StatusClosed, Result: runlog.ResultSucceeded},
			{RunID: "s1", Root: "d1", Kind: runlog.KindStack, Command: runlog.CommandDeploy, Status: runlog.StatusClosed, Result: runlog.ResultSucceeded, Stack: stack},
		},
	}
}

var create = diff.Change{LogicalID: "Table", Type: "AWS::DynamoDB::Table", Action: diff.ActionCreate}

func deployOf(s *session) *submission {
	for i := range s.plane.submitted {
		if s.plane.submitted[i].Command != runlog.CommandPlan {
			return &s.plane.submitted[i]
		}
	}
	return nil
}

func TestDeployAsksOnATerminal(t *testing.T) {
	for typed, deployed := range map[string]bool{"y\n": true, "no\n": false, "": false} {
		s := &session{plane: onePlan(create)}
		code := s.run(t.Context(), typed, "deploy", "Shop/Data", "--app", "testdata/assembly")
		if got := deployOf(s) != nil; got != deployed {
			t.Errorf("answer %q: deployed %v, want %v", typed, got, deployed)
		}
		if want := map[bool]int{true: ExitDone, false: ExitFailed}[deployed]; code != want {
			t.Errorf("answer %q: exit code %d, want %d", typed, code, want)
		}
		if !strings.Contains(s.errs.String(), "Deploy these changes? [y/N]") {
			t.Errorf("no question on standard error:\n%s", s.errs.String())
		}
		if !s.plane.closed {
			t.Error("the plane was left open")
		}
	}
}

func TestADeployWithoutChangesRunsWithoutAPrompt(t *testing.T) {
	s := &session{plane: onePlan()}
	if code := s.run(t.Context(), "", "deploy", "Shop/Data", "--app", "testdata/assembly"); code != ExitDone {
		t.Fatalf("exit code %d:\n%s", code, s.errs.String())
	}
	if deployOf(s) == nil {
		t.Error("nothing was deployed: outputs were not resolved again")
	}
	if strings.Contains(s.errs.String(), "[y/N]") {
		t.Error("it asked")
	}
	if !strings.Contains(s.out.String(), "no changes (2 resources unchanged)") {
		t.Errorf("it did not say that nothing changes:\n%s", s.out.String())
	}
}

func TestADestroyHasItsOwnPrompt(t *testing.T) {
	plane := onePlan(diff.Change{LogicalID: "Table", Type: "AWS::DynamoDB::Table", Action: diff.ActionDelete})
	s := &session{plane: plane}
	if code := s.run(t.Context(), "n\n", "destroy", "--all", "--app", "testdata/assembly"); code != ExitFailed {
		t.Errorf("exit code %d", code)
	}
	for _, want := range []string{"Destroy this? [y/N]", "nothing was destroyed"} {
		if !strings.Contains(s.errs.String(), want) {
			t.Errorf("%q is missing:\n%s", want, s.errs.String())
		}
	}
}

// interruptedDeploy starts a deploy that never ends by itself, and simulates Ctrl-C the given number of times.
func interruptedDeploy(t *testing.T, times int, change func(*fakePlane), more ...string) (*session, int) {
	ctx, cancel := context.WithCancelCause(t.Context())
	plane := onePlan(create)
	plane.Runs[0].Status, plane.Runs[0].Result = runlog.StatusOpen, ""
	plane.Runs[1].Status, plane.Runs[1].Result = runlog.StatusOpen, ""
	s := &session{plane: plane, interrupts: &interrupts{again: make(chan struct{})}}
	polls := 0
	plane.onEvents = func() {
		switch polls++; {
		case polls == 3:
			cancel(ErrInterrupted)
		case polls == 9 && times > 1:
			close(s.interrupts.again)
		}
	}
	if change != nil {
		change(plane)
	}
	return s, s.run(ctx, "", append([]string{"deploy", "Shop/Data", "--yes", "--app", "testdata/assembly"}, more...)...)
}

func (s *session) wants(t *testing.T, texts ...string) {
	t.Helper()
	for _, want := range texts {
		if !strings.Contains(s.errs.String(), want) {
			t.Errorf("%q is missing:\n%s", want, s.errs.String())
		}
	}
	if !s.plane.closed {
		t.Error("the plane was left open")
	}
}

func TestCtrlCCancelsTheRunAndFollowsItToItsEnd(t *testing.T) {
	s, code := interruptedDeploy(t, 1, nil)
	if code != ExitInterrupted || s.plane.cancelled["d1"] == "" {
		t.Errorf("exit code %d, cancelled %v", code, s.plane.cancelled)
	}
	s.wants(t, "cancelling run d1", "Press Ctrl-C again to exit at once", "the run was cancelled by")
	if !strings.Contains(s.out.String(), "CANCELLED in") {
		t.Errorf("the end was not reported:\n%s", s.out.String())
	}
	s, code = interruptedDeploy(t, 1, nil, "--json")
	if code != ExitInterrupted || strings.Count(s.out.String(), `"summary": "the run was cancelled by`) != 1 {
		t.Errorf("exit code %d:\n%s", code, s.out.String())
	}
}

func TestCtrlCThatComesTooLateSaysSo(t *testing.T) {
	s, code := interruptedDeploy(t, 1, func(p *fakePlane) {
		press := p.onEvents
		p.onEvents = func() {
			p.Runs[0].Status, p.Runs[0].Result = runlog.StatusClosed, runlog.ResultSucceeded
			p.Runs[1].Status, p.Runs[1].Result = runlog.StatusClosed, runlog.ResultSucceeded
			press()
			press()
			press()
		}
	})
	if code != ExitInterrupted {
		t.Errorf("exit code %d", code)
	}
	if !strings.Contains(s.out.String(), "SUCCEEDED in") {
		t.Errorf("the end was not reported:\n%s", s.out.String())
	}
}

func TestASecondCtrlCExitsImmediately(t *testing.T) {
	for _, json := range []bool{false, true} {
		var more []string
		if json {
			more = append(more, "--json")
		}
		s, code := interruptedDeploy(t, 2, func(p *fakePlane) { p.ignoresCancel = true }, more...)
		if code != ExitInterrupted || s.plane.cancelled["d1"] == "" {
			t.Errorf("exit code %d, cancelled %v", code, s.plane.cancelled)
		}
		s.wants(t, "cancelling run d1", "no longer waiting for run d1", "next deploy of the stack recovers")
		if json && !strings.Contains(s.out.String(), `"summary": "interrupted"`) {
			t.Errorf("the document does not say that it was interrupted:\n%s", s.out.String())
		}
	}
}

func TestCtrlCAtThePromptDeploysNothing(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(ErrInterrupted)
	s := &session{plane: onePlan(create)}
	if code := s.run(ctx, "", "deploy", "Shop/Data", "--app", "testdata/assembly"); code != ExitInterrupted {
		t.Errorf("exit code %d, want %d", code, ExitInterrupted)
	}
	if deployOf(s) != nil {
		t.Error("it was deployed")
	}
}

func TestTheLiveViewIsGoneBeforeTheResultIsPrinted(t *testing.T) {
	var screen bytes.Buffer
	p := onePlan(create)
	p.Runs[0].Status = runlog.StatusOpen
	p.Events = []runlog.Event{{ID: "00001.Table.RESOURCE_STARTED.001", Type: runlog.OpStarted, Time: time.Unix(0, 0), RunID: "d1", Root: "d1", LogicalID: "Table", Action: "create"}}
	polls := 0
	p.onEvents = func() {
		if polls++; polls == 3 {
			p.Runs[0].Status = runlog.StatusClosed
		}
	}
	terminal := views.Stream{Writer: &screen, Terminal: true, Size: func() (int, int) { return 60, 10 }}
	env := &Environment{
		Streams: &views.Streams{Out: terminal, Err: terminal, In: strings.NewReader(""), Live: true},
		Getenv:  func(string) string { return "" },
		Clock:   &clocktest.Fake{AutoAdvance: true},
		Open:    func(context.Context, GlobalFlags) (plane.Plane, error) { return p, nil },
	}
	if code := Run(t.Context(), env, []string{"deploy", "Shop/Data", "--yes", "--app", "testdata/assembly", "--local"}); code != ExitDone {
		t.Fatalf("exit code %d:\n%s", code, screen.String())
	}
	block, result := strings.LastIndex(screen.String(), "in flight"), strings.LastIndex(screen.String(), "SUCCEEDED in")
	if block < 0 || result < block || !strings.Contains(screen.String()[block:result], "\x1b[J") {
		t.Errorf("the block was not erased before the result:\n%q", screen.String())
	}
}

// lostPlane is a fake plane in which the process or Step Functions execution behind each run has died.
type lostPlane struct{ *fakePlane }

func (p lostPlane) Wait(ctx context.Context, runID string) (runlog.Header, error) {
	if runID == planRunID {
		return p.fakePlane.Wait(ctx, runID)
	}
	return runlog.Header{}, errors.New("the execution was aborted")
}

func TestFollowingStopsWhenARunsProcessHasDied(t *testing.T) {
	p := onePlan(create)
	p.Runs[0].Status = runlog.StatusOpen
	s := &session{plane: p}
	env := &Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: &s.out}, Err: views.Stream{Writer: &s.errs}},
		Getenv:  func(string) string { return "" },
		Clock:   clock.Real{},
		Open:    func(context.Context, GlobalFlags) (plane.Plane, error) { return lostPlane{p}, nil },
	}
	if code := Run(t.Context(), env, []string{"deploy", "Shop/Data", "--yes", "--app", "testdata/assembly", "--local"}); code != ExitFailed {
		t.Errorf("exit code %d, want %d", code, ExitFailed)
	}
	if !strings.Contains(s.errs.String(), "the execution was aborted") {
		t.Errorf("it does not say why:\n%s", s.errs.String())
	}
}
