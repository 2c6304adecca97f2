package ending

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAParentFailsAsStaleOnlyIfItsNestedStackIsStale(t *testing.T) {
	for _, c := range []struct{ name, nested, failedFirst, want string }{
		{"an outside value has changed", codes.OutsideValueChanged, "Nested", codes.OutsideValueChanged},
		{"another resource has failed first", codes.OutsideValueChanged, "Queue", "operation_failed"},
		{"only the nested stack was cancelled", codes.Cancelled, "Nested", "operation_failed"},
	} {
		log := &memory.RunLog{}
		if _, err := log.CreateRun(t.Context(), runlog.Header{RunID: "child", Kind: runlog.KindStack, Failure: &runlog.Failure{Code: c.nested}}); err != nil {
			t.Fatal(err)
		}
		h := runlog.Header{Failure: &runlog.Failure{Code: "operation_failed", LogicalID: c.failedFirst}}
		ops := map[string]runlog.Op{"Nested": {LogicalID: "Nested", ChildRun: "child"}}
		run := closing{header: &h, ops: ops}
		run.Runs = runstore.Runs{Store: log}
		if err := run.addNested(t.Context()); err != nil {
			t.Fatal(err)
		}
		if h.Failure.Code != c.want {
			t.Errorf("%s: the parent's failure has the code %q, want %q", c.name, h.Failure.Code, c.want)
		}
	}
}
