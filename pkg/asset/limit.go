package asset

import (
	"context"
	"io"
)

// Uploads is the maximum number of assets that one process uploads concurrently.
const Uploads = 8

// AtMost limits b to n concurrent calls of Put. Exists is not limited.
func AtMost(n int, b Bucket) Bucket { return limited{Bucket: b, capacity: make(chan struct{}, n)} }

type limited struct {
	Bucket
	capacity chan struct{}
}

// Put implements Bucket.
func (l limited) Put(ctx context.Context, bucket, key string, body io.ReadSeeker, size int64) error {
	select {
	case l.capacity <- struct{}{}:
		defer func() { <-l.capacity }()
	case <-ctx.Done():
		return ctx.Err()
	}
	return l.Bucket.Put(ctx, bucket, key, body, size)
}
