package command

import (
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// stopwatch measures how long the user has waited for a command. It pauses during prompts. A nil stopwatch measures nothing.
type stopwatch struct {
	clock clock.Clock
	began time.Time
	// app is the time spent running the app.
	app time.Duration
	// validation is the part of app that the CDK's validator has taken.
	validation time.Duration
}

func startStopwatch(clk clock.Clock) *stopwatch { return &stopwatch{clock: clk, began: clk.Now()} }

// restart begins a new measurement, for the watch command's next deploy.
func (w *stopwatch) restart() {
	if w != nil {
		w.began = w.clock.Now()
		w.app = 0
		w.validation = 0
	}
}

// pause stops the stopwatch until the returned function is called.
func (w *stopwatch) pause() (resume func()) {
	if w == nil {
		return func() {}
	}
	paused := w.clock.Now()
	return func() { w.began = w.began.Add(w.clock.Now().Sub(paused)) }
}

// elapsed returns the time so far, or 0 for a nil stopwatch.
func (w *stopwatch) elapsed() time.Duration {
	if w == nil {
		return 0
	}
	return w.clock.Now().Sub(w.began)
}

// addSynthesis adds the duration of one synthesis of the CDK app to the total synthesis time.
func (w *stopwatch) addSynthesis(took time.Duration) {
	if w != nil {
		w.app += took
	}
}

// synthesis returns how long the app has run, or 0 for a nil stopwatch.
func (w *stopwatch) synthesis() time.Duration {
	if w == nil {
		return 0
	}
	return w.app
}

// addValidation records how much of a synthesis the CDK's validator has taken.
func (w *stopwatch) addValidation(took time.Duration) {
	if w != nil {
		w.validation += took
	}
}

// slowValidation returns the validator's time if that is most of the synthesis and long enough to notice, and otherwise 0.
func (w *stopwatch) slowValidation() time.Duration {
	if w == nil || w.validation < time.Second || w.validation <= w.app/2 {
		return 0
	}
	return w.validation
}
