package run_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
)

// blind is a provider whose polls fail for as long as it has a failure.
type blind struct {
	*crashing
	failure *provider.Error
}

func newBlindWorld(t *testing.T, failure provider.Error) (*world, *blind) {
	w, c := newCrashingWorld(t)
	b := &blind{crashing: c, failure: &failure}
	w.engine.Providers = b
	return w, b
}

func (b *blind) For(string, provider.Route, []string) (provider.Provider, provider.Route, error) {
	return b, provider.RouteSDK, nil
}

func (b *blind) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	b.onPoll()
	if b.failure == nil {
		b.repaired = true
		return b.crashing.Poll(ctx, req, h)
	}
	failure := *b.failure
	return provider.Progress{}, &failure
}

var throttledPoll = provider.Error{Kind: provider.KindThrottled, Code: "Throttling", Undecided: true}

// slowService returns a stack whose only resource has to be polled.
func slowService() object { return one("Service", showing("bad")) }

func TestAnHourOfThrottledPollsOnlyDelaysACreate(t *testing.T) {
	w, b := newBlindWorld(t, throttledPoll)
	began := w.clk.Now()
	b.onPoll = func() {
		if w.clk.Now().Sub(began) > time.Hour {
			b.failure = nil
		}
	}

	w.succeeded(w.deploy(slowService()), marked(), calls("create Service"))
}

func TestACreateWhoseWaitEndsOnAFailedPollIsUnfinished(t *testing.T) {
	for name, failure := range map[string]provider.Error{
		"server errors":          {Kind: provider.KindUnavailable, Code: "InternalFailure", Undecided: true},
		"a denial":               {Kind: provider.KindAccessDenied, Code: "AccessDenied", Unfinished: &provider.Unfinished{}},
		"an error that may pass": {Kind: provider.KindConflict, Code: "Conflict", Unfinished: &provider.Unfinished{}},
	} {
		t.Run(name+", and the next deploy takes over its wait", func(t *testing.T) {
			w, b := newBlindWorld(t, failure)
			w.failed(w.deploy(slowService(), noRollback), marked("Service"), calls("create Service"), awaits(0))
			created := w.record("App").Resources["Service"].PhysicalID

			b.failure = nil
			w.succeeded(w.deploy(slowService()), marked())

			same(w, "the resources", []string{created}, w.cloud.exists())
		})

		t.Run(name+", and a rollback deletes it", func(t *testing.T) {
			w, _ := newBlindWorld(t, failure)

			w.failed(w.deploy(slowService()), lives(0))
		})

		t.Run(name+", and a rollback retains it", func(t *testing.T) {
			w, _ := newBlindWorld(t, failure)

			w.failed(w.deploy(one("Service", with(showing("bad"), object{"DeletionPolicy": "Retain"}))), orphans("Service"), lives(1))
		})
	}
}

func TestTheEntryOfACreateThatEndsEarlyNamesWhatIsUnwritten(t *testing.T) {
	w, _ := newBlindWorld(t, provider.Error{
		Kind: provider.KindTimeout, Unfinished: &provider.Unfinished{Partial: true}, Outstanding: &provider.Outstanding{Unwritten: []string{"DisplayName"}},
	})

	w.failed(w.deploy(slowService(), noRollback))

	entry := w.record("App").Resources["Service"]
	same(w, "the mark", &provider.Unfinished{Create: true, Partial: true}, unfinished.Of(entry))
	same(w, "the unsettled properties", []string{"DisplayName"}, entry.UnsettledProperties)
}

func TestACancellationEndsAWaitWhosePollsFail(t *testing.T) {
	w, b := newBlindWorld(t, throttledPoll)
	m := w.submitDeploy(slowService())
	var at time.Time
	b.onPoll = sync.OnceFunc(func() {
		at = w.clk.Now()
		w.cancel(m.runID)
	})

	w.holds(w.cut(w.finish(m)), marked("Service"), did(counts{Unfinished: 1}))

	w.withinAMinute(at)
}
