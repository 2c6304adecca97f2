package command

import (
	"os"
	"slices"
	"testing"
	"time"
)

func TestTheCopiesOfOneCtrlCCountOnce(t *testing.T) {
	const ms = time.Millisecond
	arrivals := []time.Duration{0, 2 * ms, 300 * ms, 1200 * ms, 1201 * ms, 5000 * ms}
	signals := make(chan os.Signal, len(arrivals))
	for range arrivals {
		signals <- os.Interrupt
	}

	latest := func() time.Duration { return arrivals[len(arrivals)-len(signals)-1] }
	next := withoutEchoes(signals, func() time.Time { return time.Unix(0, 0).Add(latest()) })
	var counted []time.Duration
	for len(signals) > 0 {
		next()
		counted = append(counted, latest())
	}

	if want := []time.Duration{0, 1200 * ms, 5000 * ms}; !slices.Equal(counted, want) {
		t.Errorf("the signals at %v count, want %v", counted, want)
	}
}

func TestTheLaunchersVariablesAreNotPassedOn(t *testing.T) {
	t.Setenv("SLIPWAY_LAUNCHER_ASSEMBLY", "plane")
	for _, want := range []string{"plane", ""} {
		if got := takePackagedAssembly(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
