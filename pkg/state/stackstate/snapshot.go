package stackstate

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
)

// Snapshot concurrently prefetches everything that a deploy reads before it takes the lock. This helps only if the store caches such reads
// (see objectstore.Snapshot). If a read fails, the deploy repeats that read later.
func (f Files) Snapshot(ctx context.Context) {
	ctx = objectstore.Snapshot(ctx)
	objects := f.store.Objects
	index := layout.DeploymentIndex.Key(strings.TrimSuffix(keyBase(f.store, (*state.Store).StateKey), "/"), f.Name, partition.Region(f.Region))
	for _, started := range []context.Context{
		f.AheadOfPlan(ctx), f.AheadOfFirstDeploy(ctx),
		ahead.Read(ctx, objects, f.LockKey(), f.store.ExportsKey(f.Region), index, f.bucket.DeployedKey(f.StackRef), f.bucket.movesKey(f.StackRef)),
		ahead.List(ctx, objects, f.QueuePrefix()),
	} {
		ahead.Wait(started)
	}
}

// AheadOfFirstDeploy prefetches the list of the stack's nested stacks. If the stack has no state, Occupant needs that list to find out
// whether another account's stack uses the same keys.
func (f Files) AheadOfFirstDeploy(ctx context.Context) context.Context {
	if f.AccountPrefix || f.bucket.Account() == "" {
		return ctx
	}
	return ahead.List(ctx, f.bucket.shared.Objects, keyBase(f.bucket.shared, (*state.Store).SidecarKey)+f.Name+"~")
}

// SnapshotExported prefetches the file that says whether the stack was exported to CloudFormation (see ExportedTo). The store may cache the
// file, as with Files.Snapshot. Only a stack without state needs this file.
func (f Files) SnapshotExported(ctx context.Context) context.Context {
	return ahead.Read(objectstore.Snapshot(ctx), f.store.Objects, f.exportedKey())
}
