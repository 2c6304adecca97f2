package statecmd

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/internal/util/storecall"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

// erasedAtOnce limits the keys whose versions are deleted concurrently.
const erasedAtOnce = 16

// scrubVersions removes the versions that a bucket has kept of deleted responses and vault entries. Their keys name no stack, so it covers
// the whole bucket. It leaves current objects alone, because a run may need them.
func scrubVersions(ctx context.Context, s *Session) (edits []tasks.Edit, err error) {
	bucket := storecall.BucketOf(s.Planner.Objects)
	if bucket == nil {
		return nil, nil
	}
	for _, kind := range []struct {
		file *layout.Entry
		name string
	}{
		{layout.Response, "the responses of custom resources"},
		{layout.Secret, "the encrypted secrets of runs"},
	} {
		found, err := eraseDeleted(ctx, bucket, kind.file, s.DryRun)
		_, denied := errors.AsType[*objectstore.DeniedError](err)
		switch {
		case denied:
			s.Note(storecall.EraseWarning(kind.name, err))
		case err != nil:
			return nil, err
		case found:
			edits = append(edits, tasks.Edit{Action: tasks.Scrubbed, Fields: []string{"old versions of " + kind.name}})
		}
	}
	return edits, nil
}

// eraseDeleted deletes the versions of the deleted files of one kind, and reports whether there were any.
func eraseDeleted(ctx context.Context, bucket storecall.VersionedBucket, file *layout.Entry, dryRun bool) (bool, error) {
	keys, err := bucket.DeletedKeys(ctx, file.Prefix())
	keys = slices.DeleteFunc(keys, func(key string) bool { return !file.Matches(key) })
	if err != nil || dryRun {
		return len(keys) > 0, err
	}
	erasing, ctx := errgroup.WithContext(ctx)
	erasing.SetLimit(erasedAtOnce)
	for _, key := range keys {
		erasing.Go(func() error { return storecall.EraseVersions(ctx, bucket, key) })
	}
	return len(keys) > 0, erasing.Wait()
}
