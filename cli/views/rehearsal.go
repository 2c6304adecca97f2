package views

import (
	"strconv"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/report/rehearsal"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// maxNamedResources is the number of resources that are listed before a long list ends with "and N more".
const maxNamedResources = 4

// Rehearsal prints the predicted steps and duration of a deploy.
func (s *Streams) Rehearsal(r rehearsal.Rehearsal) {
	among := &addrs.Set{}
	for _, stack := range r.Stacks {
		among.Add(addrs.StackRef{Account: stack.Account, Name: stack.Stack})
	}
	for _, stack := range r.Stacks {
		if len(stack.Steps)+len(stack.NotBegun) > 0 || stack.Outcome == rehearsal.NotCompared {
			s.rehearsedStack(stack, among)
		}
	}
	if len(r.SlowestPath) == 0 {
		s.Text("No resource would change.")
		return
	}
	s.Text("The slowest path:")
	s.steps(r.SlowestPath, len(r.Stacks) > 1, among)
	s.Text("")
	s.Text("About %s, or %s if every operation is slow.", predicted(r.Seconds), predicted(r.SlowSeconds))
	s.Text("That includes %s for Slipway's own requests, from %d ms away.", predicted(r.OverheadSeconds), rehearsal.Distance.Milliseconds())
}

var rehearsedOutcomes = map[string]string{
	rehearsal.Deployed:    "would be deployed",
	rehearsal.NotBegun:    "would be skipped",
	rehearsal.NotCompared: "can't be simulated before the stacks that it reads are deployed",
	rehearsal.LeftBehind:  "would be deployed, and leave behind the resource that fails to be deleted",
	rehearsal.Failed:      "would fail and keep its changes",
	rehearsal.RolledBack:  "would be rolled back",
}

func (s *Streams) rehearsedStack(stack rehearsal.Stack, among *addrs.Set) {
	ref := addrs.StackRef{Account: stack.Account, Region: stack.Region, Name: stack.Stack}
	label := func(logicalID string) string { return s.Names.Label(ref, logicalID) }
	s.Text("%s (%s) %s", s.Names.Stack(stack.Stack), among.Environment(ref), rehearsedOutcomes[stack.Outcome])
	var rows [][]string
	for rest := stack.Steps; len(rest) > 0; {
		first := rest[0]
		end := 0.0
		ids := []string{}
		for ; len(rest) > 0 && rest[0].Wave == first.Wave; rest = rest[1:] {
			end = max(end, rest[0].Start+rest[0].Seconds)
			ids = append(ids, label(rest[0].LogicalID))
		}
		rows = append(rows, []string{strconv.Itoa(first.Wave), predicted(first.Start), predicted(end), abbreviatedList(ids)})
	}
	if len(rows) > 0 {
		s.table([]string{"wave", "from", "until", "resources"}, rows)
	}
	for _, step := range stack.Steps {
		if step.Fails {
			s.Text("%s fails at %s.", label(step.LogicalID), predicted(step.Start+step.Seconds))
		}
	}
	if len(stack.NotBegun) > 0 {
		s.Text("Skipped: %s", abbreviatedList(collections.Map(stack.NotBegun, label)))
	}
	if len(stack.Rollback) > 0 {
		s.Text("The rollback:")
		s.steps(stack.Rollback, false, among)
	}
	for _, lost := range stack.Irreversible {
		s.Text("%s can't be restored: %s.", label(lost.LogicalID), lost.Reason)
	}
	s.Text("")
}

func (s *Streams) steps(list []rehearsal.Step, withStack bool, among *addrs.Set) {
	var rows [][]string
	for _, step := range list {
		stack := addrs.StackRef{Account: step.Account, Name: step.Stack}
		origin := s.Names.Origin(stack, step.LogicalID)
		name := s.Names.Label(stack, step.LogicalID)
		action := string(step.Action)
		if withStack {
			name = constructnames.Resource(among.Label(stack), step.LogicalID, origin)
		}
		if step.Action == plan.ActionForget {
			action = "retain"
		}
		rows = append(rows, []string{predicted(step.Start), predicted(step.Seconds), action, name, step.Type})
	}
	s.table([]string{"at", "takes", "action", "resource", "type"}, rows, "takes", "action", "resource")
}

// Rehearsed compares a deploy's actual duration with the rehearsal's estimate.
func (s *Streams) Rehearsed(c rehearsal.Comparison) {
	furthest := s.Names.Label(addrs.StackRef{Account: c.Furthest.Account, Name: c.Furthest.Stack}, c.Furthest.LogicalID)
	s.Notice("The rehearsal estimated %s, and the deploy took %s (%+.0f %%) from its first operation to its last. Largest error: %s, with %s instead of %s.",
		predicted(c.Predicted), predicted(c.Took), 100*(c.Took/c.Predicted-1), furthest, predicted(c.FurthestTook), predicted(c.Furthest.Seconds))
}

func predicted(seconds float64) string {
	return Elapsed(time.Duration(seconds * float64(time.Second)).Round(time.Millisecond))
}

func abbreviatedList(ids []string) string {
	if len(ids) <= maxNamedResources+1 {
		return strings.Join(ids, ", ")
	}
	return texts.FirstFew(ids, maxNamedResources)
}
