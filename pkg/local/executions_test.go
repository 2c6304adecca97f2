package local

import (
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/asl"
	"github.com/slipway-cdk/slipway/pkg/asl/asltest"
	"github.com/slipway-cdk/slipway/pkg/localdb"
)

// keepHistories keeps the histories of executions for a test. Call it before the first execution.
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
