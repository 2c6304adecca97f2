package objectstore

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// EraseVersions deletes all versions of a key. It starts with the oldest, so that an interruption does not make an older one current.
func EraseVersions(ctx context.Context, bucket Versioned, key string) error {
	versions, err := bucket.Versions(ctx, key)
	if err != nil {
		return err
	}
	for _, v := range slices.Backward(versions) {
		if err := bucket.DeleteVersion(ctx, key, v.ID); err != nil {
			return err
		}
	}
	return nil
}

// ErasingStore is a store whose Delete also deletes the object's versions. It is not safe for concurrent use.
type ErasingStore struct {
	Store
	// Failure is the error that prevented the deletion of an object's versions. After such an error, the store falls back to ordinary
	// deletes. Those also work for an IAM role that was set up without the permission to delete versions.
	Failure error
}

// Delete implements Store. Use it only for unconditional deletes. It deletes the object's versions first, and then the object.
// In the opposite order, a crash could leave behind versions of a key that no longer appears in listings.
func (s *ErasingStore) Delete(ctx context.Context, key string, cond Condition) error {
	if bucket := s.Versioning(); bucket != nil && s.Failure == nil {
		s.Failure = EraseVersions(ctx, bucket, key)
	}
	return s.Store.Delete(ctx, key, cond)
}

// EraseAdvice says what to do about versions that could not be deleted.
func EraseAdvice() diag.Text {
	return diag.Say("Allow s3:ListBucketVersions and s3:DeleteObjectVersion on the state bucket, and run ", diag.Slipway("scrub"), ".")
}

// EraseWarning returns a warning that old object versions could not be deleted from the state bucket. The argument "what" describes those
// objects in words.
func EraseWarning(what string, cause error) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Code: "secret_not_erased", Summary: "the state bucket may keep old versions of " + what,
		Detail: cause.Error(),
	}.WithNext(EraseAdvice())
}
