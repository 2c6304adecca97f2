package objects

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ForgetEvents implements runlog.Store.
func (s *Store) ForgetEvents(ctx context.Context, runID string) error {
	err := s.deleteBelow(ctx, eventsPrefix(runID), eventKey(runID, endID))
	if err == nil {
		defer s.dropBatcher(runID)
		err = s.batcher(runID).submit(ctx, func() {}, func(doc *runDocument) (done bool, _ error) {
			done = len(doc.Events) == 0
			doc.Events = nil
			return done, nil
		})
	}
	if err != nil && !errors.Is(err, runlog.ErrNotFound) {
		return fmt.Errorf("deleting the events of run %s: %w", runID, err)
	}
	return nil
}

// Forget implements runlog.Store. Readers skip a listed run that doesn't exist, so the list entry is deleted last.
func (s *Store) Forget(ctx context.Context, h runlog.Header) error {
	err := s.deleteBelow(ctx, layout.LogFolder.Key(escape(h.RunID)), runKey(h.RunID))
	for _, key := range []string{openPrefix + entryOf(h), runKey(h.RunID), listPrefix + entryOf(h)} {
		if err == nil {
			err = s.Objects.Delete(ctx, key, objectstore.Condition{})
		}
	}
	if err != nil {
		return fmt.Errorf("deleting run %s: %w", h.RunID, err)
	}
	return nil
}

func (s *Store) deleteBelow(ctx context.Context, prefix, but string) error {
	infos, err := s.Objects.List(ctx, prefix, objectstore.Bounds{})
	if err != nil {
		return err
	}
	var group errgroup.Group
	group.SetLimit(parallel)
	for _, info := range infos {
		if info.Key != but {
			group.Go(func() error { return s.Objects.Delete(ctx, info.Key, objectstore.Condition{}) })
		}
	}
	return group.Wait()
}
