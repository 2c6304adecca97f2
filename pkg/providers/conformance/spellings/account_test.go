package spellings

import (
	"context"
	"encoding/json"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

const (
	// subject is the logical ID of a case's resource. The create of failing fails.
	subject = "Subject"
	failing = "Failing"
)

// account is the engine on a sandbox. It serves the values of dynamic references, and records what the provider of the subject gets.
type account struct {
	run.Facts
	t     *testing.T
	plane *local.Plane

	mu             sync.Mutex
	values         map[string]string
	calls          []call
	secretsFetched int
}

// call is a request to a provider.
type call struct {
	verb                 string
	properties, previous object
}

// openAccount opens the sandbox in a folder. The seed decides the IDs that it generates. The caller closes it.
func openAccount(t *testing.T, dir string, seed uint64) *account {
	t.Helper()
	a := &account{t: t, values: map[string]string{}}
	record := func(p provider.Provider) provider.Provider { return recorder{p, a} }
	p, err := local.Open(t.Context(), local.Options{Dir: dir, Seed: seed, WrapProvider: record})
	if err != nil {
		t.Fatal(err)
	}

	a.plane = p
	a.Facts = p.Engine.Facts
	p.Engine.Facts = a
	p.Engine.Secrets = a
	p.Engine.NewInstance = func() string { return "11111111-2222-4333-8444-555555555555" }
	return a
}

// openCopy opens a copy of a closed sandbox. All copies have the same IDs, and generate the same ones.
func openCopy(t *testing.T, from string) *account {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
	return openAccount(t, dir, 2)
}

func (a *account) close() {
	if err := a.plane.Close(); err != nil {
		a.t.Error(err)
	}
}

func (a *account) value(name string) (string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if value, exists := a.values[name]; exists {
		return value, nil
	}
	return "", secret.ErrNotFound
}

// SSMParameter implements run.Facts.
func (a *account) SSMParameter(_ context.Context, _, _, name string) (string, error) {
	return a.value(name)
}

// Parameter implements secret.Source.
func (a *account) Parameter(_ context.Context, _ secret.Where, name, _ string) (secret.Parameter, error) {
	value, err := a.value(name)
	return secret.Parameter{Value: value}, err
}

// SecretString implements secret.Source.
func (a *account) SecretString(_ context.Context, _ secret.Where, id, _, _ string) (string, error) {
	a.mu.Lock()
	a.secretsFetched++
	a.mu.Unlock()
	return a.value(id)
}

// outcome is what one run has done.
type outcome struct {
	runlog.Header
	calls          []call
	secretsFetched int
}

// run submits a command for one stack, and waits for its end.
func (a *account) run(stack string, template object, sub run.Submission) outcome {
	a.t.Helper()
	body, err := json.Marshal(template)
	if err != nil {
		a.t.Fatal(err)
	}
	app, err := assembly.Read(testfiles.Dir(a.t, map[string]string{
		"template.json":       string(body),
		assembly.ManifestFile: testfiles.Manifest(testfiles.Stack{ID: stack, Template: "template.json"}),
	}))
	if err != nil {
		a.t.Fatal(err)
	}

	sub.Caller = "test@host"
	id, err := a.plane.Submit(a.t.Context(), app, app.Stacks, sub)
	if err != nil {
		a.t.Fatal(err)
	}
	h, err := a.plane.Wait(a.t.Context(), id)
	if err != nil {
		a.t.Fatal(err)
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	done := outcome{Header: h, calls: a.calls, secretsFetched: a.secretsFetched}
	a.calls = nil
	a.secretsFetched = 0
	return done
}

// errorsOf returns the messages with which a run and the runs of its stacks have failed.
func (a *account) errorsOf(h runlog.Header) string {
	a.t.Helper()
	runs, err := a.plane.Log().ListRuns(a.t.Context(), runlog.Filter{Root: h.RunID})
	if err != nil {
		a.t.Fatal(err)
	}

	var messages []string
	for _, r := range runs {
		if err := r.Diagnostics.Err(); err != nil {
			messages = append(messages, err.Error())
		}
		events, err := a.plane.Log().Events(a.t.Context(), r.RunID, "")
		if err != nil {
			a.t.Fatal(err)
		}
		for _, e := range events {
			if e.Error != nil && e.LogicalID != failing {
				messages = append(messages, e.LogicalID+": "+e.Error.Message)
			}
		}
	}
	return strings.Join(messages, "; ")
}

// recorder notes the requests for the subject.
type recorder struct {
	provider.Provider
	to *account
}

func (r recorder) note(verb string, req provider.Request) {
	r.to.mu.Lock()
	defer r.to.mu.Unlock()
	if req.LogicalID == subject {
		r.to.calls = append(r.to.calls, call{verb: verb, properties: req.Properties, previous: req.Previous})
	}
}

func (r recorder) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.LogicalID == failing {
		return provider.Progress{}, &provider.Error{Kind: provider.KindUnsupported, Message: "refused by the test"}
	}
	r.note("create", req)
	return r.Provider.Create(ctx, req)
}

func (r recorder) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	r.note("update", req)
	return r.Provider.Update(ctx, req)
}

func (r recorder) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	r.note("delete", req)
	return r.Provider.Delete(ctx, req)
}

func (r recorder) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	r.note("read", req)
	return r.Provider.Read(ctx, req)
}
