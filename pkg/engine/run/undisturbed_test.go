package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestARollbackNeverSkipsAnOperationInFlight(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(before())
	m.until(m.atItem("Same"))
	w.failed(w.finishOnly(w.submitApp(app{command: runlog.CommandRollback, stacks: []appStack{{name: "App"}}})), says("while another run has its lock"))
	m.step()
	m.stop() // nobody goes on with it, or has settled it
	w.succeeded(w.finish(w.submitApp(app{command: runlog.CommandRollback, stacks: []appStack{{name: "App"}}})))
	if live := w.cloud.exists(); len(live) != 0 || w.record("App") != nil {
		t.Errorf("%v live", live)
	}
}
