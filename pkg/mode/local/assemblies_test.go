//go:build outsidedata

package local

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

// notDeployable lists the corpus assemblies that can't be deployed, each with the reason.
var notDeployable = map[string]string{}

func TestRealAssembliesDeployRedeployAndDestroy(t *testing.T) {
	dirs := must(filepath.Glob(filepath.Join(outsidedata.Corpus(t), "assemblies", "*")))(t)
	if len(dirs) == 0 {
		t.Fatal("the corpus has no assemblies")
	}
	dirs = sample.Of(t, dirs)
	t.Logf("%-72s %5s %7s %8s  %s", "assembly", "made", "checked", "time", "outcome")
	deployed := 0
	for _, dir := range dirs {
		name := filepath.Base(dir)
		t.Run(name, func(t *testing.T) {
			why, listed := notDeployable[name]
			r := roundTrip(t, dir)
			switch {
			case r.problem == "" && listed:
				t.Errorf("it deploys, but is listed as not deployable: %s", why)
			case r.problem != "" && !listed:
				t.Errorf("the round trip failed, want it to succeed: %s", r.problem)
			case r.problem == "":
				deployed++
			}
			outcome := "deployed"
			if listed {
				outcome = why
			}
			t.Logf("%-72s %5d %7d %8s  %s", name, r.created, r.checked, r.took.Round(time.Millisecond), outcome)
		})
	}
	t.Logf("%d of %d deployed", deployed, len(dirs))
}
