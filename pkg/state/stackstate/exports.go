package stackstate

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// UpdateExports records the stack's exports in the exports index (a lookup file) of the stack's region. A nil map removes them. The index
// of commandRegion, the region that the command runs in, is updated too. That is the index that cdkd, another tool that shares these files,
// reads.
func (f Files) UpdateExports(ctx context.Context, commandRegion string, exports map[string]any) error {
	err := f.store.UpdateExports(ctx, f.Region, f.Name, f.Region, exports)
	if commandRegion == "" || partition.Region(commandRegion) == partition.Region(f.Region) {
		return err
	}
	return errors.Join(err, f.store.UpdateExports(ctx, commandRegion, f.Name, f.Region, exports))
}

// scopedStore is a store to search, together with a scope that limits which of its stacks are considered.
type scopedStore struct {
	*state.Store
	scope    state.Scope
	prefixed bool
}

// accountStores returns the stores that can hold stacks in f's account. If sameRegion is true, a search of these stores excludes other
// regions.
func (f Files) accountStores(sameRegion bool) []scopedStore {
	regionFits := func(ref state.Ref) bool { return !sameRegion || ref.Region == partition.Region(f.Region) }
	inRegion := func(_ context.Context, ref state.Ref) (bool, error) { return regionFits(ref), nil }
	inAccount := func(ctx context.Context, ref state.Ref) (bool, error) {
		other, err := f.bucket.belongsToOtherAccount(ctx, f.Account, ref)
		return !other, err
	}
	if f.bucket.isOwn(f.Account) {
		// Finding out a stack's account takes extra reads, and nearly all stacks without an account prefix belong to the bucket's own
		// account. Therefore check the account only for the stacks that match the search.
		return []scopedStore{{Store: f.bucket.shared, scope: state.Scope{Read: inRegion, Match: inAccount}}}
	}
	inBoth := func(ctx context.Context, ref state.Ref) (bool, error) {
		if !regionFits(ref) {
			return false, nil
		}
		return inAccount(ctx, ref)
	}
	return []scopedStore{
		{Store: f.bucket.shared.OfAccount(f.Account), scope: state.Scope{Read: inRegion}, prefixed: true},
		{Store: f.bucket.shared, scope: state.Scope{Read: inBoth}},
	}
}

// LookupExport finds an export in the stack's account and region. It also returns the address of the exporting stack. It ignores the
// stack's own exports, and returns state.ErrNotFound if there is no match.
func (f Files) LookupExport(ctx context.Context, name string) (found state.Export, at addrs.StateAddress, err error) {
	stores := f.accountStores(true)
	if len(stores) > 1 {
		// Search under the account's prefix again at the end, in case the exporting stack has just been moved there.
		stores = append(stores, stores[0])
	}
	for i, s := range stores {
		if i > 0 && i == len(stores)-1 {
			ctx = objectstore.Fresh(ctx)
		}
		if found, err = s.LookupExportIn(ctx, s.scope, f.Region, name, f.ref()); !state.IsNotFound(err) {
			ref := addrs.StackRef{Account: f.Account, Region: found.ProducerRegion, Name: found.ProducerStack}
			return found, addrs.StateAddress{StackRef: ref, AccountPrefix: s.prefixed}, err
		}
	}
	return found, at, err
}

// ExportOwners returns the other stacks of the account and region that already export some of these names.
func (f Files) ExportOwners(ctx context.Context, names []string) (map[string]state.Ref, error) {
	owners := map[string]state.Ref{}
	for _, s := range f.accountStores(true) {
		found, err := s.ExportOwnersIn(ctx, s.scope, names, f.ref())
		if err != nil {
			return nil, err
		}
		maps.Copy(owners, found)
	}
	return owners, nil
}

// FindImporters returns the stacks in the account that import any of the given exports of this stack. If exportNames is empty, all of the
// stack's exports count. The result unread lists the stacks whose imports can't be read.
func (f Files) FindImporters(ctx context.Context, exportNames []string) (found []state.Importer, unread []state.Unread, err error) {
	return search(f, func(s scopedStore) ([]state.Importer, []state.Unread, error) {
		return s.FindImportersIn(ctx, s.scope, f.Name, f.Region, exportNames)
	})
}

// FindReaders returns the stacks in the account that import an export or read an output of this stack or of its nested stacks.
func (f Files) FindReaders(ctx context.Context) (found []state.Reader, unread []state.Unread, err error) {
	return search(f, func(s scopedStore) ([]state.Reader, []state.Unread, error) {
		return s.FindReadersIn(ctx, s.scope, f.Name, f.Region)
	})
}

// search joins the results of find for all stores of the account.
func search[T any](f Files, find func(scopedStore) ([]T, []state.Unread, error)) (found []T, unread []state.Unread, err error) {
	// A stack's files can be moved from keys without an account prefix to keys with one, but never back. Search in that same order, so that
	// the search can't miss a stack that is being moved.
	for _, s := range slices.Backward(f.accountStores(false)) {
		more, moreUnread, err := find(s)
		if err != nil {
			return nil, nil, err
		}
		found, unread = slices.Concat(found, more), slices.Concat(unread, moreUnread)
	}
	return found, unread, nil
}
