package stackstate

import (
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/overlay"
)

// Draft is a bucket whose writes stay in memory, so that a plan can start from state that is not saved yet. Once it has been written, it is
// safe for concurrent reads.
type Draft struct{ Bucket }

// Draft returns a draft that begins with the bucket's contents.
func (b Bucket) Draft() Draft {
	return Draft{b.Through(func(below objectstore.Store) objectstore.Store {
		return &overlay.Store{Base: below, Unchecked: draftETag}
	})}
}

// Writer returns a writer that needs no lock.
func (d Draft) Writer(at addrs.StateAddress) Writer { return Writer{Files: d.Of(at)} }

// draftETag includes the ETag of the stored object. A plan that was made from the draft is then stale if the stored object changes.
func draftETag(cond objectstore.Condition) string { return "draft of " + cond.IfMatch }
