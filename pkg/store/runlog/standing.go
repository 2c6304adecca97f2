package runlog

import "context"

// Standing reads a run's current header (its status record) from the store itself, bypassing any cache.
func Standing(ctx context.Context, s Store, runID string) (Header, error) {
	if log, remembers := s.(interface {
		Standing(ctx context.Context, runID string) (Header, error)
	}); remembers {
		return log.Standing(ctx, runID)
	}
	return s.Header(ctx, runID)
}

// Some returns the existing operations with the given IDs. If the store can't select by ID, it returns all operations of the run.
func Some(ctx context.Context, s Store, runID string, ids []string) ([]Op, error) {
	if log, chooses := s.(interface {
		Some(ctx context.Context, runID string, ids []string) ([]Op, error)
	}); chooses {
		return log.Some(ctx, runID, ids)
	}
	return s.Ops(ctx, runID)
}
