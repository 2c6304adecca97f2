package direct

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// withUnreleased adds a warning to a closed run for each lock that could not be released. The engine can't do that in this mode, because
// locks are released in the background.
func (p *Plane) withUnreleased(ctx context.Context, h runlog.Header) runlog.Header {
	failed := p.writeBehind.Unreleased(h.CreatedAt)
	if len(failed) == 0 || len(stackstate.UnreleasedLocks(h.Diagnostics)) > 0 {
		return h
	}
	h.Diagnostics = slices.Clone(h.Diagnostics)
	for _, key := range slices.Sorted(maps.Keys(failed)) {
		h.Diagnostics = append(h.Diagnostics, stackstate.LockNotReleased(p.stackOfLock(key), failed[key]))
	}
	// Those who follow the run from another process read the stored header. The caller gets the warning even if it can't be stored.
	if stored, err := p.Log().UpdateHeader(ctx, h); err == nil {
		return stored
	}
	return h
}

// stackOfLock returns the stack whose lock has the key.
func (p *Plane) stackOfLock(key string) addrs.StackRef {
	stack := addrs.StackRef{Account: p.States().Account, Region: layout.StackLock.Value(key, "region"), Name: layout.StackLock.Value(key, "stack")}
	if _, below, prefixed := strings.Cut(key, "/"+layout.AccountsFolder+"/"); prefixed {
		stack.Account, _, _ = strings.Cut(below, "/")
	}
	return stack
}
