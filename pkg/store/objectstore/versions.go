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

// Versioned gives access to overwritten and deleted objects, which an S3 bucket with versioning keeps. Store.Versioning returns it.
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
