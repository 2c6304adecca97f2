package views

import (
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// FollowTask prints the progress that the run of a state command reports, until ctx ends. every is as in Follower.Every. The command
// prints the run's result itself, and goes on without progress if the events can't be read.
func (s *Streams) FollowTask(ctx context.Context, log RunSource, clk clock.Clock, every time.Duration, runID string) {
	if s.Quiet {
		return
	}

	f := Follower{Log: progressSource{log}, Clock: clk, Every: every, Renderers: []Renderer{taskProgress{s}}}
	_, _ = f.Follow(ctx, runID)
}

// progressSource has only the progress of a run, so that a Follower reads neither its header nor the runs of its stacks.
type progressSource struct{ log RunSource }

func (progressSource) Header(context.Context, string) (runlog.Header, error) {
	return runlog.Header{Status: runlog.StatusOpen}, nil
}

func (p progressSource) Events(ctx context.Context, runID, after string) ([]runlog.Event, error) {
	list, err := p.log.Events(ctx, runID, after)
	return slices.DeleteFunc(slices.Clone(list), func(e runlog.Event) bool { return e.Type != runlog.TaskProgress }), err
}

// taskProgress prints a line for each event. It never redraws, because several runs of one command share the terminal.
type taskProgress struct{ streams *Streams }

func (v taskProgress) Events(list []runlog.Event) {
	for _, e := range list {
		v.streams.Notice("%s: %s", e.Command, e.Advised.Of(e.Message))
	}
}

func (taskProgress) Tick(time.Time) {}

func (taskProgress) Finish() {}
