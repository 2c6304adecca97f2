package refactoring

import (
	"context"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// A stack that the app lacks may have been renamed, or may belong to another variant of the app, such as production. Nothing tells the two
// apart, so a refactor takes resources only from a stack that the user has named or that is in the app's group. The caller puts those
// into the request. Other stacks are only read, without their locks.

const (
	// outsideReads is how many stacks outside the app are read at once.
	outsideReads = 16
	// namedMatches limits the resources that a refusal names.
	namedMatches = 5
)

func inApp(st *task.Stack) bool { return st.TemplateKey != "" || st.Part.Emptied }

// holdBack removes the stacks from r.roots that the caller has taken for members of the app's group, although a deploy could not prune
// them: they had other context, or a deployed stack of the app is not in their group.
func (r *refactoring) holdBack(in tasks.RefactorInput) {
	named := collections.Set(in.Named)
	for _, m := range in.Moves {
		stack, _, _ := strings.Cut(m.From, ".")
		named[state.OutermostStack(stack)] = true
	}
	var kept []*task.Stack
	for _, st := range r.roots {
		group := st.Working.Group
		elsewhere := slices.ContainsFunc(r.roots, func(own *task.Stack) bool {
			// A refactor may have created the state of a stack, which then has no group before its first deploy.
			return inApp(own) && own.Working.Group.Name != group.Name && stackgroup.AppOf(own.Working.Sidecar) != nil
		})
		if inApp(st) || named[st.Name] || group.Name == "" || (group.Context == in.Context && !elsewhere) {
			kept = append(kept, st)
		} else {
			r.held = append(r.held, st.StackRef)
		}
	}
	r.roots = kept
}

// outsider is a deployed stack that is not in the app, and from which the refactor may take nothing.
type outsider struct {
	addrs.StackRef
	// related is true if it was synthesized together with a stack of the app, or shares a group with one.
	related   bool
	resources []stackgroup.Resource
	err       error
}

// checkOutside refuses the refactor if a stateful resource that a deploy would create matches one of an outsider. Otherwise it returns the
// names of the related outsiders that have stateful resources.
func (r *refactoring) checkOutside(ctx context.Context, left remainder, ignored []string) (others []string, _ error) {
	created := slices.DeleteFunc(slices.Clone(left.created), func(p location) bool { return left.pairs[p].from.id == p.id })
	if len(created) == 0 {
		return nil, nil
	}
	var names []string
	matches := map[string][]location{}
	unwritable := map[string]bool{}
	for _, o := range r.outsiders(ctx, ignored) {
		if o.err != nil {
			r.warnUnread("stack "+o.Name, o.err)
			continue
		}
		if o.related && slices.ContainsFunc(o.resources, func(res stackgroup.Resource) bool { return diff.Stateful(res.Entry) }) {
			others = append(others, o.Name)
		}
		for _, to := range created {
			if r.matchesIn(o, to) {
				names = append(names, o.Name)
				matches[o.Name] = append(matches[o.Name], to)
				unwritable[o.Name] = unwritable[o.Name] || (r.input.Write && r.crossesStage(o, to))
			}
		}
	}
	if len(names) == 0 {
		return collections.SortUnique(others), nil
	}
	return nil, refuseOutsiders(collections.SortUnique(names), matches, unwritable)
}

// crossesStage reports whether the file of moves can't have a move from an outsider to a location, because the two are in different Stages.
func (r *refactoring) crossesStage(o outsider, to location) bool {
	deployed := collections.Map(o.resources, func(res stackgroup.Resource) moves.Resource {
		return moves.Resource{Stack: o.Name + res.Nested, LogicalID: res.LogicalID, Path: res.Entry.ConstructPath()}
	})
	span := moves.Span{From: moves.Address{Stack: o.Name}, To: moves.Address{Stack: state.OutermostStack(to.stack.Name)}}

	_, err := moves.NewWriter(r.session.Request.Moves.App, nil).Spell(span, moves.NewLocator(nil, deployed).StackPath(o.Name))
	return err != nil
}

// refuseOutsiders returns one refusal for all the stacks, so that one command names them. If a resource matches in several stacks, the user
// has to choose, and each stack gets its own. unwritable has the stacks whose moves --write can't record.
func refuseOutsiders(names []string, matches map[string][]location, unwritable map[string]bool) (refused diag.Diagnostics) {
	sets := [][]string{names}
	seen := map[location]bool{}
	for _, name := range names {
		for _, p := range matches[name] {
			if seen[p] {
				sets = slices.Collect(slices.Chunk(names, 1))
			}
			seen[p] = true
		}
	}
	for _, set := range sets {
		var resources []string
		for _, name := range set {
			resources = append(resources, collections.Map(matches[name], location.String)...)
		}
		stacks := "stack " + set[0] + ", which is"
		if len(set) > 1 {
			stacks = "the stacks " + strings.Join(set, ", ") + ", which are"
		}

		take := diag.Say("To take the resources from there, run ", diag.Slipway("refactor").Option("--additional-stack-name", set...), ".")
		if slices.ContainsFunc(set, func(name string) bool { return unwritable[name] }) {
			take = diag.Say(moves.FileName, " can't move resources between Stages. To take them from there, run ",
				diag.Slipway("refactor").Flags("--write=false").Option("--additional-stack-name", set...), " in each environment just before you deploy it.")
		}
		refused = append(refused, diag.Diagnostic{
			Severity: diag.Error, Code: "match_outside_app",
			Summary: "a match for " + texts.FirstFew(resources, namedMatches) + " is deployed in " + stacks + " not in the app",
			Detail:  "such a stack may have been renamed, or may belong to another variant of the app, such as production; nothing was changed",
		}.WithNext(take, " To leave them there, run ", diag.Slipway("refactor").Option("--ignore-stack", names...), "."))
	}
	return refused
}

// outsiders reads the stacks that the app's stacks remember. If they remember nothing and one of them is new, the whole app may have been
// renamed or put into a Stage. It then also reads the other stacks in the account and region of each new stack.
func (r *refactoring) outsiders(ctx context.Context, ignored []string) []outsider {
	states := r.session.Planner.States
	related := slices.Clone(r.held)
	remembers := false
	places := map[addrs.StackRef]bool{} // It is true where a stack is new.
	skipped := collections.Merge(stackgroup.Names(r.session.Request.App), collections.Set(ignored))
	for _, st := range r.roots {
		skipped[st.Name] = true
		if !inApp(st) {
			continue
		}
		place := addrs.StackRef{Account: st.Account, Region: st.Region}
		places[place] = places[place] || st.Working.Persisted == nil
		if app := stackgroup.AppOf(st.Working.Sidecar); app != nil && st.Working.Persisted != nil {
			remembers = true
			related = slices.Concat(related, app.Siblings, app.Left)
		}
	}
	refs := slices.Clone(related)
	for place, isNew := range places {
		if remembers || !isNew {
			continue
		}
		deployed, err := states.ListAccount(ctx, place.Account)
		if err != nil {
			r.warnUnread("the stacks of account "+place.Account, err)
		}
		for _, at := range deployed {
			if at.Region == place.Region && at.Name == state.OutermostStack(at.Name) {
				refs = append(refs, at.StackRef)
			}
		}
	}
	refs = slices.DeleteFunc(refs, func(ref addrs.StackRef) bool {
		_, near := places[addrs.StackRef{Account: ref.Account, Region: ref.Region}]
		return !near || skipped[ref.Name]
	})
	slices.SortFunc(refs, stackgroup.Compare)
	refs = slices.Compact(refs)

	list := make([]outsider, len(refs))
	var reads errgroup.Group
	reads.SetLimit(outsideReads)
	for i, ref := range refs {
		reads.Go(func() error {
			o := outsider{StackRef: ref, related: slices.Contains(related, ref)}
			var found []stackgroup.Stored
			found, o.err = stackgroup.Inspect(ctx, states, []addrs.StackRef{ref})
			if o.err == nil && !found[0].Member.Preview { // A refactor refuses the stacks of a preview.
				o.resources, o.err = stackgroup.Resources(ctx, states, ref, found[0].Record)
			}
			list[i] = o
			return nil
		})
	}
	_ = reads.Wait() // Each outsider has its own error.
	return list
}

func (r *refactoring) warnUnread(what string, err error) {
	d := diag.Diagnostic{
		Severity: diag.Warning, Code: "stack_not_searched", Summary: what + " could not be searched for the app's resources", Detail: err.Error(),
		Next: "If you have renamed a stack, name the old one with --additional-stack-name.",
	}
	if state.IsDamaged(err) {
		d.Detail = "the state is damaged" // The error may quote it, and the caller may have no right to that stack.
	}
	r.session.Note(d)
}

// matchesIn reports whether an outsider may have the resource that the app wants at a location. Unrelated apps often share a logical ID, so
// there it counts only if the whole stack looks renamed.
func (r *refactoring) matchesIn(o outsider, to location) bool {
	if o.Account != to.stack.Account || o.Region != to.stack.Region {
		return false
	}
	want := r.wanted(to)
	wanted := diff.Traits(to.id, want.Type, want.Record.Properties)
	return slices.ContainsFunc(o.resources, func(res stackgroup.Resource) bool {
		if res.Entry.ResourceType != want.Type {
			return false
		}
		has := diff.Traits(res.LogicalID, want.Type, res.Entry.Properties)
		switch {
		case has[0] != "" && wanted[0] != "":
			return has[0] == wanted[0] // Both have custom names.
		case res.LogicalID == to.id:
			return o.related || r.looksRenamed(o, to.stack)
		}
		sameProperties := len(want.Unknown) == 0 && has[2] != "" && has[2] == wanted[2]
		return o.related && sameProperties && diff.Conclusive(2, res.Entry, want.Record.DeletionPolicy, want.Record.UpdateReplacePolicy)
	})
}

// looksRenamed reports whether the outermost stack of st has at least half of an outsider's resources, with the same logical IDs and types.
func (r *refactoring) looksRenamed(o outsider, st *task.Stack) bool {
	outermost := state.OutermostStack(st.Name)
	shared := 0
	for candidate, d := range r.drafts {
		if candidate.Account != st.Account || candidate.Region != st.Region {
			continue
		}
		for _, res := range o.resources {
			if want := d.Wanted[res.LogicalID]; want != nil && want.Type == res.Entry.ResourceType && candidate.Name == outermost+res.Nested {
				shared++
			}
		}
	}
	return 2*shared >= len(o.resources)
}
