package main

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/examples/internal/apptest"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	account = "111122223333"
	region  = "eu-west-1"
	webName = "GuestbookWeb"
)

// taken is the name of a queue that already exists outside the app.
const taken = "inbox"

// newPlane returns a simulated AWS with an existing queue, so that tests can cause a name conflict.
func newPlane(t *testing.T) *local.Plane {
	t.Helper()
	return newCountingPlane(t, new(atomic.Int64))
}

// newCountingPlane is like newPlane, and counts the requests to create a resource.
func newCountingPlane(t *testing.T, creates *atomic.Int64) *local.Plane {
	t.Helper()
	count := func(p provider.Provider) provider.Provider { return countedCreates{p, creates} }
	p, err := local.Open(t.Context(), local.Options{Dir: t.TempDir(), Account: account, Region: region, WrapProvider: count})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Close() })
	dir := t.TempDir()
	for name, body := range map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "Other", Template: "other.json", Account: account, Region: region}),
		"other.json":    `{"Resources":{"Queue":{"Type":"AWS::SQS::Queue","Properties":{"QueueName":"` + taken + `"}}}}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(body), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	other, err := assembly.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	if h := deploy(t, p, other, request.Options{}); h.Result != runlog.ResultSucceeded {
		t.Fatalf("%s %+v", h.Result, h.Failure)
	}
	return p
}

func deploy(t *testing.T, p *local.Plane, asm *assembly.Assembly, opts request.Options) runlog.Header {
	t.Helper()
	ctx := context.Background()
	opts.DisableValidation = true // The name conflict must occur during the deploy, not during planning.
	id, err := p.Submit(ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, Options: opts, Caller: "test@host"})
	if err != nil {
		t.Fatal(err)
	}
	h, err := p.Wait(ctx, id)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// webState returns the web stack's state, or nil if it has none.
func webState(t *testing.T, p *local.Plane) *state.Record {
	t.Helper()
	rec, _, err := p.States().Load(context.Background(), webName, region)
	if state.IsNotFound(err) {
		return nil
	}
	if err != nil {
		t.Fatal(err)
	}
	rec.LastModified = 0
	return rec
}

// live returns the sandbox's resources, by type and identifier.
func live(t *testing.T, p *local.Plane) map[string]map[string]any {
	t.Helper()
	list, err := p.Sandbox().List(context.Background(), sandbox.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]map[string]any{}
	for _, r := range list {
		out[r.Type+" "+r.Identifier] = r.Properties
	}
	return out
}

// files lists the web stack's files in the state bucket.
func files(t *testing.T, p *local.Plane) []string {
	t.Helper()
	infos, err := p.States().Objects.List(context.Background(), "", objectstore.Bounds{})
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, i := range infos {
		if strings.Contains(i.Key, "/"+webName+"/") && !strings.Contains(i.Key, "/deployments/") {
			out = append(out, i.Key)
		}
	}
	return out
}

// countedCreates counts the create requests of a provider.
type countedCreates struct {
	provider.Provider
	count *atomic.Int64
}

func (c countedCreates) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	c.count.Add(1)
	return c.Provider.Create(ctx, req)
}

// settings returns CDK context values that change the web stack: the queue gets a custom name and a dead-letter queue, and the function
// and its routes change too.
func settings(queue string) []string {
	return []string{"message=Hello, world", "visibility=90", "route=/notes", "archive=true", "queue=" + queue}
}

func mustSynthesize(t *testing.T, context ...string) *assembly.Assembly {
	t.Helper()
	asm, err := apptest.Synthesize(t, context...)
	if err != nil {
		t.Fatal(err)
	}
	return asm
}

func testFailingResource(t *testing.T, good, bad *assembly.Assembly) {
	fixed := mustSynthesize(t, settings("letters")...)
	t.Run("is rolled back to what was before", func(t *testing.T) { testRolledBack(t, good, bad) })
	t.Run("of a first deploy leaves nothing", func(t *testing.T) { testFirstDeploy(t, bad) })
	t.Run("without rollback is gone on with", func(t *testing.T) { testContinueAfterFailure(t, bad, fixed) })
}

func testRolledBack(t *testing.T, good, bad *assembly.Assembly) {
	p := newPlane(t)
	if h := deploy(t, p, good, request.Options{}); h.Result != runlog.ResultSucceeded {
		t.Fatalf("%s %+v", h.Result, h.Failure)
	}
	was, lived := webState(t, p), live(t, p)
	h := deploy(t, p, bad, request.Options{})
	if h.Result != runlog.ResultFailed || h.Failure == nil || !strings.HasPrefix(h.Failure.LogicalID, "Inbox") {
		t.Fatalf("%s %+v", h.Result, h.Failure)
	}
	if d := gocmp.Diff(was, webState(t, p)); d != "" {
		t.Errorf("the record (-before +after):\n%s", d)
	}
	if d := gocmp.Diff(lived, live(t, p)); d != "" {
		t.Errorf("what exists (-before +after):\n%s", d)
	}
	if h := deploy(t, p, good, request.Options{}); h.Result != runlog.ResultSucceeded || h.Counts.Created+h.Counts.Updated+h.Counts.Replaced+h.Counts.Deleted != 0 {
		t.Errorf("the version before is not what stands: %+v", h.Counts)
	}
}

func testFirstDeploy(t *testing.T, bad *assembly.Assembly) {
	p := newPlane(t)
	data := *bad
	data.Stacks = bad.Stacks[:1]
	if h := deploy(t, p, &data, request.Options{}); h.Result != runlog.ResultSucceeded {
		t.Fatalf("%s %+v", h.Result, h.Failure)
	}
	lived := live(t, p)
	if h := deploy(t, p, bad, request.Options{}); h.Result != runlog.ResultFailed {
		t.Fatalf("%s %+v", h.Result, h.Failure)
	}
	if d := gocmp.Diff(lived, live(t, p)); d != "" {
		t.Errorf("what exists (-before +after):\n%s", d)
	}
	if left := files(t, p); len(left) > 0 {
		t.Errorf("files are left: %v", left)
	}
}

func testContinueAfterFailure(t *testing.T, bad, fixed *assembly.Assembly) {
	var creates atomic.Int64
	p := newCountingPlane(t, &creates)
	if h := deploy(t, p, bad, request.Options{NoRollback: true}); h.Result != runlog.ResultFailed {
		t.Fatalf("%s %+v", h.Result, h.Failure)
	}
	kept := webState(t, p)
	if kept == nil || len(kept.Resources) == 0 {
		t.Fatal("nothing is kept")
	}
	before := creates.Load()
	h := deploy(t, p, fixed, request.Options{})
	if h.Result != runlog.ResultSucceeded {
		t.Fatalf("%s %+v", h.Result, h.Failure)
	}
	is := webState(t, p)
	if made, missing := int(creates.Load()-before), len(is.Resources)-len(kept.Resources); made != missing {
		t.Errorf("%d requests to create, %d resources were missing", made, missing)
	}
	for id, r := range kept.Resources {
		if now := is.Resources[id]; now == nil || now.PhysicalID != r.PhysicalID {
			t.Errorf("%s was made again", id)
		}
	}
	if left := files(t, p); slices.ContainsFunc(left, func(key string) bool { return strings.HasSuffix(key, "rollback-journal.json") }) {
		t.Errorf("the journal is left: %v", left)
	}
	clean := newPlane(t)
	if h := deploy(t, clean, fixed, request.Options{}); h.Result != runlog.ResultSucceeded {
		t.Fatalf("%s %+v", h.Result, h.Failure)
	}
	if d := gocmp.Diff(withStableNames(t, webState(t, clean)), withStableNames(t, is)); d != "" {
		t.Errorf("the record (-clean deploy +resumed one):\n%s", d)
	}
}

var generated = regexp.MustCompile(`-[0-9a-f]{12}\b`)

// withStableNames returns the state with each generated name replaced by a stable label, so that two deploys can be compared.
func withStableNames(t *testing.T, rec *state.Record) map[string]any {
	t.Helper()
	body, err := rec.Encode()
	if err != nil {
		t.Fatal(err)
	}
	names := map[string]string{}
	call := func(name, what string) {
		if _, known := names[name]; !known && len(name) > 3 {
			names[name] = what
		}
	}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		r := rec.Resources[id]
		call(r.PhysicalID, id)
		for _, attribute := range slices.Sorted(maps.Keys(r.Attributes)) {
			if s, ok := r.Attributes[attribute].(string); ok {
				call(s, id+"."+attribute)
			}
		}
	}
	text := string(body)
	// Replace longer strings first, because a name can be part of an ARN.
	order := slices.SortedFunc(maps.Keys(names), func(a, b string) int {
		return cmp.Or(len(b)-len(a), strings.Compare(names[a], names[b]))
	})
	for _, name := range order {
		quoted, err := json.Marshal(name)
		if err != nil {
			t.Fatal(err)
		}
		text = strings.ReplaceAll(text, strings.Trim(string(quoted), `"`), "<"+names[name]+">")
	}
	// Mask the suffix of names that Slipway generated in other stacks. The suffix depends on an ID that differs each time such a stack is
	// created.
	text = generated.ReplaceAllString(text, "-<end>")
	var out map[string]any
	if err := json.Unmarshal([]byte(text), &out); err != nil {
		t.Fatal(err)
	}
	delete(out, "stackInstanceId")
	return out
}
