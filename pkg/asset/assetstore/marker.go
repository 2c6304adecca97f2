// Package assetstore supports Slipway's own asset storage, an alternative to the storage that `cdk bootstrap` creates. The storage is one
// S3 bucket and one ECR repository per region. Their names are recorded in a marker file in the bucket that holds the stacks' state.
// cdkd, another CDK deploy tool, creates the same storage and marker file with its bootstrap command.
package assetstore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Storage identifies the bucket and the repository that hold a region's assets.
type Storage struct {
	Bucket     string `json:"assetBucket"`
	Repository string `json:"containerRepo"`
}

// markerVersion is the supported format version of the marker file.
const markerVersion = 1

// marker is the content of the marker file, which records the names of the bucket and the repository.
type marker struct {
	Storage
	Version   int    `json:"assetSupportVersion"`
	CreatedAt string `json:"createdAt"`
}

// MarkerKey returns the S3 key of the marker file that records the names of a region's asset storage (docs/maintainers/state-format.md#keys).
func MarkerKey(region string) string { return layout.StorageMarker.Key(region) }

// Read returns the asset storage recorded in a region's marker file, or the zero value if there is no such file.
func Read(ctx context.Context, objects objectstore.Store, region string) (Storage, error) {
	key := MarkerKey(region)
	obj, err := objects.Get(ctx, key)
	if errors.Is(err, objectstore.ErrNotFound) {
		return Storage{}, nil
	}
	if err != nil {
		return Storage{}, fmt.Errorf("reading cdkd's bootstrap marker: %w", err)
	}
	var m marker
	if err := json.Unmarshal(obj.Body, &m); err != nil || m.Bucket == "" || m.Repository == "" || m.Version != markerVersion {
		return Storage{}, diag.Errorf("cdkd's bootstrap marker can't be used",
			fmt.Sprintf("the object %s of the state bucket is not a marker of version %d", key, markerVersion)).WithCode("invalid_bootstrap_marker")
	}
	return m.Storage, nil
}

// Write records s in a region's marker file and returns s. If another process wrote the file first, Write returns the storage recorded
// there instead.
func Write(ctx context.Context, objects objectstore.Store, region string, s Storage, now time.Time) (Storage, error) {
	body, err := json.MarshalIndent(marker{Storage: s, Version: markerVersion, CreatedAt: now.UTC().Format("2006-01-02T15:04:05.000Z")}, "", "  ")
	if err != nil {
		return s, fmt.Errorf("encoding the bootstrap marker: %w", err)
	}
	_, err = objects.Put(ctx, MarkerKey(region), body, objectstore.Condition{IfNoneMatch: true})
	if errors.Is(err, objectstore.ErrPrecondition) {
		return Read(ctx, objects, region)
	}
	if err != nil {
		return s, fmt.Errorf("writing the bootstrap marker: %w", err)
	}
	return s, nil
}
