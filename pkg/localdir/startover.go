package localdir

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-cdk/slipway/pkg/diag"
)

// discarded is the name that the database gets when the folder is started over. One renaming decides: before it all is as
// it was, after it everything is to go, and whoever opens the folder next ends what was interrupted. It needs no room on
// the disk.
const discarded = Database + ".discarded"

// patience is how long StartOver waits for commands that only look.
const patience = 2 * time.Second

// StartOver removes the simulated AWS and all that is recorded of it: stacks, locks, runs, secrets. In a folder that holds
// other files too, assets and logs stay. It refuses while another process uses the folder; the caller must have closed it.
func StartOver(ctx context.Context, dir string) error { return startOver(ctx, dir, patience) }

func startOver(ctx context.Context, dir string, patience time.Duration) error {
	waiting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	err := alone(waiting, dir, func() error {
		err := os.Rename(filepath.Join(dir, Database), filepath.Join(dir, discarded))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return finish(dir)
	})
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return diag.Diagnostics{{
			Severity: diag.Error,
			Summary:  "the local folder " + dir + " is in use",
			Detail:   "another slipway command works in it, and nothing was removed",
			Next:     "Wait for that command or end it, then repeat this one.",
		}}
	}
	return err
}

// finish removes what StartOver has given up, the mark of that last. The caller is alone in the folder.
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
