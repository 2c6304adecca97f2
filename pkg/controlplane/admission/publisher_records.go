package admission

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// These patterns match the plain names of a destination. Any other spelling, such as an ARN or the alias of an access point, could reach
// an object or an image under a name that has no record.
var (
	plainBucket     = lazy.Regexp(`^[\w.-]+$`)
	bucketAlias     = lazy.Regexp(`(?i)(-s3alias|--ol-s3|--op-s3|\.mrap)$`)
	plainRepository = lazy.Regexp(`^[a-z0-9][a-z0-9._-]*(/[a-z0-9][a-z0-9._-]*)*$`)
	plainTag        = lazy.Regexp(`^\w[\w.-]*$`)
)

// checkDestination returns a rejection if no caller may publish to a location.
func checkDestination(at asset.Location) error {
	refuse := func(detail ...any) error {
		return diag.Diagnostics{diag.Diagnostic{
			Severity: diag.Error, Code: "asset_destination_refused", Summary: "a control plane does not publish to " + clip(describeLocation(at)),
			Next: "Choose another destination in the app's stack synthesizer.",
		}.WithDetail(detail...)}
	}
	switch {
	case at.Bucket == "" && (!plainRepository().MatchString(at.Repository) || !plainTag().MatchString(at.Tag)):
		return refuse("the repository or the tag is not a valid name in ECR")
	case at.Bucket == "":
		return nil
	case !plainBucket().MatchString(at.Bucket) || bucketAlias().MatchString(at.Bucket):
		return refuse("the destination must be the name of a bucket, and not an ARN or an alias")
	case descriptor.IsCodeBucket(at.Bucket):
		return refuse("that bucket has the code of control planes, which only ", diag.Slipway("bootstrap"), " uploads")
	case strings.HasPrefix(path.Clean("/"+at.Key), "/"+layout.AssetRecord.Prefix()):
		return refuse("the keys below " + layout.AssetRecord.Prefix() + " are reserved for the records of who has published an asset")
	}
	return nil
}

func describeLocation(at asset.Location) string {
	if at.Bucket == "" {
		return at.Repository + ":" + at.Tag
	}
	return "s3://" + at.Bucket + "/" + at.Key
}

// Registry is an image registry that can tell which image a tag has.
type Registry interface {
	image.Registry
	// Digest returns the digest of the manifest that has the destination's tag, or "" if none has it.
	Digest(ctx context.Context, at image.Place) (string, error)
}

func (p *Publisher) inspectImage(ctx context.Context, at image.Place) (assettrust.Stored, error) {
	if p.Registry == nil {
		return assettrust.Stored{}, nil
	}
	digest, err := p.Registry.Digest(ctx, at)
	return assettrust.Stored{Exists: digest != "", Digest: digest}, err
}

func (d *Desk) records() assettrust.Records {
	return assettrust.Records{Objects: d.Engine.Objects, Clock: d.Engine.Clock}
}

// recorder is the bucket and the registry for publishing one asset. It adds the caller to the record of each destination: before an
// upload, or if the destination already has the same content. It is not safe for concurrent use.
type recorder struct {
	publisher *Publisher
	caller    string
	// source returns the digest of the asset's source.
	source func() (string, error)
	// seen has what Exists has found.
	seen map[assettrust.Place]assettrust.Stored
}

var (
	_ asset.Bucket   = recorder{}
	_ image.Registry = recorder{}
)

// Exists implements asset.Bucket.
func (r recorder) Exists(ctx context.Context, bucket, key string) (bool, error) {
	if err := checkDestination(asset.Location{Bucket: bucket, Key: key}); err != nil {
		return false, err
	}
	stored, err := r.publisher.Bucket.Inspect(ctx, bucket, key)
	if err != nil || !stored.Exists {
		return false, err
	}
	at := assettrust.File(bucket, key)
	if stored.EmptyArchive != "" && asset.ContentTypeFrom(ctx) == asset.ZipContentType {
		r.seen[at] = stored
		return false, nil
	}
	return true, r.join(ctx, at, stored)
}

// Put implements asset.Bucket.
func (r recorder) Put(ctx context.Context, bucket, key string, body io.ReadSeeker, size int64) error {
	digest, err := assettrust.DigestOf(body)
	if err == nil {
		_, err = body.Seek(0, io.SeekStart)
	}
	if err != nil {
		return fmt.Errorf("computing its digest: %w", err)
	}
	source, err := r.source()
	if err != nil {
		return err
	}
	at := assettrust.File(bucket, key)
	if err := r.publisher.Desk.records().Announce(ctx, at, assettrust.Entry{Publisher: r.caller, Digest: digest, Source: source}); err != nil {
		return err
	}
	return r.publisher.Bucket.PutOnce(ctx, bucket, key, body, size, digest, r.seen[at])
}

// Has implements image.Registry.
func (r recorder) Has(ctx context.Context, at image.Place) (bool, error) {
	if err := checkDestination(asset.Location{Repository: at.Repository, Tag: at.Tag}); err != nil {
		return false, err
	}
	stored, err := r.publisher.inspectImage(ctx, at)
	if err != nil || !stored.Exists {
		return false, err
	}
	return true, r.join(ctx, placeOfImage(at), stored)
}

// Push implements image.Registry. A repository with immutable tags makes the push conditional.
func (r recorder) Push(ctx context.Context, at image.Place, i *image.Image) error {
	digest := image.Digest(i.Manifest)
	if err := r.publisher.Desk.records().Announce(ctx, placeOfImage(at), assettrust.Entry{Publisher: r.caller, Digest: digest, Source: digest}); err != nil {
		return err
	}
	return r.publisher.Registry.Push(ctx, at, i)
}

func placeOfImage(at image.Place) assettrust.Place {
	return assettrust.Image(at.Account, at.Region, at.Repository, at.Tag)
}

// join adds the caller to the publishers of the stored content, if it has sent the same.
func (r recorder) join(ctx context.Context, at assettrust.Place, stored assettrust.Stored) error {
	if stored.Digest == "" && stored.Unknown == "" {
		return nil
	}
	records := r.publisher.Desk.records()
	record, err := records.Read(ctx, at)
	if err != nil {
		return err
	}
	for _, digest := range mayBeStored(record, stored) {
		if slices.Contains(record.Publishers(digest), r.caller) {
			continue
		}
		source, err := r.source()
		if errors.Is(err, image.ErrNoSource) {
			return nil
		}
		if err == nil && record.MadeFrom(digest, source) {
			err = records.Join(ctx, at, assettrust.Entry{Publisher: r.caller, Digest: digest, Source: source})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// mayBeStored returns those digests of a record that may be the one of the stored content.
func mayBeStored(record assettrust.Record, stored assettrust.Stored) []string {
	return slices.DeleteFunc(record.Digests(), func(digest string) bool {
		return !stored.Exists || (stored.Unknown == "" && digest != stored.Digest)
	})
}
