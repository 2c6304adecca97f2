package functionroles

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Objects adds IAM permission checks to a store that stands for the state bucket. The wrapper also reports a write to any key that is
// missing from package layout, the list of the keys that Slipway stores. It reports that even if the write does not come from a Lambda
// function.
func (g Guard) Objects(s objectstore.Store) objectstore.Store { return objects{g, s} }

type objects struct {
	Guard
	store objectstore.Store
}

// read checks the permissions for a read that returned err. S3 returns "not found" for a missing object only if the caller may list the
// bucket. Other callers get "access denied" (https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObject.html).
func (o objects) read(ctx context.Context, key string, err error) {
	o.checkActions(ctx, bucket+"/"+key, "s3:GetObject")
	if errors.Is(err, objectstore.ErrNotFound) {
		o.checkActions(ctx, bucket, "s3:ListBucket")
	}
}

// write checks the permissions for a write. A write that is conditional on an ETag also needs read permission.
func (o objects) write(ctx context.Context, key, action string, cond objectstore.Condition) {
	o.checkActions(ctx, bucket+"/"+key, action)
	if cond.IfMatch != "" {
		o.read(ctx, key, nil)
	}
}

func (o objects) Get(ctx context.Context, key string) (objectstore.Object, error) {
	found, err := o.store.Get(ctx, key)
	o.read(ctx, key, err)
	return found, err
}

func (o objects) Head(ctx context.Context, key string) (objectstore.Info, error) {
	found, err := o.store.Head(ctx, key)
	o.read(ctx, key, err)
	return found, err
}

func (o objects) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	if layout.Lookup(key).IsFolder() {
		o.Errorf("%s was written, but pkg/store/layout has no file with such a key", key)
	}
	o.write(ctx, key, "s3:PutObject", cond)
	return o.store.Put(ctx, key, body, cond)
}

func (o objects) Delete(ctx context.Context, key string, cond objectstore.Condition) error {
	o.write(ctx, key, "s3:DeleteObject", cond)
	return o.store.Delete(ctx, key, cond)
}

func (o objects) List(ctx context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	o.checkActions(ctx, bucket, "s3:ListBucket")
	return o.store.List(ctx, prefix, bounds)
}

// Versioning offers no versions, because their permissions would not be checked.
func (objects) Versioning() objectstore.Versioned { return nil }
