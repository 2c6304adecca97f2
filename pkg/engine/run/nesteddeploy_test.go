package run_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// levels is App, a stack in it, and one in that. With another version the innermost changes T, replaces R, and has another resource in
// place of one; the others read R. Bad comes last in the stack of that depth, from 1 on.
func (w *world) levels(version string, bad int) appStack {
	var s appStack
	r, out := object{"T": showing(version), "R": topic(object{"TopicName": version}), "Only" + version: showing("x")}, ref("R")
	for depth := 3; ; depth-- {
		if depth == bad {
			r["Bad"] = with(showing("bad"), object{"DependsOn": slices.Sorted(maps.Keys(r))})
		}
		s.name, s.template = "App", object{"Resources": r, "Outputs": object{"Out": object{"Value": out}}}
		if depth == 1 {
			return s
		}
		out = att("Kid", "Outputs.Out")
		r = object{fmt.Sprint("Reader", depth-1): showing(out)}
		r["Kid"], s.nested = w.nesting(s.template, nil, s.nested)
	}
}

// asLevelsAre: the cloud and the outputs of all levels are as they are now.
func (w *world) asLevelsAre() so {
	now := func() string {
		return string(encoded([]any{w.cloud.live, w.record("App").Outputs, w.record("App~Kid").Outputs, w.record("App~Kid~Kid").Outputs}))
	}
	was := now()
	return func(*world, runlog.Header) string { return unlike("the levels", was, now()) }
}

func (w *world) noJournals() {
	w.Helper()
	for key := range w.objects.Bodies("cdkd/") {
		if strings.HasSuffix(key, "rollback-journal.json") {
			w.Errorf("%s is left", key)
		}
	}
}

func TestNestedStacksCleanUpLastAndAreDeletedInnermostFirst(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployAll(w.levels("1", 0)), did(counts{Created: 7}))
	w.succeeded(w.deployAll(w.levels("2", 0)), did(counts{Created: 1, Updated: 5, Replaced: 1, Deleted: 1}),
		calls("create Only2", "create R", "update T", "update Reader2", "update Reader1", "delete R", "delete Only1"))
	w.noJournals()
	w.cloud.forget()
	w.succeeded(w.destroyStacks("App"), calls("delete Reader1", "delete Reader2", "delete Only2", "delete R", "delete T"), unrecorded)
	same(w, "the innermost record", nil, w.record("App~Kid~Kid"))
}

func TestAFailureAtAnyDepthIsRolledBackAtAllOfThem(t *testing.T) {
	for bad := 1; bad <= 3; bad++ {
		w := newWorld(t, "depth ", bad)
		w.failed(w.deployAll(w.levels("1", bad)), lives(0), unrecorded)
		w.succeeded(w.deployAll(w.levels("1", 0)))
		first := w.asLevelsAre()
		w.failed(w.deployAll(w.levels("2", bad)), first)
		w.succeeded(w.deployAll(w.levels("1", 0)), calls())

		left := app{command: runlog.CommandDeploy, stacks: []appStack{w.levels("2", bad)}, options: request.Options{NoRollback: true}}
		w.failed(w.finish(w.submitApp(left)), lives(7))
		w.succeeded(w.finish(w.submitApp(app{command: runlog.CommandRollback, stacks: []appStack{{name: "App"}}})), first)

		w.failed(w.finish(w.submitApp(left)), lives(7))
		w.succeeded(w.deployAll(w.levels("2", 0)), lives(5))
		w.noJournals()
	}
}

func TestANestedStackThatCannotBeDeletedKeepsItsParents(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployAll(w.levels("1", 0)))
	w.cloud.script("delete T", script{fails: fails(provider.KindInvalid)})
	w.holds(w.destroyStacks("App"), lives(1), recorded("Kid"), because("Kid", "nested stack App~Kid~Kid: deleting T"))
	w.cloud.script("delete T", script{})
	w.succeeded(w.destroyStacks("App"), lives(0), unrecorded)
}

func TestANameDoesNotMoveIntoANestedStack(t *testing.T) {
	w, named := newWorld(t), topic(object{"TopicName": "fixed"})
	w.succeeded(w.deployAll(taker(object{"T": named})))
	r := object{}
	s := taker(r)
	r["Kid"], s.nested = w.nesting(one("Moved", named), nil, nil)
	w.failed(w.deployAll(s), unbegun, says("App~Kid"))
	r["Kid"], s.nested = w.nesting(one("Moved", topic(object{"TopicName": "other"})), nil, nil)
	w.succeeded(w.deployAll(s), calls("create Moved", "delete T"))
}

func TestARollbackReachesANestedStackWhoseResourceReportsNothing(t *testing.T) {
	w := secretWorld(t)
	// It is passed a secret, and changes because an SSM parameter has.
	inner := kid(text, resources(object{"T": showing(ref("Read"))}))
	inner["Parameters"].(object)["Read"] = object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/read"}
	s, r := giver(firstPassword), object{}
	s.name, s.template, w.ssm["/read"] = "App", with(hidden(nil, nil), resources(r)), "before"
	r["Kid"], s.nested = w.nesting(inner, object{"P": ref("Password")}, nil)
	w.succeeded(w.deployAll(s))
	shown := func() any { return w.record("App~Kid").Resources["T"].Properties["DisplayName"] }

	r["Bad"], w.ssm["/read"] = with(showing("bad"), object{"DependsOn": "Kid"}), "after"
	w.failed(w.deployAll(s), calls("update T", "create Bad", "update T"))
	w.failed(w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{s}, options: request.Options{NoRollback: true}})))
	equal(t, "after", shown(), "the failed deploy leaves %v")

	elsewhere := order{command: runlog.CommandRollback, change: func(r *request.Request) { r.Stacks[0].Account = "222222222222" }}
	w.failed(w.finish(w.submit(elsewhere)), says("is deployed in account "+account))
	w.succeeded(w.finish(w.submit(order{command: runlog.CommandRollback})), silent("can't be restored"))
	equal(t, "before", shown(), "the rollback leaves %v")
	equal(t, account, w.sidecar().Next.Account, "the sidecar has the account %q")
}

func TestANestedStackHasMacrosAConditionAndADeletionPolicy(t *testing.T) {
	for policy, left := range map[string]int{"Delete": 1, "Retain": 2} {
		w := newMacroWorld(t)
		parent := func(wanted string) appStack {
			inner, below := w.nesting(queuesOf("Q"), nil, nil)
			s := taker(object{"Own": showing("own"), "Kid": with(inner, object{"Condition": "Wanted", "DeletionPolicy": policy})})
			s.template["Conditions"], s.nested = object{"Wanted": object{"Fn::Equals": []any{wanted, "yes"}}}, below
			return s
		}
		w.succeeded(w.deployAll(parent("no")), calls("create Own"))
		w.succeeded(w.deployAll(parent("yes")), calls("create Q"))
		w.succeeded(w.deployApp(allowingLossOf("App~Kid/Q"), parent("no")), recorded("Own"), lives(left))
		w.clean()
	}
}

func TestThePlanOfARollbackShowsANestedStackThatIsRevertedAndThenDeleted(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployAll(taker(object{"Own": showing("own")})))
	for _, inner := range []object{
		{"Old": showing("old")},
		{"Old": with(showing("old"), object{"DeletionPolicy": "Retain"}), "New": with(showing("new"), object{"DeletionPolicy": "RetainExceptOnCreate"})},
	} {
		r := object{"Own": showing("own"), "Bad": with(showing("bad"), object{"DependsOn": "Kid"})}
		s := taker(r)
		r["Kid"], s.nested = w.nesting(resources(inner), nil, nil)
		w.cloud.script("create Bad", script{fails: failsFirst()})
		w.failed(w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{s}, options: request.Options{NoRollback: true}})))
	}
	stacks := []appStack{taker(object{"Own": showing("own")})}
	h := w.finish(w.submitApp(app{command: runlog.CommandPlan, of: runlog.CommandRollback, stacks: stacks}))
	var deleted []string
	for _, c := range must(w.engine.PlanViews(t.Context(), h.RunID))(t)[1].Changes {
		if c.Action == diff.ActionDelete && !c.Retain {
			deleted = append(deleted, c.LogicalID)
		}
	}
	same(w, "the deletes in the plan", []string{"New", "Old"}, deleted)
	w.succeeded(w.finish(w.submitApp(app{command: runlog.CommandRollback, stacks: stacks})), lives(1))
}
