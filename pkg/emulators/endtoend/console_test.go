//go:build emulators

package endtoend

import (
	"encoding/json"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/feature/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// console starts the user's console, and returns how its page asks it.
func (u user) console(t *testing.T) (get func(path string) string) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), u.program, "console", "--json")
	cmd.Dir, cmd.Env = u.dir, u.env
	out, err := cmd.StdoutPipe()
	check(err)
	check(cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // it is killed
	var told struct{ URL, Key string }
	check(json.NewDecoder(out).Decode(&told))
	address, token, _ := strings.Cut(told.URL, "#token=")
	ask := func(method, path, body string) []byte {
		r, err := http.NewRequestWithContext(t.Context(), method, address+"api/"+path, strings.NewReader(body))
		check(err)
		r.Header.Set("Authorization", "Bearer "+told.Key)
		answer, err := http.DefaultClient.Do(r)
		check(err)
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil || answer.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s %s, %v", path, answer.Status, text, err)
		}
		return text
	}
	check(json.Unmarshal(ask(http.MethodPost, "session", `{"token":"`+token+`"}`), &told))
	return func(path string) string { return string(ask(http.MethodGet, path, "")) }
}

func TestAFailureIsDiagnosedAndShownInBothPlanesOfAnAccount(t *testing.T) {
	w := newWorld(t)
	const first = `{"Resources": {"A": {"Type": "AWS::SQS::Queue"}}}`
	second := `{"Resources": {"A": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": 77}}, "B": {"Type": "AWS::SQS::Queue",
		"DependsOn": "A", "Metadata": {"aws:cdk:path": "Shop/Jobs/Resource"}, "Properties": {"QueueName": "` + w.somebodysQueue() + `"}}}}`
	for _, c := range []struct{ direct, run, state string }{
		{"0", `"link":"https://`, "--direct to read the state"},
		{"1", `"over":true`, "AWS::SQS::Queue"},
	} {
		u, stack := userOf(t, w.prefix).with("SLIPWAY_DIRECT="+c.direct, "SLIPWAY_STATE_BUCKET="+w.descriptor.StateBucket), "Shop"+randomHex(3)
		get, app := u.console(t), written(t, stack, first).Dir
		u.must(t, "deploy", "--all", "--yes", "--app", app)
		get("runs") // what comes later must not be hidden by what is remembered
		if _, err := u.changes(t, runlog.ResultFailed, "deploy", "--all", "--app", written(t, stack, second).Dir); err != nil {
			t.Fatal(err)
		}
		var report diagnosis.Report
		if err := json.Unmarshal(u.must(t, "diagnose", "--json"), &report); err != nil || len(report.Causes) != 1 || report.Causes[0].Kind != "name-taken" {
			t.Fatalf("%+v, %v", report, err)
		}
		run := "runs/" + report.RunID
		for path, parts := range map[string][]string{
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
