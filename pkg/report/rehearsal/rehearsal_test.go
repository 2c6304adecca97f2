package rehearsal

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// latency is a fake Latency that parses an operation's duration, in seconds, from the resource type's name. A deletion always takes one
// second.
func latency(typeName, operation, _ string, _ provider.WaitMode) (typical, slow time.Duration) {
	n, _ := strconv.Atoi(typeName)
	if operation == "DELETE" {
		n = 1
	}
	return time.Duration(n) * time.Second, time.Duration(2*n) * time.Second
}

func op(action plan.Action, id, typeName string, after ...string) plan.Operation {
	o := plan.Operation{ID: id, LogicalID: id, Type: typeName, Kind: plan.KindResource, Action: action, Phase: plan.PhaseForward, DependsOn: after}
	if action == plan.ActionDelete {
		o.Phase = plan.PhaseCleanup
	}
	o.DeleteFirst = action == plan.ActionReplace
	return o
}

func app() []plan.StackView {
	const create = plan.ActionCreate
	return []plan.StackView{
		{Stack: "A", Changes: []diff.Change{{LogicalID: "Db", Stateful: true}}, Outline: &plan.Outline{Operations: []plan.Operation{
			op(plan.ActionReplace, "Db", "3"), op(create, "Role", "1"), op(create, "Kid", "AWS::CloudFormation::Stack", "Role"),
			op(plan.ActionUpdate, "Fn", "2", "Db", "Kid"), op(plan.ActionDelete, "Old", "9"),
		}}},
		{Stack: "A~Kid", Nested: &plan.NestedView{}, Outline: &plan.Outline{Operations: []plan.Operation{op(create, "In", "2"), op(create, "Out", "3", "In")}}},
		{Stack: "B", Outline: &plan.Outline{After: []string{"A"}, Operations: []plan.Operation{op(create, "Web", "10")}}},
	}
}

func TestADeployIsSimulated(t *testing.T) {
	for name, c := range map[string]struct {
		in   Input
		want string
	}{
		"well":          {Input{}, "19/38 Role@0 In@1 Out@3 Fn@6 Old@8 Web@9 | deployed | deployed | deployed"},
		"one at a time": {Input{Options: request.Options{Concurrency: 1}}, "23/46 Role@0 Db@1 In@5 Out@7 Fn@10 Old@12 Web@13 | deployed | deployed | deployed"},
		"a failure in a nested stack": {
			Input{FailAt: "A~Kid/Out"}, "11/22 Role@0 In@1 Out@3 | rolled back delete Role@7 replace Db@7 lost Db not Fn not Old | rolled back delete In@6 | not begun not Web",
		},
		"a failure after it": {
			Input{FailAt: "Fn"},
			"17/34 Role@0 In@1 Out@3 Fn@6 | rolled back replace Db@8 update Fn@12 delete Kid@14 delete Role@16 lost Db not Old | rolled back delete Out@14 delete In@15 | not begun not Web",
		},
		"without a rollback": {Input{FailAt: "Role", Options: request.Options{NoRollback: true}}, "4/8 Db@0 | failed not Kid not Fn not Old | not begun not In not Out | not begun not Web"},
		"in the cleanup":     {Input{FailAt: "Old"}, "19/38 Role@0 In@1 Out@3 Fn@6 Old@8 Web@9 | left behind | deployed | deployed"},
	} {
		c.in.Plan, c.in.Latency = app(), latency
		r, err := Play(c.in)
		if got := brief(r); err != nil || got != c.want {
			t.Errorf("%s: %v\n got %s\nwant %s", name, err, got, c.want)
		}
	}
}

func TestARehearsalPlaysNoRollbackThatThePlanHasTurnedOff(t *testing.T) {
	in := Input{Plan: app(), Latency: latency, FailAt: "Role"}
	in.Plan[0].Outline.NoRollback = true

	r, err := Play(in)
	if err != nil {
		t.Fatal(err)
	}

	if got := r.Stacks[0].Outcome; got != Failed {
		t.Errorf("the outcome is %q, want %q", got, Failed)
	}
}

func brief(r Rehearsal) string {
	var b strings.Builder
	fmt.Fprint(&b, r.Seconds, "/", r.SlowSeconds)
	for _, s := range r.SlowestPath {
		fmt.Fprint(&b, " ", s.LogicalID, "@", s.Start)
	}
	for _, stack := range r.Stacks {
		b.WriteString(" | " + stack.Outcome)
		for _, s := range stack.Rollback {
			fmt.Fprintf(&b, " %s %s@%v", s.Action, s.LogicalID, s.Start)
		}
		for _, lost := range stack.Irreversible {
			b.WriteString(" lost " + lost.LogicalID)
		}
		for _, id := range stack.NotBegun {
			b.WriteString(" not " + id)
		}
	}
	return b.String()
}

func TestADeployIsComparedWithItsRehearsal(t *testing.T) {
	r, _ := Play(Input{Plan: app(), Latency: latency})
	ended := func(stack, id string, at, took int64) runlog.Event {
		return runlog.Event{Type: runlog.OpDone, Stack: stack, LogicalID: id, Action: "create", Time: time.Unix(at, 0), DurationMs: 1000 * took}
	}
	c, ok := r.Compare([]runlog.Event{ended("B", "Web", 125, 11), ended("A", "Role", 106, 6), ended("C", "Other", 999, 1)})
	if !ok || c.Predicted != 19 || c.Took != 25 || c.Furthest.LogicalID != "Role" || c.FurthestTook != 6 {
		t.Errorf("Compare = %+v, %t; want 19 s predicted, 25 s taken, and Role furthest off at 6 s", c, ok)
	}
}

func TestARehearsalCountsTheOverhead(t *testing.T) {
	const s = time.Second
	siblings := []plan.StackView{{Stack: "A", Outline: &plan.Outline{
		Operations: []plan.Operation{op(plan.ActionCreate, "Get", "1"), op(plan.ActionCreate, "Other", "1"), op(plan.ActionCreate, "Put", "1")},
		Parents:    map[string]int{"Get": 0, "Other": 1, "Put": 0},
	}}}
	slow := []plan.StackView{{Stack: "A", Outline: &plan.Outline{Operations: []plan.Operation{op(plan.ActionCreate, "Db", "6")}}}}
	for name, c := range map[string]struct {
		plan     []plan.StackView
		overhead Overhead
		want     float64
	}{
		"once for the deploy":                 {app(), Overhead{Fixed: s}, 1},
		"for each stack that waits":           {app(), Overhead{Stack: s}, 1},
		"for each nested stack":               {app(), Overhead{Nested: s}, 1},
		"for each operation that waits":       {app(), Overhead{Operation: s}, 4},
		"for the turns of a parent's writers": {siblings, Overhead{Turn: s}, 1},
		"until the next poll":                 {slow, Overhead{Polls: true}, 0.05},
		"not without a change":                {[]plan.StackView{{Stack: "A", Outline: &plan.Outline{}}}, Direct, 0},
	} {
		ideal, _ := Play(Input{Plan: c.plan, Latency: latency})
		r, err := Play(Input{Plan: c.plan, Latency: latency, Overhead: c.overhead})
		if err != nil || r.OverheadSeconds != c.want || r.Seconds != ideal.Seconds+c.want || r.SlowSeconds < ideal.SlowSeconds+c.want {
			t.Errorf("%s: %g s with an overhead of %g s, and the error %v; want %g s more than %g s", name, r.Seconds, r.OverheadSeconds, err, c.want, ideal.Seconds)
		}
	}
}
