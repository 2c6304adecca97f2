package local

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The account and region of the sample files.
const (
	sampleAccount = "000000000000"
	sampleRegion  = "us-east-1"
)

// sampleFile reads one of a stack's files from the copy of the state bucket that was taken after the given step. It returns nil if there
// is no such file.
func sampleFile(t *testing.T, root, step, stack, name string) []byte {
	t.Helper()
	body, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(step), "s3", "cdkd", stack, sampleRegion, name))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		t.Fatal(err)
	}
	return body
}

// identifiers maps each resource type in these tests to its identifier property.
var identifiers = map[string]string{
	"AWS::SQS::Queue": "QueueUrl", "AWS::SNS::Topic": "TopicArn", "AWS::SSM::Parameter": "Name", "AWS::Logs::LogGroup": "LogGroupName",
	"AWS::S3::Bucket": "BucketName",
}

// install stores a stack's state file and rollback journal, and creates its resources in the simulated AWS, as if p had deployed the stack.
func install(t *testing.T, p *Plane, dir, stack string, record, journal []byte) {
	t.Helper()
	ctx := context.Background()
	put := func(key string, body []byte) {
		if body == nil {
			return
		}
		must(p.engine.Objects.Put(ctx, key, body, objectstore.Condition{}))(t)
	}
	put(p.States().StateKey(stack, sampleRegion), record)
	put(p.States().JournalKey(stack, sampleRegion), journal)
	db := must(sql.Open("sqlite", filepath.Join(dir, sandbox.DatabaseName)))(t)
	defer db.Close() //nolint:errcheck // the test reads these rows later, so it would notice a lost write
	rec := must(state.Decode(record))(t)
	for _, r := range rec.Resources {
		model := map[string]any{}
		filled := "[]"
		for k, v := range r.Properties {
			model[k] = v
		}
		if key, known := identifiers[r.ResourceType]; known {
			model[key] = r.PhysicalID
			filled = `["` + key + `"]`
		}
		body := must(json.Marshal(model))(t)
		if _, err := db.Exec(`INSERT INTO resources (account, region, type, identifier, route, direct, model, filled, born) VALUES (?, ?, ?, ?, 'sdk', ?, ?, ?, 0)`,
			sampleAccount, sampleRegion, r.ResourceType, r.PhysicalID, r.PhysicalID, string(body), filled); err != nil {
			t.Fatal(err)
		}
	}
}

// rollBack rolls one stack back and waits for the end.
func rollBack(t *testing.T, p *Plane, stack string, opts request.Options) runlog.Header {
	t.Helper()
	stacks := []*assembly.Stack{{ID: stack, Name: stack, DisplayName: stack, Account: p.account, Region: p.region}}
	runID := must(p.Submit(context.Background(), nil, stacks, run.Submission{Command: runlog.CommandRollback, Options: opts, Caller: "test"}))(t)
	return must(p.Wait(context.Background(), runID))(t)
}

// comparable returns a state without the fields that differ between tools: the time, the observed properties and the attributes.
func comparable(t *testing.T, body []byte) object {
	t.Helper()
	if body == nil {
		return nil
	}
	var rec object
	if err := json.Unmarshal(body, &rec); err != nil {
		t.Fatal(err)
	}
	delete(rec, "lastModified")
	for _, r := range rec["resources"].(object) {
		delete(r.(object), "observedProperties")
		delete(r.(object), "slipwayBaseline") // This field only describes observedProperties.
		delete(r.(object), "attributes")
	}
	return rec
}

func jsonText(t *testing.T, v any) string {
	t.Helper()
	body := must(json.Marshal(v))(t)
	return string(body)
}

// The test starts from the files of a failed deploy by cdkd, the tool whose state format Slipway shares. cdkd leaves a state and a rollback
// journal, but none of Slipway's additional files (the sidecar and the run log).
func TestAJournalWithoutARunIsRolledBack(t *testing.T) {
	checkRollback(t, "../../state/testdata/formats", "failed", "rolled-back", "Shop")
}

// checkRollback loads a stack's files from the sample directory "from", and rolls the stack back. The resulting state must match the one in
// the sample directory "to". If "to" is empty, no state may remain.
func checkRollback(t *testing.T, root, from, to, stack string) {
	t.Helper()
	record := sampleFile(t, root, from, stack, "state.json")
	journal := sampleFile(t, root, from, stack, "rollback-journal.json")
	if record == nil || journal == nil {
		t.Fatal("the sample has no record or no journal")
	}
	dir := t.TempDir()
	p := openPlane(t, Options{Dir: dir, Account: sampleAccount, Region: sampleRegion})
	install(t, p, dir, stack, record, journal)
	h := rollBack(t, p, stack, request.Options{})
	if h.Result != runlog.ResultSucceeded {
		t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
	}
	var want []byte
	if to != "" {
		want = sampleFile(t, root, to, stack, "state.json")
	}
	var got []byte
	if obj, err := p.engine.Objects.Get(context.Background(), p.States().StateKey(stack, sampleRegion)); err == nil {
		got = obj.Body
	}
	if d := cmp.Diff(comparable(t, want), comparable(t, got)); d != "" {
		t.Errorf("the state (-want +got):\n%s\n%s", d, describeRun(t, p, h))
	}
	if _, _, err := p.States().LoadJournal(context.Background(), stack, sampleRegion); !state.IsNotFound(err) {
		t.Errorf("the journal: %v", err)
	}
	named := map[string]map[string]any{}
	if got != nil {
		rec := must(state.Decode(got))(t)
		for _, r := range rec.Resources {
			named[r.ResourceType+" "+r.PhysicalID] = r.Properties
		}
	}
	live := must(p.Sandbox().List(context.Background(), sandbox.Filter{}))(t)
	if len(live) != len(named) {
		t.Errorf("%d resources exist, %d are recorded", len(live), len(named))
	}
	for _, r := range live {
		for name, value := range named[r.Type+" "+r.Identifier] {
			if d := cmp.Diff(jsonText(t, value), jsonText(t, r.Properties[name])); d != "" {
				t.Errorf("%s of %s (-record +sandbox):\n%s", name, r.Identifier, d)
			}
		}
	}
}
