package executor

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAFailureQuotesTheMessageOfTheService(t *testing.T) {
	for _, c := range []struct {
		err  provider.Error
		want string
	}{
		{provider.Error{Message: "said", Err: errors.New("wrapped")}, "said"}, {provider.Error{Err: errors.New("wrapped")}, "wrapped"}, {provider.Error{}, ""},
	} {
		if got := failed(runlog.Op{}, &c.err); got.Status != runlog.OpFailed || got.Error.Message != c.want {
			t.Errorf("got %+v, want a failed operation with the message %q", got, c.want)
		}
	}
}

// slowDelete is a provider whose deletes take a minute.
type slowDelete struct{ provider.Provider }

func (slowDelete) Delete(context.Context, provider.Request) (provider.Progress, error) {
	return provider.Progress{Handle: &provider.Handle{}, RetryAfter: time.Minute}, nil
}

func (slowDelete) Poll(context.Context, provider.Request, provider.Handle) (provider.Progress, error) {
	return provider.Progress{Done: true}, nil
}

func TestARemnantIsRemovedIfTheScaledWaitFitsIntoTheCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for speed, want := range map[float64]error{1: errRemains, 60: nil} {
			e := Executor{Clock: clock.Scaled{Speed: speed}}
			err := e.removeRemnant(t.Context(), slowDelete{}, provider.Request{}, "remnant", time.Now().Add(10*time.Second))
			if !errors.Is(err, want) {
				t.Errorf("at speed %v the error is %v, want %v", speed, err, want)
			}
		}
	})
}
