package timeline

import "github.com/slipway-cdk/slipway/pkg/runlog"

// WaitingRun chooses the run whose wait is displayed for the deployment h. A deployment is a run over several stacks, and each stack has a
// run of its own. The candidates are h and the runs of its stacks, which are looked up in others. That slice may also include runs of
// unrelated deployments.
//
// A run that waits for an approval takes priority, because somebody has to act. If no run is waiting, the result is h.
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
