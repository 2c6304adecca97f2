package statecmd

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
)

// Versions lists the newest versions of a stack's state. The state may be damaged or deleted.
func Versions(ctx context.Context, s *task.Session) error {
	var in tasks.VersionsInput
	st, err := open(ctx, s, &in, &in.Stack)
	if err != nil {
		return err
	}
	history, err := st.Files().History(ctx)
	if err != nil {
		return err
	}
	listed := min(max(in.Limit, 1), tasks.MaxVersions, len(history.States))
	report := tasks.VersionsReport{Older: len(history.States) - listed}
	for i, v := range history.States[:listed] {
		snap, err := history.Load(ctx, i, 0)
		if err != nil {
			return err
		}
		other := ""
		if snap.Record != nil {
			// A version that names no account is listed. Restore asks for its account.
			other, err = history.OtherAccount(ctx, snap, s.Request.Options.StateAccount)
			if _, failed := runstore.AsDiagnostics(err); failed != nil {
				return failed
			}
		}
		entry := tasks.StateVersion{Version: v.ID, Written: v.LastModified, Status: tasks.VersionEarlier}
		switch {
		case v.Deleted:
			entry.Status = tasks.VersionDeleted
		case snap.Record == nil:
			entry.Status = tasks.VersionUnreadable
		case other != "":
			entry.Status = tasks.VersionOtherAccount // the caller may not be admitted for it, so nothing more is reported
		default:
			entry.Resources = len(snap.Record.Resources)
			if i == 0 {
				entry.Status = tasks.VersionCurrent
			}
			if snap.Generation != nil {
				entry.RunID = snap.Generation.RunID
			}
		}
		report.Versions = append(report.Versions, entry)
	}
	s.Report = report
	return nil
}
