package run

import (
	"maps"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
)

func TestAStackSharesTheCapacityOnlyWithThoseThatCanRunBesideIt(t *testing.T) {
	stack := func(id string, after ...string) plan.Operation {
		return plan.Operation{ID: id, Kind: plan.KindStack, ChildRun: "run of " + id, DependsOn: after}
	}
	p := plan.Plan{Operations: []plan.Operation{
		stack("Data"), stack("Idle", "Data"), stack("Web", "Idle"), stack("Jobs", "Data"), stack("Alarms", "Web", "Jobs"),
	}}
	sizes := sizesOf(p, map[string]int{"run of Data": 30, "run of Web": 30, "run of Jobs": 30, "run of Alarms": 30})
	want := map[string]int{"run of Data": 12, "run of Web": 6, "run of Jobs": 6, "run of Alarms": 12}
	if got := widthsOf(p, sizes, 12); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
