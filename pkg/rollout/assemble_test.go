package rollout

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"go.starlark.net/starlark"
)

// The tests in this file check Assemble against the examples of the reference implementation, GitLab's CD orchestration engine.

func TestADriversNameBecomesAnIdentifier(t *testing.T) {
	seen := map[string]string{}
	for name, want := range map[string]string{
		"gitlab-deploy-driver-argo-rollouts": "gitlab_ddeploy_ddriver_dargo_drollouts",
		"a_b":                                "a__b", "a.b": "a_pb", "1password": "_1password", "a-b": "a_db", "a/b": "a_x2f_b", "a_d": "a__d",
	} {
		got := Identifier(name)
		if got != want || seen[got] != "" {
			t.Errorf("%s becomes %s, want %s; %q does as well", name, got, want, seen[got])
		}
		seen[got] = name
	}
}

func TestTheEnginePrecedesItsDrivers(t *testing.T) {
	source := "# deploy is called at the end\n" + strings.ReplaceAll(rolling, "\t", "    ") + "\n_again = deploy\n"
	got, err := Assemble([]Driver{{Name: "my-driver", Source: source}})
	if err != nil {
		t.Fatal(err)
	}
	rest, begins := strings.CutPrefix(got, engineSource)
	if !begins || !strings.Contains(rest, "\ndef my_ddriver_deploy():") || !strings.Contains(rest, "\n_again = my_ddriver_deploy\n") || !strings.HasSuffix(rest, "\nmy_ddriver_deploy()") ||
		strings.Contains(rest, "\ndef deploy") || !strings.Contains(rest, "# deploy is") {
		t.Errorf("the program goes on with\n%s", rest)
	}
}

func TestClashesAreListed(t *testing.T) {
	for name, c := range map[string]struct {
		source string
		names  []string
	}{
		"a function, a constant and an alias": {"load(\"module:kubernetes\", register = \"get_object\")\n\n_STEPS, own = 1, 2\n\ndef main():\n    pass\n", []string{"_STEPS", "main", "register"}},
		"what Starlark has itself":            {"def type(x):\n    return 1\n\njson = 1\n", []string{"json", "type"}},
		"another driver's helper":             {"def _roll():\n    pass\n", []string{"_roll"}},
		"locals":                              {"def _local():\n    main, _STEPS = 1, 2\n    return main, _STEPS\n", nil},
	} {
		_, err := Assemble([]Driver{{Name: "first", Source: strings.ReplaceAll(rolling, "\t", "    ")}, {Name: "second", Source: c.source + "\ndef deploy():\n    pass\n"}})
		var clash *ClashError
		if errors.As(err, &clash) != (c.names != nil) || clash != nil && (clash.Driver != "second" || !slices.Equal(clash.Names, c.names)) {
			t.Errorf("%s: %v, want %v", name, err, c.names)
		}
	}
	if _, err := Assemble([]Driver{{Name: "none", Source: "x = 1\n"}}); !errors.Is(err, ErrNoDeploy) {
		t.Errorf("without deploy: %v", err)
	}
}

// TestOneProgramDoesTheSame runs the output of Assemble as a single Starlark file, as a host would that can't load drivers separately.
func TestOneProgramDoesTheSame(t *testing.T) {
	w := newWorld(t, handler(odd))
	source, err := Assemble(w.drivers)
	if err != nil {
		t.Fatal(err)
	}
	thread := &starlark.Thread{Load: modulesFor(modules), Print: func(*starlark.Thread, string) {}}
	globals, err := starlark.ExecFileOptions(options, thread, "whole.star", source, universe)
	if err != nil {
		t.Fatal(err)
	}
	globals.Freeze()
	thread.SetLocal(threadStateKey, &threadState{thread: thread, ctx: t.Context(), host: w})
	kwargs, err := keywords(w.with(flow(stage("staging", rolls))))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := starlark.Call(thread, globals["main"], starlark.Tuple{starlark.None}, kwargs); err != nil {
		t.Fatal(err)
	}
	w.failed("com.x.reason.odd", "it is odd", object{"position": []any{0, 0}, "stage_name": "staging", "step_type": "com.x.roll", "environment": "stg"})
	if len(w.events) != 4 {
		t.Errorf("events %v", w.events)
	}
}

func TestAnUndefinedNameIsRejectedWithItsPosition(t *testing.T) {
	_, err := Assemble([]Driver{{Name: "own.star", Source: "def _never_called():\n    return pol(1)\n\ndef deploy():\n    regster('com.x.roll')\n"}})
	for _, want := range []string{"own.star:2:12: undefined: pol", "own.star:5:5: undefined: regster"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
	}
}

func TestADriverMayUseEveryNameOfTheAssembledProgram(t *testing.T) {
	names := slices.Concat(driverGlobals, universe.Keys(), starlark.Universe.Keys(), []string{"get_object", "_shared"})
	program, err := Assemble([]Driver{
		{Name: "first.star", Source: "def deploy():\n    return [" + strings.Join(names, ", ") + "]\n"},
		{Name: "second.star", Source: "_shared = 1\ndef deploy():\n    pass\n"},
	})
	if err != nil || !strings.HasSuffix(program, "\nsecond_deploy()") {
		t.Errorf("the error is %v, and the program ends with %q", err, program[max(0, len(program)-40):])
	}
}

func TestADriverMayDefinePollUnlessAnotherNeedsOurs(t *testing.T) {
	defines := Driver{Name: "defines", Source: "def poll():\n    pass\n\ndef deploy():\n    poll()\n"}
	if _, err := Assemble([]Driver{defines}); err != nil {
		t.Error(err)
	}
	if _, err := current.NewProgram([]Driver{defines}); err != nil {
		t.Error(err)
	}
	_, err := Assemble([]Driver{defines, {Name: "uses", Source: "def deploy():\n    return poll\n"}})
	if clash, ok := errors.AsType[*ClashError](err); !ok || clash.Driver != "defines" || !slices.Equal(clash.Names, []string{"poll"}) {
		t.Errorf("the error is %v, want a clash of poll", err)
	}
}
