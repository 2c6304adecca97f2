package planner

import (
	"context"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// An app is an older commit if it would create a resource at an address from which one has moved, and lacks the address at which the state
// has that resource now. Its deploy would give the app a new resource, and may delete the one that it has used. The commit of another branch
// counts too, if its own entries lead from such an address to the resource that it would create.

// Reverts reports whether a deployment returns to a version. Such a deployment finds the version's resources by itself.
func Reverts(req request.Request) bool {
	return slices.ContainsFunc(req.Stacks, func(s request.Stack) bool { return s.Restore.Reverts() })
}

// moveBack is a move after which the state has a resource where an older commit expects it.
type moveBack struct {
	Move
	// stateful is true if the removal of the resource reaches the level stateful.
	stateful bool
}

// isReported is false for a stateless resource that needs no entry of its own, or can't have one.
func (m moveBack) isReported() bool {
	return m.stateful || (moves.MovesByEntry(m.To) && !follows(m.Move))
}

// olderSearch follows the recorded moves for the resources that a deployment would create.
type olderSearch struct {
	*deployment
	stored     *storedMoves
	resolution func() *moves.Resolution
	// inApp has the stacks of the app, and planned the plans of the request's stacks.
	inApp   map[addrs.StackRef]bool
	planned map[addrs.StackRef]*Stack
	// listed has the resources that the request lists for the app's stacks. complete has the stacks of which it lists all, and not only the
	// stateful ones.
	listed   map[addrs.StackRef][]moves.Resource
	complete map[addrs.StackRef]bool
	// These have resources by their account, region and address. compared has the stacks, also nested ones, whose plans show all changes.
	isListed map[placedResource]bool
	removals map[placedResource]diff.Change
	compared map[addrs.StackRef]bool
}

type placedResource struct{ account, region, address string }

func placed(at addrs.StackRef, r moves.Resource) placedResource {
	return placedResource{at.Account, at.Region, r.String()}
}

func (d *deployment) newOlderSearch() *olderSearch {
	s := &olderSearch{
		deployment: d, stored: newStoredMoves(d.States), resolution: sync.OnceValue(d.req.Moves.Resolve), planned: d.plansByStack(),
		inApp: map[addrs.StackRef]bool{}, listed: map[addrs.StackRef][]moves.Resource{}, complete: map[addrs.StackRef]bool{},
		isListed: map[placedResource]bool{}, removals: map[placedResource]diff.Change{}, compared: map[addrs.StackRef]bool{},
	}
	for _, stack := range d.appStacks() {
		s.inApp[stack.StackRef] = true
		s.listed[stack.StackRef] = stack.Resources
		s.complete[stack.StackRef] = len(stack.Resources) > 0
		if len(stack.Resources) == 0 {
			s.listed[stack.StackRef] = d.req.Moves.Stateful[stack.String()]
		}
		for _, r := range s.listed[stack.StackRef] {
			s.isListed[placed(stack.StackRef, r)] = true
		}
	}
	for _, p := range withNested(d.plans) {
		s.compared[p.ref()] = !p.isUndecided()
		for _, c := range p.View.Changes {
			if c.Action == diff.ActionDelete && c.Leftover == "" {
				s.removals[placed(p.ref(), p.resourceOf(c))] = c
			}
		}
	}
	return s
}

// olderCommit is what findOlderCommit has found.
type olderCommit struct {
	search *olderSearch
	back   []moveBack
	// unread has a warning for each stack whose moves could not be read.
	unread diag.Diagnostics
}

// sources returns the present addresses of the resources for which checkOlderCommit has the advice.
func (o olderCommit) sources() map[placedResource]bool {
	sources := map[placedResource]bool{}
	for _, m := range o.back {
		if m.isReported() {
			sources[placed(m.Source(), m.From)] = true
		}
	}
	return sources
}

// checkOlderCommit refuses an older commit that would lose the use of a stateful resource, and warns of one that would only recreate
// others.
func (d *deployment) checkOlderCommit(ctx context.Context) (diag.Diagnostics, error) {
	if d.older.search == nil {
		return nil, nil
	}
	diags, err := d.older.search.describe(ctx, d.older.back)
	return append(diags, d.older.unread...), err
}

// findOlderCommit finds the moves that the app is older than, and marks the stateless resources that are recreated for that reason. It
// reads the moves only of a stack that may get a new resource.
func (d *deployment) findOlderCommit(ctx context.Context) error {
	if d.at.command != runlog.CommandDeploy || Reverts(d.req) {
		return nil
	}
	search := d.newOlderSearch()
	stacks := d.req.Stacks[:deployedCount(d.req.Stacks)]
	back := make([][]moveBack, len(stacks))
	unread := make([]diag.Diagnostics, len(stacks))
	var searching errgroup.Group
	searching.SetLimit(concurrentPlans)
	for i, s := range stacks {
		searching.Go(func() (err error) {
			if back[i], err = search.movesBack(ctx, s.StackRef); awscall.Code(err) != "AccessDenied" {
				return err
			}
			unread[i] = diag.Diagnostics{{
				Severity: diag.Warning, Code: "moves_not_read", Stack: s.Name, Detail: err.Error(),
				Summary: "it is not known whether the app is older than a move of its resources", Next: "Allow s3:GetObject for that object.",
			}}
			return nil
		})
	}
	if err := searching.Wait(); err != nil {
		return err
	}
	d.older = olderCommit{search: search, back: slices.Concat(back...), unread: slices.Concat(unread...)}
	if len(d.older.back) == 0 {
		return nil
	}
	recreated := d.newRecreations()
	for _, m := range d.older.back {
		if !m.stateful && moves.MovesByEntry(m.To) && recreated.couldKeep(m.Target(), m.From, m.To) {
			recreated.mark(m.Target(), m.From, m.To)
		}
	}
	return nil
}

// mayCreate returns the resources of an outermost stack that its plan does not show to exist. A stack has no plan after an error.
func (s *olderSearch) mayCreate(stack addrs.StackRef) (wanted []moves.Resource) {
	if root := s.planned[stack]; root != nil {
		for _, p := range withNested([]*Stack{root}) {
			for _, c := range p.View.Changes {
				if c.Action == diff.ActionCreate || c.Adopted || c.Imported != "" {
					wanted = append(wanted, p.resourceOf(c))
				}
			}
		}
	}
	for _, r := range s.listed[stack] {
		if !s.isCompared(stack, r) {
			wanted = append(wanted, r)
		}
	}
	return wanted
}

func (s *olderSearch) isCompared(place addrs.StackRef, r moves.Resource) bool {
	place.Name = r.Stack
	return s.compared[place]
}

// lacks reports whether the app may lack a resource that the state has. It is not known for a stateless one in a stack without a plan,
// unless the request lists that stack's resources.
func (s *olderSearch) lacks(place addrs.StackRef, r moves.Resource) (lacks, known bool) {
	if s.isCompared(place, r) {
		_, removed := s.removals[placed(place, r)]
		return removed, true
	}
	stack := outermostOf(place, r)
	return !s.isListed[placed(place, r)], !s.inApp[stack] || s.complete[stack] || planrisk.IsStateful(r.Type)
}

// movesBack returns the moves after which the state would have a stack's resources where the app expects them.
func (s *olderSearch) movesBack(ctx context.Context, stack addrs.StackRef) (back []moveBack, _ error) {
	if p := s.planned[stack]; p != nil && p.isNew && len(s.listed[stack]) == 0 {
		return nil, nil // No data is at risk, and the first deploy of a stack should not wait for one more read.
	}
	for _, r := range s.mayCreate(stack) {
		left, err := s.departures(ctx, stack, r)
		if err != nil {
			return nil, err
		}
		if len(left) == 0 {
			continue
		}
		if own, err := s.stored.state(ctx, stack); err != nil {
			return nil, err
		} else if own.entry(r) != nil {
			continue
		}
		present, err := s.follow(ctx, stack, left, map[moves.Applied]bool{})
		if err != nil {
			return nil, err
		}
		for _, from := range present {
			lacks, known := s.lacks(stack, from)
			if !lacks {
				continue
			}
			source, _ := s.stored.state(ctx, outermostOf(stack, from)) // follow has read it.
			from.Path = source.entry(from).ConstructPath()
			stateful := known && source.risksData(from) && !s.removals[placed(stack, from)].StatefulExempt
			back = append(back, moveBack{Move: Move{Account: stack.Account, Region: stack.Region, From: from, To: r}, stateful: stateful})
			break
		}
	}
	return back, nil
}

// departures returns the recorded moves from a resource's address, and before them those from the addresses that the app's entries give it.
func (s *olderSearch) departures(ctx context.Context, stack addrs.StackRef, r moves.Resource) (left []moves.Applied, _ error) {
	own, err := s.stored.history(ctx, stack)
	if err != nil {
		return nil, err
	}
	for _, l := range s.resolution().LinksTo(stack, r, true) {
		// A stack outside the request may belong to another variant of the app.
		foreign := s.planned[l.Source()] == nil && (s.req.Options.Group.Preview || l.Left == moves.ByPath)
		if foreign || l.Reused != "" {
			continue
		}
		h, err := s.stored.history(ctx, l.Source())
		if err != nil {
			return nil, err
		}
		left = append(left, h.departures.From(l.From, r.Type)...)
	}
	return append(left, own.departures.Onward(r)...), nil
}

// follow returns the addresses at which the state has the resources of some moves, for the latest move first. A deploy may have replaced a
// resource since, so the physical ID only tells which way it has gone, if it can.
func (s *olderSearch) follow(ctx context.Context, place addrs.StackRef, applied []moves.Applied, seen map[moves.Applied]bool) (present []moves.Resource, _ error) {
	for _, a := range slices.Backward(applied) {
		if seen[a] {
			continue
		}
		seen[a] = true
		stored, err := s.stored.state(ctx, outermostOf(place, a.To))
		if err != nil {
			return nil, err
		}
		entry := stored.entry(a.To)
		if entry != nil && entry.PhysicalID == a.PhysicalID {
			present = append(present, a.To)
			continue
		}
		h, err := s.stored.history(ctx, outermostOf(place, a.To))
		if err != nil {
			return nil, err
		}
		onward := h.departures.Onward(a.To)
		if same := slices.IndexFunc(onward, func(next moves.Applied) bool { return next.PhysicalID == a.PhysicalID }); same >= 0 {
			onward = onward[same : same+1]
		} else if entry != nil {
			present = append(present, a.To)
		}
		further, err := s.follow(ctx, place, onward, seen)
		if err != nil {
			return nil, err
		}
		present = append(present, further...)
	}
	return present, nil
}
