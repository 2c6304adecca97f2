//go:build unix && !localonly

package e2e

import (
	"encoding/json"
	"path/filepath"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Release 0.10.0 rolled back to unfinished versions, and released retained resources without an operation. These tests continue from what
// it has left.

// afterRelease returns a fresh copy of the --local data of a release in a directory.
func afterRelease(t *testing.T, release, data string) *upgrade {
	u := &upgrade{T: t, mode: releases.Local, release: release, dir: t.TempDir()}
	written, err := releases.Unpack(data, u.release, u.mode, u.dir)
	u.check(err)

	u.clock = shiftedClock{by: time.Until(written.Add(upgradeDelay))}
	t.Chdir(filepath.Join(u.dir, "project"))
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", "")
	return u
}

// wantStream checks that the resource Stream of a stack is finished, and has a number of shards.
func (u *upgrade) wantStream(stack string, shards json.Number) {
	u.Helper()
	entry := u.storedResource(stack, "Stream")
	if mark := unfinished.Of(entry); mark != nil {
		u.Errorf("the stream has the mark %+v", mark)
	}
	if got := entry.Properties["ShardCount"]; got != shards {
		u.Errorf("the stream has %v shards, want %s", got, shards)
	}
}

func TestUpgradeAfterARollbackToAnUnfinishedVersion(t *testing.T) {
	u := afterRelease(t, "0.10.0", "../../internal/testsupport/releases/testdata")

	u.run("rollback unfinished --yes")

	u.wantStream("unfinished", "2")
}

// testdata/unfinished/make.sh shows how the data was written.
func TestUpgradeWithAnUnfinishedResourceAndAPendingRelease(t *testing.T) {
	for _, tt := range []struct {
		name, command, queue string
		shards               json.Number
	}{
		{"the journal is rolled back", "rollback shop", "original", "1"},
		{"the saved plan deploys", "deploy --plan plan.json", "replacement", "3"},
		{"the cancelled deploy is finished", "deploy --app second", "replacement", "2"},
		{"the previous commit gets its queue back", "deploy --app first --allow-change stateful=shop/Queue", "original", "1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			u := afterRelease(t, "0.10.0", "testdata/unfinished")

			u.run(tt.command + " --yes")

			u.wantStream("shop", tt.shards)
			if got := u.storedResource("shop", "Queue").Properties["QueueName"]; got != tt.queue {
				t.Errorf("the stack has the queue %v, want %s", got, tt.queue)
			}
			u.withStores(func(states *state.Store, _ runlog.Store) {
				stored, _, err := states.Load(t.Context(), "shop", fakeaws.Region)
				u.check(err)
				sidecar, _, err := states.LoadSidecar(t.Context(), "shop", fakeaws.Region)
				u.check(err)
				if pending := sidecar.Pending(stored); len(pending) > 0 {
					t.Errorf("%s awaits its release", pending[0].Resource.PhysicalID)
				}
			})
		})
	}
}
