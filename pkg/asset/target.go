package asset

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Target is an S3 bucket or an ECR repository to which assets are published. Exactly one of Bucket and Repository is set.
type Target struct {
	Account, Region    string
	Bucket, Repository string
}

// String returns "bucket NAME" or "repository NAME".
func (t Target) String() string {
	if t.Repository != "" {
		return "repository " + t.Repository
	}
	return "bucket " + t.Bucket
}

// TargetOf returns the bucket or repository to which an asset's destination points. It also returns the context to use for requests to that
// bucket or repository. If the destination is in another account, the context carries the role to assume (see [To]).
func TargetOf(ctx context.Context, d assembly.Destination, env Env) (context.Context, Target, error) {
	loc, err := Resolve(d, env)
	if err != nil {
		return ctx, Target{}, err
	}
	ctx, there, err := To(ctx, d, env)
	if err != nil {
		return ctx, Target{}, fmt.Errorf("the role of destination %s: %w", d.ID, err)
	}
	t := Target{Account: there.Account, Region: loc.Region, Repository: loc.Repository}
	if t.Repository == "" {
		t.Bucket = loc.Bucket
	}
	return ctx, t, nil
}

// TargetChecker checks that buckets and repositories exist. Implementations must be safe for concurrent use.
type TargetChecker interface {
	// CheckTarget checks that a bucket or repository exists, and returns nil if so. It returns a *MissingTargetError if not, and a
	// *CheckDeniedError if the credentials lack permission to check. Any other error means that the check itself failed.
	CheckTarget(ctx context.Context, t Target) error
}

// MissingTargetError reports that a bucket or repository does not exist.
type MissingTargetError struct {
	Target Target
	// Next tells the user how to create the missing bucket or repository.
	Next diag.Text
}

// Summary returns a message that names the missing bucket or repository, its account and its region.
func (e *MissingTargetError) Summary() string {
	return fmt.Sprintf("the asset %s does not exist in account %s, region %s", e.Target, e.Target.Account, e.Target.Region)
}

// Error implements error.
func (e *MissingTargetError) Error() string { return e.Summary() + ". " + e.Next.Plain }

// AdvisedCommands implements diag.Advisor.
func (e *MissingTargetError) AdvisedCommands() diag.Advised { return e.Next.Advised }

// CheckDeniedError reports that AWS denied the request that checks whether an asset bucket or repository exists.
type CheckDeniedError struct {
	Target Target
	// Action is the IAM action that was denied.
	Action string
	Err    error
}

// Error implements error.
func (e *CheckDeniedError) Error() string {
	// S3 returns the same error in two situations: the permission is missing, or the bucket belongs to another account.
	if e.Target.Bucket != "" {
		return e.Action + " is denied, or the bucket belongs to another account"
	}
	return e.Action + " is denied"
}

// Unwrap returns the underlying AWS error.
func (e *CheckDeniedError) Unwrap() error { return e.Err }
