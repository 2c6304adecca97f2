// Package pagedlist paginates the listings of an in-memory store as S3 would, so that a test can count the pages.
package pagedlist

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

const pageSize = 1000

// Objects is an in-memory store that sends its list calls through the real S3 store implementation.
type Objects struct {
	*memory.Objects
	// OnPage is called each time a page of a listing is requested.
	OnPage func()
}

// List implements objectstore.Store.
func (o Objects) List(ctx context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	return (&s3store.Store{Client: client{objects: o}}).List(ctx, prefix, bounds)
}

type client struct {
	s3store.API
	objects Objects
}

// ListObjectsV2 implements s3store.API. Its continuation token is the last key that the page covers.
func (c client) ListObjectsV2(ctx context.Context, in *sdk.ListObjectsV2Input, _ ...func(*sdk.Options)) (*sdk.ListObjectsV2Output, error) {
	c.objects.OnPage()
	prefix := aws.ToString(in.Prefix)
	last := aws.ToString(cmp.Or(in.ContinuationToken, in.StartAfter))
	out := &sdk.ListObjectsV2Output{}
	common := ""
	for info := range c.objects.Scan(prefix, last) {
		before, _, delimited := strings.Cut(info.Key[len(prefix):], aws.ToString(in.Delimiter))
		switch {
		case common != "" && strings.HasPrefix(info.Key, common):
		case len(out.Contents)+len(out.CommonPrefixes) == pageSize:
			out.IsTruncated = aws.Bool(true)
			out.NextContinuationToken = &last
			return out, ctx.Err()
		case in.Delimiter != nil && delimited:
			common = prefix + before + *in.Delimiter
			out.CommonPrefixes = append(out.CommonPrefixes, types.CommonPrefix{Prefix: aws.String(common)})
		default:
			out.Contents = append(out.Contents, types.Object{Key: new(info.Key), ETag: new(info.ETag), Size: new(info.Size), LastModified: new(info.LastModified)})
		}
		last = info.Key
	}
	return out, ctx.Err()
}
