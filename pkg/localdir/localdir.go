// Package localdir manages the directory of --local. It lets several processes share the directory, keeps it out of Git, and resets it.
// Other packages define the files in it.
package localdir

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/gofrs/flock"
)

// Names in the folder.
const (
	// Database is the file of the stacks' records and the run log.
	Database = "slipway.db"
	// Simulation is the file of the simulated AWS.
	Simulation = "sandbox.db"
	// Key is the file of the key that secrets are sealed with.
	Key = "vault.key"
	// Assets holds what was published, Logs what detached runs say, Processes who is at work.
	Assets    = "assets"
	Logs      = "logs"
	Processes = "processes"
	// Rollouts holds the assemblies of open rollouts.
	Rollouts = "rollouts"

	lockName = "folder.lock"
	ignore   = ".gitignore"
)

const (
	// opening is how long Open waits for the end of somebody else's StartOver, which takes a moment.
	opening = 30 * time.Second
	// lookAgain is the pause between two tries of a lock.
	lookAgain = 10 * time.Millisecond
)

// Folder is a directory that is in use. Any number of processes can use it at once, and it can't be reset while they do.
type Folder struct{ lock *flock.Flock }

// Open makes the folder if it is not there (mode 0700), keeps it out of Git, ends a StartOver that was interrupted, and
// returns the folder in use until Close.
func Open(ctx context.Context, dir string) (*Folder, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("creating the local folder: %w", err)
	}
	if err := keepOutOfGit(dir); err != nil {
		return nil, fmt.Errorf("keeping the local folder out of Git: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, opening)
	defer cancel()
	for {
		lock := flock.New(filepath.Join(dir, lockName))
		if _, err := lock.TryRLockContext(ctx, lookAgain); err != nil {
			return nil, fmt.Errorf("entering the local folder %s: %w", dir, err)
		}
		interrupted, err := exists(filepath.Join(dir, discarded))
		if err == nil && !interrupted {
			return &Folder{lock: lock}, nil
		}
		if err := errors.Join(err, lock.Unlock()); err != nil {
			return nil, fmt.Errorf("entering the local folder %s: %w", dir, err)
		}
		if err := alone(ctx, dir, func() error { return finish(dir) }); err != nil {
			return nil, fmt.Errorf("ending the interrupted reset of the local folder %s: %w", dir, err)
		}
	}
}

// Close ends the use of the folder.
func (f *Folder) Close() error { return f.lock.Unlock() }

// alone calls f while no process uses the folder. It waits for that as long as ctx lasts.
func alone(ctx context.Context, dir string, f func() error) error {
	lock := flock.New(filepath.Join(dir, lockName))
	if _, err := lock.TryLockContext(ctx, lookAgain); err != nil {
		return err
	}
	return errors.Join(f(), lock.Unlock())
}
