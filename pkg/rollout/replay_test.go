package rollout

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// recorded runs a rollout and returns its recorded host calls. After each new call, it replays the program from the start.
func recorded(t *testing.T, w *world, p *Program, arguments object) []Record {
	t.Helper()
	var done []Record
	for {
		err := p.Run(t.Context(), Replay(done), arguments, nil)
		if err == nil {
			return done
		}
		waiting, ok := errors.AsType[*Waiting](err)
		if !ok {
			t.Fatal(err)
		}
		next := &waiting.Call
		if next.Seq != len(done) {
			t.Fatalf("call %d comes after %d", next.Seq, len(done))
		}
		answer, err := w.Do(t.Context(), *next)
		if err != nil {
			t.Fatal(err)
		}
		r, err := Answered(*next, answer)
		if err != nil {
			t.Fatal(err)
		}
		done = append(done, r)
	}
}

func program(t *testing.T, w *world) *Program {
	t.Helper()
	p, err := current.NewProgram(w.drivers)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

const calls = "for n in range(3):\n\tgl_run(\"f\", {\"n\": n})"

func TestT82ARolloutResumesAfterItsLastCall(t *testing.T) {
	called := map[string]int{}
	function := func(_ string, inputs object) (any, error) { called[plain(inputs)]++; return object{}, nil }
	whole, parts := newWorld(t, handler(calls)), newWorld(t, handler(calls))
	whole.function, parts.function = function, function
	document := flow(stage("staging", rolls, wait), rolls)
	if err := whole.run(document); err != nil {
		t.Fatal(err)
	}
	recorded(t, parts, program(t, parts), parts.with(document))
	if d := cmp.Diff(plain(len(whole.events)), plain(len(parts.events))); d != "" || len(parts.events) == 0 {
		t.Errorf("events (-at once +in parts):\n%s", d)
	}
	for i, e := range whole.events {
		if got := parts.events[i]; got.name != e.name || plain(got.data) != plain(e.data) {
			t.Errorf("event %d is %v, and was %v", i, got, e)
		}
	}
	for inputs, n := range called {
		// The test has run two rollouts, and each has two steps that call f.
		if n != 4 {
			t.Errorf("f(%s) was called %d times", inputs, n)
		}
	}
}

func TestT83AChangedProgramCannotResume(t *testing.T) {
	w := newWorld(t, handler(calls))
	w.function = func(string, object) (any, error) { return object{}, nil }
	p := program(t, w)
	arguments := w.with(flow(rolls))
	done := recorded(t, w, p, arguments)
	other := program(t, newWorld(t, handler(strings.Replace(calls, "3", "2", 1))))
	if other.Hash == p.Hash {
		t.Error("two programs have one hash")
	}
	for name, err := range map[string]error{
		"another program":     other.Run(t.Context(), Replay(done), arguments, nil),
		"another environment": p.Run(t.Context(), Replay(done), w.with(flow(`{"type":"com.x.roll","environment":"prod"}`)), nil),
	} {
		if !errors.Is(err, ErrChanged) {
			t.Errorf("%s ends with %v", name, err)
		}
	}
}

func TestT85AProgramThatDoesNotEndIsStopped(t *testing.T) {
	w := newWorld(t, handler("for i in range(1000000000):\n\tpass"))
	var failed *ProgramError
	if err := w.run(flow(rolls)); !errors.Is(err, ErrTooLong) || !errors.As(err, &failed) || !strings.HasPrefix(failed.Position, "driver-0.star:2:") {
		t.Errorf("it ends with %v", err)
	}
	if err := newWorld(t, "def f():\n\tf()\n\n"+handler("f()")).run(flow(rolls)); err == nil || !strings.Contains(err.Error(), "called recursively") {
		t.Errorf("a function that calls itself ends with %v", err)
	}
}

func TestARolloutStopsWhenItsContextIsCancelled(t *testing.T) {
	w := newWorld(t, handler("for i in range(1000000000):\n\tpass"))
	ctx, cancel := context.WithCancelCause(t.Context())
	gone := errors.New("somebody has left")
	w.crash = func(Call) error { cancel(gone); return nil }
	if err := program(t, w).Run(ctx, w, w.with(flow(rolls)), nil); !errors.Is(err, gone) {
		t.Errorf("it ends with %v", err)
	}
}

func TestAProgramCanPassOnlyJSONValuesToTheHost(t *testing.T) {
	for body, want := range map[string]string{
		"l = []\nl.append(l)\ngl_run(\"f\", {\"l\": l})": "it holds itself",
		`gl_run("f", {"n": float("nan")})`:               "not a valid JSON number",
	} {
		if err := newWorld(t, handler(body)).run(flow(rolls)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s ends with %v", body, err)
		}
	}
}

func TestADriverIsStoppedWhileItLoads(t *testing.T) {
	_, err := current.NewProgram([]Driver{{Name: "slow.star", Source: "def deploy():\n    for i in range(1000000000):\n        pass\n"}})
	if !errors.Is(err, ErrTooLong) || !strings.HasPrefix(err.Error(), "slow.star:2:") {
		t.Errorf("it ends with %v", err)
	}
}
