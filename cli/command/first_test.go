package command

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

func TestCommandsThatAreTheFirstInAFolderDoNotCollide(t *testing.T) {
	for range sample.Fewer(t, 3) {
		p := newProject(t)
		var all []*process
		for range 3 {
			all = append(all,
				p.begin("deploy", "line", "--yes", "--app", "app", "--wait-for-lock", "1m"),
				p.begin("state", "list"), p.begin("sandbox", "list"))
		}
		for _, x := range all {
			x.end(exitDone)
		}
		var live []struct{ Type string }
		p.slipway(&live, "sandbox", "list")
		if len(live) != 3 {
			t.Errorf("%d resources live, want the 3 of the stack once", len(live))
		}
	}
}
