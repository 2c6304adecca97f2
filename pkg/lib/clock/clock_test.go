package clock

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
)

func TestEveryClockEndsItsSleepWithTheContext(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	for name, c := range map[string]Clock{"real": Real{}, "scaled": Scaled{Speed: 2}, "instant": Scaled{}, "fake": clocktest.NewFake(time.Unix(0, 0))} {
		if err := c.Sleep(ctx, time.Hour); !errors.Is(err, context.Canceled) {
			t.Errorf("%s: got %v, want context.Canceled", name, err)
		}
	}
}

func TestAnInstantClockShortensSleeps(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := (Scaled{}).Sleep(ctx, 10*time.Hour); err != nil {
		t.Fatal(err)
	}
	if err := (Scaled{Speed: 1e9}).Sleep(ctx, time.Hour); err != nil {
		t.Fatal(err)
	}
}
