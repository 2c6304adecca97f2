package planner

import (
	"context"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/internal/core/stackgroup"
	"github.com/slipway-cdk/slipway/internal/model/moves"
	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// An app is an older commit if it would create a resource at an address from which a stateful one has moved, and lacks the address at
// which the state has that resource now. Its deploy would give the app an empty resource, and may delete the one with the data.

// maxNamedMoves limits the resources that the summary of an older commit names.
const maxNamedMoves = 5

// Reverts reports whether a deployment returns to a version of a rollout. Such a deployment finds the version's resources by itself.
func Reverts(req request.Request) bool {
	return slices.ContainsFunc(req.Stacks, func(s request.Stack) bool { return s.Restore.Reverts() })
}

// checkOlderCommit refuses an older commit. It reads the moves only of a stack that may get a new stateful resource.
func (d *deployment) checkOlderCommit(ctx context.Context) (diag.Diagnostics, error) {
	if Reverts(d.req) {
		return nil, nil
	}
	plans := map[runlog.StackRef]*Stack{}
	for _, p := range d.plans {
		plans[p.ref()] = p
	}
	stacks := d.req.Stacks[:deployedCount(d.req.Stacks)]
	back := make([][]Move, len(stacks))
	unread := make([]diag.Diagnostics, len(stacks))
	var searching errgroup.Group
	searching.SetLimit(concurrentPlans)
	for i, s := range stacks {
		wanted := mayCreate(plans[s.StackRef], d.req.Moves.Stateful[s.String()])
		if len(wanted) == 0 {
			continue
		}
		searching.Go(func() (err error) {
			search := moveSearch{states: d.States, app: d.req.Moves.Stateful, stack: s.StackRef}
			if back[i], err = search.movesBack(ctx, wanted); awscall.Code(err) != "AccessDenied" {
				return err
			}
			unread[i] = diag.Diagnostics{{
				Severity: diag.Warning, Code: "moves_not_read", Stack: s.Name, Detail: err.Error(),
				Summary: "it is not known whether the app is older than a move of its resources", Next: "Allow s3:GetObject for that object.",
			}}
			return nil
		})
	}
	err := searching.Wait()
	return append(refuseOlderCommit(d.req, slices.Concat(back...)), slices.Concat(unread...)...), err
}

// mayCreate returns those of a stack's resources that its plan does not show to exist. p is nil after an error.
func mayCreate(p *Stack, declared []moves.Resource) []moves.Resource {
	if p == nil || len(declared) == 0 {
		return declared
	}
	compared := map[string]bool{}
	gained := map[string]bool{}
	for _, one := range withNested([]*Stack{p}) {
		compared[one.View.Stack] = !one.isUndecided()
		for _, c := range one.View.Changes {
			if c.Action == diff.ActionCreate || c.Adopted || c.Imported != "" {
				gained[one.View.Stack+"."+c.LogicalID] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(declared), func(r moves.Resource) bool { return compared[r.Stack] && !gained[r.String()] })
}

// moveSearch follows the recorded moves out of one stack. It reads each stack once.
type moveSearch struct {
	states stackstate.Bucket
	app    map[string][]moves.Resource
	stack  runlog.StackRef

	histories map[runlog.StackRef]moves.History
	entries   map[runlog.StackRef]map[string]*state.Resource
}

func (s *moveSearch) stackOf(r moves.Resource) runlog.StackRef {
	return runlog.StackRef{Account: s.stack.Account, Region: s.stack.Region, Name: state.OutermostStack(r.Stack)}
}

func (s *moveSearch) onward(ctx context.Context, from moves.Resource) (_ []moves.Applied, err error) {
	h, known := s.histories[s.stackOf(from)]
	if !known {
		h, err = s.states.Moves(ctx, s.stackOf(from))
		s.histories[s.stackOf(from)] = h
	}
	return h.Departures().Onward(from), err
}

// entry returns what the state has at an address, or nil if that is nothing of the resource's type.
func (s *moveSearch) entry(ctx context.Context, at moves.Resource) (_ *state.Resource, err error) {
	entries, known := s.entries[s.stackOf(at)]
	if !known {
		_, entries, err = stackgroup.Addresses(ctx, s.states, s.stackOf(at))
		s.entries[s.stackOf(at)] = entries
	}
	if r := entries[at.String()]; r != nil && r.ResourceType == at.Type {
		return r, nil
	}
	return nil, err
}

// movesBack returns the moves after which the state would have the wanted resources where the app expects them.
func (s *moveSearch) movesBack(ctx context.Context, wanted []moves.Resource) (back []Move, _ error) {
	s.histories = map[runlog.StackRef]moves.History{}
	s.entries = map[runlog.StackRef]map[string]*state.Resource{}
	for _, r := range wanted {
		left, err := s.onward(ctx, r)
		if err != nil {
			return nil, err
		}
		if len(left) == 0 {
			continue
		}
		if existing, err := s.entry(ctx, r); err != nil {
			return nil, err
		} else if existing != nil {
			continue
		}
		present, err := s.follow(ctx, left, map[moves.Applied]bool{})
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(present, s.lacks); i >= 0 {
			back = append(back, Move{Account: s.stack.Account, Region: s.stack.Region, From: present[i], To: r})
		}
	}
	return back, nil
}

func (s *moveSearch) lacks(r moves.Resource) bool {
	return !slices.ContainsFunc(s.app[s.stackOf(r).String()], func(own moves.Resource) bool { return own.String() == r.String() })
}

// follow returns the addresses at which the state has the resources of some moves, for the latest move first. A deploy may have replaced a
// resource since, so the physical ID only tells which way it has gone, if it can.
func (s *moveSearch) follow(ctx context.Context, applied []moves.Applied, seen map[moves.Applied]bool) (present []moves.Resource, _ error) {
	for _, a := range slices.Backward(applied) {
		if seen[a] {
			continue
		}
		seen[a] = true
		entry, err := s.entry(ctx, a.To)
		if err != nil {
			return nil, err
		}
		if entry != nil && entry.PhysicalID == a.PhysicalID {
			present = append(present, a.To)
			continue
		}
		onward, err := s.onward(ctx, a.To)
		if err != nil {
			return nil, err
		}
		if same := slices.IndexFunc(onward, func(next moves.Applied) bool { return next.PhysicalID == a.PhysicalID }); same >= 0 {
			onward = onward[same : same+1]
		} else if entry != nil {
			present = append(present, a.To)
		}
		further, err := s.follow(ctx, onward, seen)
		if err != nil {
			return nil, err
		}
		present = append(present, further...)
	}
	return present, nil
}

// refuseOlderCommit returns one refusal for all moves, so that one command makes them.
func refuseOlderCommit(req request.Request, back []Move) diag.Diagnostics {
	if len(back) == 0 {
		return nil
	}
	shared := map[string]bool{}
	for _, s := range req.Stacks {
		shared[s.Name] = shared[s.Name] || s.Label != ""
	}
	var flags, sentences []string
	for _, m := range back {
		from := m.From.String()
		to := m.To.String()
		sentences = append(sentences, to+" has moved to "+from)
		if shared[state.OutermostStack(m.To.Stack)] {
			from = m.Source().String() + "/" + m.From.LogicalID
			to = m.Target().String() + "/" + m.To.LogicalID
		}
		if !slices.ContainsFunc(flags, func(flag string) bool { return strings.HasPrefix(flag, from+"=") }) {
			flags = append(flags, from+"="+to)
		}
	}
	command := "slipway refactor" + strings.Join(collections.Map(flags, func(pair string) string { return " --move " + pair }), "")
	return diag.Diagnostics{{
		Severity: diag.Error, Summary: "the app is older than a move: " + texts.FirstFew(sentences, maxNamedMoves),
		Detail: "the deploy would create an empty resource at the old address, and the app would lose the one with the data",
		Next: "To deploy this commit, first move back with `" + command + "`. If the commit reverts the rename, add --write and commit " +
			moves.FileName + ". If the resource is meant to be a new one, give it another logical ID.",
	}}
}
