package stackstate

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Summary is what a search has found in the state of one stack.
type Summary[T any] struct {
	addrs.StateAddress
	Value T
	// Err is set if the state could not be read.
	Err error
}

// Summaries caches the results of one kind of search in one bucket. Every search still lists the bucket, and reads each state whose ETag
// is not the remembered one. The zero value is ready to use, and safe for concurrent use.
type Summaries[T any] struct {
	// accounts has the accounts of the states without an account prefix, where they are recorded.
	accounts objectstore.ByETag[state.Ref, string]
	values   objectstore.ByETag[addrs.StateAddress, T]
}

// Of returns a summary of each stack that Bucket.ListAccount would return, in the same order. summarize must be the same pure function in
// every call, and the caller must not change its results. The cache is used only if the bucket's store has a state.SearchCache.
func (c *Summaries[T]) Of(ctx context.Context, b Bucket, account string, summarize func(addrs.StackRef, *state.Record) T) ([]Summary[T], error) {
	if b.shared.Searches == nil {
		c = new(Summaries[T])
	}
	refs, sharedETags, err := b.shared.ListWithETags(ctx)
	if err != nil {
		return nil, err
	}
	prefixed, prefixedETags, err := b.listPrefixed(ctx, account, "", layout.State.Name())
	if err != nil {
		return nil, err
	}
	all := make([]Summary[T], len(prefixed)+len(refs))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentReads)
	for i, at := range prefixed {
		group.Go(func() error {
			all[i], _ = c.read(ctx, b.Of(at), prefixedETags[i], summarize)
			return nil
		})
	}
	for i, ref := range refs {
		group.Go(func() (err error) {
			all[len(prefixed)+i], err = c.readShared(ctx, b, account, ref, sharedETags[ref], summarize)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(s Summary[T]) bool { return state.IsNotFound(s.Err) })
	// An interrupted move leaves a stack's files both with and without the account prefix. The copy with the prefix takes precedence.
	slices.SortStableFunc(all, func(x, y Summary[T]) int { return cmp.Or(cmp.Compare(x.Name, y.Name), cmp.Compare(x.Region, y.Region)) })
	return slices.CompactFunc(all, func(x, y Summary[T]) bool { return x.StackRef == y.StackRef }), nil
}

// readShared is read for a state without an account prefix. The state of another account counts as not found.
func (c *Summaries[T]) readShared(
	ctx context.Context, b Bucket, account string, ref state.Ref, listed string, summarize func(addrs.StackRef, *state.Record) T,
) (_ Summary[T], err error) {
	owner, known := c.accounts.Get(ref, listed)
	if !known {
		if owner, _, err = b.sharedAccount(ctx, ref.Stack, ref.Region); err != nil {
			return Summary[T]{}, err
		}
	}
	if cmp.Or(owner, b.Account(), account) != account {
		return Summary[T]{Err: state.ErrNotFound}, nil
	}
	at := addrs.StateAddress{StackRef: addrs.StackRef{Account: account, Region: ref.Region, Name: ref.Stack}}
	s, etag := c.read(ctx, b.Of(at), listed, summarize)
	// The account belongs to the listed version only if the state has not been replaced around the read of the account.
	if owner != "" && etag == listed {
		c.accounts.Put(ref, etag, owner)
	}
	return s, nil
}

// read summarizes a state that had the given ETag in the listing. It also returns the ETag of the version that it has used, if it knows it.
func (c *Summaries[T]) read(ctx context.Context, f Files, listed string, summarize func(addrs.StackRef, *state.Record) T) (Summary[T], string) {
	if value, ok := c.values.Get(f.StateAddress, listed); ok {
		return Summary[T]{StateAddress: f.StateAddress, Value: value}, listed
	}
	rec, etag, err := f.store.Load(ctx, f.Name, f.Region)
	if _, newer := errors.AsType[*state.VersionError](err); newer {
		rec, err = f.Look(ctx)
	}
	if err != nil {
		return Summary[T]{StateAddress: f.StateAddress, Err: err}, ""
	}
	value := summarize(f.StackRef, rec)
	c.values.Put(f.StateAddress, etag, value)
	return Summary[T]{StateAddress: f.StateAddress, Value: value}, etag
}
