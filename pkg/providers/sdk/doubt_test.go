package sdk

import (
	"context"
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// unmarkable returns a Kind for a resource type that has no tags.
func unmarkable() Kind[*store] {
	k := kind(ByName)
	k.Unmarkable = true
	k.Find = func(_ context.Context, c *Call[*store]) (found Found, err error) {
		err = c.Client.with("Find", "q", func(t *thing) { found = Found{ID: "q", Properties: t.properties} })
		return found, err
	}
	return k
}

// createWithRetries creates the queue "q", and retries as a real deploy would. It acts as if a new process took over after every wait.
func (b *bench) createWithRetries() (progress provider.Progress, err error) {
	req := request(map[string]any{"QueueName": "q"})
	for range 10 {
		progress, err = b.p.Create(b.Context(), req)
		for req.Repeat = true; err == nil && !progress.Done; {
			b.clock.Advance(progress.RetryAfter)
			progress, err = b.p.Poll(b.Context(), req, *progress.Handle)
		}
		if !provider.Retryable(err) {
			break
		}
		req.Repeat = !hadNoEffect(err)
	}
	return progress, err
}

func hadNoEffect(err error) bool {
	failure, ok := errors.AsType[*provider.Error](err)
	return ok && failure.NoEffect
}

// failing makes the first n requests to the named API call fail before they have an effect.
func failing(call string, n int, err error) func(string, bool) error {
	return func(c string, after bool) error {
		if c != call || after || n == 0 {
			return nil
		}
		n--
		return err
	}
}

func TestAnEqualResourceThatExistedBeforeIsNeverAdopted(t *testing.T) {
	for _, call := range []string{"Find", "Create"} {
		for _, fault := range []error{errLost, coded("InternalFailure"), coded("ThrottlingException"), coded("AccessDenied")} {
			for _, n := range []int{1, maxTries + 1, 3 * maxTries} {
				b := newBench(t, unmarkable())
				b.store.things["q"] = &thing{properties: map[string]any{"QueueName": "q"}}
				b.store.fail = failing(call, n, fault)
				_, err := b.createWithRetries()
				if failure, ok := errors.AsType[*provider.Error](err); !ok || failure.PhysicalID != "" {
					t.Errorf("%s fails %d times with %v: the create ends with %v", call, n, fault, err)
				}
			}
		}
	}
}

func TestAResourceWithoutTagsIsRecoveredAfterALostResponse(t *testing.T) {
	for _, throttled := range []int{0, 1, maxTries + 1} {
		b := newBench(t, unmarkable())
		lookup := failing("Find", throttled, coded("ThrottlingException"))
		create := once("Create", true, errLost)
		b.store.fail = func(call string, after bool) error { return errors.Join(lookup(call, after), create(call, after)) }
		if p, err := b.createWithRetries(); err != nil || p.PhysicalID != "q" || b.store.created != 1 {
			t.Errorf("after %d throttled lookups: %d resources, %+v, %v", throttled, b.store.created, p, err)
		}
	}
}

func TestAHandleThatSaysNothingWasSentIsReplacedBeforeTheCreate(t *testing.T) {
	b := newBench(t, unmarkable())
	b.store.fail = failing("Find", 1, coded("ThrottlingException"))
	req := request(map[string]any{"QueueName": "q"})
	progress, err := b.p.Create(t.Context(), req)
	if err == nil {
		progress, err = b.p.Poll(t.Context(), req, *progress.Handle)
	}
	if err != nil || progress.Done || b.store.created != 0 {
		t.Fatalf("after the lookup: %d resources, %+v, %v", b.store.created, progress, err)
	}
	// The first iteration sends the create. The second simulates a process that takes over after a crash: it resumes from the progress that
	// was saved before the create.
	for _, req.Repeat = range []bool{false, true} {
		if p, err := b.p.Poll(t.Context(), req, *progress.Handle); err != nil || p.PhysicalID != "q" || b.store.created != 1 {
			t.Errorf("repeated %t: %d resources, %+v, %v", req.Repeat, b.store.created, p, err)
		}
	}
}

func TestADeniedLookupDoesNotStopACreate(t *testing.T) {
	b := newBench(t, unmarkable())
	b.store.fail = failing("Find", 100, coded("AccessDenied"))
	if p, err := b.createWithRetries(); err != nil || p.PhysicalID != "q" {
		t.Errorf("got %+v, %v; want the resource q", p, err)
	}
}

func TestACreateHadNoEffectOnlyIfEveryRequestWasRejected(t *testing.T) {
	rejected := failing("Create", 100, coded("ValidationError"))
	lost := once("Create", false, errLost)
	for _, c := range []struct {
		name   string
		fail   func(string, bool) error
		repeat bool
		want   bool
	}{
		{"the request is rejected", rejected, false, true},
		{"an earlier attempt has an unknown outcome", rejected, true, false},
		{"an earlier response was lost", func(call string, after bool) error {
			if err := lost(call, after); err != nil {
				return err
			}
			return rejected(call, after)
		}, false, false},
		{"a later request is rejected", failing("Read", 100, coded("ValidationError")), false, false},
	} {
		b := newBench(t, kind(ByMark))
		b.store.fail = c.fail
		req := request(map[string]any{"QueueName": "q"})
		req.Repeat = c.repeat
		if _, err := b.runStep(b.p.Create, req); err == nil || hadNoEffect(err) != c.want {
			t.Errorf("%s: no effect is %t, want %t: %v", c.name, hadNoEffect(err), c.want, err)
		}
	}
}
