package run_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// reporting is the cloud with a provider that amends the progress of its unfinished creates. elapsed is the time since the first call.
type reporting struct {
	*cloud
	now   func() time.Time
	began time.Time
	amend func(p *provider.Progress, req provider.Request, elapsed time.Duration)
}

func (r *reporting) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	r.began = r.now()
	p, err := r.cloud.Create(ctx, req)
	return r.amended(p, req), err
}

func (r *reporting) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	p, err := r.cloud.Poll(ctx, req, h)
	return r.amended(p, req), err
}

func (r *reporting) amended(p provider.Progress, req provider.Request) provider.Progress {
	if p.Handle != nil {
		r.amend(&p, req, r.now().Sub(r.began))
	}
	return p
}

// reports makes the create of A take a quarter of an hour, during which amend changes what the provider says.
func (w *world) reports(amend func(p *provider.Progress, req provider.Request, elapsed time.Duration)) {
	w.cloud.script("create A", script{takes: 15 * time.Minute})
	w.engine.Providers = &provider.Registry{Fallback: &reporting{cloud: w.cloud, now: w.clk.Now, amend: amend}}
}

// waitedFor returns the messages of a run's RESOURCE_PROGRESS events.
func (w *world) waitedFor(h runlog.Header) (messages []string) {
	for _, e := range w.events(h.RunID, runlog.OpProgress) {
		same(w, "the subject of the event", "A", e.Subject())
		messages = append(messages, e.Message)
	}
	return messages
}

func TestEachChangeOfWhatAnOperationWaitsForIsOneEvent(t *testing.T) {
	w := newWorld(t)
	sentences := []string{"0 of 2 tasks", "1 of 2 tasks", "0 of 2 tasks", "", ""}
	w.reports(func(p *provider.Progress, _ provider.Request, elapsed time.Duration) {
		p.Waiting = sentences[elapsed/(3*time.Minute)]
	})
	h := w.succeeded(w.deploy(one("A", topic(object{}))))
	same(w, "the events", sentences[:4], w.waitedFor(h))
}

func TestAPollThatWasHeldBackDoesNotWithdrawTheSentence(t *testing.T) {
	w := newWorld(t)
	w.reports(func(p *provider.Progress, _ provider.Request, elapsed time.Duration) {
		p.Throttled = elapsed/time.Minute%2 == 1
		if !p.Throttled {
			p.Waiting = "a DNS record"
		}
	})
	same(w, "the events", []string{"a DNS record"}, w.waitedFor(w.succeeded(w.deploy(one("A", topic(object{}))))))
}

func TestTheErrorOfARepeatedRequestIsReportedUnlessItPassesAtOnce(t *testing.T) {
	for lost, want := range map[int][]string{1: nil, 6: {"repeating a request after Unavailable: no answer"}} {
		w := newWorld(t, lost, " lost responses")
		w.cloud.script("create A", script{silent: func(n int) bool { return n <= lost }})
		same(w, "the events", want, w.waitedFor(w.succeeded(w.deploy(one("A", topic(object{}))))))
	}
}

func TestAWaitRevealsNoSecret(t *testing.T) {
	w := secretWorld(t)
	w.reports(func(p *provider.Progress, req provider.Request, elapsed time.Duration) {
		quoted, _ := req.Properties["DisplayName"].(string)
		p.Waiting = "the name " + quoted
		if elapsed > 5*time.Minute {
			p.Retrying = &provider.Error{Kind: provider.KindUnavailable, Code: "InternalFailure", Message: "can't store " + quoted}
		}
	})
	h := w.succeeded(w.deployWith(hidden(object{"DisplayName": withPassword()}, object{}), map[string]string{"Password": "battery-staple"}))
	got := w.waitedFor(h)
	if len(got) != 2 || slices.ContainsFunc(got, func(m string) bool { return strings.Contains(m, "battery") || !strings.Contains(m, "***") }) {
		t.Errorf("the events say %q, want the sentence and the error, both redacted", got)
	}
}
