package objects

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// endID is the id of a run's terminal event.
var endID = runlog.EndID()

func eventsPrefix(runID string) string { return runsPrefix + escape(runID) + "/events/" }

func eventKey(runID, id string) string { return eventsPrefix(runID) + escape(id) + ".json" }

// Append implements runlog.Store. Each event is a separate object that is written once. The events of one call are written concurrently,
// so a failed call may have stored any of them. Retry the whole call.
func (s *Store) Append(ctx context.Context, events ...runlog.Event) error {
	for _, e := range events {
		if e.RunID == "" || e.ID == "" {
			return fmt.Errorf("appending event %s: it has no run or no id", e.Type)
		}
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	seen := map[string]bool{}
	for _, e := range events {
		key := eventKey(e.RunID, e.ID)
		if seen[key] {
			continue
		}
		seen[key] = true
		group.Go(func() error {
			body, err := runlog.Encode(e)
			if err == nil {
				err = s.putEvent(ctx, e, body)
			}
			switch {
			case errors.Is(err, objectstore.ErrPrecondition):
				return nil // it is already stored
			case err != nil:
				return fmt.Errorf("appending event %s of run %s: %w", e.ID, e.RunID, err)
			}
			return nil
		})
	}
	return group.Wait()
}

// putEvent writes an event. The final event of a run that this process executes is stored with its header.
func (s *Store) putEvent(ctx context.Context, e runlog.Event, body []byte) error {
	if e.ID == endID {
		ours, err := s.batcher(e.RunID).amend(ctx, func(doc *runDocument) (bool, error) {
			if doc.End != nil {
				return false, objectstore.ErrPrecondition
			}
			doc.End = body
			return false, nil
		})
		if ours {
			return err
		}
	}
	key := eventKey(e.RunID, e.ID)
	_, err := s.Objects.Put(ctx, key, body, objectstore.Condition{IfNoneMatch: true})
	if err == nil {
		s.kept.Put(key, objectstore.Object{Body: body})
	}
	return err
}

// Events implements runlog.Store.
func (s *Store) Events(ctx context.Context, runID, after string) ([]runlog.Event, error) {
	out, err := s.events(ctx, runID, after)
	if err != nil {
		return nil, fmt.Errorf("reading the events of run %s: %w", runID, err)
	}
	return out, nil
}

func (s *Store) events(ctx context.Context, runID, after string) ([]runlog.Event, error) {
	infos, err := s.Objects.List(ctx, eventsPrefix(runID))
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, info := range infos {
		id, err := unescape(strings.TrimSuffix(strings.TrimPrefix(info.Key, eventsPrefix(runID)), ".json"))
		if err != nil {
			return nil, err
		}
		if id > after {
			ids = append(ids, id)
		}
	}
	// Escaped, they may come in another order.
	slices.Sort(ids)
	out := make([]runlog.Event, len(ids))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for i, id := range ids {
		group.Go(func() error { return s.unchanging(ctx, eventKey(runID, id), &out[i]) })
	}
	var end []runlog.Event
	at, listed := slices.BinarySearch(ids, endID)
	if !listed && endID > after {
		group.Go(func() (err error) {
			end, err = s.end(ctx, runID)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return slices.Insert(out, at, end...), nil
}

// end returns the terminal event that is in a run's object, if one is.
func (s *Store) end(ctx context.Context, runID string) ([]runlog.Event, error) {
	doc, _, err := s.read(ctx, runID)
	switch {
	case err != nil && !errors.Is(err, runlog.ErrNotFound):
		return nil, err
	case doc.End == nil:
		return nil, nil
	}
	end := make([]runlog.Event, 1)
	return end, runlog.Decode(runKey(runID), doc.End, &end[0])
}
