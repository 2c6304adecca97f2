package refactoring

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// entryWriter finds the entries that give the moves of a refactor in every environment.
type entryWriter struct {
	*refactoring
	writer moves.Writer
	file   []moves.Entry
	added  []moves.Entry
	// isAdded and inFile have the same entries as sets. sources and targets have the addresses in the file.
	isAdded, inFile  map[moves.Entry]bool
	sources, targets map[string]bool
	// resolution is that of the entries in resolved, which were the last ones that the writer has asked for.
	resolution *moves.Resolution
	resolved   []moves.Entry
}

// reportEntries ends a refactor that only asks for entries. It changes no state, so it needs none of the guards of a state.
func (r *refactoring) reportEntries(ctx context.Context, report tasks.EditReport) error {
	req := r.session.Request
	if !r.session.DryRun {
		return diag.Errorf("a refactor that writes the file of moves must be a dry run", "").WithCode("invalid_usage")
	}
	var group []addrs.StackRef
	for _, st := range r.roots {
		if !inApp(st) && st.Working.Group.Name != "" && r.sharesGroup(st.Working.Group.Name) {
			group = append(group, st.StackRef)
		}
	}
	w := &entryWriter{refactoring: r, writer: moves.NewWriter(req.Moves.App, group), file: req.Moves.Entries, isAdded: map[moves.Entry]bool{}}
	w.inFile = collections.Set(w.file)
	w.sources = collections.Set(collections.Map(w.file, func(e moves.Entry) string { return e.From }))
	w.targets = collections.Set(collections.Map(w.file, func(e moves.Entry) string { return e.To }))

	pending := w.unserved(slices.DeleteFunc(slices.Clone(r.moves), func(m move) bool {
		return r.followed[m.to] || !moves.MovesByEntry(r.declared(m.to))
	}))
	pending, err := w.withoutOtherBranches(ctx, pending)
	if err == nil {
		err = w.cover(pending)
	}
	if err != nil {
		return err
	}
	for _, m := range r.moves {
		report.Edits = append(report.Edits, m.edit())
	}
	further := w.furtherMoves()
	report.Entries = w.describe()
	report.Remaining = r.describe(r.remainder(further...))
	r.warnOfPairs(further...)
	r.session.Report = report
	return nil
}

// sharesGroup reports whether a stack of the app is in a group.
func (r *refactoring) sharesGroup(name string) bool {
	for _, st := range r.roots {
		if inApp(st) && st.Working.Group.Name == name {
			return true
		}
	}
	return name == r.session.Request.Moves.Group
}

// resolve applies entries to the app, and to the stacks outside it that the refactor has.
func (r *refactoring) resolve(entries []moves.Entry) *moves.Resolution {
	var departed []addrs.StackRef
	for _, st := range r.roots {
		if !inApp(st) {
			departed = append(departed, st.StackRef)
		}
	}
	return moves.Resolve(entries, r.session.Request.Moves.App, departed)
}

// resolve is refactoring.resolve with a cache, because each entry with a * has a rule for every stack.
func (w *entryWriter) resolve(entries []moves.Entry) *moves.Resolution {
	if w.resolution == nil || !slices.Equal(entries, w.resolved) {
		w.resolution = w.refactoring.resolve(entries)
		w.resolved = slices.Clone(entries)
	}
	return w.resolution
}

// unserved returns those of some moves that neither the file nor the added entries give.
func (w *entryWriter) unserved(list []move) []move {
	resolution := w.resolve(slices.Concat(w.file, w.added))
	sources := w.sourceFinder()
	return slices.DeleteFunc(list, func(m move) bool {
		named := w.mapped[m.to] == m.from && w.fromFile[tasks.Move{From: m.from.String(), To: m.to.String(), Account: m.to.stack.Account, Region: m.to.stack.Region}]
		if len(w.added) == 0 {
			return named // An entry of the file may fit a move that is not due, for example because its * no longer serves the stack.
		}
		return slices.ContainsFunc(resolution.LinksTo(outermostOf(m.to), w.declared(m.to), true), func(l moves.Link) bool {
			from, _, found := sources(l)
			return found && from == m.from && l.Reused == ""
		})
	})
}

func outermostOf(p location) addrs.StackRef {
	ref := p.stack.StackRef
	ref.Name = state.OutermostStack(ref.Name)
	return ref
}

// withoutOtherBranches leaves out the moves that only revert what another branch has deployed here. Their entries would form a circle with
// that branch's. A move stays if the user has named it, or if the file has the move that it reverts.
func (w *entryWriter) withoutOtherBranches(ctx context.Context, list []move) (kept []move, _ error) {
	histories, err := w.histories(ctx, list)
	if err != nil {
		return nil, err
	}

	var foreign []move
	for _, m := range list {
		departures := histories[outermostOf(m.to)]
		reverts := slices.ContainsFunc(departures.Onward(w.declared(m.to)), func(a moves.Applied) bool { return a.To.String() == m.from.String() })
		if _, named := w.mapped[m.to]; reverts && !named && !w.revertsFile(m) {
			foreign = append(foreign, m)
		} else {
			kept = append(kept, m)
		}
	}
	for at, spans := range w.generalize(foreign) {
		for _, s := range spans {
			w.session.Note(diag.Diagnostic{
				Severity: diag.Warning, Code: "move_of_other_branch", Stack: s.To.Stack, Account: w.accountToShow(at),
				Summary: "the move from " + s.Entry().String() + " is not recorded",
				Detail:  "it reverts a move that was deployed here and is not in " + moves.FileName + ", such as that of another branch",
			}.WithNext("If this commit reverts that move, run ", diag.Slipway("refactor").Option("--move", s.Flag()).On(w.stacksInApp(at, s)...), "."))
		}
	}
	return kept, nil
}

// histories reads what has left the outermost stacks into which some moves lead.
func (w *entryWriter) histories(ctx context.Context, list []move) (map[addrs.StackRef]moves.Departures, error) {
	stacks := collections.Map(list, func(m move) addrs.StackRef { return outermostOf(m.to) })
	slices.SortFunc(stacks, stackgroup.Compare)
	stacks = slices.Compact(stacks)

	read, err := parallel.Map(stacks, func(stack addrs.StackRef) (none moves.Departures, _ error) {
		h, err := w.session.Planner.States.Moves(ctx, stack)
		if err != nil && awscall.Code(err) != "AccessDenied" {
			return none, err
		}
		return h.Departures(), nil
	})
	if err != nil {
		return nil, err
	}

	histories := map[addrs.StackRef]moves.Departures{}
	for i, stack := range stacks {
		histories[stack] = read[i]
	}
	return histories, nil
}

// stacksInApp returns those stacks of a span that the app has in an account and region.
func (w *entryWriter) stacksInApp(at addrs.StackRef, s moves.Span) (stacks []addrs.StackRef) {
	for _, name := range []string{s.To.Stack, s.From.Stack} {
		at.Name = state.OutermostStack(name)
		if w.drafts[w.byRef[at]] != nil {
			stacks = append(stacks, at)
		}
	}
	return stacks
}

func (w *entryWriter) accountToShow(at addrs.StackRef) string {
	if len(w.locators) > 1 {
		return at.Account
	}
	return ""
}

func (w *entryWriter) pairOf(m move) moves.Pair {
	return moves.Pair{From: m.from.deployed(), To: w.declared(m.to)}
}

// revertsFile reports whether the file has a move from a move's destination to its source.
func (w *entryWriter) revertsFile(m move) bool {
	for _, s := range []moves.Span{{From: w.oldAddress(m.from), To: w.newAddress(m.to)}, w.pairOf(m).ByID()} {
		spellings, _ := w.writer.Spell(s, w.locators[m.from.place()].StackPath(s.From.Stack)) // Such a move has no entry.
		if slices.ContainsFunc(append(spellings, s.Entry()), func(e moves.Entry) bool { return moves.Reverses(w.file, e) }) {
			return true
		}
	}
	return false
}

func (w *entryWriter) generalize(list []move) map[addrs.StackRef][]moves.Span {
	pairs := map[addrs.StackRef][]moves.Pair{}
	for _, m := range list {
		pairs[m.to.place()] = append(pairs[m.to.place()], w.pairOf(m))
	}
	spans := map[addrs.StackRef][]moves.Span{}
	for at, inventory := range w.inventories() {
		if len(pairs[at]) > 0 {
			spans[at] = inventory.Generalize(pairs[at])
		}
	}
	return spans
}

// cover adds the entries for some moves, and for those that the user has named although they have been made here.
func (w *entryWriter) cover(list []move) error {
	spans := w.generalize(list)
	reachesTooFar := w.reachChecker()
	for _, at := range slices.SortedFunc(maps.Keys(spans), stackgroup.Compare) {
		for _, s := range spans[at] {
			if err := w.add(s, w.locators[at].StackPath(s.From.Stack), reachesTooFar); err != nil {
				return err
			}
		}
	}
	// An entry with a longer source can take a resource away from the one that was meant for it.
	for _, m := range w.unserved(list) {
		if err := w.addExactly(w.pairOf(m).Closest(), w.locators[m.from.place()].StackPath(outermostOf(m.from).Name)); err != nil {
			return err
		}
	}
	for _, u := range w.done {
		if u.Entry != (moves.Entry{}) {
			w.include(u.Entry)
		} else if err := w.addExactly(u.Span, ""); err != nil {
			return err
		}
	}
	return nil
}

func (w *entryWriter) include(entries ...moves.Entry) {
	for _, e := range entries {
		if !w.isAdded[e] {
			w.isAdded[e] = true
			w.added = append(w.added, e)
		}
	}
}

func (w *entryWriter) addExactly(s moves.Span, stackPath string) error {
	entries, err := w.writer.Spell(s, stackPath)
	w.include(entries...)
	return err
}

// add adds a span with a * for its stack, where that is possible. It keeps the stack's name if the span continues or reverts an entry that has it.
func (w *entryWriter) add(s moves.Span, stackPath string, reachesTooFar func(moves.Entry) bool) error {
	entries, err := w.writer.Spell(s, stackPath)
	if err != nil {
		return err
	}
	wild, possible := w.writer.ForEveryStack(s)
	continues := w.sources[entries[0].From] || w.targets[entries[0].From] || w.targets[entries[0].To]
	if possible && !continues && !w.inFile[wild] && !reachesTooFar(wild) {
		entries = []moves.Entry{wild}
	}
	w.include(entries...)
	return nil
}

// reachChecker returns a function that reports whether an entry with a * would give a stack of the app a move that the refactor has not found
// there. It indexes the app once for all entries.
func (w *entryWriter) reachChecker() func(wild moves.Entry) bool {
	found := collections.Set(w.moves)
	sources := w.sourceFinder()
	unwanted := func(l moves.Link) bool {
		if w.byRef[l.Target()] == nil {
			return true // Its state has not been read.
		}
		from, to, deployed := sources(l)
		return deployed && from.recorded().ResourceType == l.To.Type && !found[move{from, to}] && (!l.Expanded || from.risksData() || (l.Reused == "" && to.recorded() == nil))
	}

	app := w.resolve(nil)
	tooFar := map[moves.Entry]bool{}
	return func(wild moves.Entry) bool {
		if _, known := tooFar[wild]; !known {
			tooFar[wild] = slices.ContainsFunc(app.LinksAlone(wild), unwanted)
		}
		return tooFar[wild]
	}
}

// furtherMoves returns what a deploy will move by the added entries. That includes resources which the refactor could not pair, because
// their environment lacks a change of their properties.
func (w *entryWriter) furtherMoves() (further []move) {
	sources := w.sourceFinder()
	for _, l := range w.resolve(slices.Concat(w.session.Request.Moves.Entries, w.added)).Links() {
		from, to, deployed := sources(l)
		if deployed && l.Reused == "" && to.recorded() == nil && from.recorded().ResourceType == l.To.Type {
			further = append(further, move{from, to})
		}
	}
	return further
}

// describe returns what each added entry does here.
func (w *entryWriter) describe() (list []tasks.NewEntry) {
	resolution := w.resolve(w.added)
	described := map[moves.Entry]*tasks.NewEntry{}
	list = make([]tasks.NewEntry, len(w.added))
	for i, e := range w.added {
		list[i] = tasks.NewEntry{From: e.From, To: e.To, Expanded: e.HasWildcard(), Stacks: []string{}}
		described[e] = &list[i]
	}
	for _, u := range resolution.Uses() {
		if u.HasTarget {
			one := described[u.Entry]
			one.Stacks = append(one.Stacks, u.Span.To.Stack)
			one.Expanded = one.Expanded || !u.NamesResource
		}
	}
	for i := range list {
		list[i].Stacks = collections.SortUnique(list[i].Stacks)
	}
	sources := w.sourceFinder()
	found := collections.Set(w.moves)
	type served struct {
		entry moves.Entry
		stack addrs.StackRef
	}
	moved := map[served]int{}
	for _, l := range resolution.Links() {
		if from, to, deployed := sources(l); deployed && found[move{from, to}] {
			delete(found, move{from, to})
			moved[served{l.Entry, l.Target()}]++
			described[l.Entry].Resources = max(described[l.Entry].Resources, moved[served{l.Entry, l.Target()}])
			described[l.Entry].Expanded = described[l.Entry].Expanded || l.Expanded
		}
	}
	return list
}
