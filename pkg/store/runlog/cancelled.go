package runlog

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
)

// A run that was stopped early has the result FAILED. Its failure's code distinguishes it from a run with an error.
const (
	// SummaryCancelled may be followed by the name of the user who cancelled the run.
	SummaryCancelled = "the run was cancelled"
	// SummaryNotBegun means that the deployment ended before this stack's run started.
	SummaryNotBegun = "the run was not begun"
)

// HasCode reports whether the failure has the given code. f may be nil.
func (f *Failure) HasCode(code string) bool { return f != nil && f.Code == code }

// Cancelled reports whether the failure is a cancellation. f may be nil.
func (f *Failure) Cancelled() bool { return f.HasCode(codes.Cancelled) }

// NotBegun reports whether the failure is that the run never started. f may be nil.
func (f *Failure) NotBegun() bool { return f.HasCode(codes.NotBegun) }

// Cancelled reports whether the run has ended because somebody has cancelled it.
func (h Header) Cancelled() bool { return h.Failure.Cancelled() }

// Interruption returns a phrase for messages that explains why an interrupted run has ended.
func (h Header) Interruption() string {
	if h.Cause == "" {
		return "its execution ended before its work did"
	}

	// Lambda reports a lack of memory as Runtime.OutOfMemory (https://github.com/nasa-gcn/gcn.nasa.gov/pull/3628), or only as a killed
	// process (https://github.com/awslabs/amazon-s3-find-and-forget/pull/283).
	phrase := "its execution ended with " + h.Cause
	if strings.HasPrefix(h.Cause, "Runtime.OutOfMemory") || strings.HasSuffix(h.Cause, "signal: killed") {
		phrase += ", so a function has probably run out of memory (deploy fewer stacks at once, or raise the control plane's parameter FunctionMemory)"
	}
	return phrase
}
