package retention

import (
	"errors"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestOnlyAResponseThatNoRunWillReadIsDeleted(t *testing.T) {
	const (
		ours = "custom-resource-responses/0b1c7f0e-6d0a-5c3e-9f55-0d7d1f6f3a10.json"
		day  = 24 * time.Hour
	)
	written := time.Date(2027, time.January, 10, 0, 0, 0, 0, time.UTC)
	lockOf := func(began time.Duration) string {
		return `{"owner":"ann@laptop:slipway:` + state.DeploymentRunID(written.Add(began), 1) + `"}`
	}
	runOf := func(began time.Duration, status runlog.Status) runlog.Header {
		id := state.DeploymentRunID(written.Add(began), 1)
		return runlog.Header{RunID: id, Root: id, Kind: runlog.KindStack, Status: status, CreatedAt: written.Add(began)}
	}
	for name, c := range map[string]struct {
		key, lock           string
		age                 time.Duration
		run                 runlog.Header
		unreadable, deleted bool
	}{
		"its run has ended":                      {key: ours, age: 9 * day, run: runOf(-time.Hour, runlog.StatusClosed), deleted: true},
		"it is recent":                           {key: ours, age: day},
		"its run may be the interrupted one":     {key: ours, age: 9 * day, run: runOf(-time.Hour, runlog.StatusOpen)},
		"the open run began later":               {key: ours, age: 9 * day, run: runOf(2*day, runlog.StatusOpen), deleted: true},
		"a run of another run log may need it":   {key: ours, age: 9 * day, lock: lockOf(-time.Hour)},
		"the clock of that run's caller is fast": {key: ours, age: 9 * day, lock: lockOf(23 * time.Hour)},
		"the holder of the lock began later":     {key: ours, age: 9 * day, lock: lockOf(2 * day), deleted: true},
		"cdkd holds the lock":                    {key: ours, age: 9 * day, lock: `{"owner":"ann@laptop:42"}`, deleted: true},
		"the lock can't be read":                 {key: ours, age: 9 * day, lock: lockOf(2 * day), unreadable: true},
		"it is for cdkd":                         {key: "custom-resource-responses/cdkd-1790000000000-abc.json", age: 9 * day},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			check := func(_ any, err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			bucket := &memory.Objects{Now: func() time.Time { return written }}
			log := &memory.RunLog{}
			check(bucket.Put(ctx, c.key, []byte("secret"), objectstore.Condition{}))
			if c.lock != "" {
				check(bucket.Put(ctx, "team/App/eu-west-1/lock.json", []byte(c.lock), objectstore.Condition{}))
			}
			if c.run.RunID != "" {
				check(log.CreateRun(ctx, c.run))
			}
			store := intercept.Objects(func(call intercept.Call, do func(objectstore.Store) error) error {
				if c.unreadable && call.Name == "get" {
					return errors.New("denied")
				}
				return do(bucket)
			})
			found, err := FindLateResponses(ctx, store, log, written.Add(c.age))
			if (err != nil) != c.unreadable {
				t.Fatalf("FindLateResponses returned the error %v", err)
			}
			check(nil, EraseResponses(ctx, &objectstore.ErasingStore{Store: bucket}, ResponseKeys(found)...))
			if _, kept := bucket.Bodies("")[c.key]; kept == c.deleted {
				t.Errorf("the response is kept: %t, want %t", kept, !c.deleted)
			}
		})
	}
}
