package command

import (
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// shownWarnings records the warnings that were shown while a run was in progress, so that they are not printed again at the end. It
// implements views.Renderer in order to see the run's events. Only warnings from planning appear as events. Later ones, such as a failure
// to delete an old resource, appear only in the run's header (its status record).
type shownWarnings map[[2]string]bool

// Events implements views.Renderer.
func (s shownWarnings) Events(list []runlog.Event) {
	for _, e := range list {
		if e.Type == runlog.Warned {
			s[[2]string{e.RunID, e.Message}] = true
		}
	}
}

// Tick implements views.Renderer.
func (shownWarnings) Tick(time.Time) {}

// Finish implements views.Renderer.
func (shownWarnings) Finish() {}

// others returns the warnings of a deploy and its stacks that have not been shown yet.
func (s shownWarnings) others(root runlog.Header, outcomes []views.Outcome) (list diag.Diagnostics) {
	names := views.StacksOf(outcomes)
	add := func(h runlog.Header) {
		for _, d := range h.Diagnostics {
			if d.Severity == diag.Warning && !s[[2]string{h.RunID, d.Error()}] {
				s[[2]string{h.RunID, d.Error()}] = true
				list = append(list, inAccount(diag.Diagnostics{d}, names.Account(h.Stack))...)
			}
		}
	}
	for _, o := range outcomes {
		add(o.Header)
	}
	add(root)
	return list
}
