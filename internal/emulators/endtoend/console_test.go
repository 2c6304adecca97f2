//go:build emulators

package endtoend

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	install "github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// startConsole starts the web console as this user, and returns its URL.
func (u user) startConsole(t *testing.T, flags ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), u.program, append([]string{"console", "--json"}, flags...)...)
	cmd.Dir, cmd.Env = u.dir, u.env
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the process is killed, so an error is expected
	var decoded struct{ URL string }
	if err := json.NewDecoder(out).Decode(&decoded); err != nil {
		t.Fatal(err)
	}
	return decoded.URL
}

// console starts the web console as this user. The returned function sends requests to the console's server, as the web page would.
func (u user) console(t *testing.T) (get func(path string) string) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var decoded struct{ Key string }
	address, token, _ := strings.Cut(u.startConsole(t), "#token=")
	ask := func(method, path, body string) []byte {
		r, err := http.NewRequestWithContext(t.Context(), method, address+"api/"+path, strings.NewReader(body))
		check(err)
		r.Header.Set("Authorization", "Bearer "+decoded.Key)
		answer, err := http.DefaultClient.Do(r)
		check(err)
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil || answer.StatusCode != http.StatusOK {
			t.Fatalf("%s: got %s %s, %v; want status 200", path, answer.Status, text, err)
		}
		return text
	}
	check(json.Unmarshal(ask(http.MethodPost, "session", `{"token":"`+token+`"}`), &decoded))
	return func(path string) string { return string(ask(http.MethodGet, path, "")) }
}

func TestAFailureIsDiagnosedAndShownInBothPlanesOfAnAccount(t *testing.T) {
	w := newWorld(t)
	const first = `{"Resources": {"A": {"Type": "AWS::SQS::Queue"}}}`
	second := `{"Resources": {"A": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": 77}}, "B": {"Type": "AWS::SQS::Queue",
		"DependsOn": "A", "Metadata": {"aws:cdk:path": "Shop/Jobs/Resource"}, "Properties": {"QueueName": "` + w.unmanagedQueue() + `"}}}}`
	for _, c := range []struct{ direct, run, state string }{
		{"0", `"execution":"https://`, "The page of the stack has its state"},
		{"1", `"over":true`, "AWS::SQS::Queue"},
	} {
		u, stack := userOf(t, w.prefix).with("SLIPWAY_DIRECT="+c.direct, "SLIPWAY_STATE_BUCKET="+w.descriptor.StateBucket), "Shop"+randomHex(3)
		get, app := u.console(t), assemblyFromTemplate(t, stack, first).Dir
		u.must(t, "deploy", "--all", "--yes", "--app", app)
		// Fill the web console's cache of runs. The next deploy must appear in the console despite that cache.
		get("runs")
		if _, err := u.changes(t, runlog.ResultFailed, "deploy", "--disable-validation", "--all", "--app", assemblyFromTemplate(t, stack, second).Dir); err != nil {
			t.Fatal(err)
		}
		var report diagnosis.Report
		if err := json.Unmarshal(u.must(t, "diagnose", "--json"), &report); err != nil || len(report.Causes) != 1 || report.Causes[0].Kind != "name-taken" {
			t.Fatalf("got the diagnosis %+v, %v; want the single cause name-taken", report, err)
		}
		run := "runs/" + report.RunID
		for path, parts := range map[string][]string{
			"stacks?refresh": {stack, `"status":"failed"`}, "stack?account=" + account + "&region=" + region + "&name=" + stack: {"AWS::SQS::Queue"},
			"about": {region}, "runs": {report.RunID, stack}, "rollouts": {"["}, run + "/diff": {`"new":"77"`}, run + "/state": {c.state},
			run: {c.run, "could not create Jobs", `"after":["A"]`, `"properties":["DelaySeconds"]`, "A.undo"},
		} {
			for _, part := range parts {
				if got := get(path); !strings.Contains(got, part) {
					t.Errorf("with SLIPWAY_DIRECT=%s %s has no %s: %s", c.direct, path, part, got)
				}
			}
		}
		u.must(t, "destroy", "--all", "--yes", "--app", app)
	}
}

// The web page is driven by cli/console/web/test/plane.js. There are three stacks. The caller may see values in the first
// stack, only names in the second, and nothing of the third. The caller also approves another user's run and a rollout.
func TestTheConsoleOfACaller(t *testing.T) {
	w, suffix := newWorld(t), randomHex(3)
	defer w.admit()
	deploy := func(name string, delay int, more string) runlog.Header {
		template := fmt.Sprintf(`{"Parameters": {"Key": {"Type": "String", "NoEcho": true, "Default": "correct-horse"}},
			"Outputs": {"Note": {"Value": "value-of-%s"}, "Key": {"Value": {"Ref": "Key"}}},
			"Resources": {"Jobs": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": %d}}%s}}`, name, delay, more)
		return w.submit(assemblyFromTemplate(t, name+suffix, template), run.Submission{Command: runlog.CommandDeploy, Commit: "4f2a9c1e7b0d5a8c"})
	}
	succeed := func(runs ...runlog.Header) {
		for _, h := range runs {
			if h = w.wait(h.RunID); h.Result != runlog.ResultSucceeded {
				t.Fatalf("run %s has ended as %s: %+v %v", h.RunID, h.Result, h.Failure, h.Diagnostics)
			}
		}
	}
	const receipts = `, "Receipts": {"Type": "AWS::SQS::Queue"}`
	succeed(deploy("Values", 771, receipts), deploy("Names", 661, ""), deploy("Hidden", 1, ""))
	succeed(deploy("Values", 772, receipts), deploy("Names", 662, ""))
	roles := `"roles": ["arn:aws:iam::` + account + `:role/` + install.RoleName(w.prefix, region) + `"]`
	w.setPolicy(`{"version": 1, "rules": [
		{"principals": ["*"], "stacks": ["Values` + suffix + `"], "commands": ["deploy", "state-pull"], "approval": {"by": ["*"]}, ` + roles + `},
		{"principals": ["*"], "stacks": ["Names` + suffix + `"], ` + roles + `},
		{"principals": ["*"], "stacks": ["Rolled` + suffix + `"], "commands": ["deploy", "approve"], ` + roles + `}]}`)
	u := userOf(t, w.prefix)
	for name, body := range map[string]string{
		"places.yaml": "production: {}",
		"flow.yaml": `{"environments": {"production": {"services": {"Rolled` + suffix + `": {}}}}, "steps": [
			{"type": "com.gitlab.cd.steps.approval", "reason": "Release?"}, {"type": "com.slipway.steps.deploy", "environments": ["production"]}]}`,
	} {
		if err := os.WriteFile(filepath.Join(u.dir, name), []byte(body), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	app := assemblyDir(t, "Rolled"+suffix, `{"Resources": {"Inbox": {"Type": "AWS::SQS::Queue"}}}`)
	u.must(t, "rollout", "run", "flow.yaml", "--environments", "places.yaml", "--until-approval", "--app", app)
	pending := deploy("Values", 773, `, "Senders": {"Type": "AWS::SQS::QueuePolicy", "Properties": {"Queues": [{"Ref": "Jobs"}], "PolicyDocument": {
		"Statement": [{"Effect": "Allow", "Principal": {"Service": "sns.amazonaws.com"}, "Action": "sqs:SendMessage", "Resource": "*"}]}}}`)
	w.until("the run waits for approval", func(ctx context.Context) (bool, error) {
		h, err := w.plane.Engine.Log.Header(ctx, pending.RunID)
		return h.Waiting != nil || h.Result != "", err
	})
	link := u.startConsole(t, "--allow-actions")
	out, err := exec.CommandContext(t.Context(), "node", "../../../cli/console/web/test/plane.js", link, suffix).CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Fatal("the page has failed its test, for which `make test-console-plane` installs the npm packages:", err)
	}
	succeed(pending)
}
