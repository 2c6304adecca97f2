package runstore

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Siblings are the operations of a wave that change one parent. The wave has an item only for the first, whose provisioner executes them
// all. Their writes can therefore take turns within one process.
type Siblings struct {
	// Open are in flight, and are all continued. Queued begin in this order, for as long as the wave lasts.
	Open   []string `json:"open,omitempty"`
	Queued []string `json:"queued,omitempty"`
}

// All returns the operations, the one with the item first.
func (s Siblings) All() []string { return slices.Concat(s.Open, s.Queued) }

// Itemless returns the operations of a wave that another operation's provisioner executes as its siblings.
func (w Wave) Itemless() (ids []string) {
	for _, s := range w.Siblings {
		ids = append(ids, s.All()[1:]...)
	}
	slices.Sort(ids)
	return ids
}

// Parent returns the key of the parent that the operation changes, or "" if it need not take turns.
func (in OperationInput) Parent() string {
	parent := resourcetype.ParentOf(in.Operation.Type)
	if parent == nil || in.Properties != nil {
		return parent.Key(in.Properties)
	}

	before := Resource(in.Before)
	if before == nil {
		return "" // the executor reports an entry that can't be read
	}
	return parent.Key(before.Properties)
}
