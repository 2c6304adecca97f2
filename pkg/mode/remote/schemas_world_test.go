package remote_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/providers/coverage"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

type object = map[string]any

// hidden is what a test removes from the embedded schema and the SDK provider of a type. Paths have slashes.
type hidden struct {
	typeName string
	// base has the properties of a resource that uses nothing hidden.
	base object
	// The property has the JSON type kind, and may have the values a and b.
	property, kind string
	a, b           any
	createOnly     bool
	attribute      string
	// value is hidden from the enumeration at the path enum.
	enum, value string
}

// inOwnProcess runs the test in another process, and reports whether this is that process. The embedded schemas are global, so a test that
// hides a part of them must be alone.
func inOwnProcess(t *testing.T) bool {
	t.Helper()
	const variable = "SLIPWAY_TEST_OWN_PROCESS"
	if os.Getenv(variable) == t.Name() {
		return true
	}
	t.Parallel()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), variable+"="+t.Name())
	if out, err := child.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Errorf("%v\n%s", err, out)
	}
	return false
}

// hide changes the embedded schema and the SDK provider's list of properties.
func (h hidden) hide(t *testing.T) {
	t.Helper()
	embedded, _ := schema.Lookup(h.typeName)
	path := strings.Split(h.property, "/")
	if embedded.At(path) == nil || embedded.Attributes[h.attribute] == nil {
		t.Fatalf("%s lacks %s or %s", h.typeName, h.property, h.attribute)
	}
	owner := &embedded.Definition
	if len(path) > 1 {
		owner = embedded.Definitions[embedded.At(path[:len(path)-1]).Ref]
	}
	delete(owner.Properties, path[len(path)-1])
	delete(embedded.Attributes, h.attribute)
	delete(embedded.Replacements, h.property)
	without := func(list []string, item string) []string {
		return slices.DeleteFunc(list, func(other string) bool { return other == item })
	}
	embedded.CreateOnly = without(embedded.CreateOnly, h.property)
	embedded.ReadOnly = without(embedded.ReadOnly, h.attribute)
	coverage.Load()[h.typeName] = without(coverage.Load()[h.typeName], h.property)
	if h.enum == "" {
		return
	}
	p := embedded.At(strings.Split(h.enum, "/"))
	if !slices.Contains(p.Enum, h.value) {
		t.Fatalf("%s of %s allows only %v", h.enum, h.typeName, p.Enum)
	}
	p.Enum = without(p.Enum, h.value)
}

// registered returns a schema of the registry that has what is hidden. It lacks everything else, as if it were older.
func (h hidden) registered() object {
	s := object{
		"typeName": h.typeName, "primaryIdentifier": []any{"/properties/" + h.attribute}, "readOnlyProperties": []any{"/properties/" + h.attribute},
		"properties": object{h.attribute: object{"type": "string"}},
	}
	describe := func(path string, leaf object) {
		s = with(s, "properties/"+strings.ReplaceAll(path, "/", "/properties/"), leaf)
		if parent, _, nested := strings.Cut(path, "/"); nested {
			s = with(s, "properties/"+parent+"/type", "object")
		}
	}
	describe(h.property, object{"type": h.kind})
	if h.enum != "" {
		describe(h.enum, object{"type": "string", "enum": []any{h.value}})
	}
	if h.createOnly {
		s["createOnlyProperties"] = []any{"/properties/" + h.property}
	}
	return s
}

// with returns a copy of an object that has a value at a path.
func with(o object, path string, value any) object {
	key, rest, nested := strings.Cut(path, "/")
	if nested {
		inner, _ := o[key].(object)
		value = with(inner, rest, value)
	}
	return collections.Merge(o, object{key: value})
}

func at(o object, path string) any {
	value, _ := jsonvalue.Field(o, strings.Split(path, "/")...)
	return value
}

// using returns properties with the hidden value, and with a value for the hidden property.
func (h hidden) using(value any) object {
	properties := with(h.base, h.property, value)
	if h.enum != "" {
		properties = with(properties, h.enum, h.value)
	}
	return properties
}

// olderProvider is an SDK provider that neither sends nor reads what is hidden. It also fails to create a resource named Boom.
type olderProvider struct {
	provider.Provider
	hidden
}

func (p olderProvider) send(req provider.Request, call func() (provider.Progress, error)) (provider.Progress, error) {
	usesValue := p.enum != "" && at(req.Properties, p.enum) == p.value
	if req.LogicalID == "Boom" || usesValue || at(req.Properties, p.property) != nil || at(req.Previous, p.property) != nil {
		return provider.Progress{}, &provider.Error{Kind: provider.KindInvalid, Code: "Refused", NoEffect: true, Message: "the SDK provider refuses it"}
	}
	return p.result(call())
}

func (p olderProvider) result(progress provider.Progress, err error) (provider.Progress, error) {
	if progress.Done {
		progress.Observed, progress.Attributes = p.known(progress.Observed), collections.Omit(progress.Attributes, p.attribute)
	}
	return progress, err
}

func (p olderProvider) known(properties object) object {
	key, field, nested := strings.Cut(p.property, "/")
	if inner, set := properties[key].(object); nested && set {
		return with(properties, key, collections.Omit(inner, field))
	}
	return collections.Omit(properties, key)
}

func (p olderProvider) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.send(req, func() (provider.Progress, error) { return p.Provider.Create(ctx, req) })
}

func (p olderProvider) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.send(req, func() (provider.Progress, error) { return p.Provider.Update(ctx, req) })
}

func (p olderProvider) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	return p.result(p.Provider.Poll(ctx, req, h))
}

func (p olderProvider) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	found, err := p.Provider.Read(ctx, req)
	found.Properties, found.Attributes = p.known(found.Properties), collections.Omit(found.Attributes, p.attribute)
	return found, err
}

// typeRegistry stands in for the registries of all regions. Only the default region has the newer schemas.
type typeRegistry struct {
	sandbox *sandbox.Sandbox

	mu       sync.Mutex
	requests int
	refusal  error
}

func (r *typeRegistry) TypeSchema(_ context.Context, _, region, typeName string) ([]byte, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests++
	switch {
	case r.refusal != nil:
		return nil, r.refusal
	case region != sandbox.DefaultRegion:
		return []byte(`{"properties": {"Id": {}}, "primaryIdentifier": ["/properties/Id"]}`), nil
	}
	return r.sandbox.TypeSchema(typeName), nil
}

func (r *typeRegistry) refuse(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.refusal = err
}

func (r *typeRegistry) count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.requests
}

// agedWorld deploys an app with the resource R, whose type has hidden parts.
type agedWorld struct {
	*world
	hidden
	registry *typeRegistry
	caller   plane.Plane
	region   string
	// cdk is the version of the app's aws-cdk-lib.
	cdk string
}

// newAgedWorld returns a world whose sandbox has the given schemas in its folder of types.
func newAgedWorld(t *testing.T, h hidden, throughControlPlane bool, schemas ...object) *agedWorld {
	t.Helper()
	dir := t.TempDir()
	for i, s := range schemas {
		testfiles.Write(t, dir, fmt.Sprintf("types/%d.json", i), string(toJSON(t, s)))
	}
	w := &agedWorld{world: worldWith(t, local.Options{Dir: dir}), hidden: h, region: sandbox.DefaultRegion, cdk: "2.200.0"}
	w.registry = &typeRegistry{sandbox: w.plane.Sandbox()}
	w.plane.Engine.Lookups.TypeSchemas = w.registry
	direct := w.plane.Engine.Providers.(*provider.Registry).Direct
	direct[h.typeName] = olderProvider{direct[h.typeName], h}
	w.caller = w.plane
	if throughControlPlane {
		w.caller = w.as(ann)
	}
	return w
}

// app returns a template. It reads the hidden attribute if readsAttribute is true.
func (h hidden) app(properties object, readsAttribute bool) object {
	template := object{"Resources": object{"R": object{"Type": h.typeName, "Properties": properties}}}
	if !readsAttribute {
		return template
	}
	read := object{"Fn::GetAtt": []any{"R", h.attribute}}
	return with(template, "Resources/Reader", object{"Type": "AWS::SSM::Parameter", "Properties": object{"Type": "String", "Value": read}})
}

// failing returns a template whose deploy fails after it has changed R.
func (h hidden) failing(template object) object {
	return with(template, "Resources/Boom", object{"Type": h.typeName, "Properties": h.base, "DependsOn": "R"})
}

// run submits a command, and checks its result.
func (w *agedWorld) run(sub run.Submission, template object, want runlog.Result) runlog.Header {
	w.Helper()
	asm := w.synthesized(map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "S", Account: sandbox.DefaultAccount, Region: w.region}),
		"tree.json":     `{"version": "tree-0.1", "tree": {"id": "App", "constructInfo": {"fqn": "aws-cdk-lib.App", "version": "` + w.cdk + `"}}}`,
		"S.json":        string(toJSON(w, template)),
	})
	sub.Caller = "ann@laptop"
	id, err := w.caller.Submit(w.ctx, asm, asm.Stacks, sub)
	if err != nil {
		w.Fatal(err)
	}
	h, err := w.caller.Wait(w.ctx, id)
	if err != nil || h.Result != want {
		w.Fatalf("%s ended as %s, want %s: %+v %v, %v", sub.Command, h.Result, want, h.Failure, h.Diagnostics, err)
	}
	return h
}

func (w *agedWorld) deploy(template object) runlog.Header {
	w.Helper()
	return w.run(run.Submission{Command: runlog.CommandDeploy}, template, runlog.ResultSucceeded)
}

func (w *agedWorld) do(command runlog.Command) runlog.Header {
	w.Helper()
	sub := run.Submission{Command: command}
	if command == tasks.Drift || command == tasks.DriftRevert {
		sub.Options.Task = &request.Task{Input: json.RawMessage("{}")}
	}
	return w.run(sub, w.app(w.base, false), runlog.ResultSucceeded)
}

// drifted returns the paths that a drift check finds changed or can't compare.
func (w *agedWorld) drifted() (paths []string) {
	w.Helper()
	body, err := w.caller.Capabilities().TaskReport(w.ctx, w.do(tasks.Drift).RunID)
	var report tasks.DriftReport
	if err != nil || json.Unmarshal(body.Body, &report) != nil || len(report.Stacks) != 1 {
		w.Fatalf("the report is %s, %v", body.Body, err)
	}
	for _, finding := range report.Stacks[0].Resources {
		paths = append(paths, finding.Status)
		for _, d := range finding.Differences {
			paths = append(paths, d.Path)
		}
	}
	for _, entry := range report.Stacks[0].NotCompared {
		for _, gap := range entry.Properties {
			if strings.HasPrefix(w.property, gap.Property) {
				paths = append(paths, "not compared: "+gap.Property)
			}
		}
	}
	return paths
}

func (w *agedWorld) entry(id string) *state.Resource {
	w.Helper()
	rec, _, err := w.plane.States().Load(w.ctx, "S", w.region)
	if err != nil {
		w.Fatal(err)
	}
	return rec.Resources[id]
}

// client returns the sandbox's API, and the resource R as that returns it.
func (w *agedWorld) client() (*sandbox.Client, sandbox.DirectResource) {
	w.Helper()
	endpoint, err := w.plane.Sandbox().Serve()
	if err != nil {
		w.Fatal(err)
	}
	c := &sandbox.Client{Endpoint: endpoint, Account: sandbox.DefaultAccount, Region: w.region}
	live, err := c.Get(w.ctx, w.typeName, w.entry("R").PhysicalID, nil)
	if err != nil {
		w.Fatal(err)
	}
	return c, live
}

// wantLive checks the hidden property in the sandbox.
func (w *agedWorld) wantLive(when string, want any) {
	w.Helper()
	live, err := w.plane.Sandbox().Show(w.ctx, sandbox.Caller{Account: sandbox.DefaultAccount, Region: w.region}, w.typeName, w.entry("R").PhysicalID)
	if err != nil {
		w.Fatal(err)
	}
	if got := at(live.Properties, w.property); fmt.Sprint(got) != fmt.Sprint(want) {
		w.Errorf("%s, %s is %v, want %v", when, w.property, got, want)
	}
}

// wantAttribute checks that Reader has the hidden attribute as the sandbox has it.
func (w *agedWorld) wantAttribute(when string) {
	w.Helper()
	_, live := w.client()
	if got, want := w.entry("Reader").Properties["Value"], live.Attributes[w.attribute]; got != want || want == nil {
		w.Errorf("%s, %s was read as %v, want %v", when, w.attribute, got, want)
	}
}

// changeOutside changes the hidden property behind Slipway's back.
func (w *agedWorld) changeOutside(value any) {
	w.Helper()
	c, live := w.client()
	declared := maps.Clone(w.entry("R").Properties)
	event, err := c.Update(w.ctx, w.typeName, live.Identifier, declared, with(declared, w.property, value), "")
	if err == nil {
		_, err = c.Status(w.ctx, event.RequestToken)
	}
	if err != nil {
		w.Fatal(err)
	}
}

// wantSaid checks that a run has a diagnostic with this code and these words.
func (w *agedWorld) wantSaid(h runlog.Header, code string, words ...string) {
	w.Helper()
	for _, d := range h.Diagnostics {
		text := d.Error() + " " + d.Next
		if d.Code == code && !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) }) {
			return
		}
	}
	w.Errorf("no %s says %q: %s", code, words, toJSON(w, h.Diagnostics))
}
