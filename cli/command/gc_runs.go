package command

import (
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/asset/unused"
	"github.com/slipway-cdk/slipway/pkg/state/retention"
)

// collectRuns finds the stored data of old runs. It deletes that data only if --delete is given.
func collectRuns(ctx context.Context, b *backend, f gcFlags) error {
	if f.OlderThan < retention.MinAge {
		return usage("--older-than must be at least 2 days with --runs", "Recent runs prevent their uploads from being deployed twice.")
	}
	if b.plane.Capabilities().Reports != nil {
		return refusal("unsupported_in_mode", "a control plane deletes its old runs and uploads itself",
			"Its parameters JournalDays and UploadDays set the retention. To clean up the runs of --direct, add --direct.")
	}
	stop := b.Streams.Waiting("Looking for old runs", b.Clock)
	old, err := retention.Find(ctx, b.plane.States().Objects, b.plane.Log(), b.Clock.Now(), f.OlderThan)
	stop()
	if err != nil {
		return err
	}
	if f.Delete && !f.Yes && len(old.Runs)+len(old.Templates)+len(old.Responses)+len(old.Versions) > 0 {
		if err := confirm(ctx, b.Streams, "Delete "+views.OldRuns(old.Found)+" permanently?"); err != nil {
			return err
		}
	}
	done := "Not needed"
	if f.Delete {
		stop := b.Streams.Waiting("Deleting "+views.OldRuns(old.Found), b.Clock)
		err := old.Delete(ctx)
		stop()
		if err != nil {
			return fmt.Errorf("not everything was deleted; gc may be run again: %w", err)
		}
		b.Streams.Diagnostics(old.Warnings)
		done = "Deleted"
	}
	if f.JSON {
		return views.WriteJSON(b.Streams.Out, views.UnusedDocument{Deleted: f.Delete, Unused: []unused.Asset{}, Old: &old.Found})
	}
	for _, name := range slices.Concat(old.Runs, old.Templates, old.Responses, old.Versions) {
		b.Streams.Text("%s", name)
	}
	b.Streams.Text("%s: %s.", done, views.OldRuns(old.Found))
	return nil
}
