// Bucket writes the objects and the run log of a local database into a directory, one file an object, as they are in a
// state bucket. make.sh builds it with the packages of a release.
package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/sqlitestore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
	logs "github.com/slipway-cdk/slipway/pkg/store/runlog/sqlitelog"
)

func main() {
	if err := write(context.Background(), os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func write(ctx context.Context, database, dir string) error {
	db, err := localdb.Open(database)
	if err != nil {
		return err
	}
	defer db.Close()
	bucket, err := sqlitestore.New(db, clock.Real{})
	if err != nil {
		return err
	}
	from, err := logs.New(db)
	if err != nil {
		return err
	}
	if err := copyLog(ctx, from, &objects.Store{Objects: bucket}); err != nil {
		return err
	}
	infos, err := bucket.List(ctx, "", objectstore.Bounds{})
	if err != nil {
		return err
	}
	for _, info := range infos {
		obj, err := bucket.Get(ctx, info.Key)
		if err != nil {
			return err
		}
		name := filepath.Join(dir, info.Key)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			return err
		}
		if err := os.WriteFile(name, obj.Body, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// copyLog copies every run. It creates each one as OPEN, because only an open run accepts operations.
func copyLog(ctx context.Context, from, to runlog.Store) error {
	runs, err := from.ListRuns(ctx, runlog.Filter{})
	if err != nil {
		return err
	}
	slices.Reverse(runs)
	for _, h := range runs {
		ended := h
		h.Status = runlog.StatusOpen
		made, err := to.CreateRun(ctx, h)
		if err != nil {
			return err
		}
		ops, err := from.Ops(ctx, h.RunID)
		if err != nil {
			return err
		}
		for _, op := range ops {
			op.Version, op.Epoch = 0, h.Epoch
			if _, err := to.PutOp(ctx, h.RunID, runlog.StatusOpen, op); err != nil {
				return err
			}
		}
		events, err := from.Events(ctx, h.RunID, "")
		if err != nil {
			return err
		}
		if err := to.Append(ctx, events...); err != nil {
			return err
		}
		ended.Version = made.Version
		if _, err := to.UpdateHeader(ctx, ended); err != nil {
			return err
		}
		if h.Kind == runlog.KindStack {
			if err := to.SetHead(ctx, h.Stack, h.RunID); err != nil {
				return err
			}
		}
	}
	return nil
}
