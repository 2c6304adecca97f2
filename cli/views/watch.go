package views

import (
	"maps"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// watchMemory is what the previous deploy of a watch has printed. Its methods work on nil, which remembers nothing.
type watchMemory struct {
	// brief is true from the second deploy on.
	brief bool
	// previous and current have the warnings of two consecutive deploys.
	previous, current map[string]bool
	// outputs has the latest outputs of each stack, as JSON.
	outputs map[addrs.StackRef]map[string]string
}

// BeginWatchedDeploy is called before each deploy of a watch. The first deploy prints as usual. A later one is Quiet, except that it prints
// the resources that it changes. It omits the stacks, outputs and warnings that are the same as before. Quiet and Verbose turn this off.
func (s *Streams) BeginWatchedDeploy() {
	s.saidSimulated = false
	switch {
	case s.watch != nil:
		s.Quiet = true
		s.watch.brief = true
		s.watch.previous = s.watch.current
		s.watch.current = map[string]bool{}
	case !s.Quiet && !s.Verbose:
		s.watch = &watchMemory{current: map[string]bool{}, outputs: map[addrs.StackRef]map[string]string{}}
	}
}

func (w *watchMemory) isBrief() bool { return w != nil && w.brief }

// repeats remembers a warning, and reports whether the previous deploy had it too.
func (w *watchMemory) repeats(warning string) bool {
	if w == nil {
		return false
	}
	w.current[warning] = true
	return w.previous[warning]
}

// news remembers a stack's outputs, and returns those that have changed. ok is false if there is nothing to say about the stack.
func (w *watchMemory) news(o Outcome) (outputs map[string]any, ok bool) {
	h := o.Header
	if w == nil || h.Result != runlog.ResultSucceeded {
		return o.Outputs, true
	}
	before := w.outputs[h.Stack]
	now := map[string]string{}
	for name, v := range o.Outputs {
		now[name] = value(v, 0)
	}
	w.outputs[h.Stack] = now
	outputs = maps.Clone(o.Outputs)
	maps.DeleteFunc(outputs, func(name string, _ any) bool { return before[name] == now[name] })
	return outputs, !w.brief || len(outputs) > 0 || h.Counts != runlog.Counts{Unchanged: h.Counts.Unchanged}
}
