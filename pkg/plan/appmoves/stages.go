package appmoves

import (
	"path"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// Stages says which Stage a stack belongs to.
type Stages struct {
	ofStack map[addrs.StackRef]string
	known   map[string]bool
}

// StagesOf indexes the stacks of an app. An app without Stages need not list any.
func StagesOf(app []moves.Stack) Stages {
	s := Stages{ofStack: map[addrs.StackRef]string{}, known: map[string]bool{}}
	for _, stack := range app {
		s.ofStack[stack.StackRef] = stack.Stage
		s.known[stack.Stage] = true
	}
	return s
}

// Of returns Candidate.Stage and Candidate.AnyStage for a stack, which may be a nested one. stackPath is the construct path that its state
// shows, if any.
func (s Stages) Of(stack addrs.StackRef, stackPath string) (stage string, anyStage bool) {
	stack.Name = state.OutermostStack(stack.Name)
	if stage, inApp := s.ofStack[stack]; inApp || len(s.ofStack) == 0 {
		return stage, false
	}
	stage, _ = path.Split(stackPath)
	stage = strings.TrimSuffix(stage, "/")
	return stage, stackPath == "" || !s.known[stage]
}
