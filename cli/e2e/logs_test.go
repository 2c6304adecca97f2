//go:build !localonly

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/shapes"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
)

// withoutSandbox is a control plane whose callers read logs from AWS.
type withoutSandbox struct{ asControlPlane }

func (p withoutSandbox) Capabilities() plane.Capabilities {
	can := p.asControlPlane.Capabilities()
	can.Simulation = nil
	return can
}

// newLoggingProject deploys the stacks App and App/Prod/Web, and adds a stack that is not deployed.
func newLoggingProject(t *testing.T) deployedProject {
	group := func(name, path string) string {
		return fmt.Sprintf(`%q: {"Type": "AWS::Logs::LogGroup", "Properties": {"LogGroupName": %[1]q}, "Metadata": {"aws:cdk:path": "%s/Resource"}}`, name, path)
	}
	k := deployedProject{newInProcess(t, `{"Resources": {`+group("early", "App/Early")+`, `+group("late", "App/Late")+`, "Jobs": {"Type": "AWS::SQS::Queue"}}}`)}
	k.write("web.json", `{"Resources": {`+group("denied", "App/Prod/Web/Access")+`}}`)
	k.write("manifest.json", testfiles.Manifest(
		testfiles.Stack{ID: "App"},
		testfiles.Stack{ID: "Web", Name: "Prod-Web", DisplayName: "App/Prod/Web", Template: "web.json", Region: "eu-west-1"},
		testfiles.Stack{ID: "Later", Template: "web.json"},
	))
	k.expectRun("deploy App App/Prod/Web --yes --app @", command.ExitDone)
	return k
}

func TestLogsFindsStacksAndConstructs(t *testing.T) {
	k := newLoggingProject(t)
	k.expectRun("logs --app @ --follow", command.ExitDone, "The sandbox runs no code", "3 log groups", "not deployed: Later", "[App/Early] early")
	for address, want := range map[string]string{
		"App": "2 log groups", "App App/Early": "2 log groups", "App/Early": "1 log group", "App.early": "1 log group", "Early --app @": "1 log group",
		"Prod-Web": "denied", "123456789012/eu-west-1/Prod-Web": "denied", "App/Prod/Web --app @": "denied", "App/Prod --app @": "denied",
		"App/Prod/* --app @": "denied", "App/Prod/Web/Access --app @": "denied", "Prod/Web": "denied",
	} {
		k.expectRun("logs "+address, command.ExitDone, want)
	}
	k.expectRun("logs", command.ExitFailed, "there is no app")
	k.expectRun("logs Nowhere", command.ExitFailed, "has no state")
	k.expectRun("logs Later --app @", command.ExitFailed, "none of the selected stacks is deployed")
	k.expectRun("logs App/Nothing", command.ExitFailed, "is not a deployed stack, construct or resource")
	k.expectRun("logs App --since yesterday", command.ExitFailed, `--since can't be "yesterday"`)
}

func TestACallerOfAControlPlaneReadsLogsWithItsOwnCredentials(t *testing.T) {
	k := newLoggingProject(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("Action") == "AssumeRole" {
			http.Error(w, `<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>`, http.StatusForbidden)
			return
		}
		var in struct{ LogGroupName string }
		_ = json.NewDecoder(r.Body).Decode(&in) // The request to STS is not JSON.
		switch in.LogGroupName {
		case "":
			fmt.Fprint(w, `<GetCallerIdentityResponse><GetCallerIdentityResult><Account>123456789012</Account>`+
				`<Arn>arn:aws:sts::123456789012:assumed-role/web/ann</Arn></GetCallerIdentityResult></GetCallerIdentityResponse>`)
		case "early":
			fmt.Fprint(w, `{"events": [{"eventId": "1", "timestamp": 1000, "message": "one\u001b[2J\n"}, {"eventId": "3", "timestamp": 3000, "message": "three"}]}`)
		case "late":
			fmt.Fprint(w, `{"events": [{"eventId": "2", "timestamp": 2000, "message": "two\nlines"}]}`)
		default:
			if !strings.Contains(r.Header.Get("Authorization"), "/eu-west-1/logs/") {
				t.Error("the request does not go to the stack's region")
			}
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"__type": "AccessDeniedException"}`)
		}
	}))
	defer server.Close()
	for name, value := range map[string]string{
		"AWS_ENDPOINT_URL": server.URL, "AWS_ENDPOINT_URL_STS": server.URL,
		"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b", "AWS_PROFILE": "", "AWS_EC2_METADATA_DISABLED": "true",
	} {
		t.Setenv(name, value)
	}
	logs := func(line string) (out, errs string, code int) {
		ctx, interrupt := context.WithCancelCause(t.Context())
		defer interrupt(nil)
		stdout := &clitest.StopAt{Want: "three", Stop: func() {}}
		if strings.Contains(line, "--follow") {
			stdout.Stop = func() { interrupt(command.ErrInterrupted) }
		}
		var stderr bytes.Buffer
		code = command.Run(ctx, &command.Environment{
			Streams: &views.Streams{Out: views.Stream{Writer: stdout}, Err: views.Stream{Writer: &stderr}},
			Getenv:  func(string) string { return "" }, Clock: clock.Real{},
			Open: func(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
				g.Local = true
				g.LocalDir = filepath.Join(k.dir, "local")
				p, err := command.OpenPlane(ctx, g)
				return withoutSandbox{asControlPlane{p}}, err
			},
		}, append(strings.Fields("logs --since 1970-01-01 "+line), "--app", k.app))
		return stdout.Text.String(), stderr.String(), code
	}

	const all = "1970-01-01 00:00:01Z  [App/Early] one\n1970-01-01 00:00:02Z  [App/Late] two\n1970-01-01 00:00:02Z  [App/Late] lines\n" +
		"1970-01-01 00:00:03Z  [App/Early] three\n"
	for _, c := range []struct {
		line, out, errs string
		code            int
	}{
		{"App", all, "", command.ExitDone},
		{"", all, "Allow logs:FilterLogEvents", command.ExitPartial},
		{"App --follow", all, "Following 2 log groups", command.ExitInterrupted},
		{"App/Prod/Web", "", "`slipway onboard --reader arn:aws:iam::123456789012:role/web --region us-east-1 --log-prefix denied`", command.ExitFailed},
		{"App/Prod/Web --follow", "", "Allow logs:FilterLogEvents", command.ExitFailed},
		{"App/Jobs", "", "have no log group", command.ExitDone},
	} {
		out, errs, code := logs(c.line)
		if out != c.out || !strings.Contains(errs, c.errs) || code != c.code || strings.Contains(errs, "Error:") != (code == command.ExitFailed) {
			t.Errorf("logs %s: exit code %d, want %+v:\n%s%s", c.line, code, c, out, errs)
		}
	}
	out, _, _ := logs("App --json")
	if strings.Count(out, "\n") != 3 || !strings.Contains(out, `"one\u001b[2J\n"`) {
		t.Errorf("--json has printed:\n%s", out)
	}
	for line := range strings.Lines(out) {
		if err := shapes.CheckPrinted("log", []byte(line)); err != nil {
			t.Error(err)
		}
	}
}
