// Package assettrust has what a control plane needs to decide whose assets a stack may use.
//
// The CDK's key of an asset is a hash of its source, or any string that the author chooses. It says nothing about the stored bytes, and
// the first upload wins. So the control plane keeps a record for each destination. Before each upload, it adds an entry with the caller
// and the digest of the content. Only the entries that match the stored content count, so an upload that has failed or lost a race gives
// its caller no say, and a record without its asset blocks nobody.
//
// Package admission writes the entries, and implements the Judge that the planner calls.
package assettrust

import (
	"context"
	"io"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Judge decides whether stacks may use what is at the destinations of their assets. Implementations must be safe for concurrent use.
type Judge interface {
	// JudgeAssets returns a verdict for each case, in the same order. An error is transient, unless it is a diag.Diagnostics.
	JudgeAssets(ctx context.Context, req request.Request, when Moment, cases []Case) ([]Verdict, error)
}

// Moment says how far a deploy has got.
type Moment int

const (
	// BeforePublishing is the plan of a deployment. The sources in its request are compared with the stored content.
	BeforePublishing Moment = iota
	// BeforeUse is the last judgement before a stack uses the content. The judge notes which content the stack has accepted.
	BeforeUse
)

// Case is one outermost stack, whose AssetUses are judged.
type Case struct {
	Stack request.Stack
	// Plans are those of the stack and its nested stacks. Without them, every approval counts as due.
	Plans []plan.StackView
	// InUse reports whether the stack already uses an object key or image tag, or returns to a version that has used it.
	InUse func(name string) (bool, error)
	// MovedFrom returns the stack from which a resource with an object key or image tag has just moved in, or nil. It may be nil itself.
	MovedFrom func(name string) (*addrs.StackRef, error)
	// Digest is set if the content has already been read. It is then judged in place of what is stored now.
	Digest string
}

// Verdict is the result for one case.
type Verdict struct {
	Diagnostics diag.Diagnostics
	// Disputed has the IDs of the assets that the stack accepts only if the caller sends the same content.
	Disputed []string
}

// Stored describes what a destination has.
type Stored struct {
	Exists bool
	// Digest is that of the content. It is "" for a file that no control plane has uploaded, and if Unknown is set.
	Digest string
	// Unknown says why the digest could not be read, or is "".
	Unknown string
	// EmptyArchive is the ETag of an object that is an empty zip archive, and otherwise "".
	EmptyArchive string
}

// Files is an asset.Bucket that keeps the digest of each object with the object. Implementations must be safe for concurrent use.
type Files interface {
	asset.Bucket
	// Inspect describes an object. A missing bucket is an error.
	Inspect(ctx context.Context, bucket, key string) (Stored, error)
	// PutOnce uploads an object if the key has none, or if it still has the empty archive that was seen. Otherwise it keeps the existing
	// object, and succeeds.
	PutOnce(ctx context.Context, bucket, key string, body io.ReadSeeker, size int64, digest string, seen Stored) error
}
