package timeline

import "github.com/slipway-cdk/slipway/pkg/runlog"

// WaitingRun returns the run that a deployment is shown as waiting on: the deployment itself, or else the run of one of
// its stacks. A wait for an approval comes first, because somebody has to act on it. If nothing waits, it returns h.
// others may have runs of any deployment.
func WaitingRun(h runlog.Header, others []runlog.Header) runlog.Header {
	found := h
	if h.Status != runlog.StatusOpen {
		return found
	}
	for _, other := range others {
		if other.Root != h.RunID || other.Waiting == nil || other.Status == runlog.StatusSettling {
			continue
		}
		if other.Waiting.Kind() == runlog.ForApproval {
			return other
		}
		if found.Waiting == nil {
			found = other
		}
	}
	return found
}
