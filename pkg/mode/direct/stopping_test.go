package direct

import (
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestACommandThatHasLostItsConnectionKeepsWaiting(t *testing.T) {
	onLaptop(t, []string{"A a 1"}, func(l *laptop) {
		l.cloud.With(func(c *fakeaws.Contents) { c.Stalled = true })
		time.AfterFunc(6*time.Minute, func() { l.cloud.With(func(c *fakeaws.Contents) { c.Stalled = false }) })
		l.offlineBefore("CreateStream", 4*time.Minute)

		l.must(l.deploy("App", "A a 1", "B b 1", "C c 1 B"))

		l.want(0, "a 1", "b 1", "c 1")
		if want := "The recovery waits for the create of App/B"; !strings.Contains(l.said.String(), want) {
			l.Errorf("the command has said %q, want %q", l.said.String(), want)
		}
		l.must(l.command(func(p plane.Plane) error {
			runs, err := p.Log().ListRuns(l.Context(), runlog.Filter{})
			for _, h := range runs {
				if len(h.Unfinished) > 0 {
					l.Errorf("run %s has stopped waiting for %v", h.RunID, h.Unfinished)
				}
			}
			return err
		}))
	})
}

func TestACancellationEndsTheRecoveryOfAnotherProcess(t *testing.T) {
	onLaptop(t, []string{"A a 1"}, func(l *laptop) {
		l.cloud.With(func(c *fakeaws.Contents) { c.Stalled = true })
		l.offlineBefore("CreateStream", 4*time.Minute)
		deployed := make(chan error, 1)
		go func() { deployed <- l.deploy("App", "A a 1", "B b 1", "C c 1 B") }()
		time.Sleep(5 * time.Minute)

		began := time.Now()
		l.must(l.colleague().withHolder(func(p plane.Plane, runID string) error { return p.Cancel(l.Context(), runID, "other") }))
		l.wantError(<-deployed, "it was cancelled")

		if took := time.Since(began); took > time.Minute {
			l.Errorf("both commands have ended after %s of virtual time, want at most a minute", took)
		}
		l.want(0, "a 1", "b 1")
	})
}
