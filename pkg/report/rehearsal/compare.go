package rehearsal

import (
	"crypto/sha256"
	"fmt"
	"math"
	"time"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Key returns a hash of a plan. Two plans have the same hash if they apply the same actions to the same resources.
func Key(list []plan.StackView) string {
	sum := sha256.New()
	for _, v := range list {
		fmt.Fprintln(sum, v.Command, v.Account, v.Region, v.Stack)
		for _, c := range v.Changes {
			fmt.Fprintln(sum, c.LogicalID, c.Type, c.Action)
		}
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:16])
}

// Comparison compares how long a deploy took with the prediction from its rehearsal (a simulation of the deploy). Times are in seconds.
type Comparison struct {
	// Predicted and Took reach from the start of the first operation to the end of the last.
	Predicted, Took float64
	// Furthest is the step whose duration differed most from the prediction.
	Furthest Step
	// FurthestTook is how many seconds the step with the largest prediction error (Furthest) really took.
	FurthestTook float64
}

// Compare compares the events of a real deploy with the prediction. ok is false if none of the predicted steps has completed.
func (r Rehearsal) Compare(events []runlog.Event) (c Comparison, ok bool) {
	steps := map[[5]string]Step{}
	for _, s := range r.Stacks {
		for _, step := range s.Steps {
			steps[[5]string{s.Account, s.Stack, s.Region, step.LogicalID, string(step.Action)}] = step
			c.Predicted = max(c.Predicted, step.Start+step.Seconds)
		}
	}
	var first, last time.Time
	for _, e := range events {
		step, predicted := steps[[5]string{e.Account, e.Stack, e.Region, e.LogicalID, e.Action}]
		// Release 0.2.0 recorded no account in a rehearsal.
		for _, s := range r.Stacks {
			if !predicted && s.Account == "" {
				step, predicted = steps[[5]string{s.Account, e.Stack, e.Region, e.LogicalID, e.Action}]
			}
		}
		if !predicted || e.Type != runlog.OpDone || e.ChildRun != "" {
			continue
		}
		took := time.Duration(e.DurationMs) * time.Millisecond
		if began := e.Time.Add(-took); !ok || began.Before(first) {
			first = began
		}
		if e.Time.After(last) {
			last = e.Time
		}
		if !ok || math.Abs(took.Seconds()-step.Seconds) > math.Abs(c.FurthestTook-c.Furthest.Seconds) {
			c.Furthest, c.FurthestTook = step, took.Seconds()
		}
		ok = true
	}
	c.Took = last.Sub(first).Seconds()
	return c, ok
}
