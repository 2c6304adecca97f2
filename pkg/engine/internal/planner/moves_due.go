package planner

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// A deployment with due moves is planned from the state that a refactor would leave. The planner only shows the moves.

// DueMoves is what the app's file of moves means for the present state.
//
//	The state has               The app has       Then
//	the source, with that type  only the target   the move is due
//	the source and the target   only the target   refuse, unless a deployed app has had both
//	only the source             both              refuse, unless a deployed app has had both
//	anything else                                 nothing is due
//
// An expanded link is refused only for a stateful resource, and only until its entry has served the stack. Otherwise it is skipped.
type DueMoves struct {
	Moves   []tasks.Move
	Refused diag.Diagnostics
	// Reuses are the links whose addresses the app both has, and that the state bucket does not know as such yet.
	Reuses []moves.Link
	// Uses has what the app shows about the entries of the request's stacks, where that is new to the state bucket.
	Uses []moves.Use
}

// MovePlan has the moves of a deployment, or why they can't be made.
type MovePlan struct {
	Moves   []Move
	Refused diag.Diagnostics
	// AddedOutputs names the outputs that the moves put into the state of each stack, so that its comparison takes them for deployed.
	AddedOutputs map[addrs.StackRef][]string
}

// sourcesOf returns the present addresses of the resources that move into a stack or within it, by their new logical IDs.
func (p MovePlan) sourcesOf(stack addrs.StackRef) map[string]moves.Resource {
	sources := map[string]moves.Resource{}
	for _, m := range p.Moves {
		if m.Target() == stack {
			sources[m.To.LogicalID] = m.From
		}
	}
	return sources
}

// Move is a resource that gets a new address before any stack is deployed.
type Move struct {
	Account, Region string
	From, To        moves.Resource
	PhysicalID      string
}

func (m Move) stack(r moves.Resource) addrs.StackRef {
	return addrs.StackRef{Account: m.Account, Region: m.Region, Name: r.Stack}
}

// Source returns the stack that the resource leaves, which may be a nested one.
func (m Move) Source() addrs.StackRef { return m.stack(m.From) }

// Target returns the stack that gets the resource.
func (m Move) Target() addrs.StackRef { return m.stack(m.To) }

func unchanged(r moves.Resource) diff.Change {
	return diff.Change{LogicalID: r.LogicalID, Type: r.Type, Action: diff.ActionNone, Origin: construct.NewOrigin(r.Path, "")}
}

func (m Move) departure() diff.Change {
	c := unchanged(m.From)
	c.MovedTo = m.To.String()
	c.MovedPath = m.To.DisplayPath()
	return c
}

// MovedConstructs groups moves by the constructs that they belong to.
func MovedConstructs(list []Move) []moves.Construct {
	return moves.Constructs(collections.Map(list, func(m Move) moves.Span { return moves.Span{From: m.From.PathAddress(), To: m.To.PathAddress()} }))
}

func (d *deployment) checkDueMoves() diag.Diagnostics { return slices.Clone(d.Moves.Refused) }

// showMoves adds the moves to the views of their stacks.
func (d *deployment) showMoves() {
	if len(d.Moves.Moves) == 0 {
		return
	}
	type place struct {
		stack addrs.StackRef
		id    string
	}
	plans := map[addrs.StackRef]*Stack{}
	changeAt := map[place]int{}
	for _, p := range withNested(d.plans) {
		plans[p.ref()] = p
		p.showAddedOutputs(d.Moves.AddedOutputs[p.ref()])
		for i, c := range p.View.Changes {
			if c.Leftover == "" {
				changeAt[place{p.ref(), c.LogicalID}] = i
			}
		}
	}
	movesWith := map[int]*diff.MovedConstruct{}
	for _, c := range MovedConstructs(d.Moves.Moves) {
		if len(c.Members) > 1 {
			whole := &diff.MovedConstruct{From: c.From.String(), To: c.To.String()}
			for _, i := range c.Members {
				movesWith[i] = whole
			}
		}
	}
	for i, m := range d.Moves.Moves {
		if p := plans[m.Target()]; p != nil {
			at, changes := changeAt[place{m.Target(), m.To.LogicalID}]
			if !changes {
				at = len(p.View.Changes)
				p.View.Changes = append(p.View.Changes, unchanged(m.To))
				p.View.Unchanged = max(p.View.Unchanged-1, 0)
			}
			p.View.Changes[at].MovedFrom = m.From.String()
			p.View.Changes[at].MovedPath = m.From.DisplayPath()
			p.View.Changes[at].MovedWith = movesWith[i]
			p.moved = append(p.moved, m)
		}
		m.markRenamedOutputs(plans[m.Source()], plans[m.Target()])
		if p := plans[m.Source()]; p != nil && m.Source() != m.Target() {
			c := m.departure()
			c.MovedWith = movesWith[i]
			p.View.Changes = append(p.View.Changes, c)
			p.moved = append(p.moved, m)
		}
	}
}

// showAddedOutputs lists the outputs that the moves add as new ones. It leaves out those that the CDK generates for other stacks, whose
// old names markRenamedOutputs hides.
func (p *Stack) showAddedOutputs(names []string) {
	for _, name := range names {
		if constructnames.IsSharedOutput(name) {
			continue
		}

		added := diff.OutputChange{Name: name, Kind: "add", New: p.Outputs.Values[name], Unknown: slices.Contains(p.Outputs.Unknown, name)}
		shown := slices.DeleteFunc(slices.Clone(p.View.Outputs), func(o diff.OutputChange) bool { return o.Name == name })
		at, _ := slices.BinarySearchFunc(shown, name, func(o diff.OutputChange, name string) int { return strings.Compare(o.Name, name) })
		p.View.Outputs = slices.Insert(shown, at, added)
	}
}

// markRenamedOutputs marks the generated outputs and exports that a stack loses only because their names have the old logical ID.
func (m Move) markRenamedOutputs(source, target *Stack) {
	if source == nil || target == nil {
		return
	}

	for i, o := range source.View.Outputs {
		if o.Kind != "remove" || !strings.Contains(o.Name, m.From.LogicalID) {
			continue
		}
		old := o.Name[strings.LastIndexByte(o.Name, ':')+1:] // The CDK names an export "Stack:Output".
		succeeds := func(name string) bool {
			return constructnames.IsRenamedOutput(old, m.From.LogicalID, name, m.To.LogicalID)
		}
		if slices.ContainsFunc(slices.AppendSeq(slices.Clone(target.Outputs.Unknown), maps.Keys(target.Outputs.Values)), succeeds) {
			source.View.Outputs[i].Renamed = true
		}
	}
}

// ViewsOfSources returns what a deployment does to the stacks that only give resources to it, for their approvers.
func ViewsOfSources(sources []request.Stack, planned []plan.StackView) (views []plan.StackView) {
	for _, s := range sources {
		v := viewOf(s)
		for _, target := range planned {
			for _, c := range target.Changes {
				from := moves.Named(c.MovedFrom)
				if target.Account == s.Account && target.Region == s.Region && from.Address().Stack == s.Name {
					from.Type = c.Type
					left := Move{From: from, To: moves.Resource{Stack: target.Stack, LogicalID: c.LogicalID, Path: c.ConstructPath}}.departure()
					left.ConstructPath = c.MovedPath
					left.MovedWith = c.MovedWith
					v.Changes = append(v.Changes, left)
				}
			}
		}
		views = append(views, v)
	}
	return views
}

// CheckMovesShown refuses a deployment whose moves would not start from the plan that was shown. The runs of its stacks check that too,
// but only after the moves.
func (planner Planner) CheckMovesShown(ctx context.Context, req request.Request, plans []*Stack) (diag.Diagnostics, error) {
	if req.PlanRun == "" {
		return nil, nil
	}
	now := ViewsToStore(req, plans)
	if changed, err := planner.CheckBases(ctx, req, now); err != nil || changed != nil {
		return changed, err
	}
	var shown runstore.PlanViews
	if err := runstore.Get(ctx, planner.Objects, runstore.ViewsKey(req.PlanRun), &shown); err != nil && !runstore.IsAbsent(err) {
		return nil, err
	}
	known := map[[5]string]bool{}
	for _, v := range shown.Views {
		for _, c := range v.Changes {
			known[[5]string{v.Account, v.Region, v.Stack, c.LogicalID, c.MovedFrom}] = true
		}
	}
	for _, v := range now.Views {
		for _, c := range v.Changes {
			if c.MovedFrom != "" && !known[[5]string{v.Account, v.Region, v.Stack, c.LogicalID, c.MovedFrom}] {
				s := request.Stack{StackRef: addrs.StackRef{Name: v.Stack}}
				return notShown(req, s, c.LogicalID, "the run would move "+c.MovedFrom+", and the plan that was shown does not", ""), nil
			}
		}
	}
	return nil, nil
}

// CountMoves counts the moves in the plans of a deployment, by the ID of each outermost stack.
func CountMoves(plans []*Stack) map[string]request.MoveCounts {
	counts := map[string]request.MoveCounts{}
	for _, root := range plans {
		var n request.MoveCounts
		for _, p := range withNested([]*Stack{root}) {
			for _, c := range p.View.Changes {
				if c.MovedFrom != "" {
					n.In++
				} else if c.MovedTo != "" && moves.Named(c.MovedTo).Address().Stack != root.View.Stack {
					n.Out++
				}
				if c.MovedFrom != "" && p == root && c.Action == diff.ActionNone {
					n.Unchanged++
				}
			}
		}
		if n != (request.MoveCounts{}) {
			counts[runstore.StackID(root.ref())] = n
		}
	}
	return counts
}
