package durable

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// retryTime is how long a rollout's cloud assembly and parameters are kept after the rollout ends, even if no stack's version record
// refers to them.
const retryTime = 7 * 24 * time.Hour

func recordKey(stack addrs.StackRef) string {
	return layout.RolloutVersions.Key(stack.Account, stack.Region, stack.Name)
}

// recordOf returns a stack's version record, which lists the versions that rollouts have deployed to it, and the record's ETag. The record
// is empty if no rollout has worked on the stack.
func (e *Engine) recordOf(ctx context.Context, stack addrs.StackRef) (*versions.Record, string, error) {
	r, etag, err := read[versions.Record](ctx, e, recordKey(stack))
	return cmp.Or(r, &versions.Record{Stack: stack}), etag, err
}

// updateRecord modifies the version record of a stack with the given function. If another process writes the record first, updateRecord
// retries with the new record.
func (e *Engine) updateRecord(ctx context.Context, stack addrs.StackRef, change func(*versions.Record) error) error {
	for {
		r, etag, err := e.recordOf(ctx, stack)
		if err == nil {
			err = change(r)
		}
		if err != nil {
			return err
		}
		// On a write conflict, the result is the other writer's record, and the loop retries. The loop terminates, because each conflict means
		// that another rollout has made progress.
		if stored, err := write(ctx, e, recordKey(stack), r, etag); err != nil || stored == r {
			return err
		}
	}
}

func (e *Engine) records(ctx context.Context) ([]*versions.Record, error) {
	infos, err := e.Runs.Objects.List(ctx, layout.RolloutVersions.Prefix(), objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("listing the versions of stacks: %w", err)
	}
	return parallel.Map(infos, func(info objectstore.Info) (*versions.Record, error) {
		r, _, err := read[versions.Record](ctx, e, info.Key)
		return cmp.Or(r, &versions.Record{}), err
	})
}

// observeRecords reads each stack's version record (the list of versions that rollouts have deployed to it). It returns those for which
// wanted is true, each with the result of comparing it with the stack's current state.
func (e *Engine) observeRecords(ctx context.Context, wanted func(*versions.Record) bool) ([]versions.Observed, error) {
	all, err := e.records(ctx)
	if err != nil {
		return nil, err
	}
	return parallel.Map(slices.DeleteFunc(all, func(r *versions.Record) bool { return !wanted(r) }), func(r *versions.Record) (versions.Observed, error) {
		return e.compare(ctx, r)
	})
}

func (e *Engine) observeRecord(ctx context.Context, stack addrs.StackRef) (versions.Observed, error) {
	r, _, err := e.recordOf(ctx, stack)
	if err != nil {
		return versions.Observed{}, err
	}
	return e.compare(ctx, r)
}

// compare checks whether a stack's current state is still the one that the last rollout left, according to r. If the state can't be read,
// the stack is treated as changed.
func (e *Engine) compare(ctx context.Context, r *versions.Record) (versions.Observed, error) {
	now, err := e.observe(ctx, r.Stack)
	if err != nil {
		return versions.Observed{Record: *r, Changed: true}, unlessFailure(err)
	}
	if err := e.confirmReverting(ctx, r); err != nil {
		return versions.Observed{}, err
	}
	changed, err := e.changed(ctx, r, now)
	o := versions.Observed{Record: *r, Changed: changed, Content: now.Content}
	if len(r.Versions) > 0 && r.Versions[0].Complete() && now.record != nil {
		was, recorded := r.Versions[0].Stacks[r.Stack.Name]
		o.Edited = recorded && !maps.Equal(was.IDs, restore.Take(now.record, nil).IDs)
	}
	return o, err
}

// confirmReverting applies versions.Record.ConfirmReverting. It reads nothing unless a revert was submitted and has not succeeded.
func (e *Engine) confirmReverting(ctx context.Context, r *versions.Record) error {
	if !r.Reverting {
		return nil
	}

	runs, err := deployed.Store{States: e.states()}.Find(ctx, r.Stack)
	if err == nil {
		r.ConfirmReverting(runs)
	}
	return err
}

// Versions returns the deployed versions of the stacks for which the callback returns true.
func (e *Engine) Versions(ctx context.Context, visible func(addrs.StackRef) bool) ([]versions.Deployed, error) {
	stacks, err := e.observeRecords(ctx, func(r *versions.Record) bool { return len(r.Versions) > 0 && visible(r.Stack) })
	return versions.Describe(stacks), err
}

// forgetVersions deletes the cloud assemblies and parameters of unused versions. A version is unused if no version record lists it, no
// open rollout deploys it, and its rollout ended more than retryTime ago.
func (e *Engine) forgetVersions(ctx context.Context) error {
	before := e.now().Add(-retryTime)
	old, err := versions.StoreOf(e.Runs).StoredBefore(ctx, before)
	if err != nil || len(old) == 0 {
		return err
	}
	// Read the open rollouts before the version records. If a rollout ends between the two reads, the second read sees the records that it
	// wrote.
	needed, err := e.openVersions(ctx)
	if err != nil {
		return err
	}
	records, err := e.records(ctx)
	if err != nil {
		return err
	}
	remembered, err := parallel.Map(records, func(r *versions.Record) ([]versions.Version, error) { return e.forgetDestroyed(ctx, r, before) })
	if err != nil {
		return err
	}
	for _, v := range slices.Concat(remembered...) {
		needed[v.ID] = true
	}
	for _, id := range slices.DeleteFunc(old, func(id string) bool { return needed[id] }) {
		infos, err := e.Runs.Objects.List(ctx, layout.RolloutFolder.Key(id), objectstore.Bounds{})
		if err == nil && !slices.ContainsFunc(infos, func(info objectstore.Info) bool { return info.LastModified.After(before) }) {
			err = versions.StoreOf(e.Runs).Delete(ctx, id)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// forgetDestroyed deletes r, the record of the versions that rollouts have deployed to a stack, if the stack was destroyed before the given
// time. Otherwise it returns the versions that r lists, which are still needed.
func (e *Engine) forgetDestroyed(ctx context.Context, r *versions.Record, before time.Time) ([]versions.Version, error) {
	if len(r.Versions) > 0 && r.Versions[0].Began.After(before) {
		return r.All(), nil
	}
	files, err := e.states().Find(ctx, r.Stack)
	if err != nil {
		return r.All(), unlessFailure(unreadable(err))
	}
	if etag, err := files.ETag(ctx); err != nil || etag != "" {
		return r.All(), err
	}
	if last, err := e.lastRun(ctx, r.Stack); err != nil || last.RunID != "" && (last.FinishedAt.IsZero() || last.FinishedAt.After(before)) {
		return r.All(), err
	}
	now, etag, err := e.recordOf(ctx, r.Stack)
	if err == nil && now.Rank == r.Rank && etag != "" {
		if err = e.Runs.Objects.Delete(ctx, recordKey(r.Stack), objectstore.Condition{IfMatch: etag}); err == nil {
			return nil, nil
		}
	}
	return now.All(), err
}

// openVersions returns the IDs of the app versions that unfinished rollouts are deploying.
func (e *Engine) openVersions(ctx context.Context) (map[string]bool, error) {
	orders, err := e.openOrders(ctx)
	return collections.Set(collections.Map(orders, (*spec.Order).Version)), err
}

// openOrders returns the definitions of the unfinished rollouts.
func (e *Engine) openOrders(ctx context.Context) ([]*spec.Order, error) {
	infos, err := e.Runs.Objects.List(ctx, openPrefix, objectstore.Bounds{})
	if err != nil {
		return nil, err
	}
	return parallel.Map(infos, func(info objectstore.Info) (*spec.Order, error) {
		return e.Order(ctx, strings.TrimPrefix(info.Key, openPrefix))
	})
}

// recordsIn returns the version records of all stacks that the rollout has in the given environment.
func (t *turn) recordsIn(ctx context.Context, environment string) ([]*versions.Record, error) {
	targets := slices.DeleteFunc(t.order.Targets(), func(target spec.Target) bool { return target.Environment != environment || target.Stack.Removed })
	return t.recordsOf(ctx, stackRefsOf(targets))
}

func (e *Engine) recordsOf(ctx context.Context, stacks []addrs.StackRef) ([]*versions.Record, error) {
	return parallel.Map(stacks, func(stack addrs.StackRef) (*versions.Record, error) {
		r, _, err := e.recordOf(ctx, stack)
		return r, err
	})
}

// appOf returns an ID for the CDK app that an environment's stacks belong to (versions.Record.App). The ID of an app is the ID of the
// oldest known rollout that deployed it. appOf therefore compares the app IDs that the stacks already have with the ID of the version being
// deployed, and returns the lowest.
func (t *turn) appOf(ctx context.Context, environment string) (string, error) {
	records, err := t.recordsIn(ctx, environment)
	if err != nil {
		return "", err
	}
	app := t.order.Version()
	for _, r := range records {
		app = min(app, cmp.Or(r.App, app))
	}
	return app, nil
}

// forgetRepeated removes duplicate versions after a successful rollout. If the rollout deployed the same thing as the previous version to
// every stack of an environment, the previous version is dropped from those stacks' histories. This is not done after a failed rollout,
// because its revert would then restore an even older version.
func (t *turn) forgetRepeated(ctx context.Context) error {
	for _, environment := range collections.SortUnique(collections.Map(t.order.Targets(), func(target spec.Target) string { return target.Environment })) {
		records, err := t.recordsIn(ctx, environment)
		if err != nil {
			return err
		}
		if len(records) == 0 {
			continue
		}
		previous := records[0].Repeats()
		if previous == "" || slices.ContainsFunc(records, func(r *versions.Record) bool { return r.Index(t.order.Version()) != 0 || r.Repeats() != previous }) {
			continue
		}
		stacks := collections.Map(records, func(r *versions.Record) addrs.StackRef { return r.Stack })
		if err := t.updateRecords(ctx, stacks, func(r *versions.Record) { r.ForgetRepeated(previous) }); err != nil {
			return err
		}
	}
	return nil
}

// updateRecords applies a change to the records of several stacks. It calls change concurrently.
func (e *Engine) updateRecords(ctx context.Context, stacks []addrs.StackRef, change func(*versions.Record)) error {
	return parallel.Each(stacks, func(stack addrs.StackRef) error {
		return e.updateRecord(ctx, stack, func(r *versions.Record) error { change(r); return nil })
	})
}
