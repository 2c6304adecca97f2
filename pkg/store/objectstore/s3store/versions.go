package s3store

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Versioning implements objectstore.Store.
func (s *Store) Versioning() objectstore.Versioned { return s }

// Versions implements objectstore.Versioned.
func (s *Store) Versions(ctx context.Context, key string) ([]objectstore.Version, error) {
	if err := checkKey(key); err != nil {
		return nil, err
	}
	var all []objectstore.Version
	pages := sdk.NewListObjectVersionsPaginator(s.Client, &sdk.ListObjectVersionsInput{Bucket: &s.Bucket, Prefix: &key, ExpectedBucketOwner: s.owner()})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, fmt.Errorf("listing the versions of object %q: %w", key, denied("s3:ListBucketVersions", err))
		}
		all = append(all, versionsIn(page, key)...)
	}
	return all, nil
}

// versionsIn merges the versions and the delete markers of a key. The SDK returns them in two lists and flags only the latest entry. If an
// older version and a delete marker date from the same second, their order is therefore unknown, and versionsIn puts the version first.
func versionsIn(page *sdk.ListObjectVersionsOutput, key string) []objectstore.Version {
	var latest, older []objectstore.Version
	add := func(of *string, isLatest *bool, v objectstore.Version) {
		switch {
		// S3 lists versions by prefix, so skip the longer keys that merely start with this key.
		case aws.ToString(of) != key:
		case aws.ToBool(isLatest):
			latest = append(latest, v)
		default:
			older = append(older, v)
		}
	}
	for _, v := range page.Versions {
		add(v.Key, v.IsLatest, objectstore.Version{ID: aws.ToString(v.VersionId), LastModified: utc(v.LastModified)})
	}
	for _, m := range page.DeleteMarkers {
		add(m.Key, m.IsLatest, objectstore.Version{ID: aws.ToString(m.VersionId), LastModified: utc(m.LastModified), Deleted: true})
	}
	slices.SortStableFunc(older, func(a, b objectstore.Version) int { return b.LastModified.Compare(a.LastModified) })
	return append(latest, older...)
}

// GetVersion implements objectstore.Versioned.
func (s *Store) GetVersion(ctx context.Context, key, id string) ([]byte, error) {
	if err := checkKey(key); err != nil {
		return nil, err
	}
	var body []byte
	err := s.retry(ctx, brokenBody, func() error {
		out, err := s.Client.GetObject(ctx, &sdk.GetObjectInput{Bucket: &s.Bucket, Key: &key, VersionId: &id, ExpectedBucketOwner: s.owner()})
		if err != nil {
			return err
		}
		defer out.Body.Close()
		if body, err = io.ReadAll(out.Body); err != nil {
			return &bodyError{err}
		}
		return nil
	})
	if awscall.Code(err) == "NoSuchVersion" {
		err = objectstore.ErrNotFound
	}
	if err != nil {
		return nil, fmt.Errorf("reading version %q of object %q: %w", id, key, denied("s3:GetObjectVersion", translate(err)))
	}
	return body, nil
}

// DeletedKeys returns the deleted keys under a prefix. A key is included if its latest version is a delete marker and an older version
// with a body still exists.
func (s *Store) DeletedKeys(ctx context.Context, prefix string) ([]string, error) {
	var keys []string
	previous := ""
	pages := sdk.NewListObjectVersionsPaginator(s.Client, &sdk.ListObjectVersionsInput{Bucket: &s.Bucket, Prefix: &prefix, ExpectedBucketOwner: s.owner()})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, fmt.Errorf("listing the versions below %q: %w", prefix, denied("s3:ListBucketVersions", err))
		}
		// page.Versions has no delete markers, and lists each key's newest version first. If that version is not flagged as the latest, a
		// delete marker must be newer, so the key is deleted.
		for _, v := range page.Versions {
			key := aws.ToString(v.Key)
			if key != previous && !aws.ToBool(v.IsLatest) {
				keys = append(keys, key)
			}
			previous = key
		}
	}
	return keys, nil
}

// DeleteVersion permanently deletes a version or a delete marker. It also succeeds if the version does not exist.
func (s *Store) DeleteVersion(ctx context.Context, key, id string) error {
	if err := checkKey(key); err != nil {
		return err
	}
	_, err := s.Client.DeleteObject(ctx, &sdk.DeleteObjectInput{Bucket: &s.Bucket, Key: &key, VersionId: &id, ExpectedBucketOwner: s.owner()})
	if err != nil && awscall.Code(err) != "NoSuchVersion" {
		return fmt.Errorf("deleting version %q of object %q: %w", id, key, denied("s3:DeleteObjectVersion", err))
	}
	return nil
}

func denied(action string, err error) error {
	if awscall.Code(err) == "AccessDenied" {
		return &objectstore.DeniedError{Action: action, Err: err}
	}
	return err
}
