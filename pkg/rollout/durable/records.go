package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// retryTime is how long a rollout's cloud assembly and parameters are kept after the rollout ends, even if no stack's version record
// refers to them.
const retryTime = 7 * 24 * time.Hour

func recordKey(stack addrs.StackRef) string {
	return layout.RolloutVersions.Key(stack.Account, stack.Region, stack.Name)
}

// recordOf returns the record of the claims on a stack, and its ETag. The record is empty if no rollout has worked on the stack.
func (e *Engine) recordOf(ctx context.Context, stack addrs.StackRef) (*versions.Record, string, error) {
	r, etag, err := read[versions.Record](forRecords(ctx), e, recordKey(stack))
	return cmp.Or(r, &versions.Record{Stack: stack}), etag, err
}

// errUnchanged is what the function of updateRecord returns if there is nothing to write.
var errUnchanged = errors.New("the record is unchanged")

// updateRecord modifies the version record of a stack with the given function. If another process writes the record first, updateRecord
// retries with the new record.
func (e *Engine) updateRecord(ctx context.Context, stack addrs.StackRef, change func(*versions.Record) error) error {
	for {
		r, etag, err := e.recordOf(ctx, stack)
		if err == nil {
			err = change(r)
		}
		if errors.Is(err, errUnchanged) {
			return nil
		}
		if err != nil {
			return err
		}
		// On a write conflict, the result is the other writer's record, and the loop retries. The loop terminates, because each conflict means
		// that another rollout has made progress.
		if stored, err := write(forRecords(ctx), e, recordKey(stack), r, etag); err != nil || stored == r {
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

// observeRecords returns the records for which wanted is true, each with what its stack runs.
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

func (e *Engine) observeStacks(ctx context.Context, stacks []addrs.StackRef) ([]versions.Observed, error) {
	return parallel.Map(stacks, func(stack addrs.StackRef) (versions.Observed, error) { return e.observeRecord(ctx, stack) })
}

// compare adds what a stack runs and has run to its record. If the state can't be read, the stack is treated as changed.
func (e *Engine) compare(ctx context.Context, r *versions.Record) (versions.Observed, error) {
	// A run saves the state before the record, so a record that is read last is never the older one for long.
	now, unread := e.observe(ctx, r.Stack)
	if unlessFailure(unread) != nil {
		return versions.Observed{}, unread
	}
	stored, err := e.deployedRecord(ctx, r.Stack)
	if err != nil {
		return versions.Observed{}, err
	}

	if unread != nil {
		return r.Observe(stored, versions.State{ETag: "unknown"}), nil
	}
	if now.writer != "" && (stored == nil || stored.StateETag != now.ETag) {
		if stored, err = e.withUnrecordedRun(ctx, stored, now); err != nil {
			return versions.Observed{}, err
		}
	}
	return r.Observe(stored, now.summary()), nil
}

func (e *Engine) deployedRecord(ctx context.Context, stack addrs.StackRef) (*deployed.Record, error) {
	stored, err := deployed.Store{States: e.states()}.Record(ctx, stack)
	if stored != nil && stored.Expired(e.now()) {
		return nil, err
	}
	return stored, err
}

// withUnrecordedRun adds the deploy of a rollout that has saved a stack's state and not its record, because it is running or has failed
// to write that.
func (e *Engine) withUnrecordedRun(ctx context.Context, stored *deployed.Record, now observed) (*deployed.Record, error) {
	h, err := e.header(ctx, now.writer)
	if err != nil || h.Command != runlog.CommandDeploy || h.Provenance == nil || h.Provenance.Rollout == "" {
		return stored, err
	}

	r := cmp.Or(stored, &deployed.Record{})
	recorded := slices.ContainsFunc(r.RolledBack, func(s deployed.Source) bool { return s.Run == h.Root }) || (r.Has != nil && r.Has.Run == h.Root)
	ended := h.Status == runlog.StatusClosed
	if recorded || (ended && (h.StateETag != now.ETag || h.Rollback == runlog.RollbackComplete)) {
		return stored, nil
	}

	r.Partly = deployed.SourceOf(h)
	r.Partly.Time = now.modified
	return r, nil
}

// Versions returns the deployed versions of the stacks for which the callback returns true.
func (e *Engine) Versions(ctx context.Context, visible func(addrs.StackRef) bool) ([]versions.Deployed, error) {
	stacks, err := e.observeRecords(ctx, func(r *versions.Record) bool { return r.Environment() != "" && visible(r.Stack) })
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
	remembered, err := parallel.Map(records, func(r *versions.Record) (*versions.Record, error) { return e.forgetDestroyed(ctx, r, before) })
	if err != nil {
		return err
	}
	for _, r := range remembered {
		needed[cmp.Or(r.LastDeploy(), &versions.Deploy{}).Version] = true
		for _, v := range r.All() {
			needed[v.ID] = true
		}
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

// forgetDestroyed deletes a stack's record if the stack was destroyed before the given time. It returns the record, or else an empty one.
func (e *Engine) forgetDestroyed(ctx context.Context, r *versions.Record, before time.Time) (*versions.Record, error) {
	if len(r.Runs) > 0 && r.Runs[len(r.Runs)-1] > state.DeploymentRunID(before, 0) { // Run IDs sort by time.
		return r, nil
	}
	files, err := e.states().Find(ctx, r.Stack)
	if err != nil {
		return r, unlessFailure(unreadable(err))
	}
	if etag, err := files.ETag(ctx); err != nil || etag != "" {
		return r, err
	}
	if last, err := e.lastRun(ctx, r.Stack); err != nil || last.RunID != "" && (last.FinishedAt.IsZero() || last.FinishedAt.After(before)) {
		return r, err
	}
	now, etag, err := e.recordOf(ctx, r.Stack)
	if err == nil && now.Rank == r.Rank && etag != "" {
		if err = e.Runs.Objects.Delete(ctx, recordKey(r.Stack), objectstore.Condition{IfMatch: etag}); err == nil {
			return &versions.Record{}, nil
		}
	}
	return now, err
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

// updateRecords applies a change to the records of several stacks. It calls change concurrently.
func (e *Engine) updateRecords(ctx context.Context, stacks []addrs.StackRef, change func(*versions.Record)) error {
	return parallel.Each(stacks, func(stack addrs.StackRef) error {
		return e.updateRecord(ctx, stack, func(r *versions.Record) error { change(r); return nil })
	})
}
