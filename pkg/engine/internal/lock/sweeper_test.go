package lock

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

type allEnded struct{}

func (allEnded) Running(context.Context, string) (bool, error) { return false, nil }

func TestTheSweepFindsTheLockAtTheNewAddressOfAMovedStack(t *testing.T) {
	const own, other, region = "111111111111", "222222222222", "us-east-1"
	objects, log := &memory.Objects{}, &memory.RunLog{}
	store := &state.Store{Objects: objects, Account: own}
	h, err := log.CreateRun(t.Context(), runlog.Header{
		RunID: "mover", Kind: runlog.KindStack, Owner: state.Owner("me", "mover"), Status: runlog.StatusClosed, FinishedAt: time.Now(),
		Stack: addrs.StackRef{Account: own, Region: region, Name: "web"}, Moving: []addrs.StackRef{{Account: other, Region: region, Name: "web"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := store.OfAccount(other).Acquire(t.Context(), "web", region, h.Owner, "move"); err != nil {
		t.Fatal(err)
	}
	var unlocked []string
	s := Sweeper{
		States: stackstate.New(store, log), Runs: runstore.Runs{Store: log, Executions: allEnded{}}, Clock: clock.Real{}, Locker: Locker{Objects: objects},
		Unlock: func(_ context.Context, h runlog.Header) error {
			unlocked = append(unlocked, h.RunID)
			return nil
		},
	}
	if err := s.Locks(t.Context()); err != nil || !slices.Equal(unlocked, []string{"mover"}) {
		t.Errorf("the sweep unlocked %v and returned %v", unlocked, err)
	}
}
