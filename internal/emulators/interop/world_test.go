//go:build emulators

package interop

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"golang.org/x/tools/txtar"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn/cfnclient"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	bucket "github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

const (
	region = "us-east-1"
	// marker is the prefix of every secret in these tests.
	marker = "marker-"
)

type object = map[string]any

// world is a test fixture: an emulated account with a state bucket, and a directory with an app.
type world struct {
	*testing.T
	account, dir string
	cfg          aws.Config
	states       *state.Store
	cfn          cfnclient.Client
	env          []string
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (w *world) ok(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func newWorld(t *testing.T) *world {
	emulated.Require(t, emulated.MiniStack, "it has no accounts by access key, and no imports into CloudFormation")
	w := &world{T: t, account: emulated.NewAccount(), dir: t.TempDir(), cfg: emulators.Config(t)}
	w.cfg.Credentials = credentials.NewStaticCredentialsProvider(w.account, "test", "")
	w.cfn = cfnclient.Client{API: cloudformation.NewFromConfig(w.cfg), S3: bucket.NewClient(w.cfg, region), Account: w.account}
	w.states = &state.Store{Objects: &bucket.Store{Client: w.cfn.S3, Bucket: "cdkd-state-" + w.account, Owner: w.account}}
	w.env = append(emulated.Environment(w.dir, *w.cfg.BaseEndpoint, w.account), "PATH="+os.Getenv("PATH"), "NO_COLOR=1",
		"NODE_COMPILE_CACHE="+filepath.Join(filepath.Dir(os.Getenv("SLIPWAY_TEST_PROGRAM")), "node"))
	w.ok(os.WriteFile(filepath.Join(w.dir, "cdk.json"), []byte(`{"app": "app"}`), 0o600))
	w.run(0, w.command(os.Getenv("SLIPWAY_TEST_PROGRAM"), "bootstrap", "--bucket-only", "--yes"))
	w.parameter("/plain", "plain")
	must(ssm.NewFromConfig(w.cfg).PutParameter(t.Context(), &ssm.PutParameterInput{Name: new("/secure"), Value: new(marker + "secure"), Type: "SecureString"}))
	must(secretsmanager.NewFromConfig(w.cfg).CreateSecret(t.Context(), &secretsmanager.CreateSecretInput{Name: new("word"), SecretString: new(marker + "secret")}))
	return w
}

func (w *world) parameter(name, value string) {
	must(ssm.NewFromConfig(w.cfg).PutParameter(w.Context(), &ssm.PutParameterInput{Name: &name, Value: &value, Type: "String", Overwrite: new(true)}))
}

// write writes a version of an app into the folder. It adds the given extra resources to the stack "App", along with an SSM parameter that
// tests can change to cause drift.
func (w *world) write(app string, update, replace int, more object) {
	fill := strings.NewReplacer("@U", strconv.Itoa(update), "@R", strconv.Itoa(replace), "@BUCKET", "assets-"+w.account)
	w.ok(os.MkdirAll(w.file(""), 0o700))
	var stacks []testfiles.Stack
	var before []string
	for _, f := range must(txtar.ParseFile("testdata/apps.txtar")).Files {
		name, of := strings.CutPrefix(f.Name, app+"/")
		if !of {
			continue
		}
		var doc object
		w.ok(json.Unmarshal([]byte(fill.Replace(string(f.Data))), &doc))
		stack, resources := strings.TrimSuffix(name, ".json"), doc["Resources"].(object)
		if stack == "App" {
			resources["Knob"] = object{"Type": "AWS::SSM::Parameter", "Properties": object{"Name": "/knob", "Type": "String", "Value": "low"}}
			maps.Copy(resources, more)
		}
		if subject, ok := resources["Subject"].(object); ok {
			subject["Metadata"] = object{"aws:cdk:path": "App/Subject/Resource"}
		}
		w.ok(os.WriteFile(w.file(name), must(json.Marshal(doc)), 0o600))
		if stack != "kid" {
			stacks = append(stacks, testfiles.Stack{ID: stack, Template: name, Account: w.account, Region: region, DependsOn: before})
			before = []string{stack}
		}
	}
	slices.SortFunc(stacks, func(a, b testfiles.Stack) int { return strings.Compare(a.ID, b.ID) })
	w.ok(os.WriteFile(w.file("manifest.json"), []byte(testfiles.Manifest(stacks...)), 0o600))
}

func (w *world) file(name string) string { return filepath.Join(w.dir, "app", name) }

func (w *world) command(program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(w.Context(), program, args...)
	cmd.Dir, cmd.Env = w.dir, slices.Clone(w.env)
	return cmd
}

func (w *world) slipway(line string) *exec.Cmd {
	return w.command(os.Getenv("SLIPWAY_TEST_PROGRAM"), strings.Fields(line+" --direct")...)
}

// run runs a command, and checks its exit code and that its output contains no secret.
func (w *world) run(code int, cmd *exec.Cmd) (stdout, stderr string) {
	w.Helper()
	var out, errs strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &errs
	err := cmd.Run()
	if cmd.ProcessState.ExitCode() != code || strings.Contains(out.String()+errs.String(), marker) {
		w.Fatalf("%s: %v, want exit code %d and no secret\n%s%s", cmd, err, code, &out, &errs)
	}
	return out.String(), errs.String()
}

// mustRun runs Slipway commands, each of which must succeed.
func (w *world) mustRun(lines ...string) {
	w.Helper()
	for _, line := range lines {
		w.run(0, w.slipway(line))
	}
}

func (w *world) wantFailure(line, why string) {
	w.Helper()
	if _, said := w.run(1, w.slipway(line)); !strings.Contains(strings.Join(strings.Fields(said), " "), why) {
		w.Errorf("%s does not say %q:\n%s", line, why, said)
	}
}

// loadState returns a stack's state, or an empty one if it has none.
func (w *world) loadState(stack string) *state.Record {
	rec, _, err := w.states.Load(w.Context(), stack, region)
	if state.IsNotFound(err) {
		return &state.Record{}
	}
	return must(rec, err)
}

// checkNoSecretsStored checks that no object in the state bucket contains the marker that all secrets start with.
func (w *world) checkNoSecretsStored() {
	w.Helper()
	for _, file := range must(w.states.Objects.List(w.Context(), "", objectstore.Bounds{})) {
		if bytes.Contains(must(w.states.Objects.Get(w.Context(), file.Key)).Body, []byte(marker)) {
			w.Errorf("%s has a secret", file.Key)
		}
	}
}

// interrupted runs a command behind a proxy that forwards one request at a time. Before each response, the "kill" callback decides whether
// to kill the process. The callback receives the request's method and path, or its CloudFormation action. A process that is not killed
// must succeed.
func (w *world) interrupted(line string, kill func(request string) bool) (killed bool) {
	w.Helper()
	cmd, proxy := w.slipway(line), httputil.NewSingleHostReverseProxy(must(url.Parse(*w.cfg.BaseEndpoint)))
	var turn sync.Mutex
	front := httptest.NewServer(http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		turn.Lock()
		defer turn.Unlock()
		body, err := io.ReadAll(r.Body)
		if killed || err != nil {
			return
		}
		request, answer := r.Method+" "+r.URL.Path, httptest.NewRecorder()
		if strings.Contains(r.Header.Get("Authorization"), "/cloudformation/") {
			request = must(url.ParseQuery(string(body))).Get("Action")
		}
		if bytes.Contains(body, []byte(marker)) && request != "CreateChangeSet" {
			w.Errorf("%s has a secret", request)
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		proxy.ServeHTTP(answer, r)
		if kill(request) {
			killed = cmd.Process.Kill() == nil
			return
		}
		maps.Copy(to.Header(), answer.Header())
		to.WriteHeader(answer.Code)
		_, _ = answer.Body.WriteTo(to)
	}))
	var said strings.Builder
	cmd.Env, cmd.Stdout, cmd.Stderr = append(cmd.Env, "AWS_ENDPOINT_URL="+front.URL), &said, &said
	turn.Lock()
	err := cmd.Start()
	turn.Unlock()
	err = errors.Join(err, cmd.Wait())
	front.Close()
	if err != nil && !killed || strings.Contains(said.String(), marker) {
		w.Fatalf("%s: %v\n%s", line, err, &said)
	}
	return killed
}

// writes reports whether a request changes a CloudFormation stack or one of three S3 objects. These are state.json (a stack's state),
// sidecar.json (additional data about the stack) and task.json (the progress of the command).
func writes(request string) bool {
	method, path, _ := strings.Cut(request, " ")
	return slices.Contains([]string{"CreateChangeSet", "ExecuteChangeSet", "DeleteStack"}, request) ||
		(method == "PUT" || method == "DELETE") && slices.Contains([]string{"state.json", "sidecar.json", "task.json"}, filepath.Base(path))
}
