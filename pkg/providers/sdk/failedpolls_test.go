package sdk

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// always makes every request to the named API call fail.
func always(call string, err error) func(string, bool) error {
	return func(c string, _ bool) error {
		if c == call {
			return err
		}
		return nil
	}
}

// failureOf returns the error with which an operation ends.
func (b *bench) failureOf(do func(context.Context, provider.Request) (provider.Progress, error), req provider.Request) *provider.Error {
	b.Helper()
	_, err := b.runStep(do, req)
	failure, ok := errors.AsType[*provider.Error](err)
	if !ok {
		b.Fatalf("the operation ends with %v, want a provider's error", err)
	}
	return failure
}

// The engine deletes the resource of a failed create as a remnant, unless the error says that it is unfinished.
func TestNoFailedPollMakesARemnant(t *testing.T) {
	for name, c := range map[string]struct {
		err      error
		repeated bool
	}{
		"throttling":     {coded("ThrottlingException"), true},
		"a server error": {coded("InternalFailure"), true},
		"no response":    {errLost, true},
		"a denial":       {coded("AccessDenied"), false},
		"expired keys":   {coded("ExpiredToken"), false},
	} {
		for _, call := range []string{"Stable", "Read"} {
			t.Run(name+" in "+call, func(t *testing.T) {
				b := newBench(t, kind(ByName))
				b.store.fail = always(call, c.err)

				failure := b.failureOf(b.p.Create, request(map[string]any{"QueueName": "q"}))

				if failure.Unfinished == nil || failure.Unfinished.Partial {
					t.Errorf("the mark is %+v, want that of a create that has made all of its writes", failure.Unfinished)
				}
				if failure.PhysicalID != "q" {
					t.Errorf("the error names the resource %q, want q", failure.PhysicalID)
				}
				if failure.Undecided != c.repeated {
					t.Errorf("the engine repeats the poll: %t, want %t", failure.Undecided, c.repeated)
				}
			})
		}
	}
}

func TestAnOutageBeforeTheLastWriteOfACreateNamesWhatIsUnwritten(t *testing.T) {
	for _, call := range []string{"Stable", "Put RedrivePolicy"} {
		t.Run(call, func(t *testing.T) {
			b := newBench(t, kind(ByName))
			b.store.fail = always(call, coded("ThrottlingException"))

			failure := b.failureOf(b.p.Create, request(map[string]any{"QueueName": "q", "RedrivePolicy": "r"}))

			if !failure.Undecided {
				t.Error("the engine would start over")
			}
			if failure.Unfinished == nil || !failure.Unfinished.Partial {
				t.Errorf("the mark is %+v, want a partial one", failure.Unfinished)
			}
			if want := []string{"RedrivePolicy"}; !slices.Equal(failure.Outstanding.Unwritten, want) {
				t.Errorf("the unwritten properties are %q, want %q", failure.Outstanding.Unwritten, want)
			}
		})
	}
}

func TestADeadlineThatPassesDuringAFailedPollMakesNoRemnant(t *testing.T) {
	k := kind(ByName)
	k.Deadline = 10 * time.Second
	b := newBench(t, k)
	b.store.fail = always("Stable", coded("ThrottlingException"))

	failure := b.failureOf(b.p.Create, request(map[string]any{"QueueName": "q"}))

	if failure.Unfinished == nil {
		t.Errorf("the resource is a remnant after %v", failure)
	}
}

func TestAPollThatShowsAFailedResourceMakesARemnant(t *testing.T) {
	for name, err := range map[string]error{"a failed status": Broken("it has failed", nil), "it is gone": coded("ResourceNotFoundException")} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, kind(ByName))
			b.store.fail = always("Stable", err)

			failure := b.failureOf(b.p.Create, request(map[string]any{"QueueName": "q"}))

			if failure.Unfinished != nil || failure.Undecided {
				t.Errorf("the error is %+v, want a plain failure", failure)
			}
		})
	}
}

func TestAStoppingRunCanEndAWaitWhosePollsFail(t *testing.T) {
	b := newBench(t, kind(ByName))
	b.store.fail = always("Stable", coded("ThrottlingException"))

	progress, err := b.p.Create(t.Context(), request(map[string]any{"QueueName": "q"}))

	if err != nil || !progress.OnlyReads {
		t.Errorf("the create returns %+v and %v, want a wait that only reads", progress, err)
	}
}

func TestAStoppingRunFailsAWaitForSignalsWhosePollsFail(t *testing.T) {
	b := newBench(t, kind(ByName))
	b.store.fail = always("Stable", coded("ThrottlingException"))
	req := request(map[string]any{"QueueName": "q"})
	req.CreationPolicy = map[string]any{"ResourceSignal": map[string]any{"Count": "1"}}
	req.Stop = true

	if failure := b.failureOf(b.p.Create, req); failure.Code != provider.CodeStopped {
		t.Errorf("the create ends with %v, want it stopped", failure)
	}
}

func TestFailedPollsDoNotStartAnUpdateOver(t *testing.T) {
	b := newBench(t, kind(ByName))
	b.store.things["q"] = &thing{properties: map[string]any{}}
	b.store.fail = always("Stable", coded("ThrottlingException"))
	req := request(map[string]any{"QueueName": "q", "RedrivePolicy": "r"})
	req.PhysicalID = "q"
	req.Previous = map[string]any{"QueueName": "q"}

	failure := b.failureOf(b.p.Update, req)

	if !failure.Undecided {
		t.Error("the engine would send the update again")
	}
	if failure.Unfinished == nil {
		t.Error("the resource would get no mark")
	}
}
