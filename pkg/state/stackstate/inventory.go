package stackstate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// inventoryReads is how many sidecars Inventory reads at once. The number is high because sidecars are small and a user is waiting for the
// result.
const inventoryReads = 64

// Listed describes a stack that was found by listing the objects in the state bucket.
type Listed struct {
	addrs.StateAddress
	// Object describes the state file. Its Key is "" if the stack has only a lock.
	Object objectstore.Info
	// Locked is true if the stack has a lock. Journal is true if the stack has a rollback journal.
	Locked, Journal bool
	// LastRun is the ID of the newest run in the stack's deployment history, or "" if there is none. cdkd, another deploy tool, writes to
	// that history too.
	LastRun string
	// Err is set if the stack's account could not be determined. The address then has the bucket's own account.
	Err error
}

// AccountCache caches which account each state file belongs to, for files whose key has no account prefix. An entry is valid for one ETag.
// The zero value is an empty cache. It is safe for concurrent use.
type AccountCache struct {
	byKey objectstore.ByETag[string, string]
}

// Inventory returns the stacks that have state or a lock, ordered by account, region and name. It lists the bucket once. If a stack's keys
// have no account prefix, Inventory finds the account in the stack's sidecar (the metadata file that accompanies the state). It reads the
// state only if the sidecar records no account. The cache may be nil.
func (b Bucket) Inventory(ctx context.Context, cache *AccountCache) ([]Listed, error) {
	all, err := b.listStacks(ctx, objectstore.Bounds{})
	if err != nil {
		return nil, err
	}
	return b.WithAccounts(ctx, all, cache)
}

// Present returns the stacks that have state or a lock, in no order. It skips their histories, so LastRun is empty. A stack whose keys
// have no account prefix has no account yet: see WithAccounts.
func (b Bucket) Present(ctx context.Context) ([]Listed, error) {
	return b.listStacks(ctx, objectstore.Bounds{Delimiter: layout.HistoryDelimiter})
}

func (b Bucket) listStacks(ctx context.Context, bounds objectstore.Bounds) ([]Listed, error) {
	infos, err := b.shared.Objects.List(ctx, b.Prefix()+"/", bounds)
	if err != nil {
		return nil, fmt.Errorf("listing the stacks: %w", err)
	}

	all, version1 := b.byStack(infos)
	if version1 {
		return b.withVersion1(ctx, all, infos)
	}
	return all, nil
}

// WithAccounts finds the account of each stack that has none, and returns the stacks as Inventory does. It modifies all.
func (b Bucket) WithAccounts(ctx context.Context, all []Listed, cache *AccountCache) ([]Listed, error) {
	cache = cmp.Or(cache, &AccountCache{})
	var group errgroup.Group
	group.SetLimit(inventoryReads)
	for i := range all {
		if all[i].Account == "" {
			group.Go(func() error { b.findAccount(ctx, &all[i], cache); return nil })
		}
	}
	_ = group.Wait() // errors are stored in each stack's Err field instead
	// An interrupted move leaves a stack's files both with and without the account prefix. The copy with the prefix takes precedence.
	slices.SortFunc(all, func(x, y Listed) int {
		return cmp.Or(cmp.Compare(x.Account, y.Account), cmp.Compare(x.Region, y.Region), cmp.Compare(x.Name, y.Name), cmp.Compare(x.rank(), y.rank()))
	})
	return slices.CompactFunc(all, func(x, y Listed) bool { return x.StackRef == y.StackRef }), ctx.Err()
}

func (l Listed) rank() int {
	switch {
	case l.Object.Key == "":
		return 2
	case !l.AccountPrefix:
		return 1
	}
	return 0
}

// Family returns this stack and the stacks that are nested in it, ordered by name. It only lists keys, and reads no file.
func (f Files) Family(ctx context.Context) ([]Listed, error) {
	infos, err := f.store.Objects.List(ctx, f.Prefix()+"/"+f.Name, objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("listing the files of stack %s: %w", f.Name, err)
	}
	all, _ := f.bucket.byStack(infos)
	all = slices.DeleteFunc(all, func(l Listed) bool {
		return l.Region != partition.Region(f.Region) || l.Name != f.Name && !strings.HasPrefix(l.Name, f.Name+"~")
	})
	for i := range all {
		all[i].Account = f.Account
	}
	slices.SortFunc(all, func(x, y Listed) int { return cmp.Compare(x.Name, y.Name) })
	return all, nil
}

// byStack groups the keys below the bucket's prefix by stack. The result version1 is true if any state is in format version 1, whose keys
// have no region.
func (b Bucket) byStack(infos []objectstore.Info) (all []Listed, version1 bool) {
	found := map[addrs.StateAddress]Listed{}
	prefix := b.Prefix() + "/"
	for _, info := range infos {
		var at addrs.StateAddress
		parts := strings.Split(strings.TrimPrefix(info.Key, prefix), "/")
		if len(parts) > 2 && parts[0] == layout.AccountsFolder {
			at.Account = parts[1]
			at.AccountPrefix = true
			parts = parts[2:]
		}
		// A folder whose name begins with an underscore is not a stack. Such folders hold indexes, and locks on things other than stacks.
		if len(parts) < 3 || strings.HasPrefix(parts[0], "_") {
			version1 = version1 || len(parts) == 2 && parts[1] == layout.LegacyState.Name()
			continue
		}
		at.Name = parts[0]
		at.Region = parts[1]
		l := found[at]
		switch l.StateAddress = at; parts[2] {
		case layout.State.Name():
			l.Object = info
		case layout.StackLock.Name():
			l.Locked = true
		case layout.RollbackJournal.Name():
			l.Journal = true
		default:
			l.LastRun = max(l.LastRun, layout.DeploymentEvents.Value(info.Key, "run")) // a run ID begins with a timestamp, so the greatest ID is the newest
		}
		found[at] = l
	}
	return slices.DeleteFunc(slices.Collect(maps.Values(found)), func(l Listed) bool { return l.Object.Key == "" && !l.Locked }), version1
}

// withVersion1 adds to all the stacks whose state file has format version 1. The key of such a file has no region, so the region is read
// from the file.
func (b Bucket) withVersion1(ctx context.Context, all []Listed, infos []objectstore.Info) ([]Listed, error) {
	refs, err := b.shared.List(ctx)
	if err != nil {
		return nil, err
	}
	byKey := map[string]objectstore.Info{}
	for _, info := range infos {
		byKey[info.Key] = info
	}
	for _, ref := range refs {
		if _, listed := byKey[b.shared.StateKey(ref.Stack, ref.Region)]; !listed {
			at := addrs.StateAddress{StackRef: addrs.StackRef{Name: ref.Stack, Region: ref.Region}}
			all = append(all, Listed{StateAddress: at, Object: byKey[layout.LegacyState.Key(b.Prefix(), ref.Stack)]})
		}
	}
	return all, nil
}

func (b Bucket) findAccount(ctx context.Context, l *Listed, cache *AccountCache) {
	account, ok := cache.byKey.Get(l.Object.Key, l.Object.ETag)
	if !ok {
		if account, _, l.Err = b.sharedAccount(ctx, l.Name, l.Region); l.Err == nil && l.Object.Key != "" {
			cache.byKey.Put(l.Object.Key, l.Object.ETag, account)
		}
	}
	l.Account = cmp.Or(account, b.Account())
}
