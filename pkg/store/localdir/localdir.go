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

// These are the names of the files and subdirectories in the --local directory.
const (
	// Database is the file that contains the stacks' state and the run log.
	Database = "slipway.db"
	// Simulation is the file of the simulated AWS.
	Simulation = "sandbox.db"
	// Key is the file that contains the encryption key for secrets.
	Key = "vault.key"
	// Assets is the directory of published assets.
	Assets = "assets"
	// Logs holds the output of runs that continue in a background process.
	Logs = "logs"
	// Processes holds the files that identify running processes.
	Processes = "processes"
	// Rollouts is the subdirectory with the cloud assemblies of unfinished rollouts (deploys to several environments in sequence).
	Rollouts = "rollouts"

	lockName = "folder.lock"
	ignore   = ".gitignore"
)

const (
	// openTimeout is how long Open waits while another process resets the directory with StartOver. A reset is normally quick.
	openTimeout = 30 * time.Second
	// lockRetryDelay is the delay between attempts to take a lock.
	lockRetryDelay = 10 * time.Millisecond
)

// Folder is an open --local directory, on which this process holds a shared lock. Any number of processes can open the directory at once.
// StartOver can't reset it while any of them has it open.
type Folder struct{ lock *flock.Flock }

// Open creates the folder if necessary (mode 0700), keeps it out of Git, and completes an interrupted StartOver. The folder is in use until
// Close.
func Open(ctx context.Context, dir string) (*Folder, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("creating the local folder: %w", err)
	}
	if err := keepOutOfGit(dir); err != nil {
		return nil, fmt.Errorf("keeping the local folder out of Git: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	for {
		lock := flock.New(filepath.Join(dir, lockName))
		if _, err := lock.TryRLockContext(ctx, lockRetryDelay); err != nil {
			return nil, fmt.Errorf("entering the local folder %s: %w", dir, err)
		}
		interrupted, err := exists(filepath.Join(dir, discarded))
		if err == nil && !interrupted {
			return &Folder{lock: lock}, nil
		}
		if err := errors.Join(err, lock.Unlock()); err != nil {
			return nil, fmt.Errorf("entering the local folder %s: %w", dir, err)
		}
		if err := withExclusiveLock(ctx, dir, func() error { return finish(dir) }); err != nil {
			return nil, fmt.Errorf("ending the interrupted reset of the local folder %s: %w", dir, err)
		}
	}
}

// Close releases this process's shared lock on the directory.
func (f *Folder) Close() error { return f.lock.Unlock() }

// withExclusiveLock calls f while no other process uses the folder. It waits for the lock until ctx ends.
func withExclusiveLock(ctx context.Context, dir string, f func() error) error {
	lock := flock.New(filepath.Join(dir, lockName))
	if _, err := lock.TryLockContext(ctx, lockRetryDelay); err != nil {
		return err
	}
	return errors.Join(f(), lock.Unlock())
}
