package command

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The accounts of these tests fail a test that writes to them.

func TestBootstrapChecksItsFlagsBeforeItBuildsOrCreatesAnything(t *testing.T) {
	// Without --assembly, a command that got as far as the build would fail with another message.
	const install = "--no-execution-role "
	withAssembly := install + "--assembly " + operator{T: t}.release("0.3.0") + " "

	for flags, want := range map[string]string{
		"":                                    "the policies of the execution role are needed",
		"--direct --destroy":                  "never deletes the state bucket",
		"--bucket-only --destroy":             "never deletes the state bucket",
		"--direct" + powerUser:                "--execution-policy is for a control plane",
		"--bucket-only --parameter A=1":       "--parameter is for a control plane",
		"--direct --log-prefix /aws/":         "--direct creates no role",
		"--direct --tags aws:team=web":        "which AWS reserves",
		"--standby other" + powerUser:         "takes the NAME@REGION",
		"--standby other@nowhere" + powerUser: "takes the NAME@REGION",
		"--standby b@us-west-2" + powerUser:   "control plane",
		install + "--parameter A":             "is not NAME=VALUE",
		withAssembly + "--parameter Acount=1": "unknown parameter Acount",

		withAssembly + "--parameter AccountConcurrency=many": "the value is not a number",
	} {
		env, output := newcomer{noTerminal: true}.environment(t, "")

		code := Run(t.Context(), env, strings.Fields("bootstrap --yes "+flags))

		if code != ExitFailed || !strings.Contains(output(), want) || strings.Contains(output(), "assembly of the control plane") {
			t.Errorf("%q: exit code %d, want a failure with %q:\n%s", flags, code, want, output())
		}
	}
}

func TestBootstrapPreparesTheAccountForDirect(t *testing.T) {
	const modeDirect = `{"context": {"slipway": {"mode": "direct"}}}`

	for name, c := range map[string]struct {
		newcomer
		flags      string
		wantAssets bool
	}{
		"at a terminal":              {flags: "--direct", wantAssets: true},
		"with --yes":                 {flags: "--direct --yes", wantAssets: true},
		"in a script":                {newcomer: newcomer{noTerminal: true}, flags: "--direct", wantAssets: true},
		"in a script with --yes":     {newcomer: newcomer{noTerminal: true}, flags: "--direct --yes", wantAssets: true},
		"beside a control plane":     {flags: "--direct --plane team", wantAssets: true},
		"by a setting":               {newcomer: newcomer{settings: modeDirect}, flags: "--yes", wantAssets: true},
		"without asset storage":      {flags: "--direct --assets=false"},
		"with the storage of cdk":    {flags: "--direct --use-cdk-bootstrap-assets"},
		"with the flags of 0.11.0":   {flags: "--bucket-only --assets", wantAssets: true},
		"with --bucket-only, as was": {flags: "--bucket-only --direct"},
	} {
		t.Run(name, func(t *testing.T) {
			env, output := c.environment(t, "")

			if code := Run(t.Context(), env, strings.Fields("bootstrap --dry-run "+c.flags)); code != ExitDone {
				t.Fatalf("exit code %d:\n%s", code, output())
			}

			if !strings.Contains(output(), "state bucket cdkd-state-111122223333 will be created") {
				t.Errorf("it would create no state bucket:\n%s", output())
			}
			if got := strings.Contains(output(), "asset bucket"); got != c.wantAssets {
				t.Errorf("it would create asset storage: %t\n%s", got, output())
			}
		})
	}
}

func TestTheModeOfAProjectDoesNotKeepBootstrapFromAControlPlane(t *testing.T) {
	// After this error, there may be a control plane.
	user := newcomer{settings: `{"context": {"slipway": {"mode": "direct"}}}`, ssmError: "InternalServerError", noTerminal: true}
	env, output := user.environment(t, "")

	Run(t.Context(), env, []string{"bootstrap", "--yes"})

	if !strings.Contains(output(), "This bootstrap is for the control plane slipway") {
		t.Errorf("it does not turn to the control plane:\n%s", output())
	}
}

func TestBootstrapForDirectPrintsAJSONDocument(t *testing.T) {
	env, _ := newcomer{noTerminal: true}.environment(t, "")
	var out strings.Builder
	env.Streams.Out.Writer = &out

	Run(t.Context(), env, strings.Fields("bootstrap --direct --dry-run --json"))

	var doc views.ResultDocument
	if err := json.Unmarshal([]byte(out.String()), &doc); err != nil || doc.Result != runlog.ResultSucceeded {
		t.Errorf("the output is %q: %v", out.String(), err)
	}
}

func TestAMissingStateBucketSaysIfAControlPlaneCanNotBeRuledOut(t *testing.T) {
	const unknown = "it is not known whether a control plane deploys to"

	for code, wantUnknown := range map[string]bool{"NoSuchEntity": false, "AccessDenied": true} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.Contains(r.Header.Get("Authorization"), "/iam/") {
				bareAccount{T: t}.ServeHTTP(w, r)
				return
			}
			w.WriteHeader(http.StatusForbidden)
			_, _ = io.WriteString(w, "<ErrorResponse><Error><Code>"+code+"</Code></Error></ErrorResponse>")
		}))
		t.Cleanup(server.Close)

		for _, line := range []string{"state list --direct", "bootstrap --direct --assets=false --dry-run"} {
			env, _, errs := environmentAt(t, server)
			Run(t.Context(), env, strings.Fields(line))

			if got := strings.Contains(strings.Join(strings.Fields(errs.String()), " "), unknown); got != wantUnknown {
				t.Errorf("%s after %s: want %q: %t\n%s", line, code, unknown, wantUnknown, errs)
			}
		}
	}
}
