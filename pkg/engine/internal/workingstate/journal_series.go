package workingstate

import (
	"cmp"
	"context"
	"maps"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// The only condition of the write that creates a rollback journal is that none exists, which is true again after a later run has deleted
// it. A delayed request can therefore bring a segment back, even after its process has died.
//
// To recognize such a segment, the sidecar names the current series of segments, and each segment names the series in which it was written.
// A series begins with the run that creates the stack or deletes its journal, and is named after that run. No clocks are compared.

// seriesOf returns the name of the series that a run begins. It is not the run's ID, because gc keeps every run that a sidecar mentions.
func seriesOf(runID string) string { return runstore.Digest(runID)[:16] }

// series returns the current series, or "" if the sidecar names none.
func (ws *State) series() string {
	if ws.Sidecar == nil {
		return ""
	}
	return ws.Sidecar.Extensions.Series.Get()
}

// InSeries returns seg as a segment of the current series. If there is none, it names the series that its run begins if it creates the stack.
func (ws *State) InSeries(seg state.Segment) state.Segment {
	seg.Extensions.Series.Set(cmp.Or(ws.series(), seriesOf(seg.RunID)))
	return seg
}

// Obsolete reports whether a segment belongs to an earlier series, and so must not be rolled back. The segments of cdkd and of earlier
// releases name no series, and are never obsolete.
func (ws *State) Obsolete(seg state.Segment) bool {
	current := ws.series()
	own := seg.Extensions.Series.Get()
	return current != "" && own != "" && own != current
}

// beginFirstSeries begins a series if the next save is the first of a new stack. The segments of a destroyed stack of the same name are
// then obsolete.
func (ws *State) beginFirstSeries(runID string) {
	if ws.Persisted == nil && ws.series() == "" && (ws.Changed || ws.CleanupChanged) {
		ws.Sidecar.Extensions.Series.Set(seriesOf(runID))
	}
}

// BeginSeries saves the sidecar with a new series, which makes all segments so far obsolete, and without the secrets that only they need.
// A run calls it before it deletes the journal.
// It returns state.ErrModified if the sidecar has changed since it was loaded, and does nothing if the stack has none.
func (ws *State) BeginSeries(ctx context.Context, files stackstate.Writer) error {
	if ws.SidecarETag == "" {
		return nil
	}
	sidecar := *ws.Sidecar
	sidecar.Extensions.Series.Set(seriesOf(files.Run.RunID))
	sidecar.Next.Masked = maps.Clone(sidecar.Next.Masked)
	maps.DeleteFunc(sidecar.Next.Masked, isEarlier)
	etag, err := files.SaveSidecar(ctx, &sidecar, ws.SidecarETag)
	if err != nil {
		return err
	}
	*ws.Sidecar = sidecar
	ws.SidecarETag = etag
	maps.DeleteFunc(ws.Masked, isEarlier)
	return nil
}
