package planner

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// preflight checks an account for problems that would make a planned deploy fail: names that are taken and, for a rehearsal, quotas that
// would be exceeded. It only reads from AWS. Call its checks for each stack of one deployment, in order and not concurrently.
type preflight struct {
	*nameSearch
	// named maps each custom name to the resource that gets it. grown is the net number of resources that earlier stacks add, by kind.
	named map[name]string
	grown map[kind]int
	// freed has the custom names and the physical IDs that the deployment gives up.
	freed map[name]bool
	// unsure is true if the plans may lack a resource that their stacks own.
	unsure bool
	// plans are those of the deployment, and checked those whose names have been checked.
	plans   []*Stack
	checked map[*Stack]bool
	// typesDenied is true once a warning has said that the registry can't be read.
	typesDenied bool
}

// kind is a resource type in the scope in which AWS counts its resources and requires unique names.
type kind struct{ account, region, typeName string }

type name struct {
	kind
	fixed string
}

func kindOf(v plan.StackView, typeName string) kind {
	if resourcetype.SpansRegions(typeName) {
		return kind{v.Account, "", typeName}
	}
	return kind{v.Account, v.Region, typeName}
}

// newPreflight waits for the lookups of names. It sends further requests only if one of the names exists.
func (planner Planner) newPreflight(ctx context.Context, req request.Request, plans []*Stack) (*preflight, error) {
	s := &preflight{nameSearch: planner.names, named: map[name]string{}, grown: map[kind]int{}, freed: map[name]bool{}}
	all := withNested(plans)
	s.plans = all
	s.checked = map[*Stack]bool{}
	if !slices.ContainsFunc(all, func(p *Stack) bool { return slices.ContainsFunc(p.newNames, newName.exists) }) {
		return s, nil
	}
	for _, p := range all {
		s.unsure = s.unsure || p.isUndecided() && p.Binding.StateETag != ""
	}
	for i := 0; i < len(plans) && !s.unsure; i++ {
		var err error
		if s.unsure, err = planner.outdated(objectstore.Fresh(ctx), req.Stacks[i], plans[i]); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// outdated reports whether another run, live or interrupted, may have created resources of a stack that its plan does not know. The
// deployment plans without the lock, and must not refuse the run that would wait for the other one or recover it.
func (planner Planner) outdated(ctx context.Context, s request.Stack, p *Stack) (bool, error) {
	if p.Occupant != "" {
		return false, nil
	}
	files := planner.States.Of(s.State())
	if _, err := files.ReadLock(ctx); !state.IsNotFound(err) {
		return true, err
	}
	etag, err := files.ETag(ctx)
	if state.IsNotFound(err) {
		err = nil
	}
	return etag != p.Binding.StateETag, err
}

// noteFreed records the resources that a plan deletes, replaces or renames.
func (s *preflight) noteFreed(p *Stack) {
	for _, c := range p.View.Changes {
		if c.Retain && c.HeldBy == "" {
			continue
		}
		k := kindOf(p.View, c.Type)
		removed := c.Action == diff.ActionDelete || c.Action == diff.ActionReplace
		if removed {
			s.freed[name{k, p.physicalID(c)}] = true
		}
		if before := workingstate.Entry(p.current, c.LogicalID); before != nil && c.Leftover == "" {
			t, _ := p.file.Facts.Types.Lookup(c.Type)
			_, was := diff.FixedName(t, before.Properties)
			if _, now := diff.FixedName(t, p.wanted[c.LogicalID]); removed || now != was {
				s.freed[name{k, was}] = true
			}
		}
	}
}

// checkNames returns an error for each custom name of a plan that is taken, and a warning for each type whose names could not be checked.
func (s *preflight) checkNames(ctx context.Context, p *Stack) diag.Diagnostics {
	var diags diag.Diagnostics
	// Only this stack and the earlier ones can give a name up in time. Nested stacks run in any order.
	if slices.ContainsFunc(p.newNames, newName.exists) {
		for _, other := range s.plans {
			if !other.destroyedLast && (s.checked[other] || familyID(other.ref()) == familyID(p.ref())) {
				s.noteFreed(other)
			}
		}
	}
	s.checked[p] = true
	unread := map[kind]bool{}
	leaving := sync.OnceValue(p.leavingByPhysicalID)
	for _, n := range p.newNames {
		other, twice := s.named[n.name]
		s.named[n.name] = n.change.LogicalID + " of stack " + p.View.Stack
		id, err := n.lookup()
		d := n.taken(id, p.notImported[n.change.LogicalID])
		d.Origin = p.file.Display.Origins[d.LogicalID]
		switch {
		case twice:
			d.Detail = other + " gets it, too"
			d.Next = "Give it another name."
		case err != nil && !unread[n.kind]:
			unread[n.kind] = true
			d.Severity = diag.Warning
			d.Code = "name_unchecked"
			d.Summary = "it is not known whether " + d.Summary
			d.Detail = err.Error()
			d.Next = "Allow that read to the role that deploys. The deploy goes on without this check, and does not import the resource."
			if resourcetype.Of(n.typeName).StoresFiles {
				d.Next = "Another account may own this name; choose another one then. If not, allow that read to the role that deploys."
			}
		case !n.exists() || s.unsure || s.freed[n.name] || s.freed[name{n.kind, id}]:
			continue
		case n.freedBy != "":
			d.Severity = diag.Warning
			d.Code = "name_freed"
			d.Summary = "the deploy deletes the existing " + n.typeName + " " + n.text
			d.Detail = "the handler of " + n.freedBy + " does that to free the name, and a rollback does not bring it back"
			d.Next = "To keep it, give the new resource another name."
		default:
			advice := p.adviceForRestored(n, id)
			if old, found := leaving()[id]; found && cmp.Or(old.OldType, old.Type) != n.change.Type {
				advice = diag.Say(adviceForNewType(p.ref(), old.LogicalID, n.change.LogicalID, id), " To get a new, empty one, give it another name.")
			}
			if ofOrphan := p.adviceForOrphan(n, id); ofOrphan.Plain != "" {
				advice = ofOrphan
			}

			if advice.Plain != "" {
				d = d.WithNext(advice)
			} else if n.mayImport(id) && p.notImported[n.change.LogicalID] == "" {
				d = n.taken(id, n.otherOwner(ctx, id))
				d.Origin = p.file.Display.Origins[d.LogicalID]
			}
		}
		diags = append(diags, d)
	}
	return diags.InStack(p.View.Stack)
}

// adds reports whether a change creates a resource while all existing ones are still there.
func adds(c diff.Change) bool {
	return c.Action == diff.ActionCreate && !c.Adopted || c.Action == diff.ActionReplace && !c.DeleteFirst && !c.Speculative
}
