package plancheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
)

// Counts says how many resources a plan would touch, by action.
type Counts struct {
	Create, Update, Replace, Delete int
	// Retain is the number of resources that are removed from the state but stay in AWS. Record is the number of changes that only update
	// the state and leave the resource in AWS unchanged.
	Retain, Record     int
	Unchanged, Outputs int
	// Settings is the number of changed settings of the stacks themselves.
	Settings int
	// Move is the number of resources that get a new address, with or without another change. MoveOut counts those that leave a stack.
	Move, MoveOut int
	// Undecided is the number of nested stacks whose changes can't be determined. Later is the number of stacks whose changes can be
	// determined only after other stacks are deployed. Those stacks don't count as differences.
	Undecided, Later int
}

// Count counts the changes in the plans of all stacks.
func Count(list []plan.StackView) Counts {
	var c Counts
	for _, v := range list {
		c.Unchanged += v.Unchanged
		switch {
		case v.Undecided != "":
			c.Later++
		case planrisk.Undecided(v) != "":
			c.Undecided++
		}
		for _, ch := range v.Changes {
			if ch.MovedFrom != "" {
				c.Move++
			} else if ch.MovedTo != "" {
				c.MoveOut++
			}
			switch ch.Action {
			case diff.ActionCreate:
				c.Create++
			case diff.ActionUpdate:
				c.Update++
			case diff.ActionReplace:
				c.Replace++
			case diff.ActionDelete:
				if ch.Retain {
					c.Retain++
				} else {
					c.Delete++
				}
			case diff.ActionNone:
				if ch.RecordOnly && !Moves(ch) {
					c.Record++
				}
			}
		}
		c.Outputs += len(Outputs(v))
		c.Settings += len(v.Settings)
	}
	return c
}

// Any reports whether the plan changes anything, even if only the state, an output or a setting.
func (c Counts) Any() bool { return c.resources()+c.Outputs+c.Settings > 0 }

func (c Counts) resources() int {
	return c.Create + c.Update + c.Replace + c.Delete + c.Retain + c.Record + c.Move + c.MoveOut
}

// String formats the counts, such as "2 to create, 5 unchanged".
func (c Counts) String() string {
	return fmt.Sprintf("%s, %d unchanged", c.changes(), c.Unchanged)
}

// Summary is the short form of the counts that approvers get, such as "2 to create". It names outputs only if nothing else changes. It
// contains no property values, so it is safe to include in an event.
func Summary(list []plan.StackView) string {
	c := Count(list)
	if c.resources() > 0 {
		c.Outputs = 0
	}
	return c.changes()
}

func (c Counts) changes() string {
	var parts []string
	if !c.Any() && c.Later+c.Undecided == 0 {
		parts = append(parts, "no changes")
	}
	add := func(n int, text string) {
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, text))
		}
	}
	add(max(c.Move, c.MoveOut), "to move")
	add(c.Create, "to create")
	add(c.Update, "to update")
	add(c.Replace, "to replace")
	add(c.Delete, "to delete")
	add(c.Retain, "to leave in AWS")
	add(c.Record, "in the state only")
	if c.Outputs > 0 {
		parts = append(parts, texts.Plural(c.Outputs, "output")+" to change")
	}
	if c.Settings > 0 {
		parts = append(parts, texts.Plural(c.Settings, "stack setting")+" to change")
	}
	if c.Later > 0 {
		parts = append(parts, texts.Plural(c.Later, "stack")+" not compared")
	}
	if c.Undecided > 0 {
		parts = append(parts, texts.Plural(c.Undecided, "nested stack")+" not compared")
	}
	return strings.Join(parts, ", ")
}

// Changed reports whether a plan does anything to a resource, or to its entry in the state.
func Changed(c diff.Change) bool { return c.Action != diff.ActionNone || c.RecordOnly || Moves(c) }

// Moves reports whether a plan gives a resource a new address.
func Moves(c diff.Change) bool { return c.MovedFrom != "" || c.MovedTo != "" }

// Outputs returns the outputs of a stack that change. An output whose new value is unknown keeps its value unless a resource changes.
// A generated output that a move only renames does not count.
func Outputs(v plan.StackView) []diff.OutputChange {
	if slices.ContainsFunc(v.Changes, Changed) {
		return slices.DeleteFunc(slices.Clone(v.Outputs), func(o diff.OutputChange) bool { return o.Renamed })
	}
	return slices.DeleteFunc(slices.Clone(v.Outputs), func(o diff.OutputChange) bool { return o.Kind == "modify" && o.Unknown })
}
