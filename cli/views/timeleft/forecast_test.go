package timeleft

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func at(second int) time.Time { return time.Unix(1e9+int64(second), 0) }

// parseEvents builds events from text such as "A:0-10 B:10". That example means that resource A ran from second 0 to second 10, and that B
// started at second 10 and has not ended. The first letter of a name is used as the resource type.
func parseEvents(text string, shift int) (list []runlog.Event) {
	for word := range strings.FieldsSeq(text) {
		id, times, _ := strings.Cut(word, ":")
		for i, second := range strings.Split(times, "-") {
			n, _ := strconv.Atoi(second)
			list = append(list, runlog.Event{
				Type: []runlog.EventType{runlog.OpStarted, runlog.OpDone}[i], Time: at(n + shift), Stack: "shop", LogicalID: id, ResourceType: id[:1], Action: "update",
			})
		}
	}
	return list
}

// earlier is a fake store of past runs, newest first. Each string describes one run in the notation of parseEvents, such as "A:0-10".
type earlier []string

func (e earlier) ListRuns(context.Context, runlog.Filter) (list []runlog.Header, _ error) {
	for _, text := range e {
		list = append(list, runlog.Header{RunID: text, Status: runlog.StatusClosed, Counts: runlog.Counts{Updated: len(strings.Fields(text))}})
	}
	return list, nil
}

func (e earlier) Events(_ context.Context, id, _ string) ([]runlog.Event, error) {
	if id == "unreadable" {
		return nil, errors.New("denied")
	}
	return parseEvents(id, -10000*(1+slices.Index(e, id))), nil
}

func planOf(ids string) (plans []plan.StackView) {
	for id := range strings.FieldsSeq(ids) {
		plans = append(plans, plan.StackView{Stack: "shop", Changes: []diff.Change{{LogicalID: id, Type: id[:1], Action: diff.ActionUpdate}}})
	}
	return plans
}

func TestEstimate(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		earlier        earlier
		planned, sofar string
		want           Estimate // the expected estimate 20 seconds into the run
	}{
		"a chain adds up, with its gaps":  {earlier{"A:0-60 B:62-100"}, "A B", "A:0", Estimate{Left: 80 * s}},
		"side by side the longest counts": {earlier{"A:0-60 B:0-100"}, "A B", "A:0 B:0", Estimate{Left: 80 * s}},
		"a chain beside a longer one":     {earlier{"A:0-30 B:30-50 C:0-90"}, "A B C", "A:0 C:0", Estimate{Left: 70 * s}},
		"what is not planned is left out": {earlier{"A:0-30 B:30-900 C:900-910"}, "A C", "A:0", Estimate{Left: 20 * s}},
		"what is done is left out":        {earlier{"A:0-60 B:60-100"}, "A B", "A:0-10 B:10", Estimate{Left: 30 * s}},
		"the newest run wins":             {earlier{"", "", "", "", "", "A:0-30", "A:0-90"}, "A", "A:0", Estimate{Left: 10 * s}},
		"unless another is more alike":    {earlier{"A:0-30", "A:0-90 B:90-95"}, "A B", "A:0", Estimate{Left: 75 * s}},
		"from two runs, now side by side": {earlier{"A:0-30", "B:0-90"}, "A B", "A:0 B:0", Estimate{Left: 70 * s}},
		"a new one of a known type":       {earlier{"A1:0-60"}, "A2", "A2:0", Estimate{Left: 40 * s}},
		"a new type":                      {earlier{"A:0-60"}, "A B", "A:0", Estimate{Left: 40 * s, AtLeast: true}},
		"without the plan":                {earlier{"A:0-60"}, "", "A:0", Estimate{Left: 40 * s, AtLeast: true}},
		"a little late":                   {earlier{"A:0-18"}, "A", "A:0", Estimate{}},
		"slow":                            {earlier{"A:0-5 B:5-15"}, "A B", "A:0", Estimate{Left: 10 * s, AtLeast: true, Slow: true}},
		"a first deploy":                  {nil, "A", "A:0", Estimate{AtLeast: true}},
		"history can't be read":           {earlier{"unreadable"}, "A", "A:0", Estimate{AtLeast: true}},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := New(c.earlier, planOf(c.planned))
			f.Events(parseEvents(c.sofar, 0))
			for second := range 20 {
				f.Tick(at(second))
				synctest.Wait()
			}
			if got := f.Estimate(at(20)); got != c.want {
				t.Errorf("%s: %+v, want %+v", name, got, c.want)
			}
			f.Events([]runlog.Event{{Type: runlog.OpFail}})
			if got := f.Estimate(at(20)); got != (Estimate{}) {
				t.Errorf("%s, after a failure: %+v", name, got)
			}
		})
	}
}

func TestAForecastWithoutAPlanUsesTheAnnouncedOperations(t *testing.T) {
	f := New(nil, nil)
	outline := &runlog.Outline{Operations: []runlog.PlannedOp{{LogicalID: "A", Type: "A", Action: "update"}, {LogicalID: "B", Type: "B", Action: "update"}}}
	f.Events(append(parseEvents("A:0-5", 0), runlog.Event{Type: runlog.Planned, Stack: "shop", Outline: outline}))
	f.learn([]timings{timingsOf(parseEvents("A:0-10 B:10-70", -100))})
	if got := f.Estimate(at(5)); got.Left != time.Minute {
		t.Errorf("got %+v, want one minute left", got)
	}
}

// blockingLog is a run log whose reads block.
type blockingLog struct {
	earlier
	reads int
}

func (s *blockingLog) ListRuns(ctx context.Context, _ runlog.Filter) ([]runlog.Header, error) {
	s.reads++
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestHistoryIsSkippedForShortRunsAndNeverBlocks(t *testing.T) {
	for seconds, want := range map[int]int{2: 0, 9: 0, 60: 1} {
		log := &blockingLog{}
		f := New(log, planOf("A"))
		for second := range seconds {
			f.Tick(at(second))
		}
		f.Finish()
		if log.reads != want {
			t.Errorf("in %d s the log was asked %d times", seconds, log.reads)
		}
	}
}

// oneRun is a run log with one earlier run. It counts the reads of its events.
type oneRun struct {
	header runlog.Header
	reads  atomic.Int32
}

func (o *oneRun) ListRuns(context.Context, runlog.Filter) ([]runlog.Header, error) {
	return []runlog.Header{o.header}, nil
}

func (o *oneRun) Events(context.Context, string, string) ([]runlog.Event, error) {
	o.reads.Add(1)
	return nil, nil
}

func TestADestroyReadsOnlyTheRunsThatCanPredictIt(t *testing.T) {
	for name, c := range map[string]struct {
		counts        runlog.Counts
		took, elapsed int
		want          int32
	}{
		"a first deploy":                  {runlog.Counts{Created: 6}, 60, 60, 0},
		"a long destroy":                  {runlog.Counts{Deleted: 6}, 60, 5, 1},
		"a short destroy":                 {runlog.Counts{Deleted: 6}, 4, 9, 0},
		"a short one, when this is later": {runlog.Counts{Deleted: 6}, 4, 12, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			log := &oneRun{header: runlog.Header{Status: runlog.StatusClosed, Counts: c.counts, CreatedAt: at(-100), FinishedAt: at(c.took - 100)}}
			plans := planOf("A B C D E F")
			for _, v := range plans {
				v.Changes[0].Action = diff.ActionDelete
			}
			f := New(log, plans)
			for second := range c.elapsed {
				f.Tick(at(second))
				synctest.Wait()
			}
			f.Finish()
			if got := log.reads.Load(); got != c.want {
				t.Errorf("%s: its events were read %d times, want %d", name, got, c.want)
			}
		})
	}
}
