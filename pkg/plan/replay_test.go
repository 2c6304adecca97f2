package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// formatRollback renders a plan, with each operation's After in brackets, and its Pass after a slash.
func formatRollback(p Plan) string {
	var lines []string
	for _, op := range p.Operations {
		line := string(op.Action) + " " + op.ID
		if len(op.DependsOn) > 0 {
			line += " <" + strings.Join(op.DependsOn, ",")
		}
		if len(op.After) > 0 {
			line += " [" + strings.Join(op.After, ",") + "]"
		}
		if op.Pass > 0 {
			line += fmt.Sprint(" /", op.Pass)
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

func topicRecord(id, name string, depends ...string) *state.Resource {
	return &state.Resource{PhysicalID: id, ResourceType: "AWS::SNS::Topic", Properties: map[string]any{"DisplayName": name}, Dependencies: depends}
}

func journal(segments ...[]state.CompletedOperation) *state.Journal {
	j := &state.Journal{}
	for i, ops := range segments {
		j.Segments = append(j.Segments, state.Segment{RunID: fmt.Sprint("run", i), Operations: ops, InitialDeploy: i == 0})
	}
	return j
}

func created(id, physical string) state.CompletedOperation {
	return state.CompletedOperation{LogicalID: id, ChangeType: state.ChangeCreate, ResourceType: "AWS::SNS::Topic", PhysicalID: physical}
}

func updated(id string, was *state.Resource, physical string) state.CompletedOperation {
	return state.CompletedOperation{LogicalID: id, ChangeType: state.ChangeUpdate, ResourceType: "AWS::SNS::Topic", PhysicalID: physical, PreviousState: was}
}

func recordWith(resources map[string]*state.Resource) *state.Record {
	return &state.Record{Resources: resources}
}

func never(*state.Resource) bool  { return false }
func always(*state.Resource) bool { return true }

func TestAReplayIsOrderedByTheDependenciesInTheState(t *testing.T) {
	rec := recordWith(map[string]*state.Resource{
		"A": topicRecord("a2", "two"), "B": topicRecord("b", "two", "A"), "C": topicRecord("c", "x", "B"), "D": topicRecord("d", "x", "A"),
	})
	j := journal([]state.CompletedOperation{
		updated("A", topicRecord("a1", "one"), "a2"), updated("B", topicRecord("b", "one", "A"), "b"), created("C", "c"), created("D", "d"),
	})
	for _, c := range []struct {
		name  string
		lives func(*state.Resource) bool
		want  string
	}{
		{"the old half lives", always, "delete D.undo /1\ndelete C.undo /1\nupdate B.undo\ndelete A.undo <B.undo,D.undo [C.undo] /1"},
		{"the old half is gone", never, "delete D.undo /1\ndelete C.undo /1\nupdate B.undo <A.undo\nreplace A.undo\ndelete A.undo.old <B.undo,D.undo,A.undo [C.undo] /1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := BuildReplay(ReplayInput{Journal: j, Record: rec, Lives: c.lives})
			if got := formatRollback(r.Plan); got != c.want {
				t.Errorf("got:\n%s\nwant:\n%s", got, c.want)
			}
			if err := r.Plan.Validate(); err != nil {
				t.Error(err)
			}
			if !r.Initial || len(r.Segments) != 1 || len(r.Entries) != 4 {
				t.Errorf("got %+v, want an initial deploy with 1 segment and 4 entries", r)
			}
		})
	}
}

func TestAnOlderSegmentIsRevertedAfterANewerOne(t *testing.T) {
	rec := recordWith(map[string]*state.Resource{"A": topicRecord("a", "three"), "B": topicRecord("b", "x", "A"), "C": topicRecord("c", "x")})
	r := BuildReplay(ReplayInput{Record: rec, Lives: always, Journal: journal(
		[]state.CompletedOperation{created("A", "a0")},
		[]state.CompletedOperation{updated("A", topicRecord("a0", "one"), "a"), created("B", "b")},
		[]state.CompletedOperation{created("C", "c")},
	)})
	want := "delete C.undo /1\ndelete B.undo /3\ndelete A.undo <B.undo /3\ndelete A.2.undo <A.undo,B.undo /5"
	if got := formatRollback(r.Plan); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

// The deploy updates U and creates A and B. B depends on both U and A.
func TestAFailedRevertBlocksOnlyDeletionsOfResourcesInUse(t *testing.T) {
	rec := recordWith(map[string]*state.Resource{"U": topicRecord("u", "two"), "A": topicRecord("a", "x"), "B": topicRecord("b", "x", "A", "U")})
	r := BuildReplay(ReplayInput{Record: rec, Lives: never, Journal: journal([]state.CompletedOperation{
		updated("U", topicRecord("u", "one"), "u"), created("A", "a"), created("B", "b"),
	})})
	w := NewOrder(r.Plan).Next(states("B.undo=f"), Options{Now: start, KeepGoing: true})
	if !slices.Equal(w.Start, []string{"U.undo"}) || !slices.Equal(w.Skip, []string{"A.undo"}) {
		t.Errorf("starts %v, skips %v", w.Start, w.Skip)
	}

	// B depends on A, but B's create did not succeed. The rollback deletes A without waiting for B.
	undo := BuildRollback(ops("A B<A"), map[string]Outcome{"A": {Succeeded: true}})
	if got := formatRollback(undo); got != "delete A.undo /1" {
		t.Errorf("got %q, want delete A.undo", got)
	}
	p := ops("A B<A")
	p.Operations[1].Action = ActionUpdate
	undo = BuildRollback(p, map[string]Outcome{"A": {Succeeded: true}, "B": {Touched: true}})
	if w := NewOrder(undo).Next(states("B.undo=f"), Options{Now: start, KeepGoing: true}); !slices.Equal(w.Start, []string{"A.undo"}) {
		t.Errorf("%s\nstarts %v, skips %v", formatRollback(undo), w.Start, w.Skip)
	}
}

func TestAfterDoesNotRequireSuccess(t *testing.T) {
	p := ops("a b c<b d")
	p.Operations[3].After = []string{"a", "c"}
	for given, want := range map[string]string{
		"":        "",
		"a=s b=r": "",
		// b has failed, so c will never run. d therefore need not wait for c.
		"a=f b=f":      "d",
		"a=k b=s c=s":  "d",
		"a=s b=s c=r":  "",
		"a=f b=s c=f":  "d",
		"a=s b=s c=k":  "d",
		"a=r+9 b=f":    "",
		"a=s b=f c=k ": "d",
	} {
		w := NewOrder(p).Next(states(given), Options{Now: start, KeepGoing: true})
		if got := slices.Contains(w.Start, "d"); got != (want == "d") {
			t.Errorf("%s: starts %v", given, w.Start)
		}
	}
}

func TestRedactedValuesAreFound(t *testing.T) {
	for want, properties := range map[string]map[string]any{
		"":        {"A": "x", "B": []any{"y"}},
		"A":       {"A": "***"},
		"B.1.C":   {"A": "x", "B": []any{"y", map[string]any{"C": "pw=***;"}}},
		"A.First": {"A": map[string]any{"Second": "***", "First": "***"}},
	} {
		if got := MaskedPath(properties); got != want {
			t.Errorf("%v: %s, want %s", properties, got, want)
		}
	}
}

// For random journals and states, the plan is valid, terminates, and has an operation for each entry that it reverts, and for no other.
func TestEveryReplayCanBeExecuted(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(1, 8).Draw(t, "resources")
		rec := recordWith(map[string]*state.Resource{})
		for i := range n {
			var deps []string
			for j := range n { // the dependencies may form cycles, because entries from different deploys can contradict each other
				if j != i && rapid.IntRange(0, 4).Draw(t, "depends") == 0 {
					deps = append(deps, fmt.Sprint("R", j))
				}
			}
			rec.Resources[fmt.Sprint("R", i)] = topicRecord(fmt.Sprintf("p%d", i), "now", deps...)
		}
		var segments [][]state.CompletedOperation
		for range rapid.IntRange(1, 3).Draw(t, "segments") {
			var ops []state.CompletedOperation
			for i := range n {
				id := fmt.Sprint("R", i)
				physical := fmt.Sprintf("p%d", i)
				switch rapid.IntRange(0, 4).Draw(t, "kind") {
				case 0:
					ops = append(ops, created(id, physical))
				case 1:
					ops = append(ops, updated(id, topicRecord(physical, "was"), physical))
				case 2:
					ops = append(ops, updated(id, topicRecord("old"+physical, "was"), physical))
				case 3:
					ops = append(ops, state.CompletedOperation{LogicalID: id, ChangeType: state.ChangeDelete, ResourceType: "AWS::SNS::Topic"})
				}
			}
			segments = append(segments, ops)
		}
		lives := rapid.Bool().Draw(t, "lives")
		r := BuildReplay(ReplayInput{Journal: journal(segments...), Record: rec, Lives: func(*state.Resource) bool { return lives }})
		if err := r.Plan.Validate(); err != nil {
			t.Fatalf("got %v, want a valid plan:\n%s", err, formatRollback(r.Plan))
		}
		done := map[string]OpState{}
		for range len(r.Plan.Operations) + 1 {
			w := NewOrder(r.Plan).Next(done, Options{Now: start, KeepGoing: true})
			if w.Done {
				break
			}
			for _, id := range w.Start {
				done[id] = OpState{Status: StatusSucceeded}
			}
		}
		if len(done) != len(r.Plan.Operations) {
			t.Fatalf("%d of %d operations are carried out:\n%s", len(done), len(r.Plan.Operations), formatRollback(r.Plan))
		}
		for _, e := range r.Entries {
			if (e.Fate == EntryUndone) != (len(e.Operations) > 0) {
				t.Fatalf("the entry %+v does not fit its operations", e)
			}
			for _, id := range e.Operations {
				if !slices.ContainsFunc(r.Plan.Operations, func(op Operation) bool { return op.ID == id && op.LogicalID == e.LogicalID }) {
					t.Fatalf("%s is not an operation on %s", id, e.LogicalID)
				}
			}
		}
	})
}
