package direct

import (
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
)

// The sweep begins after the first response, because a machine that was never online gets its error quickly. It takes every seventh case,
// unless -args -every 1 is given.
func TestAFaultOfTheNetworkAtAnyRequestLosesNothing(t *testing.T) {
	sample.Slow(t)
	before := []string{"Updated updated 1", "Replaced old 1", "Deleted deleted 1"}
	change := []string{"Updated updated 2", "Replaced new 1", "Created created 1"}
	var requests int
	onLaptop(t, before, func(l *laptop) {
		l.must(l.deploy("App", change...))
		l.mu.Lock()
		defer l.mu.Unlock()
		requests = l.requests
	})
	cases := 0
	sweep := func(name string, begin disturbance, d time.Duration) {
		for at := 2; at <= requests; at++ {
			if cases++; (uint64(cases)+sample.Seed(t))%uint64(*every) != 0 || !sample.Has(t, cases / *every, requests) {
				continue
			}
			t.Run(fmt.Sprint(name, " of ", d, " at ", at), func(t *testing.T) {
				t.Parallel()
				onLaptop(t, before, func(l *laptop) {
					l.fault = func(n int, r *http.Request) answer {
						if n != at {
							return nil
						}
						l.Log(r.Method, r.URL, r.Header.Get("X-Amz-Target"))
						return begin(l, d)
					}
					l.must(l.deploy("App", change...))
					l.want(0, "created 1", "new 1", "updated 2")
				})
			})
		}
	}
	sweep("silence", silence, 24*time.Hour)
	for _, d := range []time.Duration{10 * time.Second, 45 * time.Second, 70 * time.Second, 300 * time.Second} {
		sweep("outage", outage, d)
		sweep("suspension", suspension, d)
	}
}

var every = flag.Int("every", 7, "take one in this many cases of the sweep of network faults")

func TestAMachineThatWasNeverOnlineDoesNotWait(t *testing.T) {
	onLaptop(t, []string{"A a 1"}, func(l *laptop) {
		began := time.Now()
		l.offlineUntil = began.Add(time.Hour)
		l.wantError(l.deploy("App", "A a 2"), errOffline.Error())
		if waited := time.Since(began); waited > time.Minute {
			l.Errorf("the error came after %s", waited)
		}
	})
}

func TestTimeAsleepCountsTowardsTheLimit(t *testing.T) {
	onLaptop(t, []string{"A a 1"}, func(l *laptop) {
		l.fault = func(_ int, r *http.Request) answer {
			if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".CreateStream") {
				return suspension(l, offlineLimit)
			}
			return nil
		}
		l.wantError(l.deploy("App", "B b 1"), "asleep for more than 30 minutes")
		l.want(1, "a 1", "b 1")
	})
}

func TestACommandIsNotResumedAgainstTheWillOfOthers(t *testing.T) {
	for why, meanwhile := range map[string]func(*laptop) error{
		"somebody else has changed": func(l *laptop) error { return l.deploy("App", "A a 3", "B b 1") },
		"removed by force":          (*laptop).forceUnlock,
		"it was cancelled": func(l *laptop) error {
			return l.withHolder(func(p plane.Plane, runID string) error { return p.Cancel(l.Context(), runID, "other") })
		},
	} {
		onLaptop(t, []string{"A a 1", "B b 1"}, func(l *laptop) {
			l.offlineBefore("AddTagsToStream", 10*time.Minute)
			other := make(chan error, 1)
			time.AfterFunc(5*time.Minute, func() { other <- meanwhile(l.colleague()) })
			l.wantError(l.deploy("App", "A a 2"), why)
			l.must(<-other)
			if live, locks := l.live(); !slices.Contains(live, "b 1") || len(locks) > 0 {
				l.Errorf("%s: the streams are %q and the locks are %q, want b and no lock", why, live, locks)
			}
		})
	}
}

// An earlier deploy with --no-rollback has left its own changes in the journal. They are part of the target.
func TestAResumedDeployRollsBackToWhereTheCommandBegan(t *testing.T) {
	for _, operation := range []string{"AddTagsToStream", "DeleteStream"} {
		onLaptop(t, []string{"A a 1"}, func(l *laptop) {
			l.must(l.deploy("Other", "T taken 0"))
			time.Sleep(time.Hour)
			l.options = request.Options{DisableValidation: true, NoRollback: true}
			l.wantError(l.deploy("App", "A a 2", "T taken 1 A"), "FAILED")
			l.options.NoRollback = false
			l.offlineBefore(operation, 5*time.Minute)
			l.wantError(l.deploy("App", "A a 3", "B b 1 A", "T taken 1 B"), "FAILED")
			l.want(0, "a 2", "taken 0")
			if !strings.Contains(l.said.String(), "This machine is offline.") {
				l.Errorf("the command has said %q, want it to say that it is offline", l.said.String())
			}
		})
	}
}

func TestAResumedDeployRecreatesAResourceOnce(t *testing.T) {
	onLaptop(t, []string{"A a 1"}, func(l *laptop) {
		l.options = request.Options{Recreate: []string{"A"}, Replace: true}
		deletes := 0
		l.fault = func(_ int, r *http.Request) answer {
			if !strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".DeleteStream") {
				return nil
			}
			l.cloud.With(func(c *fakeaws.Contents) { deletes += len(c.Streams) })
			if l.offlineUntil.IsZero() {
				return outage(l, 5*time.Minute)
			}
			return nil
		}
		l.must(l.deploy("App", "A a 1", "B b 1 A"))
		l.want(0, "a 1", "b 1")
		if deletes != 1 {
			l.Errorf("the stream was deleted %d times, want once", deletes)
		}
	})
}

func TestADeployNamesTheDenialThatHasStoppedIt(t *testing.T) {
	onLaptop(t, []string{"Old old 1"}, func(l *laptop) {
		denying := false
		l.fault = func(_ int, r *http.Request) answer {
			denying = denying || strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".CreateStream")
			if !denying || r.Method != http.MethodPut {
				return nil
			}
			return func(*http.Request) (*http.Response, error) {
				w := httptest.NewRecorder()
				http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
				return w.Result(), nil
			}
		}
		if err := l.deploy("App", "A a 1"); err == nil || !strings.Contains(err.Error(), "AccessDenied") || strings.Contains(err.Error(), "offline") {
			t.Errorf("got %v, want the denial", err)
		}
		time.Sleep(time.Minute)
		l.fault = nil
		l.must(l.deploy("App", "A a 1"))
		l.want(0, "a 1")
	})
}
