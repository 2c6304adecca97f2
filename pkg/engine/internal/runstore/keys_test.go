package runstore

import "testing"

func TestWhichKeysAreWrittenOnce(t *testing.T) {
	for key, want := range map[string]bool{
		RequestKey("R"): true, PlanKey("R"): true, RollbackKey("R"): true, ViewsKey("R"): true, WaveKey("R", 3): true, DecisionKey("R", 3): true,
		TemplateKey("d"): true, CancelKey("R"): false, "slipway/runs/R/vault/x": false, "slipway/runs/R/log/x.json": false, "cdkd/App/eu-west-1/state.json": false,
		"slipway/stacks/App/eu-west-1/sidecar.json": false, "slipway/runs/": false,
	} {
		if got := WrittenOnce(key); got != want {
			t.Errorf("WrittenOnce(%q) = %v, want %v", key, got, want)
		}
	}
}
