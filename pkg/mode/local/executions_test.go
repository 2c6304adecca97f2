package local

import (
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/asl/asltest"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
)

// keepHistories makes p keep the event history of each state machine execution, so that the test can inspect it. Call it before the first
// execution starts.
func keepHistories(t *testing.T, p *Plane) {
	t.Helper()
	p.Executions = asltest.Remember(p.Executions)
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
}

func TestExecutionsKeepTheContractOfTheStore(t *testing.T) {
	asltest.RunStore(t, func(t *testing.T) asl.Store {
		db := must(localdb.Open(filepath.Join(t.TempDir(), "slipway.db")))(t)
		t.Cleanup(func() {
			if err := db.Close(); err != nil {
				t.Error(err)
			}
		})
		return asltest.Remember(&executions{db: db})
	})
}
