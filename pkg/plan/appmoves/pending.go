package appmoves

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// PendingSearch finds a move that a deploy would miss, because the engine won't get the entries. It runs in the client,
// and knows only the names of the deployed resources. So it also finds a move that the engine would refuse.
type PendingSearch struct {
	// Links are the links whose source or target is in a stack of the deploy.
	Links []moves.Link
}

// NewPendingSearch returns the search for a deploy of some stacks. home has the account and the region of environment-agnostic stacks.
func NewPendingSearch(entries []moves.Entry, asm *assembly.Assembly, stacks []*assembly.Stack, home addrs.StackRef) PendingSearch {
	place := func(s *assembly.Stack) addrs.StackRef {
		return addrs.StackRef{Account: cmp.Or(s.Account, home.Account), Region: partition.Region(cmp.Or(s.Region, home.Region)), Name: s.Name}
	}
	selected := map[addrs.StackRef]bool{}
	for _, s := range stacks {
		selected[place(s)] = true
	}
	resolution := moves.Resolve(entries, Stacks(asm, asm.Stacks, place), nil)
	var search PendingSearch
	for _, l := range resolution.Links() {
		stays := l.Expanded && l.Reused != ""
		if !stays && (selected[l.Source()] || selected[l.Target()]) {
			search.Links = append(search.Links, l)
		}
	}
	return search
}

// Without returns the search for the moves that another search does not know. It compares whole chains, because an older file may have
// only the beginning of one.
func (s PendingSearch) Without(other PendingSearch) PendingSearch {
	type move struct {
		source addrs.StackRef
		from   moves.Address
		to     moves.Resource
	}
	known := map[move]bool{}
	for _, l := range other.Links {
		known[move{l.Source(), l.From, l.To}] = true
	}

	s.Links = slices.DeleteFunc(slices.Clone(s.Links), func(l moves.Link) bool { return known[move{l.Source(), l.From, l.To}] })
	return s
}

// First returns the first of the links that matter whose source is deployed and whose target is not, or nil. deployed returns the resources
// of an outermost stack and its nested stacks, and is called at most once for each. With an error, First returns the link that it could not
// decide.
func (s PendingSearch) First(ctx context.Context, deployed func(context.Context, addrs.StackRef) ([]moves.Resource, error), matters func(moves.Link) bool) (*moves.Link, error) {
	type indexKey struct {
		stack     addrs.StackRef
		stackPath string
	}
	lists := map[addrs.StackRef][]moves.Resource{}
	indexes := map[indexKey]moves.Index{}
	find := func(key indexKey, a moves.Address) (r moves.Resource, found bool, err error) {
		if _, known := lists[key.stack]; !known {
			lists[key.stack], err = deployed(ctx, key.stack)
		}
		if _, known := indexes[key]; !known {
			indexes[key] = moves.NewIndex(lists[key.stack], key.stackPath)
		}
		r, found = indexes[key].Find(a)
		return r, found, err
	}
	for _, l := range s.Links {
		if !matters(l) {
			continue
		}
		_, arrived, err := find(indexKey{stack: l.Target()}, l.To.Address())
		if err != nil {
			return &l, err
		}
		if arrived {
			continue
		}
		source, found, err := find(indexKey{l.Source(), l.StackPath}, l.From)
		if err != nil || (found && source.Type == l.To.Type && l.IsConfirmedBy(source)) {
			return &l, err
		}
	}
	return nil, nil
}

// DescribePending says what First has returned, for an error message.
func DescribePending(l *moves.Link, err error) string {
	text := l.From.String() + " has to move to " + l.To.String()
	if err != nil {
		return "it is not known whether " + text + ": " + diag.From(err)[0].Summary
	}
	return text
}
