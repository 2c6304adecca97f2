// Package unused finds the published assets that nothing needs.
//
// Each deploy lists its stack's assets in the sidecar, a file next to the stack's state (state.AssetUse). An asset is needed if a sidecar
// lists it, or if a retained resource uses it. The assets of a past command, such as a deploy, are also needed in four cases: the command
// is recent, it can be rolled back, it is part of an unfinished rollout (a staged deploy), or it has saved a plan.
//
// If the list of assets is missing for any stack, every asset counts as needed. As a second check, an asset is also kept if its name
// appears in any state file, or in any list of changes to roll back.
//
// The search is valid only if all stacks that use the asset storage keep their state in the state buckets that are searched. That does
// not hold for the storage that cdk bootstrap creates, because CloudFormation stacks use it too.
package unused

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Asset is a published asset.
type Asset struct {
	// Store is the S3 bucket or the image repository that holds the asset.
	Store string `json:"store"`
	// Name is the asset's object key or image tag.
	Name string `json:"name"`
	// Image is true for a container image, and false for a file.
	Image    bool      `json:"image,omitempty"`
	Size     int64     `json:"size"`
	Modified time.Time `json:"modified"`
}

// Storage is where assets were published. Implementations must be safe for concurrent use.
type Storage interface {
	// Published lists all assets.
	Published(ctx context.Context) ([]Asset, error)
	// Delete removes an asset. It succeeds if the asset does not exist.
	Delete(ctx context.Context, a Asset) error
}

// Found is the result of a search for unused assets. Its lists name a file of another state bucket as s3://BUCKET/KEY.
type Found struct {
	// Unused are the assets that nothing refers to, and that were published before the cutoff time.
	Unused []Asset
	// Published is the total number of assets. Documents is the number of state files and related documents that were read.
	Published, Documents int
	// Locked lists the S3 keys of the lock files of the stacks that are currently locked.
	Locked []string

	// Unrecorded lists the S3 keys of the state files of stacks for which Slipway has no valid list of assets. Such a stack might use any
	// asset, so if there is even one, the Unused field is empty.
	Unrecorded []string
	// Uncertain lists the S3 keys of the files that describe a retained resource whose assets are unknown. That resource might use any
	// asset that was published before it was retained. A file is listed only if at least one asset is kept for that reason.
	Uncertain []string
	// Withheld is the number of assets that are kept although nothing is known to refer to them. They are kept because, for some stacks or
	// resources, Slipway does not know which assets they use. See Unrecorded, Uncertain and StateBuckets.
	Withheld int
	// StateBuckets lists the state buckets that use the storage. If one of them has an Error, the Unused field is empty.
	StateBuckets []StateBucket

	buckets func(context.Context) ([]StateBucket, error)
	// read has the documents that have been read, by the name of their bucket and their key. The searching bucket's name is "" here.
	read map[string]map[string]*document
	from map[Asset]Storage
}

// Delete deletes the unused assets. It continues after an error.
func (f *Found) Delete(ctx context.Context) error {
	var failed error
	for _, a := range f.Unused {
		failed = errors.Join(failed, f.from[a].Delete(ctx, a))
	}
	return failed
}

// FindShared searches the given asset buckets and repositories for unused assets. An asset is unused if it was published earlier than
// "before", and no file in the state bucket (objects) refers to it.
//
// Other state buckets may use the storage too. buckets lists them, and may be nil. An asset is unused only if none of them needs it. Again
// calls buckets once more.
func FindShared(ctx context.Context, objects objectstore.Store, buckets func(context.Context) ([]StateBucket, error), storage []Storage, before, now time.Time) (Found, error) {
	found := Found{buckets: buckets, read: map[string]map[string]*document{}, from: map[Asset]Storage{}}
	for _, s := range storage {
		list, err := s.Published(ctx)
		if err != nil {
			return found, err
		}
		found.Published += len(list)
		for _, a := range list {
			if a.Modified.Before(before) {
				found.Unused = append(found.Unused, a)
				found.from[a] = s
			}
		}
	}
	err := found.dropReferenced(ctx, objects, now)
	return found, err
}

// Again repeats the search, in case a deploy has started to use an asset since Find. It rereads the documents that have changed, and
// removes the assets that are now in use from Unused. Call it immediately before Delete.
func (f *Found) Again(ctx context.Context, objects objectstore.Store, now time.Time) error {
	return f.dropReferenced(ctx, objects, now)
}

// dropReferenced removes the assets that are still needed from f.Unused. To find them, it reads the files in the state buckets that are
// new or have changed since its last call.
func (f *Found) dropReferenced(ctx context.Context, objects objectstore.Store, now time.Time) error {
	var candidates []string
	for _, a := range f.Unused {
		candidates = append(candidates, a.Name)
	}
	n, err := f.needs(ctx, objects, candidates, now)
	if err != nil {
		return err
	}
	unreadable := slices.ContainsFunc(f.StateBuckets, func(b StateBucket) bool { return b.Error != "" })
	f.Documents = n.documents
	f.Locked = n.locked
	f.Unrecorded = n.unrecorded
	f.Unused = slices.DeleteFunc(f.Unused, func(a Asset) bool {
		if n.keys[assetname.Key(a.Name)] {
			return true
		}
		withheld := unreadable || len(n.unrecorded) > 0
		for key, before := range n.publishedBefore {
			if a.Modified.Before(before) {
				withheld = true
				if !slices.Contains(f.Uncertain, key) {
					f.Uncertain = append(f.Uncertain, key)
				}
			}
		}
		if withheld {
			f.Withheld++
		}
		return withheld
	})
	slices.Sort(f.Uncertain)
	return nil
}
