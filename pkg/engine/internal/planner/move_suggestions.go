package planner

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/appmoves"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// maxSuggestions limits the warnings of suggestMoves. A user who moves a whole stack does not need one for each construct.
const maxSuggestions = 10

// suggestion is a removed resource and the added one that it has probably become.
type suggestion struct {
	from, to appmoves.Candidate
	evidence appmoves.Evidence
}

// suggestions returns the resources that seem to have been renamed or moved, and the constructs that they form.
func (d *deployment) suggestions() ([]suggestion, []moves.Construct) {
	all := withNested(d.plans)
	if !slices.ContainsFunc(all, func(p *Stack) bool { return len(p.removed) > 0 }) {
		return nil, nil
	}
	removed, added, quiet := pairingCandidates(all, appmoves.StagesOf(d.req.Moves.App))
	movedBack := d.older.sources()
	for i, c := range removed {
		quiet[i] = quiet[i] || movedBack[placedResource{c.Account, c.Region, c.String()}]
	}
	matches, _ := appmoves.Pair(removed, added, nil)
	slices.SortFunc(matches, func(a, b appmoves.Match) int { return cmp.Compare(a.Added, b.Added) })
	var list []suggestion
	var spans []moves.Span
	for _, m := range matches {
		if s := (suggestion{removed[m.Removed], added[m.Added], m.Evidence}); !quiet[m.Removed] && s.deservesWarning() {
			list = append(list, s)
			spans = append(spans, moves.Span{From: s.from.Address, To: s.to.Address})
		}
	}
	return list, moves.Constructs(spans)
}

// mainOf returns the suggestion for the most important resource of a construct.
func mainOf(c moves.Construct, list []suggestion) suggestion {
	return list[c.Members[max(slices.IndexFunc(c.Members, func(i int) bool { return list[i].from.Stateful }), 0)]]
}

// probableRenames returns the command that keeps each removed resource which seems to have been renamed or moved.
func (d *deployment) probableRenames() map[placedResource]*diag.Command {
	commands := map[placedResource]*diag.Command{}
	list, constructs := d.suggestions()
	for _, c := range constructs {
		for _, i := range c.Members {
			from := list[i].from
			commands[placedResource{from.Account, from.Region, from.String()}] = new(mainOf(c, list).command(c, d.req.App))
		}
	}
	return commands
}

// suggestMoves warns of each construct that seems to have been renamed or moved. Like CloudFormation, the plan still deletes the old
// resources and creates new ones. The warnings have only names and types, because properties may contain secrets.
func (d *deployment) suggestMoves() (diags diag.Diagnostics) {
	list, constructs := d.suggestions()
	for _, c := range constructs[:min(len(constructs), maxSuggestions)] {
		diags = append(diags, mainOf(c, list).warning(c, d.req.App))
	}
	if more := len(constructs) - maxSuggestions; more > 0 {
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, Code: "probable_rename", Summary: fmt.Sprintf("%d more resources or constructs look like others under another logical ID", more),
		}.WithNext("If they are meant to be the same resources, run ", diag.Slipway("refactor").Flags("--write"), " first, or keep their logical IDs."))
	}
	return diags
}

// pairingCandidates describes what the plans remove and add. quiet has the indexes of the removed resources that get no suggestion:
// the log groups of functions, and those that a recorded move pairs.
func pairingCandidates(plans []*Stack, stages appmoves.Stages) (removed, added []appmoves.Candidate, quiet map[int]bool) {
	quiet = map[int]bool{}
	for _, p := range plans {
		paths := map[string]string{}
		reported := map[string]bool{}
		for _, c := range p.View.Changes {
			paths[c.LogicalID] = c.ConstructPath
			reported[c.LogicalID] = c.PairedWith != ""
		}
		describe := func(r moveCandidate, entry *state.Resource) appmoves.Candidate {
			return appmoves.Candidate{
				Resource: moves.Resource{Stack: r.stack, LogicalID: r.id, Type: r.typeName, Path: paths[r.id]},
				Account:  p.View.Account, Region: p.View.Region, Entry: entry, Stateful: r.stateful,
			}
		}
		functionLogs := p.functionLogs()
		for _, r := range p.removed {
			quiet[len(removed)] = reported[r.id] || (resourcetype.IsLogGroup(r.typeName) && functionLogs[r.deployed.PhysicalID])
			removed = append(removed, describe(r, r.deployed))
		}
		for _, r := range p.added {
			added = append(added, describe(r, &state.Resource{
				ResourceType: r.typeName, Properties: r.properties, DeletionPolicy: r.change.DeletionPolicy, UpdateReplacePolicy: r.change.UpdateReplacePolicy,
			}))
		}
	}
	for _, list := range [][]appmoves.Candidate{removed, added} {
		for i, c := range list {
			stackPath, _, _ := c.SplitPath()
			list[i].Address = c.PathAddress()
			list[i].Stage, list[i].AnyStage = stages.Of(addrs.StackRef{Account: c.Account, Region: c.Region, Name: c.Stack}, stackPath)
		}
	}
	return removed, added, quiet
}

// functionLogs returns the names of the log groups of the stack's deployed functions.
func (p *Stack) functionLogs() map[string]bool {
	if p.current == nil || len(p.removed) == 0 {
		return nil
	}
	names := map[string]bool{}
	for _, r := range p.current.Resources {
		if name, _ := resourcetype.ImplicitLogGroup(r.ResourceType, r.PhysicalID, r.Properties); name != "" {
			names[name] = true
		}
	}
	return names
}

func (s suggestion) withinStack() bool { return s.from.Stack == s.to.Stack }

// deservesWarning leaves out the pairs that are often chance, such as two roles of a stack or two default buckets of different stacks.
func (s suggestion) deservesWarning() bool {
	switch {
	case !moves.MovesByEntry(s.from.Resource) || !moves.MovesByEntry(s.to.Resource):
		return false
	case s.withinStack():
		worthKeeping := s.from.Stateful || resourcetype.Address(s.from.Type) != "" || resourcetype.Of(s.from.Type).IsFunction
		return worthKeeping && s.evidence <= appmoves.Likely
	case s.from.Stateful:
		return s.evidence <= appmoves.ByPath
	}
	return s.evidence <= appmoves.ByProperties
}

// stacksToSelect returns the stacks that a refactor has to select, so that the names in its --move are not ambiguous. It returns none
// unless the app has stacks of those names in another account or region.
func (s suggestion) stacksToSelect(app []addrs.StackRef) (here []addrs.StackRef) {
	ambiguous := false
	for _, stack := range app {
		switch {
		case stack.Name != state.OutermostStack(s.from.Stack) && stack.Name != state.OutermostStack(s.to.Stack):
		case stack.Account == s.to.Account && stack.Region == s.to.Region:
			here = append(here, stack)
		default:
			ambiguous = true
		}
	}
	if !ambiguous {
		return nil
	}
	return here
}

// command returns the command that records the move of a construct. The suggestion is that of its most important resource.
func (s suggestion) command(c moves.Construct, app []addrs.StackRef) diag.Command {
	refactor := diag.Slipway("refactor").Flags("--write")
	if s.evidence == appmoves.Likely { // A refactor records such a pair only if it is named.
		return refactor.Option("--move", c.Flag()).On(s.stacksToSelect(app)...)
	}
	return refactor
}

// warning returns the warning for a construct. The suggestion is that of its most important resource.
func (s suggestion) warning(c moves.Construct, app []addrs.StackRef) diag.Diagnostic {
	from := s.from.LogicalID
	to := s.to.LogicalID
	if from == to { // A message shows this logical ID as the target's path, so the source needs other words.
		from = "the resource with the same logical ID"
	}
	command := s.command(c, app)
	d := diag.Diagnostic{Severity: diag.Warning, Stack: s.to.Stack, LogicalID: to}
	if s.withinStack() {
		both := "both are " + s.to.Type
		if s.evidence == appmoves.ByProperties {
			both += " with the same properties"
		}
		d.Code = "probable_rename"
		d.Summary = to + " looks like " + from + " under another logical ID"
		d.Detail = both + "; " + to + " is created and " + from + " " + fateOf(s.from.Entry)
		d = d.WithNext("If it is meant to be the same resource, run ", command, " first, or keep the logical ID ", from, ".")
	} else {
		d.Summary = to + " looks like " + from + " of stack " + s.from.Stack
		d.Detail = "a deploy creates the one and deletes the other"
		d = d.WithNext("If it has moved, run ", command, " first: that keeps the resource.")
	}
	if len(c.Members) > 1 {
		d.Summary = c.To.String() + " looks like " + c.From.String() + " under another path"
		d.Detail = to + " is created and " + from + " " + fateOf(s.from.Entry) +
			"; the deploy also recreates at least " + texts.Plural(len(c.Members)-1, "other resource")
		d = d.WithNext("If it has moved, run ", command, " first: that keeps its resources.")
	}
	return d
}

// fateOf says what a deploy does with a resource that has left its template.
func fateOf(r *state.Resource) string {
	switch {
	case diff.Retained(r.DeletionPolicy):
		return "stays in AWS, outside the stack"
	case diff.DeletionPolicy(r) == "Snapshot":
		return "deleted" // Only the plan knows whether the run takes the snapshot.
	case diff.Stateful(r) && !resourcetype.DeleteNeedsEmpty(r.ResourceType, r.Properties):
		return "deleted, with its " + resourcetype.Content(r.ResourceType)
	}
	return "deleted"
}
