package e2e

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file runs the commands of a walk with data at a terminal, and notes what each has shown before it changed anything.

// dataLog has the steps of one walk, and counts what has happened in all walks.
type dataLog struct {
	*testing.T
	dir   string
	lines []string
	// violations has the kind of each violation.
	violations []string
	tally      *dataTally
}

func (l *dataLog) note(format string, args ...any) {
	l.lines = append(l.lines, strings.ReplaceAll(fmt.Sprintf(format, args...), l.dir+string(filepath.Separator), ""))
}

func (l *dataLog) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

// violated notes a violation, and lets the walk go on.
func (l *dataLog) violated(kind, format string, args ...any) {
	l.violations = append(l.violations, kind)
	l.tally.add("VIOLATION: " + kind)
	l.note("VIOLATION: %s: %s", kind, fmt.Sprintf(format, args...))
}

type dataTally struct {
	mu     sync.Mutex
	counts map[string]int
}

func (t *dataTally) add(what string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.counts[what]++
}

// dataWorld is one environment: a sandbox with its state, and the judge of its data.
type dataWorld struct {
	*dataLog
	plane  *local.Plane
	faults dataFaults
	judge  *dataJudge
}

func newDataWorld(log *dataLog, name string, seed uint64) *dataWorld {
	w := &dataWorld{dataLog: log}
	var err error
	w.plane, err = local.Open(w.Context(), local.Options{
		Dir: filepath.Join(w.dir, name), Seed: seed,
		WrapProvider: func(p provider.Provider) provider.Provider { return faultyProvider{p, &w.faults} },
	})
	w.must(err)
	w.Cleanup(func() { _ = w.plane.Close() })
	w.judge = newDataJudge(log, w.plane)
	return w
}

// shownPlan is what a user has seen of a command before it changed anything.
type shownPlan struct {
	text  string
	plans []plan.StackView
	// hasLevel is true if the command is meant to stop when data is at risk. Then stopped says whether it did, and risks has its reasons.
	hasLevel, stopped bool
	risks             string
}

// dataSession is the terminal of one command, and the Plane through which it plans.
type dataSession struct {
	keptOpen
	world *dataWorld
	// answer is the response to every question.
	answer string

	mu      sync.Mutex
	printed strings.Builder
	shown   shownPlan
	started bool
	faults  []string
	code    int
}

func (s *dataSession) Write(text []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.started {
		s.shown.text += string(text)
	}
	return s.printed.Write(text)
}

func (s *dataSession) Read(into []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.shown.stopped = true
	if s.shown.text == "" { // A command that edits the state submits a run for its preview too.
		s.shown.text = s.printed.String()
	}
	s.printed.WriteString(s.answer + "\n")
	return copy(into, s.answer+"\n"), io.EOF
}

func (s *dataSession) Submit(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) (string, error) {
	s.mu.Lock()
	s.started = s.started || sub.Command != runlog.CommandPlan
	s.mu.Unlock()
	return s.keptOpen.Submit(ctx, asm, stacks, sub)
}

func (s *dataSession) PlanViews(ctx context.Context, runID string) ([]plan.StackView, error) {
	plans, err := s.keptOpen.PlanViews(ctx, runID)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.started {
		s.shown.plans = plans
		s.faults = append(s.faults, s.world.faults.chooseFrom(plans)...)
	}
	return plans, err
}

// execute runs a command without judging it. approve is the answer to its questions.
func (w *dataWorld) execute(approve bool, args ...string) *dataSession {
	s := &dataSession{keptOpen: keptOpen{w.plane}, world: w, answer: "no"}
	if approve {
		s.answer = "yes"
	}
	env := &command.Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: s}, Err: views.Stream{Writer: s}, In: s, InTerminal: true},
		Getenv:  func(string) string { return "" }, Clock: clock.Real{},
		Open: func(context.Context, command.GlobalFlags) (plane.Plane, error) { return s, nil },
	}
	s.code = command.Run(w.Context(), env, append(slices.Clone(args), "--local"))
	s.shown.hasLevel = slices.Contains(args, plancheck.Stateful)
	_, s.shown.risks, _ = strings.Cut(s.shown.text, "Changes of the level stateful\n")
	w.note("$ slipway %s: exit code %d", strings.Join(args, " "), s.code)
	for _, fault := range s.faults {
		w.note("  %s", fault)
	}
	w.note("\t%s", strings.ReplaceAll(strings.TrimSpace(s.printed.String()), "\n", "\n\t"))
	w.tally.add(walkCommand(args) + ": " + s.outcome())
	if s.code > 2 || strings.Contains(strings.ToLower(s.printed.String()), "internal error") {
		w.violated("a command has crashed", "%s", walkCommand(args))
	}
	return s
}

// run runs a command, and has the judge check the laws.
func (w *dataWorld) run(approve bool, args ...string) *dataSession {
	s := w.execute(approve, args...)
	w.judge.check(walkCommand(args), s.shown, s.code == command.ExitDone)
	return s
}

func walkCommand(args []string) string {
	if args[0] == "state" || args[0] == "rollout" || args[0] == "runs" {
		return args[0] + " " + args[1]
	}
	return args[0]
}

func (s *dataSession) outcome() string {
	switch {
	case s.code == command.ExitDone:
		return "succeeded"
	case s.started:
		return "failed"
	case s.shown.stopped && s.answer == "no":
		return "not approved"
	}
	return "exited with an error"
}
