package runlog

import "strings"

// A run that was cut short has the result FAILED. These summaries of its failure tell it from one in which something went
// wrong. They are stored, so their words stay.
const (
	// SummaryCancelled may be followed by who has cancelled the run.
	SummaryCancelled = "the run was cancelled"
	// SummaryNotBegun: the deployment ended before the turn of this stack came.
	SummaryNotBegun = "the run was not begun"
)

// Cancelled reports whether the failure is that somebody has cancelled the run. f may be nil.
func (f *Failure) Cancelled() bool { return f != nil && strings.HasPrefix(f.Summary, SummaryCancelled) }

// NotBegun reports whether the failure is that the run never had its turn. f may be nil.
func (f *Failure) NotBegun() bool { return f != nil && f.Summary == SummaryNotBegun }

// Cancelled reports whether the run has ended because somebody has cancelled it.
func (h Header) Cancelled() bool { return h.Failure.Cancelled() }

// Ending is what people are told of a run's end: CANCELLED, NOT BEGUN, or else its result.
func Ending(r Result, f *Failure) string {
	switch {
	case f.Cancelled():
		return "CANCELLED"
	case f.NotBegun():
		return "NOT BEGUN"
	}
	return string(r)
}

// Interruption says why an interrupted run has ended.
func (h Header) Interruption() string {
	if h.Cause == "" {
		return "its execution ended before its work did"
	}
	return "its execution ended with " + h.Cause
}
