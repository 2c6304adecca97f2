package local

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// object is a JSON object of a template that a test writes itself.
type object = map[string]any

// must returns the result of a call, and fails the test on an error.
func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func ref(id string) object            { return object{"Ref": id} }
func att(id, attribute string) object { return object{"Fn::GetAtt": []any{id, attribute}} }
func resource(typ string, properties object) object {
	return object{"Type": typ, "Properties": properties}
}

// with adds a key to a resource, such as DependsOn, DeletionPolicy, Condition.
func with(r object, key string, value any) object {
	r[key] = value
	return r
}

// writeApp writes and loads a cloud assembly with the given templates, keyed by stack name. dependsOn lists the dependencies of each
// stack.
func writeApp(t *testing.T, templates map[string]object, dependsOn map[string][]string) *assembly.Assembly {
	t.Helper()
	dir := t.TempDir()
	var stacks []testfiles.Stack
	for _, name := range slices.Sorted(maps.Keys(templates)) {
		write(t, filepath.Join(dir, name+".template.json"), templates[name])
		stacks = append(stacks, testfiles.Stack{ID: name, Template: name + ".template.json", DependsOn: dependsOn[name]})
	}
	testfiles.Write(t, dir, assembly.ManifestFile, testfiles.Manifest(stacks...))
	return readAssembly(t, dir)
}

func write(t *testing.T, file string, v any) {
	t.Helper()
	data := must(json.Marshal(v))(t)
	if err := os.WriteFile(file, data, 0o644); err != nil {
		t.Fatal(err)
	}
}

// intercept is a function that wraps each call from the engine to a resource provider. "step" is "create", "update", "delete", "poll" or
// "read". Calling "call" performs the real provider call.
type intercept func(step string, req provider.Request, call func() (provider.Progress, error)) (provider.Progress, error)

// through converts f to a function for Options.WrapProvider, so that every call to a resource provider passes through f.
func through(f intercept) func(provider.Provider) provider.Provider {
	return func(p provider.Provider) provider.Provider { return &intercepted{p, f} }
}

type intercepted struct {
	provider.Provider
	f intercept
}

func (i *intercepted) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return i.f("create", req, func() (provider.Progress, error) { return i.Provider.Create(ctx, req) })
}

func (i *intercepted) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return i.f("update", req, func() (provider.Progress, error) { return i.Provider.Update(ctx, req) })
}

func (i *intercepted) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return i.f("delete", req, func() (provider.Progress, error) { return i.Provider.Delete(ctx, req) })
}

func (i *intercepted) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	return i.f("poll", req, func() (provider.Progress, error) { return i.Provider.Poll(ctx, req, h) })
}

// tracer records every side effect of a run as a named step. Provider calls have names such as "before create Queue" and "after create
// Queue". The engine's writes have names such as "put state.json" and "header stack OPEN".
type tracer struct {
	mu   sync.Mutex
	seen map[string]int
	list []string
	// hit, if set, is called at every step, with the number of times that the step has occurred.
	hit func(step string, nth int)
}

func (t *tracer) at(step string) {
	t.mu.Lock()
	if t.seen == nil {
		t.seen = map[string]int{}
	}
	t.seen[step]++
	nth := t.seen[step]
	t.list = append(t.list, step)
	t.mu.Unlock()
	if t.hit != nil {
		t.hit(step, nth)
	}
}

// steps returns the steps so far, each once, in the order in which they were first seen.
func (t *tracer) steps() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	known := map[string]bool{}
	var out []string
	for _, s := range t.list {
		if !known[s] {
			known[s] = true
			out = append(out, s)
		}
	}
	return out
}

func (t *tracer) provider(step string, req provider.Request, call func() (provider.Progress, error)) (provider.Progress, error) {
	t.at("before " + step + " " + req.LogicalID)
	progress, err := call()
	if err == nil {
		t.at("after " + step + " " + req.LogicalID)
	}
	return progress, err
}

// failing returns a provider decorator that makes one step of one resource, such as "create Queue", always fail. If step is empty, nothing
// fails.
func failing(step string) func(provider.Provider) provider.Provider {
	return through(func(s string, req provider.Request, call func() (provider.Progress, error)) (provider.Progress, error) {
		if s+" "+req.LogicalID == step {
			return provider.Progress{}, &provider.Error{Kind: provider.KindInvalid, Code: "InvalidRequest", Message: "refused by the test: this is not supported"}
		}
		return call()
	})
}

// trace opens a local engine that reports each provider call and each of its own writes to tr. If opts.WrapProvider is already set, the
// tracing is added around that wrapper.
func trace(ctx context.Context, opts Options, tr *tracer) (*Plane, error) {
	inner := opts.WrapProvider
	outer := through(tr.provider)
	opts.WrapProvider = func(p provider.Provider) provider.Provider {
		if inner != nil {
			p = inner(p)
		}
		return outer(p)
	}
	p, err := Open(ctx, opts)
	if err != nil {
		return nil, err
	}
	objects := &tracedObjects{p.engine.Objects, tr}
	p.engine.Objects, p.engine.States.Objects = objects, objects
	p.engine.Log = &tracedLog{Store: p.engine.Log, tr: tr}
	return p, nil
}

type tracedObjects struct {
	objectstore.Store
	tr *tracer
}

func objectLabel(key string) string {
	if strings.Contains(key, "/decisions/") {
		return "decision"
	}
	if strings.HasPrefix(key, audit.Prefix) {
		return "audit record"
	}
	if strings.Contains(key, "/waves/") {
		return "wave"
	}
	if path.Ext(key) == ".jsonl" {
		return "story of a run" // Use a fixed label for a run's event log, because its file name contains the run ID.
	}
	return path.Base(key)
}

func (s *tracedObjects) Put(ctx context.Context, key string, body []byte, c objectstore.Condition) (string, error) {
	etag, err := s.Store.Put(ctx, key, body, c)
	if err == nil {
		s.tr.at("put " + objectLabel(key))
	}
	return etag, err
}

func (s *tracedObjects) Delete(ctx context.Context, key string, c objectstore.Condition) error {
	err := s.Store.Delete(ctx, key, c)
	if err == nil {
		s.tr.at("remove " + objectLabel(key))
	}
	return err
}

type tracedLog struct {
	runlog.Store
	tr *tracer

	mu sync.Mutex
	// ended lists the operations that have ended since the last write of an open stack run's header.
	ended []string
}

// decisionAfter begins the name of a step that stores a decision in the header of a stack's run. The number of decisions depends on the
// order in which operations end, so a decision is named after the operations that have ended before it. Every run reaches such a step.
const decisionAfter = "decision after "

// takeEnded returns and clears s.ended.
func (s *tracedLog) takeEnded() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	ended := s.ended
	s.ended = nil
	return ended
}

func (s *tracedLog) CreateRun(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	out, err := s.Store.CreateRun(ctx, h)
	if err == nil {
		s.tr.at("header " + string(h.Kind) + " NEW")
	}
	return out, err
}

func (s *tracedLog) UpdateHeader(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	out, err := s.Store.UpdateHeader(ctx, h)
	if err != nil {
		return out, err
	}
	label := fmt.Sprintf("header %s %s", h.Kind, h.Status)
	if h.Kind == runlog.KindStack && h.Status == runlog.StatusOpen {
		for _, id := range s.takeEnded() {
			s.tr.at(decisionAfter + id)
		}
		switch {
		case h.Result != "":
			label += " with its result"
		case h.Decision > 0:
			label += " with a decision"
		}
	}
	s.tr.at(label)
	return out, nil
}

func (s *tracedLog) PutOp(ctx context.Context, runID string, in runlog.Status, op runlog.Op) (runlog.Op, error) {
	out, err := s.Store.PutOp(ctx, runID, in, op)
	if err == nil && op.Status.Ended() {
		s.mu.Lock()
		s.ended = append(s.ended, op.OpID)
		s.mu.Unlock()
	}
	if err == nil {
		s.tr.at("op " + op.OpID + " " + string(op.Status))
	}
	return out, err
}

func (s *tracedLog) PutOps(ctx context.Context, runID string, in runlog.Status, ops []runlog.Op) ([]runlog.Op, error) {
	return runlog.PutEach(ctx, s, runID, in, ops)
}

func (s *tracedLog) PutOpWithEvent(ctx context.Context, runID string, in runlog.Status, op runlog.Op, _ runlog.Event) (runlog.Op, bool, error) {
	stored, err := s.PutOp(ctx, runID, in, op)
	return stored, false, err
}

func (s *tracedLog) Append(ctx context.Context, events ...runlog.Event) error {
	err := s.Store.Append(ctx, events...)
	if err == nil && len(events) > 0 {
		kind := "stack"
		if events[0].RunID == events[0].Root {
			kind = "deployment"
		}
		s.tr.at("event " + kind + " " + string(events[0].Type))
	}
	return err
}
