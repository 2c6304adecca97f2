// Package stackstate finds the state of a stack by its account, region and name. Package state knows the files and their formats, but its
// object keys don't include an account. The engine and the command line therefore reach state only through this package.
//
// Stacks in the bucket's own account use the same object keys as cdkd, another deploy tool. This package calls them the shared keys. For a
// stack in another account, the keys also have a prefix for that account.
//
// Releases up to 0.2.0 stored the stacks of all accounts under the shared keys. Such a stack of another account stays there until the
// bucket's own account deploys a stack with the same name and region. The older stack is then moved to its account's prefix.
//
// A run calls Locate once for each stack, and keeps the address. After acquiring the stack's lock, the run confirms that the address is
// still correct.
package stackstate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// concurrentReads limits the number of concurrent requests during a search of the bucket.
const concurrentReads = 16

// Runs reads the header of a run, the record that says which stack and account the run works on. It is used if a state does not record its
// account. The account is then taken from the run that saved the state.
type Runs interface {
	Header(ctx context.Context, runID string) (runlog.Header, error)
}

// Bucket holds the state of the stacks of all accounts. It is safe for concurrent use.
type Bucket struct {
	shared *state.Store
	runs   Runs
}

// New returns a Bucket that uses the given store. If store.Account is empty, all stacks use the shared keys, which have no account prefix.
func New(store *state.Store, runs Runs) Bucket { return Bucket{shared: store, runs: runs} }

// Account returns the bucket's own account.
func (b Bucket) Account() string { return b.shared.Account }

// Prefix returns the state prefix of the shared keys, which are the object keys that cdkd uses too.
func (b Bucket) Prefix() string { return b.shared.OwnPrefix() }

// Objects returns the store of the bucket's objects.
func (b Bucket) Objects() objectstore.Store { return b.shared.Objects }

// Clock returns the clock of the store. Nil means the real clock.
func (b Bucket) Clock() clock.Clock { return b.shared.Clock }

// Through returns a copy of the bucket that sends its requests through wrap(store), where store is the bucket's current object store.
// The copy caches no searches, because the wrapper may show states that are not stored.
func (b Bucket) Through(wrap func(objectstore.Store) objectstore.Store) Bucket {
	store := *b.shared
	store.Objects = wrap(store.Objects)
	store.Searches = nil
	return New(&store, b.runs)
}

// Of returns a Files value, which reads and writes the state, lock and history of the stack at the given address.
func (b Bucket) Of(at addrs.StateAddress) Files {
	store := b.shared
	if at.AccountPrefix {
		store = store.OfAccount(at.Account)
	}
	return Files{StateAddress: at, bucket: b, store: store}
}

func (b Bucket) isOwn(account string) bool { return b.Account() == "" || account == b.Account() }

// keyBase returns the part of an object key before the stack name. The key argument is the function that builds the object key.
func keyBase(store *state.Store, key func(store *state.Store, stack, region string) string) string {
	const placeholder = "\x00"
	base, _, _ := strings.Cut(key(store, placeholder, ""), placeholder)
	return base
}

// List returns the addresses of all stacks that have state, ordered by name, account and region. A state that records no account is listed
// under the bucket's own account.
func (b Bucket) List(ctx context.Context) ([]addrs.StateAddress, error) {
	return b.Search(ctx, "", "")
}

// Search is like List, but returns only stacks with the given name. It searches the keys that have the given account's prefix. It also
// searches the keys that have no account prefix, because they can hold a stack of any account. An empty name or account matches all.
func (b Bucket) Search(ctx context.Context, account, name string) ([]addrs.StateAddress, error) {
	return b.list(ctx, account, name, layout.State.Name(), b.shared.List)
}

// ListJournals is like List, but returns the stacks that have a rollback journal (a list of changes that a failed deploy left to revert).
func (b Bucket) ListJournals(ctx context.Context) ([]addrs.StateAddress, error) {
	return b.list(ctx, "", "", layout.RollbackJournal.Name(), b.shared.ListJournals)
}

// ListLocks is like List, but returns the locked stacks with the given name. It includes stacks whose first deploy has not saved any
// state.
func (b Bucket) ListLocks(ctx context.Context, name string) ([]addrs.StateAddress, error) {
	return b.list(ctx, "", name, layout.StackLock.Name(), func(ctx context.Context) (refs []state.Ref, err error) {
		regions, err := b.shared.LockedRegions(ctx, name)
		for _, region := range regions {
			refs = append(refs, state.Ref{Stack: name, Region: region})
		}
		return refs, err
	})
}

// list returns the stacks that have the given file under an account's prefix. It also calls listShared, to add the stacks stored without
// an account prefix.
func (b Bucket) list(ctx context.Context, account, name, file string, listShared func(context.Context) ([]state.Ref, error)) ([]addrs.StateAddress, error) {
	refs, err := listShared(ctx)
	if err != nil {
		return nil, err
	}
	refs = slices.DeleteFunc(refs, func(ref state.Ref) bool { return name != "" && ref.Stack != name })
	all := make([]addrs.StateAddress, len(refs))
	var prefixed []addrs.StateAddress
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentReads)
	group.Go(func() (err error) {
		prefixed, _, err = b.listPrefixed(ctx, account, name, file)
		return err
	})
	for i, ref := range refs {
		group.Go(func() error {
			account, _, err := b.sharedAccount(ctx, ref.Stack, ref.Region)
			all[i].StackRef = addrs.StackRef{Account: cmp.Or(account, b.Account()), Region: ref.Region, Name: ref.Stack}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	// An interrupted move leaves a stack's files both with and without the account prefix. The copy with the prefix takes precedence.
	all = append(prefixed, all...)
	slices.SortStableFunc(all, func(x, y addrs.StateAddress) int {
		return cmp.Or(cmp.Compare(x.Name, y.Name), cmp.Compare(x.Account, y.Account), cmp.Compare(x.Region, y.Region))
	})
	return slices.CompactFunc(all, func(x, y addrs.StateAddress) bool { return x.StackRef == y.StackRef }), nil
}

// listPrefixed returns the stacks that have the given file under an account's prefix, and the ETag of each file.
func (b Bucket) listPrefixed(ctx context.Context, account, name, file string) (all []addrs.StateAddress, etags []string, _ error) {
	base := b.Prefix() + "/" + layout.AccountsFolder + "/"
	prefix := base
	if account != "" {
		prefix += account + "/" + name
	}
	infos, err := b.shared.Objects.List(ctx, prefix, objectstore.Bounds{Delimiter: layout.HistoryDelimiter})
	if err != nil {
		return nil, nil, fmt.Errorf("listing the stacks of other accounts: %w", err)
	}
	for _, info := range infos {
		if parts := strings.Split(strings.TrimPrefix(info.Key, base), "/"); len(parts) == 4 && parts[3] == file && (name == "" || parts[1] == name) {
			all = append(all, addrs.StateAddress{StackRef: addrs.StackRef{Account: parts[0], Name: parts[1], Region: parts[2]}, AccountPrefix: true})
			etags = append(etags, info.ETag)
		}
	}
	return all, etags, nil
}

// ListAccount is like List, but returns only the stacks of one account.
func (b Bucket) ListAccount(ctx context.Context, account string) ([]addrs.StateAddress, error) {
	all, err := b.Search(ctx, account, "")
	return slices.DeleteFunc(all, func(at addrs.StateAddress) bool { return cmp.Or(at.Account, account) != account }), err
}
