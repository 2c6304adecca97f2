package planner

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// This file tells the user of an older commit how to move everything back.

// maxNamedMoves limits the resources that the summary of a diagnostic about moves names.
const maxNamedMoves = 5

// wayBack has the values of --move that make some moves, and the lines that make them from the file.
type wayBack struct {
	flags, lines []string
	// stacks are those that give or get a resource.
	stacks map[addrs.StackRef]bool
	// unwritable is true if the file can't hold one of the moves.
	unwritable bool
}

// describe returns one refusal for the stateful resources, and one warning for the others. One command moves all of them back.
func (s *olderSearch) describe(ctx context.Context, back []moveBack) (diags diag.Diagnostics, _ error) {
	byPlace := map[addrs.StackRef][]moveBack{}
	taken := map[placedResource]bool{}
	moved := map[bool][]string{}
	for _, m := range back {
		place := addrs.StackRef{Account: m.Account, Region: m.Region}
		if taken[placed(place, m.From)] || !m.isReported() {
			continue
		}
		taken[placed(place, m.From)] = true
		byPlace[place] = append(byPlace[place], m)
		moved[m.stateful] = append(moved[m.stateful], m.To.String()+" has moved to "+m.From.String())
	}
	way := wayBack{stacks: map[addrs.StackRef]bool{}}
	for _, place := range slices.SortedFunc(maps.Keys(byPlace), stackgroup.Compare) {
		if err := s.addToWay(ctx, &way, place, byPlace[place]); err != nil {
			return nil, err
		}
	}
	advice := diag.Say("first move back with ", s.command(way), ".", way.fromFile())
	forStateless := diag.Say("To keep them, ", advice)
	if len(moved[true]) > 0 {
		forStateless = diag.Say("The command that moves the stateful resources back keeps these too.")
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Error, Summary: "the app is older than a move: " + texts.FirstFew(moved[true], maxNamedMoves),
			Detail: "the deploy would create an empty resource at the old address, and the app would lose the one with the data",
		}.WithNext("To deploy this commit, ", advice, " If the resource is meant to be a new one, give it another logical ID."))
	}
	if len(moved[false]) > 0 {
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, Summary: "the app is older than a move of stateless resources: " + texts.FirstFew(moved[false], maxNamedMoves),
			Detail: "the deploy recreates them at their old addresses, so their IDs and URLs may change",
		}.WithNext(forStateless))
	}
	return diags, nil
}

// follows reports whether a move only gives a resource another name that the CDK derives from a path. A refactor finds such a move by itself,
// and an entry for it would serve only one environment.
func follows(m Move) bool {
	locator := moves.NewLocator([]moves.Resource{m.To, m.From})
	from, to := moves.Widest(locator.Address(m.From), locator.Address(m.To))
	derived := func(a moves.Address) bool {
		return moves.HasDerivedName(moves.Address{Path: path.Base(a.Path)}, locator.StackPath(a.Stack))
	}
	return derived(from) && derived(to)
}

// addToWay adds the moves of one account and region, as few constructs as possible.
func (s *olderSearch) addToWay(ctx context.Context, way *wayBack, place addrs.StackRef, back []moveBack) error {
	var pairs []moves.Pair
	stacks := map[addrs.StackRef]bool{}
	for _, m := range back {
		pairs = append(pairs, moves.Pair{From: m.From, To: m.To})
		stacks[outermostOf(place, m.From)] = true
		stacks[outermostOf(place, m.To)] = true
	}
	maps.Copy(way.stacks, stacks)
	inventory, err := s.inventory(ctx, place, slices.SortedFunc(maps.Keys(stacks), stackgroup.Compare))
	if err != nil {
		return err
	}
	spans := inventory.Generalize(pairs)
	locator := moves.NewLocator(inventory.Declared, inventory.Deployed)
	writer := moves.NewWriter(s.appStacks(), nil)
	for _, span := range spans {
		entries, err := writer.Spell(span, locator.StackPath(span.From.Stack))
		way.unwritable = way.unwritable || err != nil
		way.lines = append(way.lines, collections.Map(entries, moves.Entry.Line)...)
	}
	ambiguous := slices.ContainsFunc(s.appStacks(), func(other moves.Stack) bool {
		return !stacks[other.StackRef] && stacks[addrs.StackRef{Account: place.Account, Region: place.Region, Name: other.Name}]
	})
	if !ambiguous {
		way.flags = append(way.flags, collections.Map(spans, moves.Span.Flag)...)
		return nil
	}
	for _, m := range back { // Only the address of a single resource can have an account and a region.
		way.flags = append(way.flags, m.Source().String()+"/"+m.From.LogicalID+"="+m.Target().String()+"/"+m.To.LogicalID)
	}
	return nil
}

// inventory returns what the state and the app have in some stacks. The app is taken to keep each resource that it is not known to lack.
func (s *olderSearch) inventory(ctx context.Context, place addrs.StackRef, stacks []addrs.StackRef) (inventory moves.Inventory, _ error) {
	states := map[addrs.StackRef]indexedState{}
	for _, stack := range stacks {
		stored, err := s.stored.state(ctx, stack)
		if err != nil {
			return inventory, err
		}
		states[stack] = stored
		inventory.Deployed = append(inventory.Deployed, stored.list...)
		inventory.Declared = append(inventory.Declared, s.mayCreate(stack)...)
		for _, r := range stored.list {
			if lacks, known := s.lacks(place, r); !lacks || !known {
				inventory.Declared = append(inventory.Declared, r)
			}
		}
	}
	inventory.Stateful = func(r moves.Resource) bool { return states[outermostOf(place, r)].risksData(r) }
	return inventory, nil
}

// command returns the refactor that takes the way back. It selects stacks if the deployment does, because a refactor of the whole app would
// also move the resources of its other Stages.
func (s *olderSearch) command(way wayBack) diag.Command {
	refactor := diag.Slipway("refactor").Option("--move", way.flags...)
	selected := s.req.Stacks[:deployedCount(s.req.Stacks)]
	if len(selected) >= len(s.inApp) {
		return refactor
	}
	var stacks []addrs.StackRef
	for _, stack := range s.appStacks() {
		if way.stacks[stack.StackRef] {
			stacks = append(stacks, stack.StackRef)
		}
	}
	slices.SortFunc(stacks, stackgroup.Compare)
	return refactor.On(stacks...)
}

// fromFile returns a space and the sentence about the file of moves, or "".
func (way wayBack) fromFile() string {
	lines := collections.SortUnique(way.lines)
	if way.unwritable || len(lines) == 0 {
		return ""
	}
	return " To move back in every environment, add --write, which puts this into " + moves.FileName + ": " + strings.Join(lines, ", ") + "."
}
