package statecmd_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/once"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	stateKey   = "cdkd/App/" + region + "/state.json"
	sidecarKey = "slipway/stacks/App/" + region + "/sidecar.json"
	instance   = "0b0e9c1e-5d0a-4c55-9d5e-3f6f1c1f0a01"
)

// versionedWorld is a world whose bucket has versioning. Its stack App has two versions. v1 has the log groups Kept and Gone and the
// Size large. v2 has Kept and New and the Size huge.
type versionedWorld struct {
	*world
	bucket *memory.Versioned
	force  bool
}

func newVersionedWorld(t *testing.T) *versionedWorld {
	w := &versionedWorld{world: newWorld(t)}
	w.bucket = &memory.Versioned{Store: w.engine.Objects, Now: w.engine.Clock.Now}
	w.engine.States.Objects, w.engine.States.Account = ahead.Store{Store: once.New(w.bucket, 1<<20, run.WrittenOnce)}, "1"
	w.save(logs("App", "Kept", "Gone"), state.Generation{RunID: "one", Parameters: map[string]string{"Size": "large"}, Masked: map[string]string{"Kept.Key": "d1"}})
	w.save(logs("App", "Kept", "New"), state.Generation{RunID: "two", Parameters: map[string]string{"Size": "huge"}, Masked: map[string]string{"Kept.Key": "d2"}})
	return w
}

func logs(stack string, ids ...string) *state.Record {
	rec := &state.Record{Version: state.SchemaVersion, StackName: stack, Region: region, StackInstanceID: instance, Resources: map[string]*state.Resource{}}
	for _, id := range ids {
		rec.Resources[id] = &state.Resource{PhysicalID: strings.ToLower(id), ResourceType: "AWS::Logs::LogGroup"}
	}
	return rec
}

// save writes a state with its sidecar, as a deploy does.
func (w *versionedWorld) save(rec *state.Record, gen state.Generation, pending ...state.OldHalf) {
	w.engine.Clock.(*clocktest.Fake).Advance(time.Minute)
	was, etag, _ := w.engine.States.Load(w.Context(), rec.StackName, region)
	digest, err := state.Digest(was)
	w.must(err)
	sidecar, sidecarETag, err := w.engine.States.LoadSidecar(w.Context(), rec.StackName, region)
	if err != nil {
		sidecar = &state.Sidecar{}
	}
	sidecar.Cleanup = pending
	if gen.Account == "" {
		gen.Account = "1"
	}
	_, err = w.engine.States.SaveWithSidecar(w.Context(), state.Save{Record: rec, StateETag: etag, Was: digest, Sidecar: sidecar, SidecarETag: sidecarETag, Next: gen})
	w.must(err)
}

// put writes the state as another tool does.
func (w *versionedWorld) put(body []byte) {
	w.engine.Clock.(*clocktest.Fake).Advance(time.Minute)
	_, err := w.bucket.Put(w.Context(), stateKey, body, objectstore.Condition{})
	w.must(err)
}

func (w *versionedWorld) putRecord(rec *state.Record) {
	body, err := rec.Encode()
	w.must(err)
	w.put(body)
}

func (w *versionedWorld) remove(keys ...string) {
	w.engine.Clock.(*clocktest.Fake).Advance(time.Minute)
	for _, key := range keys {
		w.must(w.bucket.Delete(w.Context(), key, objectstore.Condition{}))
	}
}

func (w *versionedWorld) start(command runlog.Command, input any, dryRun bool) string {
	w.engine.Clock.(*clocktest.Fake).Advance(time.Minute)
	raw, err := json.Marshal(input)
	w.must(err)
	now := w.engine.Clock.Now()
	h, err := w.engine.Submit(w.Context(), request.Request{
		RunID: run.NewRunID(now), Version: request.Version, Command: command,
		Submitted: request.Submitted{Region: region, CreatedAt: now},
		Options:   request.Options{Task: &request.Task{Input: raw, DryRun: dryRun}, Force: w.force},
		Stacks:    []request.Stack{{StackRef: addrs.StackRef{Account: "1", Region: region, Name: "App"}}},
	})
	w.must(err)
	return h.RunID
}

// do runs a task, and returns its result and diagnostics as text.
func (w *versionedWorld) do(command runlog.Command, input any, dryRun bool, report any) string {
	id := w.start(command, input, dryRun)
	w.must(w.carry(id))
	stored, err := task.ReportOf(w.Context(), w.objects, nil, id)
	w.must(err)
	if len(stored.Body) > 0 {
		w.must(json.Unmarshal(stored.Body, report))
	}
	said := string(w.header(id).Result)
	for _, d := range w.header(id).Diagnostics {
		said += " " + d.Summary + ": " + d.Detail
	}
	return said
}

func (w *versionedWorld) restore(version string, dryRun bool) string {
	var report tasks.EditReport
	said := w.do(tasks.StateRestore, tasks.RestoreInput{Stack: "App", Version: version}, dryRun, &report)
	for _, e := range report.Edits {
		said += fmt.Sprintf("; %s %s%s", e.Action, e.LogicalID, e.Detail())
	}
	return said
}

func (w *versionedWorld) versions(limit int) string {
	var report tasks.VersionsReport
	said := w.do(tasks.StateVersions, tasks.VersionsInput{Stack: "App", Limit: limit}, true, &report)
	for _, v := range report.Versions {
		said += fmt.Sprintf("; %s %s %d %s", v.Version, v.Status, v.Resources, v.RunID)
	}
	return fmt.Sprint(said, "; older ", report.Older)
}

// current returns the state of App, its sidecar, and the generation that belongs to the state.
func (w *versionedWorld) current() (*state.Record, *state.Sidecar, state.Generation) {
	w.Helper()
	rec, _, err := w.engine.States.Load(w.Context(), "App", region)
	w.must(err)
	sidecar, _, err := w.engine.States.LoadSidecar(w.Context(), "App", region)
	w.must(err)
	digest, err := state.Digest(rec)
	w.must(err)
	if sidecar.For(digest) == nil {
		w.Fatal("the sidecar does not describe the state")
	}
	return rec, sidecar, *sidecar.For(digest)
}

func (w *versionedWorld) wantFirstVersion() {
	w.Helper()
	rec, _, gen := w.current()
	if rec.Resources["Gone"] == nil || rec.Resources["New"] != nil || gen.Parameters["Size"] != "large" || gen.Masked["Kept.Key"] != "d1" || gen.Account != "1" {
		w.Fatalf("the state has %v, and its generation is %+v", rec.Resources, gen)
	}
}

func (w *versionedWorld) says(got string, parts ...string) {
	w.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			w.Fatalf("%q is missing in: %s", part, got)
		}
	}
}

func TestRestoreBringsBackTheStateWithItsGeneration(t *testing.T) {
	w := newVersionedWorld(t)
	w.save(logs("App", "Kept", "New", "Newer"), state.Generation{}) // the current sidecar no longer knows v1
	w.says(w.restore("v1", true), "SUCCEEDED", "add Gone", "forget New;", "forget Newer", "parameter Size, digests of secrets")
	w.says(w.versions(1), "v3 current 3", "older 2")
	w.says(w.restore("v1", false), "SUCCEEDED")
	w.wantFirstVersion()
	if rec, _, _ := w.current(); rec.NextGeneration("New", nil) == 0 {
		t.Error("the next resource New would get the name of the forgotten one")
	}
	if again := w.restore("v1", false); strings.Contains(again, ";") {
		t.Errorf("a second restore has changes: %s", again)
	}
}

func TestRestoreRepairsWhatWasDoneByHand(t *testing.T) {
	for name, c := range map[string]struct {
		harm   func(*versionedWorld)
		listed string
	}{
		"damaged":       {func(w *versionedWorld) { w.put([]byte("{")) }, "v3 unreadable 0"},
		"state deleted": {func(w *versionedWorld) { w.remove(stateKey) }, "v3 deleted 0"},
		"both deleted":  {func(w *versionedWorld) { w.remove(stateKey, sidecarKey) }, "v3 deleted 0"},
		"sidecar gone":  {func(w *versionedWorld) { w.remove(sidecarKey) }, "v2 current 2 two"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newVersionedWorld(t)
			c.harm(w)
			w.says(w.versions(20), c.listed, "v1 earlier 2 one")
			w.says(w.restore("v1", false), "SUCCEEDED")
			w.wantFirstVersion()
		})
	}
}

func TestRestoreFindsTheGenerationOfAVersionThatWasCopiedBack(t *testing.T) {
	w := newVersionedWorld(t)
	w.save(logs("App", "Kept"), state.Generation{})
	w.putRecord(logs("App", "Kept", "Gone"))
	w.says(w.restore("v4", false), "SUCCEEDED", "parameter Size")
	w.wantFirstVersion()
}

func TestAVersionOfAnotherToolKeepsTheLastGivenParameters(t *testing.T) {
	for _, deleted := range [][]string{nil, {stateKey, sidecarKey}} {
		w := newVersionedWorld(t)
		w.putRecord(logs("App", "Other"))
		w.putRecord(logs("App", "Another"))
		w.remove(deleted...)
		w.says(w.restore("v3", false), "SUCCEEDED", "no sidecar was found", "add Other")
		if _, _, gen := w.current(); gen.Parameters["Size"] != "huge" {
			t.Errorf("the parameters are %v", gen.Parameters)
		}
	}
}

func TestAnEditOfAnUnmatchedStateKeepsTheLastGivenParameters(t *testing.T) {
	body, _ := logs("App", "Other").Encode()
	for name, harm := range map[string]func(*versionedWorld){
		"replaced": func(w *versionedWorld) { w.putRecord(logs("App", "Kept")) },
		"damaged":  func(w *versionedWorld) { w.put([]byte("{")) },
		"deleted":  func(w *versionedWorld) { w.remove(stateKey) },
	} {
		w := newVersionedWorld(t)
		harm(w)
		w.says(w.do(tasks.StatePush, tasks.PushInput{Stack: "App", Record: body}, false, &tasks.EditReport{}), "SUCCEEDED")
		if _, _, gen := w.current(); gen.Parameters["Size"] != "huge" || len(gen.Masked) > 0 {
			t.Errorf("%s: the generation is %+v", name, gen)
		}
	}
}

func TestRestoreKeepsProtectionAndCancelsTheDeletionOfAResourceInUse(t *testing.T) {
	w := newVersionedWorld(t)
	protected, old := logs("App", "Kept"), logs("App", "Gone", "Unused").Resources
	protected.TerminationProtection = true
	w.save(protected, state.Generation{}, state.OldHalf{LogicalID: "Renamed", Resource: old["Gone"]}, state.OldHalf{LogicalID: "Unused", Resource: old["Unused"]})
	w.says(w.restore("v1", false), "SUCCEEDED", "pending deletions")
	if rec, sidecar, _ := w.current(); !rec.TerminationProtection || len(sidecar.Cleanup) != 1 || sidecar.Cleanup[0].LogicalID != "Unused" {
		t.Errorf("the protection is %v, and the pending deletions are %+v", rec.TerminationProtection, sidecar.Cleanup)
	}
}

func TestRestoreRefuses(t *testing.T) {
	// between writes v3, and a harmless v4.
	between := func(change func(*state.Record), gen state.Generation) func(*versionedWorld) {
		return func(w *versionedWorld) {
			rec := logs("App", "Third")
			change(rec)
			w.save(rec, gen)
			w.save(logs("App", "Kept"), state.Generation{})
		}
	}
	for want, c := range map[string]struct {
		version  string
		prepare  func(*versionedWorld)
		forcible bool
	}{
		"was not found":         {"v9", func(*versionedWorld) {}, false},
		"is a delete marker":    {"v3", func(w *versionedWorld) { w.remove(stateKey) }, false},
		"is damaged":            {"v3", func(w *versionedWorld) { w.put([]byte("{")) }, false},
		"belongs to Other/Gone": {"v1", func(w *versionedWorld) { w.save(logs("Other", "Gone"), state.Generation{}) }, false},
		"belongs to Other/Left": {"v3", func(w *versionedWorld) {
			w.save(logs("Other", "Left"), state.Generation{})
			between(func(r *state.Record) {
				r.Orphans = []state.Orphan{{LogicalID: "Left", Resource: logs("App", "Left").Resources["Left"]}}
			}, state.Generation{})(w)
		}, false},
		"a stack of account 2":  {"v3", between(func(*state.Record) {}, state.Generation{Account: "2"}), false},
		"middle of a migration": {"v3", between(func(r *state.Record) { r.SetHandover(&state.Handover{Version: 1}) }, state.Generation{}), false},
		"an earlier stack":      {"v3", between(func(r *state.Record) { r.StackInstanceID = state.NewInstanceID() }, state.Generation{}), true},
		"App~Third, which has no state": {"v3", between(func(r *state.Record) {
			r.Resources["Third"].ResourceType = "AWS::CloudFormation::Stack"
		}, state.Generation{}), true},
		"exported to CloudFormation": {"v1", func(w *versionedWorld) {
			_, err := w.bucket.Put(w.Context(), "slipway/exported/1/"+region+"/App.json", []byte(`{"version":1,"stackId":"arn"}`), objectstore.Condition{})
			w.must(err)
			w.remove(stateKey, sidecarKey)
		}, true},
		"stack Other still imports Name": {"v1", func(w *versionedWorld) {
			exporter, importer := logs("App", "Kept"), logs("Other")
			exporter.Outputs, exporter.ExportNames = map[string]any{"Name": "x"}, []string{"Name"}
			importer.Imports = []state.Import{{SourceStack: "App", SourceRegion: region, ExportName: "Name"}}
			w.save(exporter, state.Generation{})
			w.save(importer, state.Generation{})
		}, true},
	} {
		t.Run(want, func(t *testing.T) {
			w := newVersionedWorld(t)
			c.prepare(w)
			before := w.objects.Bodies(stateKey)[stateKey]
			w.says(w.restore(c.version, false), "FAILED", want)
			if w.objects.Bodies(stateKey)[stateKey] != before {
				t.Error("the state has changed")
			}
			w.force = true
			if forced := w.restore(c.version, false); strings.HasPrefix(forced, "SUCCEEDED") != c.forcible {
				t.Errorf("with --force: %s", forced)
			}
		})
	}
}

func TestVersionsReportNothingOfAnotherAccount(t *testing.T) {
	w := newVersionedWorld(t)
	w.save(logs("App", "Theirs"), state.Generation{Account: "2", RunID: "theirs"})
	w.save(logs("App", "Kept"), state.Generation{})
	w.says(w.versions(20), "v3 other-account 0 ;")
}

func TestANestedStackIsRestoredByItsOwnName(t *testing.T) {
	w := newVersionedWorld(t)
	parent := logs("App", "Kid")
	parent.Resources["Kid"] = &state.Resource{PhysicalID: "app-kid", ResourceType: "AWS::CloudFormation::Stack"}
	w.save(parent, state.Generation{})
	w.save(logs("App~Kid", "Inner"), state.Generation{})
	w.says(w.restore("v1", false), "SUCCEEDED", "App~Kid, whose state remains")
	w.remove("cdkd/App~Kid/" + region + "/state.json")
	w.says(w.do(tasks.StateRestore, tasks.RestoreInput{Stack: "App~Kid", Version: "v1"}, false, &tasks.EditReport{}), "SUCCEEDED")
	w.says(w.restore("v3", false), "SUCCEEDED", "not restored with their parent", "App~Kid", "add Kid")
}

// fixedVersions is a bucket that lists the same versions for every key.
type fixedVersions struct {
	*memory.Versioned
	list []objectstore.Version
	err  error
}

func (f fixedVersions) Versioning() objectstore.Versioned { return f }

func (f fixedVersions) Versions(context.Context, string) ([]objectstore.Version, error) {
	return f.list, f.err
}

func TestABucketWithoutVersionsIsRefused(t *testing.T) {
	w := newVersionedWorld(t)
	for want, bucket := range map[string]objectstore.Store{
		"--local has no bucket":           w.objects,
		"has no versions":                 fixedVersions{Versioned: w.bucket},
		"versioning was off":              fixedVersions{Versioned: w.bucket, list: []objectstore.Version{{ID: objectstore.UnversionedID}}},
		"s3:ListBucketVersions is denied": fixedVersions{Versioned: w.bucket, err: &objectstore.DeniedError{Action: "s3:ListBucketVersions"}},
	} {
		w.engine.States.Objects = bucket
		w.says(w.versions(20), "FAILED", want)
		w.says(w.restore("v1", false), "FAILED", want)
	}
}

func TestAnInterruptedRestoreIsFinished(t *testing.T) {
	for _, key := range []string{sidecarKey, stateKey} {
		for _, written := range []bool{false, true} {
			w := newVersionedWorld(t)
			w.put([]byte("{"))
			id := w.start(tasks.StateRestore, tasks.RestoreInput{Stack: "App", Version: "v1"}, false)
			w.intercept(func(c intercept.Call, do func() error) error {
				if c.Name != "put" || c.Of != key {
					return do()
				}
				if written {
					w.must(do())
				}
				return context.DeadlineExceeded
			})
			if w.carry(id) == nil {
				t.Fatalf("%s was not written", key)
			}
			w.heal()
			w.must(w.carry(id))
			w.says(string(w.header(id).Result), "SUCCEEDED")
			w.wantFirstVersion()
		}
	}
}
