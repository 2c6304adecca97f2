package plan

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// history records deploys that each leave a segment in the journal.
type history struct {
	now      map[string]*state.Resource
	segments [][]state.CompletedOperation
}

// deploy creates, updates or replaces resources, depending on their physical IDs.
func (h *history) deploy(changed map[string]*state.Resource) *history {
	var ops []state.CompletedOperation
	for _, id := range []string{"A", "B", "C", "D"} {
		r := changed[id]
		if r == nil {
			continue
		}

		op := updated(id, h.now[id], r.PhysicalID)
		if h.now[id] == nil {
			op = created(id, r.PhysicalID)
		}
		op.ResourceType = r.ResourceType
		op.Properties = r.Properties
		ops = append(ops, op)
		h.now[id] = r
	}
	h.segments = append(h.segments, ops)
	return h
}

func (h *history) replay(lives func(*state.Resource) bool) Replay {
	return BuildReplay(ReplayInput{Journal: journal(h.segments...), Record: recordWith(h.now), Lives: lives})
}

func TestTheOrderOfMergedReverts(t *testing.T) {
	type entries = map[string]*state.Resource
	with := func(r *state.Resource, edit func(*state.Resource)) *state.Resource {
		edit(r)
		return r
	}
	stack := func(version string, uses ...string) *state.Resource {
		return with(topicRecord("b", version, uses...), func(r *state.Resource) { r.ResourceType = "AWS::CloudFormation::Stack" })
	}

	for name, c := range map[string]struct {
		target, first, second entries
		gone                  bool
		want                  string
	}{
		"one revert precedes the deletes of both deploys": {
			target: entries{"B": topicRecord("b", "good")},
			first:  entries{"A": topicRecord("a", "x"), "B": topicRecord("b", "bad", "A")},
			second: entries{"C": topicRecord("c", "x"), "B": topicRecord("b", "worse", "C")},
			want:   "B, C, A",
		},
		"it follows the revert of a dependency that only the older deploy has changed": {
			target: entries{"A": topicRecord("a", "good"), "B": topicRecord("b", "good", "A")},
			first:  entries{"A": topicRecord("a", "bad"), "B": topicRecord("b", "bad", "A")},
			second: entries{"B": topicRecord("b", "worse", "A")},
			want:   "A, B",
		},
		"it follows the recreation of a dependency": {
			target: entries{"A": topicRecord("a", "good"), "B": topicRecord("b", "good", "A")},
			first:  entries{"A": topicRecord("a1", "bad"), "B": topicRecord("b", "bad", "A")},
			second: entries{"B": topicRecord("b", "worse", "A")},
			gone:   true,
			want:   "A, B, A.old",
		},
		"updates stay apart if that recreation has to wait for one of them": {
			target: entries{"A": topicRecord("a", "good"), "B": topicRecord("b", "good", "A")},
			first:  entries{"A": topicRecord("a1", "bad"), "B": topicRecord("b", "bad", "A")},
			second: entries{"A": topicRecord("a2", "worse"), "B": topicRecord("b", "worse", "A")},
			gone:   true,
			want:   "A, B, A.old, A.2, B.2, A.2.old",
		},
		"a new resource is deleted without a revert, before what it uses": {
			target: entries{},
			first:  entries{"B": topicRecord("b", "bad")},
			second: entries{"A": topicRecord("a", "x"), "B": topicRecord("b", "worse", "A")},
			want:   "B, A",
		},
		"a replacement is deleted without a revert": {
			target: entries{"B": topicRecord("b0", "good")},
			first:  entries{"B": topicRecord("b", "bad")},
			second: entries{"B": topicRecord("b", "worse")},
			want:   "B",
		},
		"a new resource first loses a protection": {
			target: entries{},
			first:  entries{"B": topicRecord("b", "x")},
			second: entries{"B": with(topicRecord("b", "x"), func(r *state.Resource) { r.Properties["DeletionProtection"] = true })},
			want:   "B, B.2",
		},
		"a new resource first gets its policy back": {
			target: entries{},
			first:  entries{"B": with(topicRecord("b", "x"), func(r *state.Resource) { r.DeletionPolicy = "Retain" })},
			second: entries{"B": topicRecord("b", "x")},
			want:   "B, B.2",
		},
		"a nested stack follows its users in both deploys, and precedes the deletes of what it uses": {
			target: entries{"B": stack("good"), "C": topicRecord("c", "good", "B")},
			first:  entries{"B": stack("bad"), "C": topicRecord("c", "bad", "B")},
			second: entries{"A": topicRecord("a", "x"), "B": stack("worse", "A")},
			want:   "C, B, A",
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := &history{now: c.target}

			r := h.deploy(c.first).deploy(c.second).replay(func(*state.Resource) bool { return !c.gone })

			if got := wavesOf(t, r.Plan, ""); got != c.want {
				t.Errorf("the waves are %q, want %q:\n%s", got, c.want, formatRollback(r.Plan))
			}
		})
	}
}

func TestAMergedRevertWritesWhatAnyAttemptMayHaveChanged(t *testing.T) {
	type object = map[string]any
	entry := func(properties object) *state.Resource {
		return &state.Resource{PhysicalID: "a", ResourceType: "AWS::SNS::Topic", Properties: properties}
	}
	good := entry(object{"DisplayName": "good"})
	bad := entry(object{"DisplayName": "bad"})
	j := journal([]state.CompletedOperation{updated("A", good, "a")}, nil)
	j.Segments[1].FailedOperations = []state.FailedOperation{{
		LogicalID: "A", ChangeType: state.ChangeUpdate, ResourceType: bad.ResourceType, PhysicalID: "a", PreviousState: bad,
		AttemptedProperties: object{"DisplayName": "good", "KmsMasterKeyId": "key"},
	}}

	r := BuildReplay(ReplayInput{Journal: j, Record: recordWith(map[string]*state.Resource{"A": bad}), RevertFailed: true})

	want := map[string]Undone{"A": {
		LogicalID: "A", Type: bad.ResourceType, Action: ActionUpdate, PhysicalID: "a", Before: good,
		Attempted: object{"DisplayName": "bad", "KmsMasterKeyId": "key"},
	}}
	if !reflect.DeepEqual(r.Undone, want) {
		t.Errorf("the rollback reverts %+v, want %+v", r.Undone, want)
	}
}

// The law holds for any history in which the replaced resources still exist.
func TestARollbackUpdatesAResourceOnlyToItsTarget(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ids := []string{"A", "B", "C", "D"}
		h := &history{now: map[string]*state.Resource{}}
		target := map[string]*state.Resource{}
		for n := range rapid.IntRange(2, 5).Draw(t, "deploys") {
			changed := map[string]*state.Resource{}
			var earlier []string
			for _, id := range rapid.Permutation(ids).Draw(t, "order") {
				uses := slices.DeleteFunc(slices.Clone(earlier), func(string) bool { return rapid.Bool().Draw(t, "independent") })
				switch kind := rapid.IntRange(0, 3).Draw(t, "kind"); {
				case kind == 0:
					changed[id] = topicRecord(fmt.Sprint(id, n), fmt.Sprint(n), uses...)
				case kind > 1 && h.now[id] != nil:
					changed[id] = topicRecord(h.now[id].PhysicalID, fmt.Sprint(n), uses...)
				}
				if changed[id] != nil || h.now[id] != nil {
					earlier = append(earlier, id)
				}
			}

			h.deploy(changed)
			if n == 0 {
				target = changed
				h.segments = nil
			}
		}

		r := h.replay(always)

		if err := r.Plan.Validate(); err != nil {
			t.Fatalf("%v:\n%s", err, formatRollback(r.Plan))
		}
		for _, op := range r.Plan.Operations {
			if op.Action == ActionUpdate && r.Undone[op.Undoes].Before != target[op.LogicalID] {
				t.Fatalf("%s sends a version in between:\n%s", op.ID, formatRollback(r.Plan))
			}
		}
	})
}

func TestARepeatedRollbackKnowsTheReplacementsThatItHasRemoved(t *testing.T) {
	original := topicRecord("a", "good")
	h := &history{now: map[string]*state.Resource{"A": original}}
	for _, version := range []string{"a1 bad", "a1 worse", "a2 worst"} {
		id, name, _ := strings.Cut(version, " ")
		h.deploy(map[string]*state.Resource{"A": topicRecord(id, name)})
	}
	h.now["A"] = original

	for _, entry := range h.replay(always).Entries {
		if entry.Fate != EntryReverted {
			t.Errorf("the entry %+v does not count as reverted", entry)
		}
	}
}
