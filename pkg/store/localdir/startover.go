package localdir

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// discarded is the name to which StartOver renames the database, as the first step of resetting the --local directory. The rename commits
// the reset: if the process dies afterwards, the next Open completes it. Unlike a write, a rename also works on a full disk.
const discarded = Database + ".discarded"

// lockTimeout is how long StartOver waits for read-only commands to finish.
const lockTimeout = 2 * time.Second

// StartOver deletes the sandbox and its stacks, locks, runs and secrets. If the folder also contains unrelated files, the assets and logs
// are kept. StartOver fails if another process is using the folder. The caller must have closed the folder.
func StartOver(ctx context.Context, dir string) error { return startOver(ctx, dir, lockTimeout) }

func startOver(ctx context.Context, dir string, lockTimeout time.Duration) error {
	waiting, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	err := withExclusiveLock(waiting, dir, func() error {
		err := os.Rename(filepath.Join(dir, Database), filepath.Join(dir, discarded))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return finish(dir)
	})
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "local_folder_in_use",
			Summary:  "the local folder " + dir + " is in use",
			Detail:   "another slipway command works in it, and nothing was removed",
			Next:     "Wait for that command or end it, then repeat this one.",
		}}
	}
	return err
}

// finish completes a reset of the --local directory by deleting its files. It deletes the renamed old database last, because that file's
// presence shows that the reset is unfinished. The caller must hold the exclusive lock.
func finish(dir string) error {
	names := []string{Key}
	for _, db := range []string{Database, Simulation} {
		names = append(names, db, db+"-wal", db+"-shm", db+"-journal")
	}
	only, err := onlyOurs(dir)
	if err != nil {
		return err
	}
	if mark, err := os.ReadFile(filepath.Join(dir, ignore)); only && err == nil && string(mark) == ignoreAll {
		names = append(names, Assets, Logs, Rollouts)
	}
	for _, name := range append(names, discarded) {
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}
