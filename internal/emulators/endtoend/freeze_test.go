//go:build emulators

package endtoend

import (
	"strings"
	"testing"
	"time"
)

func TestARevertWorksDuringAFreeze(t *testing.T) {
	r := newRolloutFixture(t)
	defer r.admit()
	app := func(version string) string {
		return assemblyDir(t, "Frozen", `{"Resources":{"Version":{"Type":"AWS::SSM::Parameter","Properties":{"Type":"String","Value":"`+version+`"}}}}`)
	}
	says := func(wantCode int, want string, args ...string) {
		t.Helper()
		out, errOut, code := slipwayIn(t, r.home, r.prefix, args...)
		if printed := string(out) + string(errOut); code != wantCode || !strings.Contains(printed, want) {
			t.Fatalf("slipway %v has exited with %d, want %d and %q:\n%s", args, code, wantCode, want, printed)
		}
	}

	flow := r.file("flow.yaml", `{environments: {frozen: {services: {Frozen: {}}}}, steps: [{type: com.slipway.steps.deploy, environment: frozen}]}`)
	r.rollout("SUCCEEDED", "run", flow, "--app", app("good"))
	r.rollout("SUCCEEDED", "run", flow, "--app", app("bad"))

	until := time.Now().Add(time.Hour).Format(time.RFC3339)
	freezes := `"freezes":[{"reason":"the winter sale","until":"` + until + `","stacks":["Frozen"]}],`
	frozen := strings.Replace(string(policy(r.descriptor, r.prefix)), `"rules"`, freezes+`"rules"`, 1)
	says(0, "Stored", "policy", "put", r.file("policy.json", frozen), "--yes")

	says(1, "stack Frozen is frozen until "+until, "deploy", "--app", app("bad"), "--yes")
	says(0, "the winter sale", "runs", "list", "--stack", "Frozen", "--since", "1h", "--json")
	says(1, "the winter sale", "rollout", "run", flow, "--app", app("worse"))

	r.rollout("SUCCEEDED", "revert", "frozen")
	state, _, err := r.plane.Engine.States.Load(t.Context(), "Frozen", region)
	if err != nil {
		t.Fatal(err)
	}
	if got := state.Resources["Version"].Properties["Value"]; got != "good" {
		t.Errorf("the stack has the version %v, want the good one", got)
	}
}
