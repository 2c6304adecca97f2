package unused

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// maxConcurrentReads is how many documents are read concurrently.
const maxConcurrentReads = 64

var runID = lazy.Regexp(layout.RunIDForm)

// document holds what the search for unused assets extracts from one object in the state bucket. The kind of object determines which fields
// are set.
type document struct {
	etag string
	// names lists the assets that this file mentions, but only those that are candidates for deletion. runs lists the IDs of the runs (past
	// commands, such as deploys) that this file mentions.
	names, runs []string

	// digest is a hash of the content if this file is a stack's state. It is "" if that state can't be read.
	digest string
	// leftovers is true if this file lists resources that are no longer in the template but still exist in AWS, because they were retained
	// or await deletion. live is true if this file is a stack's state and lists any resources at all, including such ones.
	live, leftovers bool

	assets   *state.AssetUse
	retained state.RetainedAssets
	// planned lists the stacks of a saved deployment plan. It is set only if this S3 object is the stored request of the command that
	// created that plan.
	planned []addrs.StateAddress
	// written is when a state file or a stored request was written, according to the clock of the machine that wrote it.
	written time.Time
}

// storedRequest has the fields of a run's request.json that identify a saved plan and its stacks.
type storedRequest struct {
	Stacks  []addrs.StateAddress `json:"stacks"`
	Options struct {
		Outline bool `json:"outline"`
	} `json:"options"`
	CreatedAt time.Time `json:"createdAt"`
}

// bucket reads the files in a state bucket that can refer to assets. It caches what it has read, and reads a file again only if it has
// changed.
type bucket struct {
	objects objectstore.Store
	// names are those of the assets that may be deleted, and candidates finds them in a text.
	names      []string
	candidates assetname.Set
	documents  map[string]*document
}

// read loads the listed objects into b.documents, unless they are already there. It skips objects that were deleted after the listing.
func (b bucket) read(ctx context.Context, infos []objectstore.Info) error {
	var mu sync.Mutex
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrentReads)
	for _, info := range infos {
		group.Go(func() error {
			mu.Lock()
			known := b.documents[info.Key]
			mu.Unlock()
			if known != nil && known.etag == info.ETag {
				return nil
			}
			object, err := b.objects.Get(ctx, info.Key)
			if errors.Is(err, objectstore.ErrNotFound) {
				return nil
			}
			var d *document
			if err == nil {
				d, err = b.parse(info.Key, object)
			}
			if err != nil {
				return fmt.Errorf("reading %s, which may list assets that are in use: %w", info.Key, err)
			}
			mu.Lock()
			defer mu.Unlock()
			b.documents[info.Key] = d
			return nil
		})
	}
	return group.Wait()
}

// parse extracts the references to assets from one S3 object of the state bucket. If a stack's state or its sidecar (the file that lists
// its assets) is unreadable, parse returns no error. The stack's assets are then treated as unknown (see Found.Unrecorded).
func (b bucket) parse(key string, object objectstore.Object) (d *document, err error) {
	d = &document{etag: object.ETag}
	switch layout.Lookup(key) {
	case layout.RetainedAssets:
		d.retained, err = state.DecodeRetainedAssets(object.Body)
		return d, err
	case layout.Sidecar, layout.PrefixedSidecar:
		var sidecar state.Sidecar
		if json.Unmarshal(object.Body, &sidecar) == nil && sidecar.Version <= state.SidecarVersion {
			d.assets = sidecar.Assets
			d.leftovers = len(sidecar.Cleanup) > 0
		}
		return d, nil
	case layout.State, layout.LegacyState, layout.RemovedPlaneState:
		d.live = true
		if rec, unreadable := state.Decode(object.Body); unreadable == nil {
			d.leftovers = len(rec.Orphans)+len(rec.Superseded) > 0
			d.live = len(rec.Resources) > 0 || d.leftovers
			d.written = time.UnixMilli(rec.LastModified)
			d.digest, err = state.Digest(rec)
		}
	case layout.Retained:
		var file struct{ Resources []state.Retained }
		err = json.Unmarshal(object.Body, &file)
		for _, r := range file.Resources {
			if !r.AssetsRecorded {
				d.retained.PublishedBefore = max(d.retained.PublishedBefore, r.KeptAt)
			}
		}
	case layout.Request:
		var req storedRequest
		if json.Unmarshal(object.Body, &req) == nil && req.Options.Outline {
			d.written = req.CreatedAt
			d.planned = req.Stacks
		}
	default:
		d.runs = runID().FindAllString(string(object.Body), -1)
	}
	d.names = b.candidates.In(string(object.Body))
	return d, err
}
