package clock

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
)

func TestASteadyClockNeverGoesBack(t *testing.T) {
	start := time.Date(2026, 10, 25, 2, 59, 0, 0, time.UTC)
	source := clocktest.NewFake(start)
	s := NewSteady(source)
	for _, step := range []struct {
		what string
		set  time.Duration
		want time.Duration // the expected offset from the start time
	}{
		{"at first it shows its source", 0, 0},
		{"it goes with it", time.Minute, time.Minute},
		{"the source is set back an hour", -time.Hour, time.Minute},
		{"it goes on at the source's pace", 10 * time.Minute, 11 * time.Minute},
		{"the source is set back once more", -time.Minute, 11 * time.Minute},
		{"it still goes on", 2 * time.Hour, 131 * time.Minute},
	} {
		source.Advance(step.set)
		if got := s.Now().Sub(start); got != step.want {
			t.Errorf("%s: %s after the start, want %s", step.what, got, step.want)
		}
	}
}

func TestASteadyClockAdvancesToTheTimeOfAnotherProcess(t *testing.T) {
	start := time.Date(2026, 10, 25, 2, 0, 0, 0, time.UTC)
	source := clocktest.NewFake(start)
	s := NewSteady(source)
	s.AtLeast(start.Add(-time.Minute))
	if got := s.Now(); !got.Equal(start) {
		t.Errorf("an earlier time has changed it to %s", got)
	}
	s.AtLeast(start.Add(time.Hour))
	source.Advance(time.Minute)
	if want := start.Add(61 * time.Minute); !s.Now().Equal(want) {
		t.Errorf("it shows %s, want %s", s.Now(), want)
	}
}

func TestASteadyClockOnARealOneKeepsRealTime(t *testing.T) {
	s := NewSteady(Real{})
	before := time.Now().Round(0)
	if now := s.Now(); now.Before(before) || now.After(time.Now().Round(0)) {
		t.Errorf("it shows %s", now)
	}
}
