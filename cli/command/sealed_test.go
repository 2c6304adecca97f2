package command

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

// asProcess runs a command line in a process of its own, and returns all that it has printed.
func asProcess(t *testing.T, dir string, env []string, args ...string) string {
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), exe, args...)
	cmd.Dir, cmd.Env = dir, append([]string{clitest.ProcessVariable + "=1", "HOME=" + dir, "PATH=" + os.Getenv("PATH"), "AWS_EC2_METADATA_DISABLED=true"}, env...)
	out, _ := cmd.CombinedOutput() // The callers check the output.
	return string(out)
}

// countedAWS returns the environment of a process whose requests to AWS are counted and refused.
func countedAWS(t *testing.T) (env []string, requests *atomic.Int64) {
	requests = new(atomic.Int64)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.WriteHeader(http.StatusForbidden)
	}))
	t.Cleanup(server.Close)
	return []string{"AWS_ENDPOINT_URL=" + server.URL, "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_REGION=us-east-1"}, requests
}

// zonesApp is an app that requests an Availability Zone lookup unless its context already has the result.
const zonesApp = `case $CDK_CONTEXT_JSON in *availability-zones*) missing= ;; *) missing='{"key": "availability-zones:account=444455556666:region=us-west-1",
  "provider": "availability-zones", "props": {"account": "444455556666", "region": "us-west-1"}}' ;; esac
mkdir -p "$CDK_OUTDIR"
echo '{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}' >"$CDK_OUTDIR/web.json"
echo '{"version": "48.0.0", "missing": ['"$missing"'],
  "artifacts": {"web": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "web.json"}}}}' >"$CDK_OUTDIR/manifest.json"
`

func projectWith(t *testing.T, files map[string]string) string {
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestNoCommandCallsAWSOrSavesInventedValuesWithLocal(t *testing.T) {
	t.Parallel()
	env, requests := countedAWS(t)
	dir := projectWith(t, map[string]string{
		"cdk.json": `{"app": "sh app.sh"}`, "app.sh": zonesApp, "policy.json": `{"version": 1, "rules": []}`,
		"flow.json": `{"environments": {"prod": {}}, "steps": [{"type": "com.slipway.steps.deploy", "environment": "prod"}]}`,
	})
	if out := asProcess(t, dir, env, "deploy", "--yes", "--local"); !strings.Contains(out, "SUCCEEDED") {
		t.Fatalf("the deploy did not succeed:\n%s", out)
	}
	arguments := map[string]string{"FLOW": "flow.json", "FILE": "policy.json", "COMMAND": "deploy", "SHELL": "bash"}
	// These commands either run indefinitely or build a control plane. They open the sandbox in the same way as the other commands.
	endless := []string{"console", "watch", "bootstrap"}
	lines := [][]string{{"bootstrap", "--bucket-only"}, {"bootstrap", "--assets"}, {"doctor", "--print-caller-policy"}, {"state", "mv", "web", "Old", "New"}}
	visitCommands(newRoot(commandTree(func(string) string { return "" })), func(cmd *cobra.Command) {
		words := strings.Fields(strings.TrimPrefix(cmd.CommandPath(), "slipway "))
		for _, argument := range strings.Fields(cmd.Use)[1:] {
			if value, known := arguments[argument]; known {
				words = append(words, value)
			} else if !strings.HasPrefix(argument, "[") {
				words = append(words, "web")
			}
		}
		if !slices.Contains(endless, words[0]) {
			lines = append(lines, words)
		}
	})
	for _, words := range sample.Few(t, lines) {
		out := asProcess(t, dir, append(env, "SLIPWAY_LOCAL=1"), words...)
		if requests.Swap(0) > 0 {
			t.Errorf("%q has called AWS:\n%s", words, out)
		}
	}
	if saved, err := os.ReadFile(filepath.Join(dir, "cdk.context.json")); err == nil {
		t.Errorf("the sandbox has saved the context %s", saved)
	}
	out := asProcess(t, dir, env, "doctor")
	if requests.Load() == 0 {
		t.Errorf("the test can't see requests to AWS:\n%s", out)
	}
}

func TestFlagsAndVariablesOverrideTheProjectsMode(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		mode, variable, flag string
		local                bool
	}{
		{"local", "", "", true},
		{"Local", "SLIPWAY_DIRECT=0", "", true},
		{"local", "SLIPWAY_DIRECT=1", "", false},
		{"local", "", "--direct", false},
		{"local", "", "--local=false", false},
		{"local", "", "--plane=other", false},
		{"direct", "", "", false},
		{"direct", "SLIPWAY_LOCAL=1", "", true},
		{"control-plane", "", "--local", true},
	} {
		env, requests := countedAWS(t)
		settings, _ := json.Marshal(map[string]any{"context": map[string]any{"slipway": map[string]any{"mode": c.mode}}})
		dir := projectWith(t, map[string]string{"cdk.json": string(settings)})
		out := asProcess(t, dir, append(env, strings.Fields(c.variable)...), strings.Fields("state list "+c.flag)...)
		if local := requests.Load() == 0; local != c.local || local && strings.Contains(out, "Error") {
			t.Errorf("%+v has sent %d requests to AWS:\n%s", c, requests.Load(), out)
		}
	}
	dir := projectWith(t, map[string]string{"cdk.json": `{"context": {"slipway": {"mode": "sandbox"}}}`})
	env, _ := countedAWS(t)
	if out := asProcess(t, dir, env, "state", "list"); !strings.Contains(out, "is not a valid mode") {
		t.Errorf("an unknown mode is accepted:\n%s", out)
	}
}
