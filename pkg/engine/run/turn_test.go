package run

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheHistoryThatAStepCosts(t *testing.T) {
	for _, c := range []struct {
		answer step.Step
		want   int
	}{
		{step.Step{Kind: step.Wait}, 12}, {step.Step{Kind: step.Done}, 12}, {step.Step{Kind: step.Wait, Stacks: []string{"r"}}, 18},
		{step.Step{Kind: step.Wave, Items: make([]step.Item, 1)}, 32}, {step.Step{Kind: step.Wave, Items: make([]step.Item, 200)}, 2818},
	} {
		if got := historyOf(c.answer); got != c.want {
			t.Errorf("%s with %d items: %d events, want %d", c.answer.Kind, len(c.answer.Items), got, c.want)
		}
	}
}

func TestEverySweepContinuesWhereTheLastHasStopped(t *testing.T) {
	dead := make([]runlog.Header, 61)
	for i := range dead {
		dead[i].Epoch = i
	}
	for sweep, first := range []int{0, 20, 40, 60, 19} {
		if got, _ := sweepBatch(dead, sweepMaxRuns, sweep); len(got) != 20 || got[0].Epoch != first {
			t.Errorf("sweep %d takes %d from %d on, want from %d", sweep, len(got), got[0].Epoch, first)
		}
	}
}
