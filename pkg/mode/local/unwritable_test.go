package local

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/localdir"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestADeployResumesOnceAFullDiskHasSpace(t *testing.T) {
	for _, room := range []int{0, 1, 2, 3, 4} {
		t.Run(fmt.Sprint(room, " pages left"), func(t *testing.T) {
			dir := t.TempDir()
			asm := smallApp(t, "Shop")
			p, err := Open(t.Context(), Options{Dir: dir})
			if err != nil {
				t.Fatal(err)
			}
			var pages int
			if err := p.db.QueryRow("PRAGMA page_count").Scan(&pages); err != nil {
				t.Fatal(err)
			}
			if err := p.db.QueryRow(fmt.Sprintf("PRAGMA max_page_count = %d", pages+room)).Scan(&pages); err != nil {
				t.Fatal(err)
			}
			_, err = deployAs(p, asm, "alice")
			var reported *localdir.Unwritable
			if err = p.Explain(err); !errors.As(err, &reported) || !strings.Contains(reported.Summary, dir) {
				t.Errorf("the deploy has ended with %v, want it to name the folder that is full", err)
			}
			if err := p.Close(); err != nil {
				t.Logf("closing: %v", err) // Close may report the failed write again
			}

			p = openPlane(t, Options{Dir: dir})
			if h := submit(t, p, asm, run.Submission{Command: runlog.CommandDeploy}); h.Result != runlog.ResultSucceeded {
				t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
			}
			checkDeployed(t, p, asm, "with room again")
			unchanged(t, p, asm, "with room again")
		})
	}
}
