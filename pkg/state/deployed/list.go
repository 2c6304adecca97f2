package deployed

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Cache remembers what List has read, by ETag. List still lists the bucket, so the cache hides no write. The zero value is ready to use,
// and safe for concurrent use.
type Cache struct {
	records  objectstore.ByETag[string, *Record]
	accounts stackstate.AccountCache
	drift    driftrecord.Cache
}

// Drift returns the cache for the records of drift, which the same views read. c may be nil.
func (c *Cache) Drift() *driftrecord.Cache {
	if c == nil {
		return nil
	}
	return &c.drift
}

// List describes every outermost stack that has state or a lock, ordered by account, region and name. The caller must not change the records.
//
// It lists the states and the records side by side, and reads 64 records at once. If no record describes a state whose key has no
// account, it reads the account from the sidecar.
func (s Store) List(ctx context.Context) ([]Stack, error) {
	s.Cache = cmp.Or(s.Cache, &Cache{})

	var present []stackstate.Listed
	var records map[string]*Record
	var listing errgroup.Group
	listing.Go(func() (err error) {
		present, err = s.States.Present(ctx)
		return err
	})
	listing.Go(func() (err error) {
		records, err = s.Records(ctx)
		return err
	})
	if err := listing.Wait(); err != nil {
		return nil, err
	}

	present = slices.DeleteFunc(present, func(l stackstate.Listed) bool { return l.Name != state.OutermostStack(l.Name) })
	takeAccounts(present, records)
	present, err := s.States.WithAccounts(ctx, present, &s.Cache.accounts)
	if err != nil {
		return nil, err
	}
	for _, l := range present {
		if l.Err != nil {
			return nil, fmt.Errorf("finding the account of stack %s: %w", l.Name, l.Err)
		}
	}

	return collections.Map(present, func(l stackstate.Listed) Stack {
		return Describe(records[s.Key(l.StackRef)], Observed{StateAddress: l.StateAddress, StateETag: l.Object.ETag, Locked: l.Locked})
	}), nil
}

// Records returns the readable records by their keys, for a caller that lists the states itself and calls Describe.
func (s Store) Records(ctx context.Context) (map[string]*Record, error) {
	s.Cache = cmp.Or(s.Cache, &Cache{})
	infos, err := s.States.Objects().List(ctx, s.States.DeployedFolder(), objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("listing what the stacks run: %w", err)
	}

	list, err := parallel.Map(infos, func(info objectstore.Info) (*Record, error) {
		if record, known := s.Cache.records.Get(info.Key, info.ETag); known {
			return record, nil
		}
		read, err := s.get(ctx, info.Key)
		s.Cache.records.Put(info.Key, read.etag, read.record)
		return read.record, err
	})
	if err != nil {
		return nil, err
	}

	records := map[string]*Record{}
	for i, record := range list {
		if record != nil {
			records[infos[i].Key] = record
		}
	}
	return records, nil
}

// takeAccounts gives each state whose key has no account the account of the record that describes this very state.
func takeAccounts(present []stackstate.Listed, records map[string]*Record) {
	type version struct{ name, region, etag string }
	accounts := map[version]string{}
	for _, r := range records {
		if !r.State.AccountPrefix && r.StateETag != "" {
			accounts[version{r.State.Name, r.State.Region, r.StateETag}] = r.State.Account
		}
	}

	for i, l := range present {
		if l.Account == "" {
			present[i].Account = accounts[version{l.Name, l.Region, l.Object.ETag}]
		}
	}
}
