package direct

import (
	"bytes"
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// withInterruptedDelete runs a test after a deploy of the stack App has updated the stream a, and has died just before it deleted b.
func withInterruptedDelete(t *testing.T, test func(*laptop)) {
	onLaptop(t, []string{"A a 1", "B b 1"}, func(l *laptop) {
		l.offlineBefore("DeleteStream", time.Hour)
		l.wantError(l.deploy("App", "A a 2"), "the run was interrupted")
		time.Sleep(time.Hour)
		l.want(1, "a 2", "b 1")
		test(l)
	})
}

func TestOnlyAChangeOfItsStackRecoversARun(t *testing.T) {
	withInterruptedDelete(t, func(l *laptop) {
		l.must(l.diff("App", "A a 2"))
		if said := l.said.String(); !strings.Contains(said, "of stack App was interrupted") {
			l.Errorf("the plan has said %q, want it to name the interrupted run", said)
		}
		l.must(l.deploy("Other", "C c 1"))
		l.want(1, "a 2", "b 1", "c 1")
		l.must(l.deploy("App", "A a 2"))
		l.want(0, "a 2", "c 1")
	})
}

func TestARecoveryAfterAForcedUnlockDeletesNothing(t *testing.T) {
	withInterruptedDelete(t, func(l *laptop) {
		l.must(l.command(func(p plane.Plane) error {
			_, err := p.States().ForceUnlock(l.Context(), "App", fakeaws.Region)
			return errors.Join(err, p.Capabilities().Recover(l.Context(), func(addrs.StackRef) bool { return true }))
		}))
		l.want(0, "a 2", "b 1")
		l.must(l.deploy("App", "A a 2"))
		l.want(0, "a 2")
	})
}

// Releases 0.3.0 and 0.4.0 could lose these files during an outage.
func TestADamagedRunDelaysNobodyAndCanBeGivenUp(t *testing.T) {
	sample.Slow(t)
	for lost, unknown := range map[string]string{"/ops/B": "B: the outcome of its delete is unknown", "/waves/": "B: the outcome of its delete is unknown", "/decisions/": "can't be saved"} {
		withInterruptedDelete(t, func(l *laptop) {
			l.cloud.With(func(c *fakeaws.Contents) {
				for key := range c.Buckets[stateBucket] {
					if strings.Contains(key, lost) {
						delete(c.Buckets[stateBucket], key)
					}
				}
			})
			began := time.Now()
			l.must(l.deploy("Other", "C c 1"))
			err := l.deploy("App", "A a 2")
			if err == nil || !strings.Contains(err.Error(), "can't be recovered") || time.Since(began) > 10*time.Second {
				l.Fatalf("without %s, got %v after %s, want a refusal at once", lost, err, time.Since(began))
			}
			runID := regexp.MustCompile(`\d{8}T\d{9}Z-\w{8}`).FindString(err.Error())
			l.must(l.command(func(p plane.Plane) error { return p.Cancel(l.Context(), runID, "me") }))
			if said := l.said.String(); !strings.Contains(said, unknown) {
				l.Errorf("without %s, cancel has said %q, want %q", lost, said, unknown)
			}
			l.must(l.deploy("App", "A a 3"))
			l.want(0, "a 3", "c 1")
		})
	}
}

func TestARunOfANewerFormatBlocksOnlyItsStack(t *testing.T) {
	withInterruptedDelete(t, func(l *laptop) {
		l.cloud.With(func(c *fakeaws.Contents) {
			for key, o := range c.Buckets[stateBucket] {
				if strings.HasSuffix(key, "/run.json") && !bytes.Contains(o.Body(), []byte(runlog.StatusClosed)) {
					c.Buckets[stateBucket][key] = fakeaws.NewObject([]byte(`{"v": 2}`))
				}
			}
		})
		began := time.Now()
		l.must(l.command(func(p plane.Plane) error {
			runs, err := p.Log().ListRuns(l.Context(), runlog.Filter{})
			if len(runs) != 4 {
				l.Errorf("%d runs are listed, want 4", len(runs))
			}
			return err
		}))
		l.must(l.deploy("Other", "C c 1"))
		if err := l.deploy("App", "A a 3"); err == nil || time.Since(began) > 10*time.Second {
			l.Errorf("got %v after %s, want a refusal at once", err, time.Since(began))
		}
		l.want(1, "a 2", "b 1", "c 1")
	})
}
