package objects

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// endID is the id of a run's terminal event.
var endID = runlog.EndID()

// inlineBytes limits the total size of the events stored inside a run's object, because every step rewrites that object. The limit is
// enough for a run with a few operations.
const inlineBytes = 16 << 10

// errNoRoom means that an event does not fit into the run's run.json file, and must be stored as a separate S3 object.
var errNoRoom = errors.New("the run's object has no room for the event")

func eventsPrefix(runID string) string { return layout.LogEvent.Prefix(escape(runID)) }

func eventKey(runID, id string) string { return layout.LogEvent.Key(escape(runID), escape(id)) }

// Append implements runlog.Store. Each event is written once. The events of one call are written concurrently,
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
				return nil // the event is already stored
			case err != nil:
				return fmt.Errorf("appending event %s of run %s: %w", e.ID, e.RunID, err)
			}
			return nil
		})
	}
	return group.Wait()
}

// add stores an event inside run.json. It returns objectstore.ErrPrecondition if the file already has that event, and errNoRoom if the file
// is full.
func (doc *runDocument) add(id string, body []byte) error {
	size := len(body)
	for _, other := range doc.Events {
		size += len(other)
	}
	switch {
	case id == endID && doc.End != nil, doc.Events[id] != nil:
		return objectstore.ErrPrecondition
	case id == endID:
		doc.End = body
	case size > inlineBytes:
		return errNoRoom
	case doc.Events == nil:
		doc.Events = map[string]json.RawMessage{id: body}
	default:
		doc.Events[id] = body
	}
	return nil
}

// putEvent writes an event. If this process executes the run, the earliest events and the final event are stored in the same object as the
// header, so they need no extra request.
func (s *Store) putEvent(ctx context.Context, e runlog.Event, body []byte) error {
	if s.Behind != nil {
		ours, err := s.batcher(e.RunID).applyInBackground(ctx, func(doc *runDocument) (bool, error) { return false, doc.add(e.ID, body) })
		if ours && !errors.Is(err, errNoRoom) {
			return err
		}
	}
	key := eventKey(e.RunID, e.ID)
	_, err := s.Objects.Put(ctx, key, body, objectstore.Condition{IfNoneMatch: true})
	if err == nil {
		s.immutableCache.Put(key, objectstore.Object{Body: body})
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
	// Read the run's main object (run.json) before listing the separate event objects. If run.json already has the final event, all earlier
	// events were written before it, so the listing includes them.
	doc, _, err := s.read(ctx, runID)
	if err != nil && !errors.Is(err, runlog.ErrNotFound) {
		return nil, err
	}
	inline := map[string]json.RawMessage{}
	maps.Copy(inline, doc.Events)
	if doc.End != nil {
		inline[endID] = doc.End
	}
	infos, err := s.Objects.List(ctx, eventsPrefix(runID), objectstore.Bounds{})
	if err != nil {
		return nil, err
	}
	ids := slices.Collect(maps.Keys(inline))
	for _, info := range infos {
		id, err := unescape(layout.LogEvent.Value(info.Key, "event"))
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	ids = slices.DeleteFunc(collections.SortUnique(ids), func(id string) bool { return id <= after })
	out := make([]runlog.Event, len(ids))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(readsAtOnce)
	for i, id := range ids {
		group.Go(func() error {
			if body := inline[id]; body != nil {
				return runlog.Decode(runKey(runID), body, &out[i])
			}
			return s.readImmutable(ctx, eventKey(runID, id), &out[i])
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return out, nil
}
