package locate

import (
	"fmt"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheUsersOwnRunIsDiagnosed(t *testing.T) {
	log := &memory.RunLog{}
	created := time.Date(2026, 5, 4, 0, 0, 0, 0, time.UTC)
	add := func(id, principal, name string, status runlog.Status) {
		created = created.Add(time.Second)
		_, err := log.CreateRun(t.Context(), runlog.Header{
			RunID: id, Root: id, Kind: runlog.KindDeployment, Command: runlog.CommandDeploy, Status: status, CreatedAt: created,
			Audit: &runlog.Audit{Principal: principal, Name: name},
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	add("ann-ended", "AROAWEB:ann", "ann@laptop", runlog.StatusClosed)
	add("ann-waits", "AROAWEB:ann", "ann@laptop", runlog.StatusNew)
	add("bob", "AROAWEB:bob", "bob@laptop", runlog.StatusClosed)
	add("direct", "", "eve@laptop", runlog.StatusClosed)
	for i := range 3 {
		add(fmt.Sprint("pay-", i), "AROAPAY:pat", "ann@laptop", runlog.StatusClosed)
	}
	for _, test := range []struct{ principal, name, want string }{
		{"AROAWEB:ann", "ann@desktop", "ann-ended"},
		{"AROAWEB:another-session", "ann@laptop", "ann-ended"},
		{"AROAWEB:carl", "carl@laptop", "bob"},
		{"AROAOPS:olivia", "olivia@laptop", "pay-2"},
		{"", "eve@laptop", "direct"},
	} {
		if got, err := (Scope{}).LatestToDiagnose(t.Context(), log, test.principal, test.name); got != test.want || err != nil {
			t.Errorf("%s (%s) gets %q and %v, want %s", test.principal, test.name, got, err, test.want)
		}
	}
}
