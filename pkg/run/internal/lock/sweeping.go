// Package sweeping removes what closed runs have left: locks, places in the line for one, full vaults. Runs that are not closed are
// package run's to settle.
package lock

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const (
	// sweptLocks is how many of the newest runs a sweep looks at for a lock that was left.
	sweptLocks = 50
	// sweptFor is how long after its end a run is looked at for them.
	sweptFor = 24 * time.Hour
	// vaultDays is for how many days a sweep comes back to the vaults of the runs of one hour.
	vaultDays = 3
)

// Sweeper sweeps.
type Sweeper struct {
	States stackstate.Bucket
	Runs   runstore.Runs
	Clock  clock.Clock
	Desk   Locker
	Vault  *secret.Vault // nil where there is none
	// Unlock frees the lock of a closed run.
	Unlock func(ctx context.Context, h runlog.Header) error
}

// Locks frees the locks, and the places in the line for one, that runs have left which have closed and died before
// they could free them. It looks at runs that have ended in the last day, and asks for each stack's lock once: at rest a
// sweep costs nothing here. What it has not freed in a day's sweeps the next run of the stack finds.
func (s Sweeper) Locks(ctx context.Context) error {
	runs, err := s.Runs.ListRuns(ctx, runlog.Filter{Limit: sweptLocks})
	if err != nil {
		return fmt.Errorf("looking for locks that were left: %w", err)
	}
	var errs []error
	failed := func(stack runlog.StateAddress, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("freeing what closed runs have left of the lock of stack %s: %w", stack.Name, err))
		}
	}
	closed := map[string]runlog.Header{} // by the owner of the lock, which names the run
	var stacks []runlog.StateAddress
	for _, h := range runs {
		if h.Status != runlog.StatusClosed || h.Kind != runlog.KindStack || s.Clock.Now().Sub(h.FinishedAt) > sweptFor {
			continue
		}
		failed(h.State(), s.Desk.Leave(ctx, RunOf(h)))
		closed[h.Owner] = h
		if !slices.Contains(stacks, h.State()) {
			stacks = append(stacks, h.State())
		}
		for _, moved := range h.Moving { // a late call may have taken this lock after the run had released its own
			stacks = append(stacks, runlog.StateAddress{StackRef: moved, AccountPrefix: true})
		}
	}
	for _, stack := range stacks {
		failed(stack, s.lock(ctx, stack, closed))
	}
	return errors.Join(errs...)
}

// lock frees the lock of a stack if it is that of a closed run which does not go on to free it itself.
func (s Sweeper) lock(ctx context.Context, stack runlog.StateAddress, closed map[string]runlog.Header) error {
	held, err := s.States.Of(stack).ReadLock(ctx)
	if state.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}
	h, ours := closed[held.Owner]
	if !ours {
		return nil
	}
	running, err := s.Runs.Running(ctx, h)
	if err != nil || running {
		return err
	}
	return s.Unlock(ctx, h)
}

// Vaults empties the vaults that runs have left which are closed, or were never requested. A run that was asked for
// at this hour of a day before is a day old, and the objects of one hour are few: each is looked at by every sweep of
// the same hour of the next days.
func (s Sweeper) Vaults(ctx context.Context) (emptied []string, err error) {
	if s.Vault == nil {
		return nil, nil
	}
	var errs []error
	for day := range vaultDays {
		hour := s.Clock.Now().UTC().Add(-time.Duration(day+1)*24*time.Hour - time.Hour).Format("20060102T15")
		roots, err := s.Vault.Filled(ctx, hour)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		for _, root := range roots {
			h, err := s.Runs.Header(ctx, root)
			if err != nil && !errors.Is(err, runlog.ErrNotFound) {
				errs = append(errs, err)
				continue
			}
			if err == nil && h.Status != runlog.StatusClosed {
				continue
			}
			if err != nil && day < vaultDays-1 {
				// It was never requested, or it is the run of another control plane over the same bucket, or of --direct, which
				// may be going on: it is given all the time there is.
				continue
			}
			if err := s.Vault.Purge(ctx, root); err != nil {
				errs = append(errs, err)
				continue
			}
			emptied = append(emptied, root)
		}
	}
	return emptied, errors.Join(errs...)
}
