// Package stacklimit decides how many stacks of a deployment run at once, for the scheduler, the queue and rehearsals.
//
// A number in the request is exact, and without one it is request.StacksAtOnce. With request.Options.MoreSmallStacks, further stacks run
// while all of them together are no more work than that many stacks may have in flight anyway. A stack's size is the number of its planned
// operations, including those of its nested stacks.
package stacklimit

import (
	"cmp"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

const (
	// MaxSmall is how many small stacks run at once.
	MaxSmall = 16
	// MaxOperations limits the total size of more than request.StacksAtOnce stacks.
	MaxOperations = request.StacksAtOnce * plan.MapWidth
)

// AnySize returns how many stacks run at once, however large they are.
func AnySize(o request.Options) int { return cmp.Or(o.Stacks, request.StacksAtOnce) }

// BySize reports whether more stacks than that may run if they are small.
func BySize(o request.Options) bool { return o.MoreSmallStacks && o.Stacks == 0 }

// Concurrency returns the limit on a deployment's own operations, which are its assets and stacks. It is 0 if there is none. The limit on
// the operations of a stack applies to them too, unless the request has a higher number of stacks.
func Concurrency(o request.Options) int {
	if o.Concurrency == 0 {
		return 0
	}
	return max(o.Concurrency, o.Stacks)
}

// Allows reports whether stacks of the given sizes may run at once. capacity is the number of concurrent invocations that the queue has
// granted to the deployment, or 0 without a queue.
//
// The capacity is divided among AnySize stacks at most. Further stacks get only what the running ones can't use, so they slow none down.
func Allows(o request.Options, capacity int, sizes []int) bool {
	switch {
	case capacity > 0 && len(sizes) > capacity:
		return false
	case len(sizes) <= AnySize(o):
		return true
	case !BySize(o) || len(sizes) > MaxSmall:
		return false
	}
	share := max(capacity/AnySize(o), 1)
	operations := 0
	invocations := 0
	for _, size := range sizes {
		operations += size
		invocations += min(max(size, 1), share)
	}
	return operations <= MaxOperations && (capacity == 0 || invocations <= capacity)
}
