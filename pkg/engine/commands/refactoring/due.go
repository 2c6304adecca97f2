package refactoring

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// dueSearch reads the states that the links of a request name.
type dueSearch struct {
	states   stackstate.Bucket
	req      request.Request
	selected map[addrs.StackRef]bool
	// These four cache what has been read.
	stored    map[addrs.StackRef]storedStack
	indexes   map[indexKey]moves.Index
	groups    map[addrs.StackRef]stackgroup.Membership
	histories map[addrs.StackRef]moves.History
	// links are those that concern a stack of the request.
	links []moves.Link
	// taken has the target of each move that is due by its source, and filled has the targets.
	taken  map[placed]string
	filled map[placed]bool
	// named has the sources that an entry of their own has moved.
	named map[placed]bool
	due   planner.DueMoves
}

// storedStack has the resources in the state of an outermost stack and its nested stacks. entries has them by their stack and logical ID.
type storedStack struct {
	list    []moves.Resource
	entries map[string]map[string]*state.Resource
}

type indexKey struct {
	stack     addrs.StackRef
	stackPath string
}

// placed identifies a resource among all accounts and regions.
type placed struct{ account, region, address string }

func place(l moves.Link, r moves.Resource) placed { return placed{l.Account, l.Region, r.String()} }

// candidate is a link whose source is in the state.
type candidate struct {
	moves.Link
	source   moves.Resource
	stateful bool
	// overtaken is true if the state also has a later address of the chain, from which the move starts instead.
	overtaken bool
}

// FindDue compares the links of a request with the state. It takes no lock, and reads only the stacks that they name.
func FindDue(ctx context.Context, states stackstate.Bucket, req request.Request) (planner.DueMoves, error) {
	s := &dueSearch{
		states: states, req: req, selected: map[addrs.StackRef]bool{}, taken: map[placed]string{}, filled: map[placed]bool{},
		named: map[placed]bool{}, stored: map[addrs.StackRef]storedStack{},
		indexes: map[indexKey]moves.Index{}, groups: map[addrs.StackRef]stackgroup.Membership{}, histories: map[addrs.StackRef]moves.History{},
	}
	for _, stack := range req.Stacks {
		s.selected[stack.StackRef] = true
	}
	for _, m := range req.Moves.Prepared {
		s.taken[placed{m.Account, m.Region, m.From}] = m.To
		s.filled[placed{m.Account, m.Region, m.To}] = true
	}
	resolution := req.Moves.Resolve()
	if err := s.findLinks(ctx, resolution); err != nil {
		return planner.DueMoves{}, err
	}
	candidates, err := s.candidates(ctx)
	if err != nil {
		return planner.DueMoves{}, err
	}
	// Several entries may name one source. It is a problem only if none of them moves it.
	problems := map[placed]diag.Diagnostics{}
	for _, c := range candidates {
		problem, err := s.consider(ctx, c)
		if err != nil {
			return planner.DueMoves{}, err
		}
		if at := place(c.Link, c.source); problems[at] == nil {
			problems[at] = problem
		}
	}
	for _, c := range candidates {
		if at := place(c.Link, c.source); s.taken[at] == "" {
			s.refuse(problems[at])
		}
	}
	if err := s.checkReused(ctx, candidates); err != nil {
		return planner.DueMoves{}, err
	}
	err = s.findUses(ctx, resolution)
	return s.due, err
}

// findLinks expands the entries. A stateless resource that is already in the state needs no expansion, because nothing can be due for it.
func (s *dueSearch) findLinks(ctx context.Context, resolution *moves.Resolution) error {
	s.links = slices.Clone(s.req.Moves.Links)
	for stack, r := range resolution.Targets() {
		stored, err := s.index(ctx, stack, "")
		if err != nil {
			return err
		}
		_, arrived := stored.Find(r.Address())
		links := resolution.LinksTo(stack, r, !arrived || planrisk.IsStateful(r.Type))
		if slices.ContainsFunc(links, func(l moves.Link) bool { return s.selected[l.Source()] || s.selected[l.Target()] }) {
			s.links = append(s.links, links...)
		}
	}
	moves.Sort(s.links)
	return nil
}

// findUses lists what a deploy has to record about the entries of its stacks.
func (s *dueSearch) findUses(ctx context.Context, resolution *moves.Resolution) error {
	byStack := map[addrs.StackRef][]moves.Use{}
	for _, u := range resolution.Uses() {
		if s.selected[u.Stack] && (u.HasSource || u.HasTarget) {
			byStack[u.Stack] = append(byStack[u.Stack], u)
		}
	}
	for _, stack := range s.req.Stacks {
		uses := byStack[stack.StackRef]
		if len(uses) == 0 {
			continue
		}
		h, err := s.history(ctx, stack.StackRef)
		if err != nil {
			return err
		}
		if learned := (moves.History{Served: slices.Clip(h.Served), Passed: slices.Clip(h.Passed)}); learned.Learn(uses) {
			s.due.Uses = append(s.due.Uses, uses...)
		}
	}
	return nil
}

func (s *dueSearch) refuse(problems diag.Diagnostics) {
	for _, d := range problems {
		if !slices.ContainsFunc(s.due.Refused, d.Equal) {
			s.due.Refused = append(s.due.Refused, d)
		}
	}
}

func (s *dueSearch) candidates(ctx context.Context) (list []candidate, _ error) {
	nearest := map[placed]int{}
	for _, l := range s.links {
		stored, err := s.index(ctx, l.Source(), l.StackPath)
		if err != nil {
			return nil, err
		}
		source, found := stored.Find(l.From)
		if !found || source.Type != l.To.Type || source.String() == l.To.String() || !l.IsConfirmedBy(source) {
			continue
		}
		stateful := planrisk.RemovalRisksData(s.stored[l.Source()].entries[source.Stack], source.LogicalID)
		list = append(list, candidate{Link: l, source: source, stateful: stateful})
		if l.Reused == "" {
			nearest[place(l, l.To)] = min(l.Steps, cmp.Or(nearest[place(l, l.To)], l.Steps))
		}
	}
	for i, c := range list {
		list[i].overtaken = nearest[place(c.Link, c.To)] < c.Steps
	}
	return list, nil
}

// consider adds a candidate's move if it is due, or returns why it is refused.
func (s *dueSearch) consider(ctx context.Context, c candidate) (diag.Diagnostics, error) {
	from := place(c.Link, c.source)
	hasSource := s.selected[c.Source()]
	hasTarget := s.selected[c.Target()]
	if !hasSource && !hasTarget {
		return nil, nil
	}
	if c.Circular && s.taken[from] == "" {
		return refusal(c.Link, "invalid_moves", "the entries of "+moves.FileName+" for "+c.source.String()+" form a cycle",
			"the cycle includes the entry "+c.Entry.String()+"; resources can't swap addresses",
			"Remove one entry of the cycle. A reverted move needs only its reverse entry."), nil
	}
	if c.Reused != "" || s.taken[from] == c.To.String() {
		return nil, nil
	}
	ours, problem, err := s.checkGroups(ctx, c)
	if err != nil || !ours {
		return nil, err
	}
	arrived, err := s.arrived(ctx, c.Link)
	if err != nil {
		return nil, err
	}
	if s.taken[from] != "" {
		return nil, s.checkFork(ctx, c, arrived)
	}
	if passed, err := s.hasPassed(ctx, c.Link); err != nil || passed {
		return refusePassed(c, arrived, s.req.Options), err
	}
	if arrived || c.overtaken {
		if known, err := s.isExcused(ctx, c.Link, c.stateful); err != nil || known || problem != nil {
			return nil, err
		}
		release := func(r moves.Resource) diag.Command {
			return addrs.RemoveCommand(addrs.StackRef{Account: c.Account, Region: c.Region, Name: r.Stack}, r.LogicalID)
		}
		commands := diag.Say(release(c.source))
		if arrived {
			commands = diag.Say(release(c.To), " or ", commands)
		}
		return refusal(c.Link, "move_conflict", c.source.String()+" can't move to "+c.To.String()+", because the state has both",
			"a deploy without the entry may have created the new resource, or another entry leads to it",
			"Release the one that you don't need with ", commands, ", which leaves it in AWS. Or remove the entry from "+moves.FileName+"."), nil
	}
	if problem != nil {
		return problem, nil
	}
	if !hasTarget || (!hasSource && c.Left == "") {
		return refusal(c.Link, "move_needs_stacks", c.source.String()+" has to move to "+c.To.String()+", which needs both stacks", "",
			"Select the stacks "+c.Source().Name+" and "+c.Target().Name+" together."), nil
	}
	if denied := s.req.Moves.Denial(c.Source(), c.Target()); denied != nil {
		return diag.Diagnostics{*denied}, nil
	}
	s.taken[from] = c.To.String()
	s.named[from] = !c.Expanded
	s.filled[place(c.Link, c.To)] = true
	s.due.Moves = append(s.due.Moves, tasks.Move{From: c.source.String(), To: c.To.String(), Account: c.Account, Region: c.Region})
	return nil, nil
}

// checkFork refuses a second chain that leads a stateful resource to another new address.
func (s *dueSearch) checkFork(ctx context.Context, c candidate, arrived bool) error {
	if !c.Expanded || arrived || c.overtaken {
		return nil
	}
	excused, err := s.isExcused(ctx, c.Link, c.stateful)
	if from := place(c.Link, c.source); err == nil && !excused && !s.named[from] {
		first := s.taken[from]
		choice := moves.Entry{From: c.source.String(), To: first}
		s.refuse(refusal(c.Link, "move_conflict", c.source.String()+" can't move to both "+first+" and "+c.To.String(),
			"two chains of entries lead there", "Name the correct target in "+moves.FileName+", with a line such as "+choice.Line()+"."))
	}
	return err
}

// hasPassed reports whether a link's entry has a * that no longer serves its source stack.
func (s *dueSearch) hasPassed(ctx context.Context, l moves.Link) (bool, error) {
	if !l.Entry.HasWildcard() {
		return false, nil
	}
	h, err := s.history(ctx, l.Source())
	return slices.Contains(h.Passed, l.Entry), err
}

// refusePassed refuses to replace a stateful resource that an entry would have moved, if it still served the stack.
func refusePassed(c candidate, arrived bool, o request.Options) diag.Diagnostics {
	if !c.stateful || arrived || o.ForceStatefulRecreation {
		return nil
	}
	line := c.Entry.ForStacks(c.From.Stack, c.Next.Stack).Line()
	return refusal(c.Link, "move_missed", "the deploy would replace "+c.source.String()+" with a new, empty "+c.To.String(),
		"the entry "+c.Entry.String()+" no longer applies to stack "+c.From.Stack+", which has been deployed with its source and without its target",
		"To move the resource, add this line to "+moves.FileName+": "+line+". To replace it, pass --force-stateful-recreation.")
}

// checkGroups reports whether a candidate's source belongs to this app, and why its resource may not move all the same.
func (s *dueSearch) checkGroups(ctx context.Context, c candidate) (ours bool, problem diag.Diagnostics, err error) {
	spec := s.req.Options.Group
	if c.Source() == c.Target() {
		return true, nil, nil
	}
	source, err := s.groupOf(ctx, c.Source())
	if err != nil {
		return false, nil, err
	}
	target, err := s.groupOf(ctx, c.Target())
	if err != nil {
		return false, nil, err
	}
	if spec.Preview || source.Preview {
		return spec.Preview && source.PreviewName() == spec.Name && (target.Name == "" || target.PreviewName() == spec.Name), nil, nil
	}
	digest := s.req.Options.Context
	inGroup := source.Name != "" && source.Name == s.req.Moves.Group && (digest == "" || source.Context == "" || source.Context == digest)
	into := cmp.Or(spec.Name, target.Name)
	moving := c.source.String() + " can't move to " + c.To.String()
	switch {
	case c.Left == moves.ByPath && !inGroup:
		return false, nil, nil
	case c.Left == moves.ByStage && !inGroup:
		return true, refusal(c.Link, "move_outside_app", moving+", because stack "+c.From.Stack+" is neither in the app nor in its group",
			"such a stack may belong to another variant of the app",
			"If you have renamed it, run ", diag.Slipway("refactor").Flags("--write").Option("--additional-stack-name", c.From.Stack),
			", which adds entries with the names of both stacks."), nil
	case source.Name != "" && into != "" && source.Name != into && (!s.selected[c.Source()] || !spec.Change):
		return true, refusal(c.Link, "move_crosses_group", moving+", because their stacks are in the groups "+source.Name+" and "+into, "",
			"Move it with ", tasks.MoveCommand(c.Link, c.source.String()), "."), nil
	}
	return true, nil, nil
}

// checkReused refuses an app that has a new resource at an old address, while the resource that should have left it has not.
func (s *dueSearch) checkReused(ctx context.Context, candidates []candidate) error {
	occupied := map[moves.Link]bool{}
	stateful := map[moves.Link]bool{}
	for _, c := range candidates {
		occupied[c.Link] = true
		stateful[c.Link] = c.stateful
	}
	for _, l := range s.links {
		hasSource := s.selected[l.Source()]
		hasTarget := s.selected[l.Target()]
		if l.Reused == "" || (!hasSource && !hasTarget) {
			continue
		}
		known, err := s.isExcused(ctx, l, stateful[l] || (!occupied[l] && planrisk.IsStore(l.To.Type)))
		if err != nil {
			return err
		}
		passed, err := s.hasPassed(ctx, l)
		if err != nil {
			return err
		}
		arrived, err := s.arrived(ctx, l)
		if err != nil {
			return err
		}
		switch {
		case known || passed:
		case !arrived && (occupied[l] || s.filled[placed{l.Account, l.Region, l.Reused}]):
			s.refuse(refusal(l, "move_skipped", l.Reused+" has not moved to "+l.To.String()+" yet, and the app has a new resource at its address",
				"no commit with only the new address has been deployed here",
				"Check out such a commit, and deploy it or run ", diag.Slipway("refactor"), " with it. If nothing has moved, remove the entry from ",
				moves.FileName, "."))
		case hasSource && !l.Expanded:
			s.due.Reuses = append(s.due.Reuses, l)
		}
	}
	return nil
}

// arrived reports whether the state has a link's target, once the moves that have been found so far are applied.
func (s *dueSearch) arrived(ctx context.Context, l moves.Link) (bool, error) {
	x, err := s.index(ctx, l.Target(), "")
	_, stored := x.Find(l.To.Address())
	return stored || s.filled[place(l, l.To)], err
}

// index returns the resources in the state of an outermost stack and its nested stacks.
func (s *dueSearch) index(ctx context.Context, stack addrs.StackRef, stackPath string) (moves.Index, error) {
	key := indexKey{stack, stackPath}
	if x, known := s.indexes[key]; known {
		return x, nil
	}
	stored, known := s.stored[stack]
	if !known {
		list, entries, err := stackgroup.Addresses(ctx, s.states, stack)
		if err != nil {
			return moves.Index{}, err
		}
		stored = storedStack{list: list, entries: map[string]map[string]*state.Resource{}}
		for _, r := range list {
			if stored.entries[r.Stack] == nil {
				stored.entries[r.Stack] = map[string]*state.Resource{}
			}
			stored.entries[r.Stack][r.LogicalID] = entries[r.String()]
		}
		s.stored[stack] = stored
	}
	s.indexes[key] = moves.NewIndex(stored.list, stackPath)
	return s.indexes[key], nil
}

func (s *dueSearch) groupOf(ctx context.Context, stack addrs.StackRef) (stackgroup.Membership, error) {
	if m, known := s.groups[stack]; known {
		return m, nil
	}
	found, err := stackgroup.Inspect(ctx, s.states, []addrs.StackRef{stack})
	if err != nil {
		return stackgroup.Membership{}, err
	}
	s.groups[stack] = found[0].Member.Membership
	return s.groups[stack], nil
}

// isExcused reports whether the refusals of the table don't apply to a link. For one that is not expanded, a deployed app must be known to
// have had both addresses of its entry.
func (s *dueSearch) isExcused(ctx context.Context, l moves.Link, stateful bool) (bool, error) {
	if l.Expanded && !stateful {
		return true, nil
	}
	h, err := s.history(ctx, l.Source())
	return slices.Contains(h.Reuses, l.Reuse()) || (l.Expanded && slices.Contains(h.Served, l.Entry)), err
}

func (s *dueSearch) history(ctx context.Context, stack addrs.StackRef) (moves.History, error) {
	h, known := s.histories[stack]
	if !known {
		var err error
		if h, err = s.states.Moves(ctx, stack); err != nil && awscall.Code(err) != "AccessDenied" {
			return h, err
		}
		s.histories[stack] = h
	}
	return h, nil
}

func refusal(l moves.Link, code, summary, detail string, next ...any) diag.Diagnostics {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: code, Stack: l.To.Stack, LogicalID: l.To.LogicalID, Origin: construct.NewOrigin(l.To.Path, ""),
		Summary: summary, Detail: detail,
	}}.WithNext(next...)
}
