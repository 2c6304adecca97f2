// Package asset publishes the assets of a cloud assembly to the locations that its templates expect. It uploads files and zipped
// directories to buckets, and passes container images to an implementation of Images. Package assembly reads the asset manifests, and
// the planner decides when each asset is published.
package asset

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/contenttype"
	"github.com/slipway-cdk/slipway/internal/model/partition"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// Bucket stores objects. Implementations must be safe for concurrent use.
type Bucket interface {
	// Exists reports whether the object exists. A missing bucket is an error, unless the implementation creates buckets on demand.
	Exists(ctx context.Context, bucket, key string) (bool, error)
	// Put stores size bytes of body atomically, so that a crash leaves no partial object. It may read body more than once.
	Put(ctx context.Context, bucket, key string, body io.ReadSeeker, size int64) error
}

// Env is the AWS environment to which an asset is published.
type Env struct {
	Account string
	Region  string
	// Partition is "aws", "aws-cn" and so on. If it is empty, it is derived from the region.
	Partition string
	// Build requires every image to be built, even if the publisher would normally skip an image that it can't build.
	Build bool
}

// Images publishes container images. Implementations must be safe for concurrent use.
type Images interface {
	// PublishImage publishes one image asset, like Publisher.Publish.
	PublishImage(ctx context.Context, a assembly.Asset, env Env) (Outcome, error)
}

// Status is the result of publishing an asset.
type Status string

// The outcomes.
const (
	// Published means that at least one destination was written.
	Published Status = "published"
	// Present means that every destination already had the object. Keys contain the content hash, so the content is the same.
	Present Status = "present"
	// Skipped means that the source is missing and the MissingSource setting allows skipping the asset. Outcome.Reason has the details.
	Skipped Status = "skipped"
)

// Location is a destination with its placeholders filled in: an object of a bucket, or an image of a repository.
type Location struct {
	Bucket     string `json:"bucket,omitempty"`
	Key        string `json:"key,omitempty"`
	Repository string `json:"repository,omitempty"`
	Tag        string `json:"tag,omitempty"`
	Region     string `json:"region,omitempty"`
}

// Outcome reports what Publish did.
type Outcome struct {
	Status Status `json:"status"`
	Reason string `json:"reason,omitempty"`
	// Bytes is the size of the object, 0 when nothing was written.
	Bytes        int64      `json:"bytes,omitempty"`
	Destinations []Location `json:"destinations,omitempty"`
}

// Publisher publishes assets. Its methods may be called concurrently.
type Publisher struct {
	Bucket  Bucket
	Missing MissingSource
	// Source provides the files of assets. If it is nil, they are read from the disk.
	Source Source
	// TempDir is where directories are zipped. It defaults to the system's temporary directory.
	TempDir string
	// Commands allows the publisher to run the commands that generate file assets. Set it only on the machine that ran the app;
	// elsewhere, a Source provides the generated files.
	Commands bool
	// Images publishes container images. If it is nil, an image asset is an error.
	Images Images
	// Create, if set, stores an object only if it does not exist yet. Publishing a small asset then takes one request instead of two. The
	// field is a pointer so that Publisher stays comparable, as it is in released versions.
	Create *func(ctx context.Context, at Location, body io.ReadSeeker, size int64) (created bool, err error)
}

// Publish uploads an asset to each destination that does not have it yet. It is idempotent, so an interrupted call can be retried.
//
// It returns diag.Diagnostics for a file that a command generates (see Commands), a destination with an unresolvable placeholder, and a
// missing source (see MissingSource).
func (p *Publisher) Publish(ctx context.Context, a assembly.Asset, env Env) (Outcome, error) {
	if err := Check(a); err != nil && !p.Commands && p.Source == nil {
		return Outcome{}, err
	}
	if a.Kind == assembly.AssetImage {
		if p.Images == nil {
			return Outcome{}, diag.Diagnostics{{Severity: diag.Error, Summary: "the container image " + label(a) + " cannot be published", Detail: "nothing here publishes images"}}
		}
		return p.Images.PublishImage(ctx, a, env)
	}
	if out, ok := p.createSmall(ctx, a, env); ok {
		return out, nil
	}
	out := Outcome{Status: Present}
	type missing struct {
		Location
		ctx context.Context // carries the destination's account
	}
	var todo []missing
	for _, d := range a.Destinations {
		loc, err := Resolve(d, env)
		if err != nil {
			return Outcome{}, fmt.Errorf("asset %s: %w", label(a), err)
		}
		ctx, _, err := To(ctx, d, env)
		if err != nil {
			return Outcome{}, fmt.Errorf("asset %s: the role of destination %s: %w", label(a), d.ID, err)
		}
		out.Destinations = append(out.Destinations, loc)
		ok, err := p.Bucket.Exists(ctx, loc.Bucket, loc.Key)
		if err != nil {
			return Outcome{}, fmt.Errorf("asset %s: looking for %s in bucket %s: %w", label(a), loc.Key, loc.Bucket, err)
		}
		if !ok {
			todo = append(todo, missing{loc, ctx})
		}
	}
	if len(todo) == 0 {
		return out, nil
	}
	body, size, cleanup, err := p.open(ctx, a)
	if errors.Is(err, fs.ErrNotExist) {
		return p.missing(a, out)
	}
	if err != nil {
		return Outcome{}, fmt.Errorf("asset %s: %w", label(a), err)
	}
	defer cleanup()
	for _, loc := range todo {
		if _, err := body.Seek(0, io.SeekStart); err != nil {
			return Outcome{}, fmt.Errorf("asset %s: reading its source: %w", label(a), err)
		}
		if err := p.Bucket.Put(contenttype.With(loc.ctx, contentType(a)), loc.Bucket, loc.Key, body, size); err != nil {
			return Outcome{}, fmt.Errorf("asset %s: writing %s to bucket %s: %w", label(a), loc.Key, loc.Bucket, err)
		}
	}
	out.Status = Published
	out.Bytes = size
	return out, nil
}

func contentType(a assembly.Asset) string {
	if a.Packaging == "zip" || Made(a) {
		return contenttype.Zip
	}
	return contenttype.Of(a.Path)
}

// open returns the body to store: the file, or the directory as a zip archive in a temporary file.
func (p *Publisher) open(ctx context.Context, a assembly.Asset) (body io.ReadSeeker, size int64, cleanup func(), err error) {
	if p.Source != nil {
		return p.fetch(ctx, a)
	}
	if Made(a) {
		if a.Path, err = Make(ctx, a); err != nil {
			return nil, 0, nil, err
		}
	}
	info, err := os.Stat(a.Path)
	if err != nil {
		return nil, 0, nil, fmt.Errorf("reading its source: %w", err)
	}
	if a.Packaging == "zip" {
		return zipped(ctx, a.Path, p.TempDir)
	}
	if !info.Mode().IsRegular() {
		return nil, 0, nil, notAFile(a)
	}
	f, err := os.Open(a.Path)
	if err != nil {
		return nil, 0, nil, fmt.Errorf("reading its source: %w", err)
	}
	return f, info.Size(), func() { f.Close() }, nil
}

func (p *Publisher) missing(a assembly.Asset, out Outcome) (Outcome, error) {
	reason := "its source " + a.Path + " does not exist"
	if p.Missing == SkipMissing {
		out.Status = Skipped
		out.Reason = reason
		return out, nil
	}
	return Outcome{}, diag.Diagnostics{{
		Severity: diag.Error,
		Summary:  "the asset " + label(a) + " cannot be published",
		Detail:   reason,
		Next:     "Synthesize the app again, or copy the whole cloud assembly.",
	}}
}

// Resolve fills in the placeholders of a destination: ${AWS::AccountId}, ${AWS::Region}, ${AWS::Partition}.
func Resolve(d assembly.Destination, env Env) (Location, error) {
	env.Partition = cmp.Or(env.Partition, PartitionOf(env.Region))
	var loc Location
	for _, f := range []struct {
		to       *string
		from     string
		what     string
		required bool
	}{
		{&loc.Region, d.Region, "region", false},
		{&loc.Bucket, d.Bucket, "bucket", d.Repository == ""},
		{&loc.Key, d.Key, "key", d.Repository == ""},
		{&loc.Repository, d.Repository, "repository", d.Bucket == ""},
		{&loc.Tag, d.Tag, "tag", d.Repository != ""},
	} {
		v, err := substitute(f.from, env)
		if err != nil {
			return Location{}, fmt.Errorf("the %s of destination %s: %w", f.what, d.ID, err)
		}
		if v == "" && f.required {
			return Location{}, fmt.Errorf("destination %s has no %s", d.ID, f.what)
		}
		*f.to = v
	}
	loc.Region = cmp.Or(loc.Region, env.Region)
	return loc, nil
}

// substitute replaces placeholders. An unknown placeholder or a missing value is an error, because an object under a literal "${…}" would
// never be found again.
func substitute(s string, env Env) (string, error) {
	for _, r := range []struct{ placeholder, value string }{
		{"${AWS::AccountId}", env.Account},
		{"${AWS::Region}", env.Region},
		{"${AWS::Partition}", env.Partition},
	} {
		if !strings.Contains(s, r.placeholder) {
			continue
		}
		if r.value == "" {
			return "", fmt.Errorf("%s has no value here", r.placeholder)
		}
		s = strings.ReplaceAll(s, r.placeholder, r.value)
	}
	if i := strings.Index(s, "${"); i >= 0 {
		return "", fmt.Errorf("unknown placeholder in %q", s)
	}
	return s, nil
}

// PartitionOf returns the partition of a region, such as "aws" or "aws-cn".
func PartitionOf(region string) string { return partition.Of(region).Name }

func label(a assembly.Asset) string {
	return cmp.Or(a.DisplayName, a.ID)
}
