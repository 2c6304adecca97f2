package s3store

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// List implements objectstore.Store.
func (s *Store) List(ctx context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	infos, err := s.list(ctx, prefix, bounds)
	if err != nil {
		return nil, fmt.Errorf("listing objects below %q: %w", prefix, err)
	}
	// objectstore.Store requires List to return keys in byte order. S3 does so for a general purpose bucket, but sort them to be sure.
	slices.SortFunc(infos, func(a, b objectstore.Info) int { return strings.Compare(a.Key, b.Key) })
	return bounds.Apply(prefix, infos), nil
}

func (s *Store) list(ctx context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	// The keys are URL-encoded, because XML can't hold every character of a key.
	in := &sdk.ListObjectsV2Input{
		Bucket: &s.Bucket, ExpectedBucketOwner: s.owner(), EncodingType: "url",
		Prefix: unlessEmpty(prefix), Delimiter: unlessEmpty(bounds.Delimiter), StartAfter: unlessEmpty(bounds.After),
	}
	var infos []objectstore.Info
	for {
		page, err := s.Client.ListObjectsV2(ctx, in)
		if err != nil {
			return nil, err
		}
		// A listing can skip some folders. If the last key of this page is in such a folder, omitted is that folder. Otherwise it is "".
		omitted := ""
		for _, o := range page.Contents {
			key, err := decodeKey(aws.ToString(o.Key), page.EncodingType)
			if err != nil {
				return nil, err
			}
			if omitted = bounds.FolderOf(key); omitted == "" {
				infos = append(infos, objectstore.Info{
					Key: key, ETag: aws.ToString(o.ETag), Size: aws.ToInt64(o.Size), LastModified: utc(o.LastModified),
				})
			}
		}
		// To skip the rest of an omitted folder, the next page starts after "{folder}~". Every name that Slipway generates sorts before "~".
		// Any keys that sort after it are still paged through as usual.
		pastOmitted := omitted + "~"
		switch {
		case !aws.ToBool(page.IsTruncated), bounds.Limit > 0 && len(infos) >= bounds.Limit:
			return infos, nil
		case omitted != "" && pastOmitted > aws.ToString(in.StartAfter):
			in.StartAfter = &pastOmitted
			in.ContinuationToken = nil
		case aws.ToString(page.NextContinuationToken) == "":
			return nil, errors.New("a truncated page has no continuation token")
		default:
			in.ContinuationToken = page.NextContinuationToken
		}
	}
}

func unlessEmpty(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
