//go:build emulators

package awssuite

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/internal/testsupport/awsemulated"
)

type object = map[string]any

// world is an emulator, and a project directory in which commands run.
type world struct {
	*awsemulated.Running
	t   *testing.T
	dir string
	// env is added to the environment of each command, and flags to its arguments.
	env, flags []string
}

func newWorld(t *testing.T) *world {
	t.Helper()
	if awsemulated.Program() == "" {
		t.Skip("make test-aws-emulator AWS_EMULATOR=FILE runs this test")
	}
	t.Parallel()

	emulator, err := awsemulated.Start(t.Context())
	must(t, err)
	t.Cleanup(emulator.Stop)
	return &world{Running: emulator, t: t, dir: t.TempDir(), flags: []string{"--aws-emulator=" + emulator.URL()}}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// built returns the path of something that the script has built.
func built(name string) string { return filepath.Join(os.Getenv("SLIPWAY_TEST_BUILT"), name) }

// result is what a command has printed, and its exit code.
type result struct {
	stdout, stderr string
	code           int
}

func (r result) String() string { return r.stdout + r.stderr }

func (w *world) try(args ...string) result {
	w.t.Helper()
	cmd := exec.CommandContext(w.t.Context(), built("slipway"), append(args, w.flags...)...)
	cmd.Dir = w.dir
	cmd.Env = append([]string{"HOME=" + w.Home, "PATH=" + os.Getenv("PATH"), "AWS_EC2_METADATA_DISABLED=true"}, w.env...)

	var stdout, stderr strings.Builder
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	err := cmd.Run()
	if cmd.ProcessState == nil {
		w.t.Fatal(err)
	}
	return result{stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()}
}

func (w *world) run(args ...string) result {
	w.t.Helper()
	r := w.try(args...)
	if r.code != 0 {
		w.t.Fatalf("slipway %s exits with %d:\n%s", strings.Join(args, " "), r.code, r)
	}
	return r
}

func (w *world) says(r result, want string) {
	w.t.Helper()
	if !strings.Contains(r.String(), want) {
		w.t.Errorf("the output lacks %q:\n%s", want, r)
	}
}

// write makes the project's app one stack with the given resources.
func (w *world) write(resources object) {
	w.t.Helper()
	stack := object{"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region", "properties": object{"templateFile": "App.json"}}
	must(w.t, os.MkdirAll(filepath.Join(w.dir, "out"), 0o750))

	for name, content := range map[string]object{
		"cdk.json":          {"app": "out"},
		"out/manifest.json": {"version": "36.0.0", "artifacts": object{"App": stack}},
		"out/App.json":      {"Resources": resources},
	} {
		text, err := json.Marshal(content)
		must(w.t, err)
		must(w.t, os.WriteFile(filepath.Join(w.dir, name), text, 0o600))
	}
}

// front is a proxy without TLS. It keeps the Host header, because the emulator checks signatures.
type front struct {
	url string
	// rejects names an operation to which the proxy itself responds with an error. It may point to nil.
	rejects atomic.Pointer[string]
}

// behindFront sends the world's commands through a front.
func (w *world) behindFront() *front {
	w.t.Helper()
	transport, err := w.Transport()
	must(w.t, err)

	f := &front{}
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: w.Host})
	proxy.Transport = transport
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))

		switch _, operation := faultproxy.Name(r, body); {
		case operation == "DescribeType": // The emulator knows few types, and Slipway believes a registry that lacks one.
			http.Error(out, "<ErrorResponse><Error><Code>NotEmulated</Code></Error></ErrorResponse>", http.StatusBadRequest)
		case f.rejects.Load() != nil && *f.rejects.Load() == operation:
			http.Error(out, `{"__type": "InvalidRequestException", "Message": "the patched model is not supported"}`, http.StatusBadRequest)
		default:
			proxy.ServeHTTP(out, r)
		}
	}))
	w.t.Cleanup(server.Close)
	w.t.Cleanup(server.CloseClientConnections)

	f.url = server.URL
	w.flags = nil
	w.env = []string{"AWS_ENDPOINT_URL=" + f.url, "AWS_REGION=" + w.Config.Region, "AWS_SHARED_CREDENTIALS_FILE=" + w.Variables()["AWS_SHARED_CREDENTIALS_FILE"]}
	return f
}

func logGroup(days int) object {
	return object{"Type": "AWS::Logs::LogGroup", "Properties": object{"LogGroupName": "app", "RetentionInDays": days}}
}

// failsAfter returns a resource that AWS rejects, and that is created after another one.
func failsAfter(id string) object {
	return object{"Type": "AWS::SSM::Parameter", "DependsOn": id, "Properties": object{"Type": "String", "Value": "x", "AllowedPattern": "^y$"}}
}
