package statecmd

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state/retention"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// erasedAtOnce limits the keys whose versions are deleted concurrently.
const erasedAtOnce = 16

// scrubLateResponses deletes the responses of custom resources that no run will read, in the whole bucket. If their versions can't be
// deleted, scrubVersions fails in the same way afterwards, and reports that.
func scrubLateResponses(ctx context.Context, s *task.Session) ([]tasks.Edit, error) {
	responses, err := retention.FindLateResponses(ctx, s.Planner.Objects, s.Planner.Runs.Store, s.Clock.Now())
	if err == nil && !s.DryRun {
		err = retention.EraseResponses(ctx, &objectstore.ErasingStore{Store: s.Planner.Objects}, retention.ResponseKeys(responses)...)
	}
	if _, denied := errors.AsType[*objectstore.DeniedError](err); denied {
		s.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: "secret_not_erased", Summary: "the state bucket may keep late responses of custom resources", Detail: err.Error(),
		}.WithNext("Run ", diag.Slipway("scrub").Flags("--direct"), " with s3:ListBucket, s3:GetObject and s3:DeleteObject on the whole state bucket."))
		return nil, nil
	}
	if err != nil || len(responses) == 0 {
		return nil, err
	}
	return []tasks.Edit{{Action: tasks.Scrubbed, Fields: []string{"late responses of custom resources"}}}, nil
}

// scrubVersions removes the versions that a bucket has kept of deleted responses and vault entries. Their keys name no stack, so it covers
// the whole bucket. It leaves current objects alone, because a run may need them.
func scrubVersions(ctx context.Context, s *task.Session) (edits []tasks.Edit, err error) {
	bucket := s.Planner.Objects.Versioning()
	if bucket == nil {
		return nil, nil
	}
	for _, kind := range []struct {
		file *layout.Entry
		name string
	}{
		{layout.Response, retention.LateResponses},
		{layout.Secret, "the encrypted secrets of runs"},
	} {
		found, err := eraseDeleted(ctx, bucket, kind.file, s.DryRun)
		_, denied := errors.AsType[*objectstore.DeniedError](err)
		switch {
		case denied:
			s.Note(objectstore.EraseWarning(kind.name, err))
		case err != nil:
			return nil, err
		case found:
			edits = append(edits, tasks.Edit{Action: tasks.Scrubbed, Fields: []string{"old versions of " + kind.name}})
		}
	}
	return edits, nil
}

// eraseDeleted deletes the versions of the deleted files of one kind, and reports whether there were any.
func eraseDeleted(ctx context.Context, bucket objectstore.Versioned, file *layout.Entry, dryRun bool) (bool, error) {
	keys, err := bucket.DeletedKeys(ctx, file.Prefix())
	keys = slices.DeleteFunc(keys, func(key string) bool { return !file.Matches(key) })
	if err != nil || dryRun {
		return len(keys) > 0, err
	}
	erasing, ctx := errgroup.WithContext(ctx)
	erasing.SetLimit(erasedAtOnce)
	for _, key := range keys {
		erasing.Go(func() error { return objectstore.EraseVersions(ctx, bucket, key) })
	}
	return len(keys) > 0, erasing.Wait()
}
