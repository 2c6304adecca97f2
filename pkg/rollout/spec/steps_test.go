package spec

import (
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

func TestWhichStepsAnApprovalGates(t *testing.T) {
	const step, approval = `{"type": "x"}`, `{"type": "` + ApprovalType + `"}`
	stage := func(steps string) string {
		return `{"type": "` + StageType + `", "name": "s", "steps": [` + steps + `]}`
	}
	var o Order
	flow := `{"steps": [` + approval + `,` + stage(step+`,`+step) + `,` + step + `,` + stage(step+`,`+approval+`,`+step) + `, 7]}`
	if err := format.Unmarshal([]byte(flow), &o.Flow); err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		request rollout.Data
		first   int
		want    string
	}{
		"an approval step: all up to the next one": {rollout.Data{Position: []int{0}}, 0, "[[1 0] [1 1] [2] [3 0]]"},
		"one in a stage: the rest":                 {rollout.Data{Position: []int{3, 1}}, 0, "[[3 2] [4]]"},
		"a retry: not the stages that it skips":    {rollout.Data{Position: []int{0}}, 2, "[[2] [3 0]]"},
		"a policy on a stage: that stage":          {rollout.Data{Position: []int{1}, DecisionID: "d"}, 0, "[[1 0] [1 1]]"},
		"a policy on a step: that step":            {rollout.Data{Position: []int{1, 1}, DecisionID: "d"}, 0, "[[1 1]]"},
	} {
		o.Start = Start{FirstStep: test.first}
		var got [][]int
		for _, s := range o.ReleasedBy(test.request) {
			got = append(got, s.Position)
		}
		if fmt.Sprint(got) != test.want {
			t.Errorf("%s: got %v, want %s", name, got, test.want)
		}
	}
}
