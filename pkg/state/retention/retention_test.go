package retention

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

func TestOnlyOldUnreferencedDataIsDeleted(t *testing.T) {
	ctx, bucket, now := t.Context(), &memory.Objects{}, time.Now().AddDate(1, 0, 0)
	log := &objects.Store{Objects: bucket}
	id := func(n int) string { return state.DeploymentRunID(now, uint32(n)) }
	source := func(n int) string { return fmt.Sprintf("slipway/templates/%064d.json", n) }
	put := func(key, body string) {
		if _, err := bucket.Put(ctx, key, []byte(body), objectstore.Condition{}); err != nil {
			t.Error(err)
		}
	}
	for n, c := range []struct {
		root, days int
		status     runlog.Status
		namedBy    string
	}{
		{0, 9, runlog.StatusClosed, ""}, {0, 9, runlog.StatusClosed, ""}, // these two runs should be deleted
		{2, 1, runlog.StatusClosed, ""},
		{3, 9, runlog.StatusClosed, ""}, {3, 9, runlog.StatusOpen, ""},
		{5, 9, runlog.StatusClosed, ""}, {5, 9, runlog.StatusClosed, "slipway/stacks/A/r/sidecar.json"},
		{7, 9, runlog.StatusClosed, "other/A/r/rollback-journal.json"},
		{8, 9, runlog.StatusClosed, "cdkd/A/r/lock.json"},
		{9, 9, runlog.StatusClosed, "slipway/rollouts/a/journal/1.json"},
	} {
		h := runlog.Header{RunID: id(n), Root: id(c.root), Kind: runlog.KindStack, Status: c.status, CreatedAt: now, FinishedAt: now.AddDate(0, 0, -c.days)}
		if _, err := log.CreateRun(ctx, h); err != nil {
			t.Fatal(err)
		}
		put(source(n), "{}")
		put("slipway/runs/"+id(n)+"/request.json", source(n))
		put("slipway/log/executions/A-deploy-"+id(n)+".json", "{}")
		put(cmp.Or(c.namedBy, "elsewhere"), id(n))
	}
	want := bucket.Bodies("")
	maps.DeleteFunc(want, func(key, _ string) bool {
		return strings.Contains(key, id(0)) || strings.Contains(key, id(1)) || key == source(0)
	})
	// A run is submitted with an old template just as that template is deleted.
	late := "slipway/runs/" + id(99) + "/request.json"
	want[late] = source(1)
	racing := intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if c.Name == "delete" && c.Of == source(1) {
			put(late, source(1))
		}
		return do(bucket)
	})
	c, err := Find(ctx, racing, log, now, 0)
	if err == nil {
		err = c.Delete(ctx)
	}
	if err != nil || len(c.Runs) != 2 || len(c.Templates) != 1 || !maps.Equal(bucket.Bodies(""), want) {
		t.Errorf("%+v has gone (%v), and left %v", c, err, slices.Sorted(maps.Keys(bucket.Bodies(""))))
	}
}
