package local

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// tables is a test fixture that deploys stacks with DynamoDB tables. Changing a table's key replaces the table.
type tables struct {
	*testing.T
	plane *Plane
	// failDeletes makes every delete of a table fail.
	failDeletes *atomic.Bool
}

const tableType = "AWS::DynamoDB::Table"

func newTables(t *testing.T) tables {
	t.Parallel()
	failDeletes := new(atomic.Bool)
	return tables{t, openPlane(t, Options{Dir: t.TempDir(), WrapProvider: through(
		func(step string, req provider.Request, call func() (provider.Progress, error)) (provider.Progress, error) {
			if step == "create" && req.LogicalID == "Fails" || step == "delete" && req.Type == tableType && failDeletes.Load() {
				return provider.Progress{}, &provider.Error{Kind: provider.KindInvalid, Message: "the test does not allow it"}
			}
			return call()
		})}), failDeletes}
}

func keyedTable(key, updateReplacePolicy string) object {
	table := resource(tableType, object{
		"BillingMode": "PAY_PER_REQUEST", "KeySchema": []any{object{"AttributeName": key, "KeyType": "HASH"}},
		"AttributeDefinitions": []any{object{"AttributeName": key, "AttributeType": "S"}},
	})
	if updateReplacePolicy != "" {
		table["UpdateReplacePolicy"] = updateReplacePolicy
	}
	return table
}

func failsAfter(id string) object { return with(ssmParameterWith("x"), "DependsOn", id) }

// app returns an app whose stack S has a table, a parameter that refers to the table, and the given extra resources.
func (w tables) app(table object, more object) *assembly.Assembly {
	resources := object{"Table": table, "Name": ssmParameterWith(ref("Table"))}
	for id, r := range more {
		resources[id] = r
	}
	return writeApp(w.T, map[string]object{"S": {"Resources": resources}}, nil)
}

func (w tables) do(app *assembly.Assembly, sub run.Submission, want runlog.Result) (runlog.Header, string) {
	w.Helper()
	h := submit(w.T, w.plane, app, sub)
	reported := describeRun(w.T, w.plane, h)
	if h.Result != want {
		w.Fatalf("%s ended as %s, want %s", sub.Command, reported, want)
	}
	return h, reported
}

// deploy computes a plan and deploys exactly that plan. It returns the plan's deletions, as "delete ID" or "retain ID".
func (w tables) deploy(app *assembly.Assembly, options request.Options, want runlog.Result) (removals []string) {
	w.Helper()
	options.ForceStatefulRecreation = true
	shown, _ := w.do(app, run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Options: options}, runlog.ResultSucceeded)
	w.do(app, run.Submission{Command: runlog.CommandDeploy, PlanRun: shown.RunID, Options: options}, want)
	return w.removals(shown)
}

func (w tables) removals(shown runlog.Header) (removals []string) {
	for _, v := range must(w.plane.PlanViews(w.Context(), shown.RunID))(w.T) {
		for _, c := range v.Changes {
			if c.Action == diff.ActionDelete && c.Leftover != "" && c.Stateful {
				removals = append(removals, map[bool]string{false: "delete ", true: "retain "}[c.Retain]+c.Leftover)
			}
		}
	}
	return removals
}

func (w tables) current() string {
	return loadStackState(w.T, w.plane, "S").Resources["Table"].PhysicalID
}

func (w tables) wantLive(want ...string) {
	w.Helper()
	var got []string
	for _, r := range must(w.plane.Sandbox().List(w.Context(), sandbox.Filter{Type: tableType}))(w.T) {
		got = append(got, r.Identifier)
	}
	slices.Sort(got)
	if !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		w.Errorf("the tables are %q, want %q", got, want)
	}
}

func (w tables) wantRemovals(got []string, want ...string) {
	w.Helper()
	if !slices.Equal(got, want) {
		w.Errorf("the plan says %q, want %q", got, want)
	}
}

// replaced deploys a DynamoDB table and then replaces it, while making the deletion of the old table fail. It returns the IDs of both
// tables.
func (w tables) replaced() (old, current string) {
	w.deploy(w.app(keyedTable("a", ""), nil), request.Options{}, runlog.ResultSucceeded)
	old = w.current()
	w.failDeletes.Store(true)
	w.deploy(w.app(keyedTable("b", ""), nil), request.Options{}, runlog.ResultPartial)
	w.failDeletes.Store(false)
	return old, w.current()
}

func TestAPendingDeletionIsInThePlanAndObeysTheCurrentPolicy(t *testing.T) {
	for policy, verb := range map[string]string{"": "delete ", "Retain": "retain "} {
		t.Run(verb, func(t *testing.T) {
			w := newTables(t)
			old, current := w.replaced()
			destroy, _ := w.do(w.app(keyedTable("b", ""), nil), run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDestroy}, runlog.ResultSucceeded)
			w.wantRemovals(w.removals(destroy), "delete "+old)

			app := w.app(keyedTable("b", policy), nil)
			w.wantRemovals(w.deploy(app, request.Options{}, runlog.ResultSucceeded), verb+old)
			w.wantLive(map[string][]string{"": {current}, "Retain": {old, current}}[policy]...)
			w.wantRemovals(w.deploy(app, request.Options{}, runlog.ResultSucceeded))
		})
	}
}

func TestAPolicySeesAPendingDeletion(t *testing.T) {
	w := newTables(t)
	old, current := w.replaced()
	keep := request.Options{Policies: []plan.Policy{{Name: "keep", CEL: `changes.all(c, c.action != "delete")`}}}
	w.do(w.app(keyedTable("b", ""), nil), run.Submission{Command: runlog.CommandDeploy, Options: keep}, runlog.ResultFailed)
	w.wantLive(old, current)
}

func TestADeleteThatWasNotShownIsNotSent(t *testing.T) {
	w := newTables(t)
	old, current := w.replaced()
	// The old table still has to be deleted. Release 0.12.0 has recorded that only in the stack's sidecar. Hide the entry while the
	// plan is computed. The deploy then finds a deletion that was not in the plan, although the state file has not changed.
	states := w.plane.States()
	app := w.app(keyedTable("b", ""), nil)
	rec, stateETag, err := states.Load(t.Context(), "S", sandbox.DefaultRegion)
	if err != nil {
		t.Fatal(err)
	}
	sidecar, etag, err := states.LoadSidecar(t.Context(), "S", sandbox.DefaultRegion)
	if err != nil {
		t.Fatal(err)
	}
	rec.Superseded = nil
	saved := must(states.SaveWithSidecar(t.Context(), state.Save{Record: rec, StateETag: stateETag, Sidecar: sidecar, SidecarETag: etag, Next: sidecar.Next}))(t)
	sidecar, etag = saved.Sidecar, saved.SidecarETag

	without := *sidecar
	without.Cleanup = nil
	etag = must(states.SaveSidecar(t.Context(), &without, etag))(t)
	shown, _ := w.do(app, run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}, runlog.ResultSucceeded)
	must(states.SaveSidecar(t.Context(), sidecar, etag))(t)

	if _, reported := w.do(app, run.Submission{Command: runlog.CommandDeploy, PlanRun: shown.RunID}, runlog.ResultFailed); !strings.Contains(reported, "would delete "+old) {
		t.Errorf("the deploy was refused with %s", reported)
	}
	w.wantLive(old, current)
}

func TestTheOriginalIsReusedWhenTheTemplateReturnsToIt(t *testing.T) {
	w := newTables(t)
	first := w.app(keyedTable("a", ""), nil)
	w.deploy(first, request.Options{}, runlog.ResultSucceeded)
	original := w.current()
	w.deploy(w.app(keyedTable("b", ""), object{"Fails": failsAfter("Name")}), request.Options{NoRollback: true}, runlog.ResultFailed)
	replacement := w.current()

	if _, reported := w.do(first, run.Submission{Command: runlog.CommandDeploy}, runlog.ResultFailed); !strings.Contains(reported, replacement+" would be deleted") {
		t.Errorf("without --force-stateful-recreation the deploy says %s", reported)
	}
	w.wantRemovals(w.deploy(first, request.Options{}, runlog.ResultSucceeded), "delete "+replacement)
	w.wantLive(original)
	if got := loadStackState(t, w.plane, "S").Resources["Name"].Properties["Value"]; got != original {
		t.Errorf("the parameter refers to %v, want %s", got, original)
	}
	w.wantRemovals(w.deploy(first, request.Options{}, runlog.ResultSucceeded))
	w.do(first, run.Submission{Command: runlog.CommandDestroy}, runlog.ResultSucceeded)
	w.wantLive()
}

func TestAnOldResourceThatDoesNotFitIsNotReused(t *testing.T) {
	w := newTables(t)
	old, _ := w.replaced()
	w.wantRemovals(w.deploy(w.app(keyedTable("c", ""), nil), request.Options{}, runlog.ResultSucceeded), "delete "+old)
	w.wantLive(w.current())
}

func TestARollbackRetainsTheReplacement(t *testing.T) {
	for _, byCommand := range []bool{false, true} {
		t.Run(fmt.Sprint("by command ", byCommand), func(t *testing.T) {
			w := newTables(t)
			w.deploy(w.app(keyedTable("a", "Retain"), nil), request.Options{}, runlog.ResultSucceeded)
			original := w.current()
			failing := w.app(keyedTable("b", "Retain"), object{"Fails": failsAfter("Name")})
			w.deploy(failing, request.Options{NoRollback: byCommand}, runlog.ResultFailed)
			if byCommand {
				w.do(failing, run.Submission{Command: runlog.CommandRollback}, runlog.ResultSucceeded)
			}
			orphans := loadStackState(t, w.plane, "S").Orphans
			if w.current() != original || len(orphans) != 1 {
				t.Fatalf("the table is %s, want %s, and the orphans are %v", w.current(), original, orphans)
			}
			replacement := orphans[0].Resource.PhysicalID
			w.wantLive(original, replacement)

			// The rollback has retained the replacement table. The next deploy must reuse it instead of creating a third table.
			w.wantRemovals(w.deploy(w.app(keyedTable("b", "Retain"), nil), request.Options{}, runlog.ResultSucceeded), "retain "+original)
			w.wantLive(original, replacement)
			if rec := loadStackState(t, w.plane, "S"); w.current() != replacement || len(rec.Orphans) != 0 {
				t.Errorf("the table is %s, want %s, and the orphans are %v", w.current(), replacement, rec.Orphans)
			}
		})
	}
}

func TestAPendingDeletionCanBeKept(t *testing.T) {
	for command, input := range map[runlog.Command]func(old string) any{
		tasks.StateRemove: func(old string) any { return tasks.RemoveInput{Stack: "S", LogicalIDs: []string{old}} },
		tasks.Orphan:      func(old string) any { return tasks.OrphanInput{Resources: []string{old}} },
		tasks.StateMove:   func(old string) any { return tasks.MoveInput{Stack: "S", From: old, To: "Old"} },
		tasks.Import: func(old string) any {
			return tasks.ImportInput{Resources: map[string]tasks.Selector{"Old": {Name: old}}}
		},
	} {
		t.Run(string(command), func(t *testing.T) {
			w := newTables(t)
			old, current := w.replaced()
			app := w.app(keyedTable("b", ""), nil)
			if command == tasks.StateMove || command == tasks.Import {
				app = w.app(keyedTable("b", ""), object{"Old": keyedTable("a", "")})
			}
			task := &request.Task{Input: must(json.Marshal(input(old)))(t), Templates: command == tasks.Import}
			w.do(app, run.Submission{Command: command, Options: request.Options{Task: task}}, runlog.ResultSucceeded)
			w.wantRemovals(w.deploy(app, request.Options{}, runlog.ResultSucceeded))
			w.wantLive(old, current)
		})
	}
}

// exportedTable returns an app in which the stack "S" exports a table's ARN and the stack "Web" imports it. If "nested" is true, the table
// is in a nested stack of S.
func (w tables) exportedTable(key, export string, nested bool, importer object) *assembly.Assembly {
	producer := object{"Resources": object{"Table": keyedTable(key, "")}, "Outputs": object{"Arn": object{"Value": att("Table", "Arn"), "Export": object{"Name": export}}}}
	resources := object{"P": ssmParameterWith(importOf(export))}
	for id, r := range importer {
		resources[id] = r
	}
	templates := map[string]object{"S": producer, "Web": {"Resources": resources}}
	app := writeApp(w.T, templates, map[string][]string{"Web": {"S"}})
	if nested {
		write(w.T, app.Dir+"/inner.template.json", producer)
		write(w.T, app.Dir+"/S.template.json", object{"Resources": object{"Inner": nestedIn("inner", nil)}})
	}
	return readAssembly(w.T, app.Dir)
}

func (w tables) imported() string {
	arn := fmt.Sprint(loadStackState(w.T, w.plane, "Web").Resources["P"].Properties["Value"])
	return arn[strings.LastIndexByte(arn, '/')+1:]
}

func TestAReplacedResourceOutlivesItsImporters(t *testing.T) {
	for _, nested := range []bool{false, true} {
		t.Run(fmt.Sprint("nested ", nested), func(t *testing.T) {
			w := newTables(t)
			w.deploy(w.exportedTable("a", "arn", nested, nil), request.Options{}, runlog.ResultSucceeded)
			old := w.imported()
			force := run.Submission{Command: runlog.CommandDeploy, Options: request.Options{ForceStatefulRecreation: true}}
			if _, reported := w.do(w.exportedTable("b", "arn", nested, object{"Fails": failsAfter("P")}), force, runlog.ResultFailed); !strings.Contains(reported, "keeps its old resources") {
				t.Errorf("the deploy says %s", reported)
			}
			// The importing stack has rolled back, so it uses the old table again. A deploy of only the exporting stack must therefore not delete
			// the old table.
			app := w.exportedTable("b", "arn", nested, nil)
			alone := *app
			alone.Stacks = app.Stacks[:1]
			w.wantRemovals(w.deploy(&alone, request.Options{}, runlog.ResultSucceeded))
			if live := must(w.plane.Sandbox().List(t.Context(), sandbox.Filter{Type: tableType}))(t); w.imported() != old || len(live) != 2 {
				t.Fatalf("the importer uses %s, want %s, and there are %d tables", w.imported(), old, len(live))
			}
			w.wantRemovals(w.deploy(app, request.Options{}, runlog.ResultSucceeded), "delete "+old)
			w.wantLive(w.imported())

			w.deploy(w.exportedTable("c", "arn", nested, nil), request.Options{}, runlog.ResultSucceeded)
			w.wantLive(w.imported())
		})
	}
}

func TestAnExportIsRenamedInOneDeploy(t *testing.T) {
	for producer, nested := range map[string]bool{"S": false, "S~Inner": true} {
		t.Run(producer, func(t *testing.T) {
			w := newTables(t)
			exports := func() []string { return loadStackState(t, w.plane, producer).ExportNames }
			w.deploy(w.exportedTable("a", "before", nested, nil), request.Options{}, runlog.ResultSucceeded)
			w.deploy(w.exportedTable("a", "after", nested, object{"Fails": failsAfter("P")}), request.Options{}, runlog.ResultFailed)
			if got := exports(); !slices.Equal(got, []string{"after", "before"}) {
				t.Errorf("while the importer has not moved, the exports are %q", got)
			}
			w.deploy(w.exportedTable("a", "after", nested, nil), request.Options{}, runlog.ResultSucceeded)
			if got := exports(); !slices.Equal(got, []string{"after"}) {
				t.Errorf("after the importer has moved, the exports are %q", got)
			}
			w.wantLive(w.imported())
		})
	}
}

func TestAnExportMovesToAnotherStackInOneDeploy(t *testing.T) {
	for name, order := range map[string]map[string][]string{"old owner first": {"B": {"A"}, "Web": {"B"}}, "new owner first": {"A": {"B"}, "Web": {"A", "B"}}} {
		t.Run(name, func(t *testing.T) {
			w := newTables(t)
			plain := object{"Resources": object{"P": ssmParameterWith("x")}}
			web := object{"Resources": object{"P": ssmParameterWith(importOf("DbHost"))}}
			w.deploy(writeApp(t, map[string]object{"A": exporting("a"), "B": plain, "Web": web}, map[string][]string{"Web": {"A"}}), request.Options{}, runlog.ResultSucceeded)
			both := writeApp(t, map[string]object{"A": exporting("a"), "B": exporting("b"), "Web": web}, order)
			if _, reported := w.do(both, run.Submission{Command: runlog.CommandDeploy}, runlog.ResultFailed); !strings.Contains(reported, "already exported by stack A") {
				t.Errorf("two owners were refused with %s", reported)
			}
			w.deploy(writeApp(t, map[string]object{"A": plain, "B": exporting("b"), "Web": web}, order), request.Options{}, runlog.ResultSucceeded)
			if rec := loadStackState(t, w.plane, "Web"); w.imported() != "b" || rec.Imports[0].SourceStack != "B" || len(loadStackState(t, w.plane, "A").ExportNames) != 0 {
				t.Errorf("the importer has %s from %v", w.imported(), rec.Imports)
			}
		})
	}
}
