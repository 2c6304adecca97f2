package planview

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// movedConstruct is a construct that moves as a whole, as one stack's plan shows it.
type movedConstruct struct{ name, note string }

// movedConstructOf returns the construct with which a resource moves, or the zero value.
func (d describer) movedConstructOf(c diff.Change) movedConstruct {
	if c.MovedWith == nil {
		return movedConstruct{}
	}
	name := c.MovedWith.To
	note := "moved from " + d.Names.Moved(d.stack.Account, c.MovedWith.From)
	if c.MovedFrom == "" {
		name = c.MovedWith.From
		note = "moved to " + d.Names.Moved(d.stack.Account, c.MovedWith.To)
	}
	if _, path, found := strings.Cut(name, "/"); found {
		name = path
	}
	return movedConstruct{name, note}
}

// foldMoves replaces the resources that only move with their construct by one row, which has a count in place of a type. A resource that
// also changes is counted there, and keeps its own row.
func foldMoves(list []Resource) []Resource {
	counts := map[movedConstruct]int{}
	for _, r := range list {
		if r.movesWith != (movedConstruct{}) {
			counts[r.movesWith]++
		}
	}
	var rows []Resource
	shown := map[movedConstruct]bool{}
	list = slices.DeleteFunc(list, func(r Resource) bool {
		with := r.movesWith
		if counts[with] < 2 {
			return false
		}
		if !shown[with] {
			shown[with] = true
			rows = append(rows, Resource{Name: with.name, Type: texts.Plural(counts[with], "resource"), Action: Move, Notes: []string{with.note}})
		}
		return r.Action == Move && r.Risk == "" && !r.changesAccess && len(r.Notes) == 1 && len(r.Followers) == 0
	})
	return append(list, rows...)
}
