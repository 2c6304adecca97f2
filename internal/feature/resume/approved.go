package resume

import (
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/addrs/planaddrs"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

const changedByOthers = "somebody else has changed the stack meanwhile"

// stopped returns the error of a command that must not go on.
func stopped(stack, why string) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Stack: stack, Summary: "the run was interrupted, and is not resumed", Detail: why,
		Next: "What it had done is saved. Run the command again, and look at the new plan.",
	}}
}

// check refuses a new plan that starts from somebody else's state, or goes beyond the approved plan.
func (c *Command) check(views []plan.StackView) error {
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
