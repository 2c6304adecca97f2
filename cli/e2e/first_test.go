package e2e

import (
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

func TestCommandsThatAreTheFirstInAFolderDoNotCollide(t *testing.T) {
	for range sample.Fewer(t, 3) {
		p := newProject(t)
		var all []*clitest.Process
		for range 3 {
			all = append(all,
				p.Begin("deploy", "line", "--yes", "--app", "app", "--wait-for-lock", "1m"),
				p.Begin("state", "list"), p.Begin("sandbox", "list"))
		}
		for _, x := range all {
			x.End(command.ExitDone)
		}
		var live []struct{ Type string }
		p.Slipway(&live, "sandbox", "list")
		if len(live) != 3 {
			t.Errorf("%d resources live, want the 3 of the stack once", len(live))
		}
	}
}
