package objectstore

import (
	"context"
	"time"
)

// UnversionedID is the ID of a version that was written while the bucket's versioning was off.
const UnversionedID = "null"

// Version describes one version of an object.
type Version struct {
	ID string
	// LastModified is the time of the write. S3 reports whole seconds.
	LastModified time.Time
	// Deleted is true for a delete marker, which has no body.
	Deleted bool
}

// Versioned is implemented by a store that keeps overwritten and deleted objects, as an S3 bucket with versioning does.
type Versioned interface {
	// Versions returns the versions and delete markers of one key, newest first.
	Versions(ctx context.Context, key string) ([]Version, error)
	// GetVersion returns the body of a version, or ErrNotFound.
	GetVersion(ctx context.Context, key, id string) ([]byte, error)
	// DeletedKeys returns the keys under a prefix that are deleted but still recoverable. For such a key, the latest version is a delete
	// marker, and an older version still has a body.
	DeletedKeys(ctx context.Context, prefix string) ([]string, error)
	// DeleteVersion deletes a version or a delete marker. It succeeds if the version does not exist.
	DeleteVersion(ctx context.Context, key, id string) error
}

// DeniedError is returned by a Versioned store whose credentials lack a permission.
type DeniedError struct {
	// Action is the IAM action, such as s3:ListBucketVersions.
	Action string
	Err    error
}

// Error implements error.
func (e *DeniedError) Error() string { return e.Action + " is denied: " + e.Err.Error() }

// Unwrap returns the error of the service.
func (e *DeniedError) Unwrap() error { return e.Err }

// VersionsOf returns a store's Versioned interface, or nil if the store keeps no versions. It looks through wrappers, such as caches, by
// calling their method Unwrap() Store. Bypassing a cache is safe, because versions never change. However, the versions don't include a
// write that a wrapper has not sent yet.
func VersionsOf(store Store) Versioned {
	for {
		if versioned, ok := store.(Versioned); ok {
			return versioned
		}
		wrapper, ok := store.(interface{ Unwrap() Store })
		if !ok {
			return nil
		}
		store = wrapper.Unwrap()
	}
}
