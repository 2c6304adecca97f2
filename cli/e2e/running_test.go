//go:build !localonly

package e2e

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/shapes"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
)

const codeTemplate = `{"Resources": {
	"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Statement": []}}},
	"Worker1A": {"Type": "AWS::Lambda::Function", "Metadata": {"aws:cdk:path": "App/Jobs/Worker/Resource"}, "Properties": {
		"FunctionName": "worker", "Role": {"Fn::GetAtt": ["Role", "Arn"]}, "Runtime": "nodejs22.x", "Handler": "index.handler", "Code": {"ZipFile": "x"},
		"Environment": {"Variables": {"TABLE": "a $b", "NODE_OPTIONS": "--require /opt/x", "DB_PASSWORD": "made-up-password"}}}},
	"Nightly2B": {"Type": "AWS::Events::Rule", "Metadata": {"aws:cdk:path": "App/Jobs/Nightly/Resource"}, "Properties": {
		"ScheduleExpression": "rate(1 day)", "Targets": [{"Id": "t", "Arn": {"Fn::GetAtt": ["Worker1A", "Arn"]}, "Input": "\"nightly\""}]}},
	"Flow3C": {"Type": "AWS::StepFunctions::StateMachine", "Metadata": {"aws:cdk:path": "App/Flow/Resource"}, "Properties": {
		"RoleArn": {"Fn::GetAtt": ["Role", "Arn"]}, "DefinitionString": "{}"}},
	"Quick4D": {"Type": "AWS::StepFunctions::StateMachine", "Metadata": {"aws:cdk:path": "App/Quick/Resource"}, "Properties": {
		"RoleArn": {"Fn::GetAtt": ["Role", "Arn"]}, "DefinitionString": "{}", "StateMachineType": "EXPRESS"}}
}, "Outputs": {"Url": {"Value": "https://example.com"}}}`

// codeInAWS plays STS, Lambda, Step Functions and CloudWatch Logs. The function returns its payload, and fails as that says.
type codeInAWS struct{ calls atomic.Int32 }

func (a *codeInAWS) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // A short body fails the test's comparison.
	_, operation, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")

	switch {
	case strings.HasSuffix(r.URL.Path, "worker/invocations"):
		a.calls.Add(1)
		respondAsFunction(w, string(body))
	case operation == "StartExecution":
		a.calls.Add(1)
		fmt.Fprint(w, `{"executionArn": "arn:execution"}`)
	case operation == "StartSyncExecution":
		a.calls.Add(1)
		fmt.Fprint(w, `{"executionArn": "arn:express", "status": "FAILED", "error": "Late", "cause": "no stock"}`)
	case operation == "DescribeExecution":
		fmt.Fprint(w, `{"status": "SUCCEEDED", "output": "{\"done\":true}"}`)
	case operation == "FilterLogEvents" && bytes.Contains(body, []byte(`"filterPattern":"\"timed out\""`)):
		fmt.Fprint(w, `{"events": [{"timestamp": 2000, "message": "Task timed out"}]}`)
	case operation == "FilterLogEvents":
		fmt.Fprint(w, `{"events": [{"timestamp": 1000, "message": "START RequestId: 4014bcd0-1"}, {"timestamp": 2000, "message": "its line"},
			{"timestamp": 3000, "message": "REPORT RequestId: 4014bcd0-1"}, {"timestamp": 4000, "message": "START RequestId: 4014ffff-2"}]}`)
	default:
		fmt.Fprint(w, `<GetCallerIdentityResponse><GetCallerIdentityResult><Account>123456789012</Account>`+
			`<Arn>arn:aws:sts::123456789012:assumed-role/web/ann</Arn></GetCallerIdentityResult></GetCallerIdentityResponse>`)
	}
}

func respondAsFunction(w http.ResponseWriter, payload string) {
	w.Header().Set("X-Amz-Log-Result", base64.StdEncoding.EncodeToString([]byte("got it\x1b[2J\n")))

	switch payload {
	case `"throw"`:
		w.Header().Set("X-Amz-Function-Error", "Unhandled")

		payload = `{"errorType": "TypeError", "errorMessage": "no order"}`
	case `"deny"`:
		w.Header().Set("X-Amzn-Errortype", "AccessDeniedException")
		w.WriteHeader(http.StatusForbidden)

		payload = "{}"
	case `"break"`:
		w.WriteHeader(http.StatusInternalServerError)
	}

	fmt.Fprint(w, payload)
}

// newProjectWithCode deploys codeTemplate. The function runs a command as a caller of a control plane.
func newProjectWithCode(t *testing.T) (*codeInAWS, func(line string) (out, errs string, code int)) {
	t.Helper()

	k := deployedProject{newInProcess(t, codeTemplate)}
	k.expectRun("deploy --yes --app @", command.ExitDone)
	k.expectRun("invoke App/Jobs/Worker", command.ExitFailed, "the sandbox runs no code", "emulator")

	aws := &codeInAWS{}
	server := httptest.NewServer(aws)
	t.Cleanup(server.Close)

	for name, value := range map[string]string{
		"AWS_ENDPOINT_URL": server.URL, "AWS_ENDPOINT_URL_STS": server.URL,
		"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b", "AWS_PROFILE": "", "AWS_EC2_METADATA_DISABLED": "true",
	} {
		t.Setenv(name, value)
	}

	return aws, func(line string) (string, string, int) {
		var stdout, stderr bytes.Buffer

		code := command.Run(t.Context(), &command.Environment{
			Streams: &views.Streams{In: strings.NewReader("\ufeff[1]\r\n"), Out: views.Stream{Writer: &stdout}, Err: views.Stream{Writer: &stderr}},
			Getenv:  func(string) string { return "" }, Clock: clock.Real{},
			Open: func(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
				g.Local = true
				g.LocalDir = filepath.Join(k.dir, "local")
				p, err := command.OpenPlane(ctx, g)

				return withoutSandbox{asControlPlane{p}}, err
			},
		}, append(strings.Split(line, "|"), "--app", k.app))

		return stdout.String(), stderr.String(), code
	}
}

func TestDeployedCodeIsCalledOnce(t *testing.T) {
	aws, slipway := newProjectWithCode(t)

	for _, c := range []struct {
		line, out, errs string
		code            int
		calls           int32
	}{
		{line: "invoke|App/Jobs/Worker", out: "{}\n", errs: "[App/Jobs/Worker] got it\n", calls: 1},
		{line: `invoke|App/Jobs/Worker|--payload|{"a": "$(b)"}`, out: `{"a": "$(b)"}`, calls: 1},
		{line: "invoke|App/Jobs/Worker|--payload|@-", out: "[1]", calls: 1},
		{line: "invoke|App/Jobs/Nightly", out: `"nightly"`, calls: 1},
		{line: "invoke|App/Flow", out: `{"done":true}`, errs: "Started arn:execution", calls: 1},
		{line: "invoke|App/Quick", errs: "FAILED: Late: no stock", code: 1, calls: 1},
		{line: `invoke|App/Jobs/Worker|--payload|"throw"`, out: "no order", errs: "TypeError: no order", code: 1, calls: 1},
		{line: `invoke|App/Jobs/Worker|--payload|"deny"`, errs: "Allow lambda:InvokeFunction", code: 1, calls: 1},
		{line: `invoke|App/Jobs/Worker|--payload|"break"`, errs: "it is not known whether worker has run", code: 1, calls: 1},
		{line: "invoke|App/Jobs/Worker|--payload|{a: 1}", errs: "the payload can't be used", code: 1},
		{line: "invoke|App/Jobs", errs: "App/Jobs/Nightly, App/Jobs/Worker", code: 1},
		{line: "invoke|App", errs: "does not name one", code: 1},
		{line: "exec|App/Jobs/Worker", out: "TABLE='a $b'\n", errs: "secrets: DB_PASSWORD"},
		{line: "exec|App", out: "Url="},
		{line: "exec|App|npm|test", errs: "a command after --", code: 1},
		{line: "logs|App|--since|1970-01-01|--filter|timed out", out: "Task timed out"},
		{line: "logs|App|--since|1970-01-01|--request|4014BCD0", out: "its line\n1970-01-01 00:00:03Z  [App/Jobs/Worker] REPORT"},
		{line: "logs|App|--since|1970-01-01|--request|4014", errs: "several request IDs", code: 1},
		{line: "logs|App|--since|1970-01-01|--request|abcd", errs: "no invocation", code: 1},
	} {
		out, errs, code := slipway(c.line)

		if code != c.code {
			t.Errorf("%s: the exit code is %d, want %d:\n%s", c.line, code, c.code, errs)
		}

		if !strings.Contains(out, c.out) {
			t.Errorf("%s: the output is %q, want %q in it", c.line, out, c.out)
		}

		if !strings.Contains(errs, c.errs) {
			t.Errorf("%s: the messages are %q, want %q in them", c.line, errs, c.errs)
		}

		if calls := aws.calls.Swap(0); calls != c.calls {
			t.Errorf("%s: the code was called %d times, want %d", c.line, calls, c.calls)
		}
	}

	for document, line := range map[string]string{"invocation": "invoke|App/Jobs/Worker|--json", "variables": "exec|App/Jobs/Worker|--json"} {
		out, _, _ := slipway(line)
		if err := shapes.CheckPrinted(document, []byte(out)); err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestExecPassesVariablesAndTheExitCode(t *testing.T) {
	t.Parallel()

	p := newProject(t)
	if err := os.WriteFile(filepath.Join(p.Dir, "App.json"), []byte(codeTemplate), 0o600); err != nil {
		t.Fatal(err)
	}

	var result views.ResultDocument
	p.Slipway(&result, "deploy", "--yes", "--app", "App.json")

	x := p.Begin("exec", "App/Jobs/Worker", "--", "sh", "-c", `echo "$TABLE|$DB_PASSWORD|$1"; exit 7`, "sh", "--json $(x)")
	x.Wait()

	if code := x.Cmd.ProcessState.ExitCode(); code != 7 {
		t.Errorf("the exit code is %d, want that of the command:\n%s", code, x.Stderr())
	}

	if got, want := x.Stdout(), "a $b||--json $(x)\n"; got != want {
		t.Errorf("the command has printed %q, want %q", got, want)
	}
}
