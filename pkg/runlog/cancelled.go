package runlog

import "strings"

// A run that was stopped early has the result FAILED. These failure summaries distinguish it from a run with an error. They are stored,
// so their text must not change.
const (
	// SummaryCancelled may be followed by the name of the user who cancelled the run.
	SummaryCancelled = "the run was cancelled"
	// SummaryNotBegun means that the deployment ended before this stack's run started.
	SummaryNotBegun = "the run was not begun"
)

// Cancelled reports whether the failure is a cancellation. f may be nil.
func (f *Failure) Cancelled() bool { return f != nil && strings.HasPrefix(f.Summary, SummaryCancelled) }

// NotBegun reports whether the failure is that the run never started. f may be nil.
func (f *Failure) NotBegun() bool { return f != nil && f.Summary == SummaryNotBegun }

// Cancelled reports whether the run has ended because somebody has cancelled it.
func (h Header) Cancelled() bool { return h.Failure.Cancelled() }

// Ending returns the outcome to display: CANCELLED, NOT BEGUN, or the run's result.
func Ending(r Result, f *Failure) string {
	switch {
	case f.Cancelled():
		return "CANCELLED"
	case f.NotBegun():
		return "NOT BEGUN"
	}
	return string(r)
}

// Interruption returns a phrase for messages that explains why an interrupted run has ended.
func (h Header) Interruption() string {
	if h.Cause == "" {
		return "its execution ended before its work did"
	}
	return "its execution ended with " + h.Cause
}
