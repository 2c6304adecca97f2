package main

import (
	"time"

	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

// ratioToPeer returns the figure for Slipway's time as a fraction of another tool's. With added latency, it never fails. Slipway's time is
// then mostly round trips, and the other tool's is largely processor time, so the ratio rises on a faster machine.
func ratioToPeer(name string, ratio, goal float64, away time.Duration) figures.Figure {
	return figures.Figure{Name: name, Value: ratio, Goal: goal, Tolerance: tolerance, OnlyShown: away > 0}
}

// secondsBesideBefore returns the figure that compares Slipway's time with that of BEFORE in the same run.
func secondsBesideBefore(name string, ours, before float64) figures.Figure {
	return figures.Figure{Name: name + ": seconds, beside BEFORE", Value: ours, Baseline: before, Tolerance: tolerance}
}
