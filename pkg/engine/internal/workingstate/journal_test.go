package workingstate

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

type object = map[string]any

func TestAJournalEntryNamesItsProvider(t *testing.T) {
	before := &state.Resource{PhysicalID: "a", ProvisionedBy: "before"}
	after := runlog.EntryOf(`{"physicalId":"a","resourceType":"AWS::SNS::Topic","properties":{"P":"p"},"provisionedBy":"after"}`)
	for _, c := range []struct {
		name       string
		before     *state.Resource
		after      runlog.Entry
		by         string
		properties object
	}{
		{"an update", before, after, "after", object{"P": "p"}}, {"a creation", nil, after, "after", object{"P": "p"}},
		{"a deletion", before, runlog.Entry{}, "before", nil}, {"a deletion of what was never made", nil, runlog.Entry{}, "", nil},
	} {
		got := completed(runlog.Op{After: c.after}, c.before, plan.Operation{})
		if d := cmp.Diff(c.properties, got.Properties); got.ProvisionedBy != c.by || d != "" {
			t.Errorf("%s: got %+v, want the properties %v, provisioned by %q", c.name, got, c.properties, c.by)
		}
	}
}

func TestADamagedEntryIsNeitherAppliedNorJournaledNorRolledBack(t *testing.T) {
	planned := plan.Operation{ID: "A", Kind: plan.KindResource, Action: plan.ActionUpdate, Phase: plan.PhaseForward, LogicalID: "A"}
	damaged := runlog.EntryOf(`"damaged"`)

	for name, op := range map[string]runlog.Op{"before": {Before: damaged}, "after": {After: damaged}} {
		op.OpID = planned.ID
		op.Status = runlog.OpSucceeded
		ops := map[string]runlog.Op{op.OpID: op}

		work := Work{Ops: ops, ByID: map[string]plan.Operation{planned.ID: planned}, Recent: []runlog.Op{op}}
		if _, err := new(State).applyAll(work, false); err == nil {
			t.Errorf("%s: the result was applied", name)
		}

		of := plan.Plan{Operations: []plan.Operation{planned}}
		journal := Journal{Clock: clock.Real{}}
		if _, err := journal.Segment(t.Context(), runlog.Header{}, of, false, ops, state.ReasonInterrupted); err == nil {
			t.Errorf("%s: the operation was journaled", name)
		}

		if _, err := OutcomeOf(op); err == nil {
			t.Errorf("%s: the operation has an outcome to roll back", name)
		}
	}
}

func TestAnEntryOfTheJournalSaysWhatWasAttempted(t *testing.T) {
	inputs := func(properties string) map[string][]byte {
		return map[string][]byte{runstore.WaveKey("r", 2): []byte(`{"wave":2,"operations":{"A":{` + properties + `}}}`)}
	}
	for _, c := range []struct {
		name   string
		bodies map[string][]byte
		op     runlog.Op
		want   object
		fails  bool
	}{
		{"what was sent", inputs(`"properties":{"P":"p"}`), runlog.Op{OpID: "A", Wave: 2, Action: plan.ActionUpdate, Error: &runlog.OpError{Kind: provider.KindInvalid}}, object{"P": "p"}, false},
		{"a creation without properties", inputs(``), runlog.Op{OpID: "A", Wave: 2, Action: plan.ActionCreate}, object{}, false},
		{"a deletion", inputs(``), runlog.Op{OpID: "A", Wave: 2, Action: plan.ActionDelete}, nil, false},
		{"what could not be resolved", inputs(`"properties":{"P":"p"}`), runlog.Op{OpID: "A", Wave: 2, Action: plan.ActionUpdate, Error: &runlog.OpError{Code: runstore.CodeUnresolvable}}, nil, false},
		{"what was not among its wave", inputs(``), runlog.Op{OpID: "B", Wave: 2, Action: plan.ActionUpdate}, nil, false},
		{"what was in no wave", nil, runlog.Op{OpID: "A", Wave: 2, Action: plan.ActionUpdate}, nil, false},
		{"what can't be read", map[string][]byte{runstore.WaveKey("r", 2): []byte("damaged")}, runlog.Op{OpID: "A", Wave: 2}, nil, true},
	} {
		objects := &memory.Objects{}
		for key, body := range c.bodies {
			if _, err := objects.Put(t.Context(), key, body, objectstore.Condition{}); err != nil {
				t.Fatal(err)
			}
		}
		e := &Journal{Waves: runstore.WaveReader{Objects: objects, Cache: &runstore.WaveCache{}}}
		got, err := e.failed(t.Context(), runlog.Header{RunID: "r"}, c.op, &state.Resource{PhysicalID: "a", ProvisionedBy: "sdk"})
		if d := cmp.Diff(c.want, got.AttemptedProperties); d != "" || (err != nil) != c.fails || got.PhysicalID != "a" || got.ProvisionedBy != "sdk" {
			t.Errorf("%s: got %+v, %v, want the SDK resource a with the attempted properties %v (error: %t)", c.name, got, err, c.want, c.fails)
		}
	}
}

func TestTheOutcomeOfAnOperationForARollback(t *testing.T) {
	op := func(status runlog.OpStatus, action plan.Action, stage string) runlog.Op {
		return runlog.Op{Status: status, Action: action, Stage: stage, Error: &runlog.OpError{Kind: provider.KindFailed}}
	}
	unchanged := op(runlog.OpSucceeded, plan.ActionUpdate, "")
	unchanged.Code = codes.Unchanged
	stateful := op(runlog.OpSucceeded, plan.ActionReplace, "")
	stateful.Before = runlog.EntryOf(`{"physicalId":"b","resourceType":"AWS::S3::Bucket","properties":{}}`)
	for _, c := range []struct {
		name string
		op   runlog.Op
		want plan.Outcome
	}{
		{"a replacement whose old half has gone first", op(runlog.OpFailed, plan.ActionReplace, retry.StageDeleted), plan.Outcome{Gone: true}},
		{"one whose old half stands", op(runlog.OpFailed, plan.ActionReplace, ""), plan.Outcome{}},
		{"one that was made", op(runlog.OpSucceeded, plan.ActionReplace, retry.StageDeleted), plan.Outcome{Succeeded: true}},
		{"one of what holds data", stateful, plan.Outcome{Succeeded: true, Stateful: true}},
		{"an update that has failed", op(runlog.OpFailed, plan.ActionUpdate, retry.StageDeleted), plan.Outcome{Touched: true}},
		{"an update", op(runlog.OpSucceeded, plan.ActionUpdate, ""), plan.Outcome{Succeeded: true}},
		{"an update that changed nothing", unchanged, plan.Outcome{}},
		{"a creation that has failed", op(runlog.OpFailed, plan.ActionCreate, ""), plan.Outcome{}},
	} {
		got, err := OutcomeOf(c.op)
		clear(got.Entries[:])
		if err != nil || got != c.want {
			t.Errorf("%s: got the outcome %+v, %v, want %+v", c.name, got, err, c.want)
		}
	}
}
