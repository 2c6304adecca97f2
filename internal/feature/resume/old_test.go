package resume

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/model/addrs/planaddrs"
	"github.com/slipway-cdk/slipway/internal/testsupport/planpairs"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

func TestTheVerdictsAreThoseOfTheOldFunctions(t *testing.T) {
	verdicts := map[string]int{}
	for seed := range uint64(20000) {
		was, now := planpairs.Pair(seed)
		c := &Command{Approved: was.Views()}
		views := now.Views()
		c.Submission.PlanRun = planpairs.Pick(was, "", "plan", "plan")
		for _, v := range c.Approved {
			if was.Bool() {
				c.interrupted = append(c.interrupted, runlog.Header{Stack: planaddrs.Stack(v), StateETag: planpairs.Pick(was, "", "a", v.StateETag), Decision: planpairs.Pick(was, 0, 1)})
			}
		}
		got, want := c.check(views), c.oldCheck(views)
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: got %#v, want %#v", seed, got, want)
		}
		verdict := "covered"
		if list := diag.From(want); len(list) > 0 {
			verdict = fmt.Sprintf("%.20s: %.20s", list[0].Summary, list[0].Detail)
		}
		verdicts[verdict]++
	}
	t.Log(verdicts)
}

func (c *Command) oldCheck(views []plan.StackView) error {
	approved := map[runlog.StackRef]plan.StackView{}
	for _, v := range c.Approved {
		approved[planaddrs.Stack(v)] = v
	}
	saved := map[runlog.StackRef][]string{}
	for _, h := range c.interrupted {
		if h.StateETag != "" || h.Decision > 0 {
			saved[h.Stack] = append(saved[h.Stack], h.StateETag)
		}
	}
	bound := c.Submission.PlanRun != ""
	for _, v := range views {
		stack := planaddrs.Stack(v)
		was, shown := approved[stack]
		own, begun := saved[stack]
		if !begun {
			own = []string{was.StateETag}
		}
		if v.Nested == nil && (begun || bound) && !slices.Contains(own, v.StateETag) {
			return stopped(v.Stack, changedByOthers)
		}
		// The approval of a stack that could not be compared covers any change, also of the nested stacks that only appear now.
		undecided := was.Undecided != "" || (was.Nested != nil && was.Nested.Undecided != "") || (!shown && v.Nested != nil)
		if id := beyond(was, v); bound && !undecided && id != "" {
			return stopped(v.Stack, "the change that "+id+" needs now is not in the approved plan")
		}
	}
	return nil
}

// beyond returns a resource whose change the approved plan does not cover, or "".
func beyond(approved, now plan.StackView) string {
	byID := map[string][]diff.Change{}
	for _, c := range approved.Changes {
		byID[c.LogicalID] = append(byID[c.LogicalID], c)
	}
	for _, c := range now.Changes {
		if c.Action != diff.ActionNone && !slices.ContainsFunc(byID[c.LogicalID], func(was diff.Change) bool { return covers(was, c) }) {
			return c.LogicalID
		}
	}
	return ""
}

// covers reports whether a change is an approved one, or what is left of it.
func covers(was, now diff.Change) bool {
	for _, p := range now.Changes {
		// A list can lose an item and gain another at the same position, so a path can occur twice.
		approved := slices.DeleteFunc(slices.Clone(was.Changes), func(q diff.PropertyChange) bool { return q.Path != p.Path })
		same := func(q diff.PropertyChange) bool { return q.Unknown || p.Unknown || reflect.DeepEqual(q.New, p.New) }
		if len(approved) > 0 && !slices.ContainsFunc(approved, same) {
			return false
		}
	}
	replaces := was.Action == diff.ActionReplace || was.MayReplace
	switch now.Action {
	case was.Action:
		return now.Retain || !was.Retain
	case diff.ActionDelete: // It is the old resource of a replacement, or what a failed create has left.
		return now.Leftover != "" && (replaces || was.Action == diff.ActionCreate)
	case diff.ActionUpdate:
		return replaces || was.Action == diff.ActionCreate
	}
	return replaces
}
