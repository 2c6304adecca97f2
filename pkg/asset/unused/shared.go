package unused

import (
	"context"
	"maps"
	"time"

	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// StateBucket is a state bucket whose stacks use the asset storage. It has been read, unless it is gone or has an error.
type StateBucket struct {
	Name    string `json:"name"`
	Account string `json:"account,omitempty"`
	// Own is true for the state bucket of the command.
	Own bool `json:"own,omitempty"`
	// Registration is the S3 URI of the object that registers the bucket in the storage. Only the command's own bucket can lack one.
	Registration string `json:"registration,omitempty"`
	// Gone is true if the bucket no longer exists, and was therefore ignored.
	Gone bool `json:"gone,omitempty"`
	// Error says why the bucket could not be read. No asset is reported as unused then.
	Error string `json:"error,omitempty"`
	// Objects has the files of another bucket, unless it is gone or has an error.
	Objects objectstore.Store `json:"-"`
}

// needs determines which assets any of the state buckets needs, and sets f.StateBuckets. It returns an error if it can't read its own
// bucket. Another bucket's error is stored in the entry of that bucket.
func (f *Found) needs(ctx context.Context, own objectstore.Store, names []string, now time.Time) (*needs, error) {
	candidates := assetname.NewSet(names)
	search := func(name string, objects objectstore.Store) (*needs, error) {
		if f.read[name] == nil {
			f.read[name] = map[string]*document{}
		}
		return bucket{objects: objects, names: names, candidates: candidates, documents: f.read[name]}.needs(ctx, now)
	}
	all, err := search("", own)
	if err != nil || f.buckets == nil {
		return all, err
	}
	if f.StateBuckets, err = f.buckets(ctx); err != nil {
		return nil, err
	}
	for i, b := range f.StateBuckets {
		if b.Own || b.Gone || b.Error != "" {
			continue
		}
		n, err := search(b.Name, b.Objects)
		if err != nil {
			f.StateBuckets[i].Error = err.Error()
			continue
		}
		all.merge(n, "s3://"+b.Name+"/")
	}
	return all, ctx.Err()
}

// merge adds the needs of another bucket, and puts a prefix before the keys of its files.
func (n *needs) merge(other *needs, prefix string) {
	maps.Copy(n.keys, other.keys)
	for key, before := range other.publishedBefore {
		n.publishedBefore[prefix+key] = before
	}
	for _, key := range other.unrecorded {
		n.unrecorded = append(n.unrecorded, prefix+key)
	}
	for _, key := range other.locked {
		n.locked = append(n.locked, prefix+key)
	}
	n.documents += other.documents
}
