package rollout

import (
	"errors"
	"strings"
	"testing"
)

// loading checks the error from loading drivers. An empty want means no error.
func loading(t *testing.T, want string, drivers ...string) {
	t.Helper()
	_, err := current.NewProgram(newWorld(t, drivers...).drivers)
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("it is refused with %v, want %q", err, want)
	}
}

func registers(call string) string { return "def deploy():\n\t" + call + "\n" }

func TestT01ATypeIsRegisteredOnce(t *testing.T) {
	loading(t, "driver-1.star:6:13: fail: the step type com.x.roll is registered already", rolling, rolling)
}

func TestT02TheEnginesTypesAreReserved(t *testing.T) {
	for _, name := range []string{"stage", "approval"} {
		loading(t, "is the engine's own", registers(`register("com.gitlab.cd.steps.`+name+`", run = print)`))
	}
}

func TestT03ATypeHasEitherAHandlerOrABuilder(t *testing.T) {
	loading(t, "needs either run or build", registers(`register("a")`))
	loading(t, "needs either run or build", registers(`register("a", run = print, build = print)`))
}

func TestT04AnActionIsOneOfAFixedSet(t *testing.T) {
	loading(t, "allowed is com.gitlab.cd.action.promote", registers(`register("a", run = print, action = "b")`))
	loading(t, "", registers(`register("a", run = print, action = "com.gitlab.cd.action.promote")`))
}

func TestT05AnUnknownKeywordIsRefused(t *testing.T) {
	loading(t, "unexpected keyword argument", registers(`register("a", run = print, when = None)`))
	loading(t, "accepts 1 positional argument", registers(`register("a", print)`))
}

func TestT06WaitIsRegisteredAlready(t *testing.T) {
	loading(t, "is registered already", registers(`register("com.gitlab.cd.steps.wait", run = print)`))
}

func TestT07NothingIsRegisteredLater(t *testing.T) {
	w := newWorld(t, handler(`register("late", run = print)`))
	if err := w.run(flow(rolls)); err == nil || !strings.Contains(err.Error(), "frozen") {
		t.Errorf("it ends with %v", err)
	}
}

func TestT08SeveralDriversCanBeLoaded(t *testing.T) {
	w := newWorld(t, rolling, strings.ReplaceAll(rolling, "com.x.roll", "com.y.roll"))
	w.ends(flow(rolls, `{"type":"com.y.roll"}`), "step_started", "step_succeeded", "step_started", "step_succeeded", "rollout_succeeded")
}

func TestT09DriversMayHaveHelpersOfOneName(t *testing.T) {
	first := "def _dig():\n\treturn \"first\"\n\n" + handler(`return failure("com.x.reason.dug", _dig())`)
	second := "def _dig():\n\treturn \"second\"\n\n" + strings.ReplaceAll(rolling, "com.x", "com.y")
	w := newWorld(t, first, second)
	w.ends(flow(rolls), "step_started", "step_failed")
	w.failed("com.x.reason.dug", "first", object{"position": []any{0}, "step_type": "com.x.roll", "environment": "stg"})
}

func TestT10ADriverCanNotChangeTheEngine(t *testing.T) {
	w := newWorld(t, "json = None\n\ndef type(x):\n\treturn \"nothing\"\n\ndef failure(a, b):\n\treturn 1\n\n"+rolling)
	w.ends(flow(rolls), "step_started", "step_succeeded", "rollout_succeeded")
}

func TestADriverNeedsAFunctionDeploy(t *testing.T) {
	if _, err := current.NewProgram(newWorld(t, "def other():\n\tpass\n").drivers); !errors.Is(err, ErrNoDeploy) {
		t.Errorf("it is refused with %v", err)
	}
	loading(t, "driver-0.star:3:1: got outdent", "def deploy():\n\tregister(\n")
	loading(t, "there is no module module:gitlab here", `load("module:gitlab", "call_api")`+"\n"+rolling)
	loading(t, "nothing can be called while the program is loaded", "def deploy():\n\tgl_run(\"f\", {})\n")
}
