package remote

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
)

func TestOnlyAControlPlaneThatKnowsThemGetsTheNamedStacksOfARefactor(t *testing.T) {
	for protocol, want := range map[int]bool{descriptor.OmittedAssets: false, descriptor.Protocol: true} {
		p := &Plane{}
		p.Protocol = protocol
		task := &request.Task{Input: []byte(`{"context": "digest", "named": ["Old"], "ignored": ["Prod"]}`)}
		d, err := p.draft(nil, run.Submission{Command: tasks.Refactor, Options: run.Options{Task: task}})
		if err != nil {
			t.Fatal(err)
		}
		got := string(d.Options.Task.Input)
		if !strings.Contains(got, "digest") || strings.Contains(got, "named") != want || strings.Contains(got, "ignored") != want {
			t.Errorf("protocol %d gets %s", protocol, got)
		}
	}
}
