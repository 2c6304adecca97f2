package lock

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

const (
	// sweptLocks is how many of the newest runs a sweep checks for leftover locks.
	sweptLocks = 50
	// sweptFor is how long after its end a run is still checked.
	sweptFor = 24 * time.Hour
	// vaultDays is the number of days on which the sweeps check the vault of a run.
	vaultDays = 3
)

// Sweeper removes the locks, tickets and vault contents that closed runs have left. Package run recovers the runs that are not closed.
type Sweeper struct {
	States stackstate.Bucket
	Runs   runstore.Runs
	Clock  clock.Clock
	Locker Locker
	Vault  *secret.Vault // may be nil
	// Unlock releases the lock of a closed run.
	Unlock func(ctx context.Context, h runlog.Header) error
}

// Locks removes the locks and tickets of runs that were closed, but died before they could remove them. It checks only the runs that have
// ended in the last day, and reads each stack's lock once, so an idle control plane pays only for the listing. If a day's sweeps miss a
// lock, the next run of that stack releases it.
func (s Sweeper) Locks(ctx context.Context) error {
	runs, err := s.Runs.ListRuns(ctx, runlog.Filter{Limit: sweptLocks})
	if err != nil {
		return fmt.Errorf("looking for locks that were left: %w", err)
	}
	var errs []error
	failed := func(stack addrs.StateAddress, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("freeing what closed runs have left of the lock of stack %s: %w", stack.Name, err))
		}
	}
	closed := map[string]runlog.Header{} // by the owner of the lock, which names the run
	var stacks []addrs.StateAddress
	for _, h := range runs {
		if h.Status != runlog.StatusClosed || h.Kind != runlog.KindStack || s.Clock.Now().Sub(h.FinishedAt) > sweptFor {
			continue
		}
		failed(h.State(), s.Locker.Leave(ctx, RunOf(h)))
		closed[h.Owner] = h
		if !slices.Contains(stacks, h.State()) {
			stacks = append(stacks, h.State())
		}
		for _, moved := range h.Moving { // a late call may have taken this lock after the run had released its own
			stacks = append(stacks, addrs.StateAddress{StackRef: moved, AccountPrefix: true})
		}
	}
	for _, stack := range stacks {
		failed(stack, s.releaseLeftover(ctx, stack, closed))
	}
	return errors.Join(errs...)
}

// releaseLeftover releases a stack's lock if it belongs to a closed run whose execution has ended.
func (s Sweeper) releaseLeftover(ctx context.Context, stack addrs.StateAddress, closed map[string]runlog.Header) error {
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

// Vaults empties the vaults of runs that are closed or were never submitted. Run IDs start with a timestamp, so one listing finds the few
// vaults of one hour. A sweep checks the previous hour of the day, on each of the last vaultDays days.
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
				// The run was never submitted, or it belongs to --direct or to another control plane that shares the bucket. It may still
				// be running, so its vault is kept until the last day.
				continue
			}
			if _, err := runstore.PurgeVault(ctx, s.Vault, root); err != nil {
				errs = append(errs, err)
				continue
			}
			emptied = append(emptied, root)
		}
	}
	return emptied, errors.Join(errs...)
}
