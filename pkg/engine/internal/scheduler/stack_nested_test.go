package scheduler

import (
	"context"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

type noExecutions struct{}

func (noExecutions) Running(context.Context, string) (bool, error) { return false, nil }

// The executions of A and C were never started. B has no run yet, and fails when its operation is repeated.
func TestANestedStackThatFailsBeforeItsRunExistsDoesNotHideTheOthers(t *testing.T) {
	log := &memory.RunLog{}
	s := &StackTurn{
		Turn: &Turn{
			Clock:  clocktest.NewFake(time.Unix(1e9, 0)),
			Runs:   runstore.Runs{Store: log, Executions: noExecutions{}},
			Waves:  runstore.WaveReader{Objects: &memory.Objects{}, Cache: &runstore.WaveCache{}},
			Header: runlog.Header{RunID: "parent"},
			Ops:    map[string]runlog.Op{},
		},
		stackCache: &stackCache{},
		Nested: Nested{
			Execute: func(context.Context, runlog.Header, int, runstore.OperationInput) (runlog.Op, error) {
				return runlog.Op{OpID: "B", Status: runlog.OpFailed}, nil
			},
			CheckChild: func(context.Context, *Turn, string, runlog.Header) (bool, error) { return true, nil },
		},
	}
	wave := runstore.Wave{Operations: map[string]json.RawMessage{"B": []byte("{}")}}
	if err := s.Waves.Store(t.Context(), "parent", 1, &wave); err != nil {
		t.Fatal(err)
	}
	for _, id := range []string{"A", "B", "C"} {
		s.Take(runlog.Op{OpID: id, Wave: 1, Status: runlog.OpRunning, ChildRun: "run-" + id})
	}
	want := []string{"run-A", "run-C"}
	for _, id := range want {
		if _, err := log.CreateRun(t.Context(), runlog.Header{RunID: id, Kind: runlog.KindStack, Status: runlog.StatusNew}); err != nil {
			t.Fatal(err)
		}
	}

	items, err := s.followNested(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, item := range items {
		got = append(got, item.ChildRun)
	}
	if !slices.Equal(got, want) || s.followed != len(want) {
		t.Errorf("the turn restarts %q and follows %d runs, want it to restart and follow %q", got, s.followed, want)
	}
}
