package task

import (
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Reading returns a session that belongs to no task, for code that only reads. It takes no locks and is never saved.
func Reading(p planner.Planner, clk clock.Clock, req request.Request) *Session {
	req.Options.WaitForLock = 0
	return &Session{Request: req, Planner: p, Clock: clk, DryRun: true, header: runlog.Header{RunID: req.RunID}, file: &taskFile{}}
}

// Blank returns a stack with an empty state, without reading the stored one.
func (s *Session) Blank(stack request.Stack) *Stack {
	empty := &workingstate.State{Record: workingstate.CopyRecord(nil, stack.StackRef), Sidecar: &state.Sidecar{}}
	return &Stack{Stack: stack, session: s, Working: empty}
}

// TakeNotes returns and removes the problems that Note has collected.
func (s *Session) TakeNotes() diag.Diagnostics {
	notes := s.file.Diagnostics
	s.file.Diagnostics = nil
	return notes
}
