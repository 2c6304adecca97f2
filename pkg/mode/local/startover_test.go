package local

import (
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestADeployAfterStartOverRecreatesEverything(t *testing.T) {
	dir := t.TempDir()
	asm := smallApp(t, "Shop")
	for round := range 2 {
		p := openPlane(t, Options{Dir: dir})
		if runs, err := p.Log().ListRuns(t.Context(), runlog.Filter{}); err != nil || len(runs) > 0 {
			t.Fatalf("round %d begins with the runs %v, %v", round, runs, err)
		}
		h := submit(t, p, asm, run.Submission{Command: runlog.CommandDeploy})
		if h.Result != runlog.ResultSucceeded || h.Counts.Created != 3 {
			t.Fatalf("round %d: %+v: %s", round, h.Counts, describeRun(t, p, h))
		}
		if live, err := p.Sandbox().List(t.Context(), sandbox.Filter{}); err != nil || len(live) != 3 {
			t.Fatalf("round %d: %d resources live, %v", round, len(live), err)
		}
		if err := p.StartOver(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestStartOverIsRefusedDuringARun(t *testing.T) {
	dir := t.TempDir()
	asm := smallApp(t, "Shop")
	called, release := make(chan struct{}), make(chan struct{})
	var first sync.Once
	at := openPlane(t, Options{Dir: dir, WrapProvider: through(func(_ string, _ provider.Request, call func() (provider.Progress, error)) (provider.Progress, error) {
		first.Do(func() { close(called) })
		<-release
		return call()
	})})
	ended := make(chan runlog.Header, 1)
	go func() {
		h, err := deployAs(at, asm, "alice")
		if err != nil {
			t.Error(err)
		}
		ended <- h
	}()
	<-called
	runs, err := at.Log().ListRuns(t.Context(), runlog.Filter{})
	if err != nil || len(runs) == 0 {
		t.Fatalf("got %v, %v; want at least one run", runs, err)
	}
	err = openPlane(t, Options{Dir: dir}).StartOver(t.Context())
	if err == nil || !strings.Contains(err.Error(), runs[len(runs)-1].Root) || !strings.Contains(err.Error(), "is running") {
		t.Errorf("StartOver = %v, want a refusal that names run %s", err, runs[0].Root)
	}
	close(release)
	if h := <-ended; h.Result != runlog.ResultSucceeded {
		t.Errorf("the run has ended as %s", h.Result)
	}
	unchanged(t, at, asm, "after the refusal")
}
