package planner

import (
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
)

// Reads are the objects that the stacks of a deployment have read while no operation of it has run.
type Reads = ahead.Shared

// Cache has what a process has read about other stacks, so that the plan of each stack need not read it again. Nothing in it can be out of
// date: a document never changes, and a summary counts only while its state has the same ETag. The zero value is ready to use, and safe for
// concurrent use.
type Cache struct {
	Documents runstore.DocumentCache
	// slots has the owners of slots in each state.
	slots stackstate.Summaries[[]request.SlotHolder]
}
