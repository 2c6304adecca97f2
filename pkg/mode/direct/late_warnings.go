package direct

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// withLateWarnings adds the warnings about the background writes to a closed run: the records of what its stacks run, their versions, and
// the releases of their locks. The engine can't do that in this mode, because it does not wait for them.
func (p *Plane) withLateWarnings(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	late, err := run.LateWarnings(ctx, p.Engine, h.RunID)
	if err != nil {
		return h, err
	}
	late = append(late, p.unstoredVersions(ctx)...)
	if len(stackstate.UnreleasedLocks(h.Diagnostics)) == 0 {
		failed := p.writeBehind.Unreleased(h.CreatedAt)
		for _, key := range slices.Sorted(maps.Keys(failed)) {
			late = append(late, stackstate.LockNotReleased(p.stackOfLock(key), failed[key]))
		}
	}
	if len(late) == 0 {
		return h, nil
	}

	// Those who follow the run from another process read the stored header. The caller gets the warnings even if they can't be stored.
	h.Diagnostics = slices.Concat(h.Diagnostics, late)
	if stored, err := p.Log().UpdateHeader(ctx, h); err == nil {
		return stored, nil
	}
	return h, nil
}

// unstoredVersions marks the versions whose files could not be written as unavailable, and returns their warnings.
func (p *Plane) unstoredVersions(ctx context.Context) (warnings diag.Diagnostics) {
	records := deployed.Store{States: stackstate.New(p.States(), p.Log())}
	failed := p.writeBehind.Unstored()
	for _, key := range slices.Sorted(maps.Keys(failed)) {
		stack, run := deployed.VersionAt(key)
		warnings = append(warnings, deployed.NotStored(stack, errors.Join(failed[key], records.MarkUnavailable(ctx, stack, run))))
	}
	return warnings
}

// stackOfLock returns the stack whose lock has the key.
func (p *Plane) stackOfLock(key string) addrs.StackRef {
	stack := addrs.StackRef{Account: p.States().Account, Region: layout.StackLock.Value(key, "region"), Name: layout.StackLock.Value(key, "stack")}
	if _, below, prefixed := strings.Cut(key, "/"+layout.AccountsFolder+"/"); prefixed {
		stack.Account, _, _ = strings.Cut(below, "/")
	}
	return stack
}
