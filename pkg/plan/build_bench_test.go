package plan

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func BenchmarkBuild(b *testing.B) {
	const n = 10_000
	in := Input{Dependencies: map[string][]string{}, Record: &state.Record{Resources: map[string]*state.Resource{}}}
	for _, op := range layeredPlan(n).Operations {
		in.Dependencies[op.ID] = op.DependsOn
		in.Record.Resources[op.ID] = &state.Resource{Dependencies: op.DependsOn}
		if len(in.Dependencies)%2 == 0 {
			in.Changes = append(in.Changes, diff.Change{LogicalID: op.ID, Action: diff.ActionReplace})
		}
	}
	for b.Loop() {
		if len(Build(in).Operations) != n {
			b.Fatal("operations are missing")
		}
	}
}

func BenchmarkBuildDestroy(b *testing.B) {
	rec := &state.Record{Resources: map[string]*state.Resource{}}
	for _, op := range layeredPlan(10_000).Operations {
		rec.Resources[op.ID] = &state.Resource{Dependencies: op.DependsOn}
	}
	for b.Loop() {
		BuildDestroy(rec, nil)
	}
}
