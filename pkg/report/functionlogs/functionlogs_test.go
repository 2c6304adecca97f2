package functionlogs

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

var app = addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: "App"}

// watcher is a Tail that follows in-memory log groups. A read returns three events, or as many as it takes to make progress.
type watcher struct {
	Tail
	events   map[string][]Event
	fails    map[string]error
	reads    map[string]int
	shown    []string
	warnings []Problem
}

func newWatcher(groups ...string) *watcher {
	w := &watcher{events: map[string][]Event{}, fails: map[string]error{}, reads: map[string]int{}}
	w.Tail = Tail{
		Clock: clock.Real{},
		Show: func(l Line) error {
			w.shown = append(w.shown, l.Label+" "+l.Message)
			return nil
		},
		Warn: func(p Problem) { w.warnings = append(w.warnings, p) },
	}
	w.deployed(groups...)
	return w
}

func (w *watcher) deployed(names ...string) {
	var groups []Group
	for _, name := range names {
		groups = append(groups, Group{Stack: app, Name: name, Label: strings.ToUpper(name)})
	}
	w.Set(groups, func(addrs.StackRef) Reader { return w.read }, time.Now())
}

func (w *watcher) read(_ context.Context, q Query) ([]Event, bool, error) {
	group, since := q.Group, q.Since
	w.reads[group]++
	list := slices.DeleteFunc(slices.Clone(w.events[group]), func(e Event) bool { return e.Time.Before(since) })
	slices.SortStableFunc(list, func(a, b Event) int { return a.Time.Compare(b.Time) })
	n := min(len(list), 3)
	for n < len(list) && !list[n-1].Time.After(since) {
		n++
	}
	return list[:n], n < len(list), w.fails[group]
}

func (w *watcher) log(group, message string, age time.Duration) {
	w.events[group] = append(w.events[group], Event{ID: message, Message: message, Time: time.Now().Add(-age)})
}

// expect follows the logs for the given number of seconds, and checks that the output matches want.
func (w *watcher) expect(t *testing.T, seconds time.Duration, want ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), seconds*time.Second)
	defer cancel()
	w.shown = nil
	if err := w.Follow(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Follow returned %v", err)
	}
	if !slices.Equal(w.shown, want) {
		t.Errorf("shown %q, want %q", w.shown, want)
	}
}

func TestEachEventIsShownOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWatcher("a", "b")
		w.log("a", "before the watch", time.Second)
		w.log("a", "one", 0)
		w.expect(t, 10, "A one")
		w.log("a", "two", 0)
		w.expect(t, 4, "A two")
		w.log("a", "late", 8*time.Second)
		w.expect(t, 600, "A late")
		w.log("a", "very late", 4*time.Minute)
		w.expect(t, 600, "A very late")

		w.log("a", "during a long deploy", 0)
		w.log("b", "of a deleted function", 0)
		time.Sleep(time.Hour)
		w.deployed("a", "c")
		w.log("c", "of a new function", 0)
		w.expect(t, 4, "A during a long deploy", "C of a new function")

		var many []string
		for i := range 10 {
			w.log("a", fmt.Sprint(i), 0)
			many = append(many, fmt.Sprint("A ", i))
			time.Sleep(time.Millisecond)
		}
		w.expect(t, 20, many...)
	})
}

func TestAProblemIsReportedOnceAndStopsNoOtherGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWatcher("a", "b", "c")
		w.fails["a"], w.fails["b"] = fmt.Errorf("%w for a", ErrDenied), errors.New("timeout")
		for _, group := range []string{"a", "b", "c"} {
			w.log(group, "hello", 0)
		}
		w.expect(t, 120, "C hello")
		if len(w.warnings) != 2 || !errors.Is(w.warnings[0].Err, ErrDenied) || w.warnings[1].Err.Error() != "timeout" || w.reads["a"] != 1 {
			t.Errorf("%d denied reads, warnings %+v", w.reads["a"], w.warnings)
		}
		clear(w.fails)
		w.expect(t, 4, "B hello")
		w.deployed("a", "b", "c")
		w.expect(t, 4, "A hello")
	})
}

func TestRequestsStayWithinTheQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWatcher(strings.Split("abcdefghijklmnopqrstuvwxyz", "")...)
		w.expect(t, 10)
		total := 0
		for _, n := range w.reads {
			total += n
		}
		if len(w.reads) != 26 || total > 51 {
			t.Errorf("%d requests for %d groups in ten seconds", total, len(w.reads))
		}
	})
}

func TestAFollowEndsWhenEveryGroupIsDenied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWatcher("a", "b")
		w.fails["a"] = ErrDenied
		w.fails["b"] = ErrDenied
		if err := w.Follow(t.Context()); err != nil || w.Unread() != 2 || len(w.warnings) != 1 || !slices.Equal(w.warnings[0].Labels, []string{"A", "B"}) {
			t.Errorf("Follow returned %v, with %d unread groups and the warnings %+v", err, w.Unread(), w.warnings)
		}
	})
}

func TestALongHistoryIsMergedInOrderAndNotKeptInMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWatcher("a", "b")
		var want []string
		for minute := range 40 {
			group := []string{"a", "b", "b"}[minute%3]
			for i := range 1 + minute%7 { // Several events have the same time, and more than one read returns.
				w.log(group, fmt.Sprint(minute, ".", i), 0)
				want = append(want, fmt.Sprint(strings.ToUpper(group), " ", minute, ".", i))
			}
			time.Sleep(time.Minute)
		}
		time.Sleep(time.Hour)
		if err := w.Print(t.Context()); err != nil || !slices.Equal(w.shown, want) {
			t.Errorf("Print returned %v and showed %q, want %q", err, w.shown, want)
		}
		if kept := len(w.groups[0].seen) + len(w.groups[1].seen); kept > 0 {
			t.Errorf("%d old events are remembered", kept)
		}
	})
}

func TestAGroupThatIsReadLaterDoesNotOvertake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWatcher("a", "b")
		w.groups[1].read = func(ctx context.Context, q Query) ([]Event, bool, error) {
			if w.reads[q.Group] == 0 {
				w.log("a", "first", time.Millisecond)
				w.log("b", "second", 0)
			}
			return w.read(ctx, q)
		}
		w.expect(t, 10, "A first", "B second")
	})
}

// Whatever the delays, errors and interruptions, each event is shown exactly once.
func TestNoEventIsLostOrRepeated(t *testing.T) {
	for seed := range uint64(20) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			w := newWatcher("a", "b")
			time.Sleep(maxDelay)
			follow := func(d time.Duration) {
				ctx, cancel := context.WithTimeout(t.Context(), d)
				defer cancel()
				_ = w.Follow(ctx)
			}
			var want []string
			for i := range 100 {
				group := []string{"a", "b"}[random.IntN(2)]
				w.log(group, fmt.Sprint(i), time.Duration(random.IntN(10))*maxDelay/10)
				want = append(want, fmt.Sprint(strings.ToUpper(group), " ", i))
				w.fails[group] = []error{nil, nil, nil, errors.New("timeout")}[random.IntN(4)]
				follow(time.Duration(random.IntN(20000)) * time.Millisecond)
				time.Sleep([]time.Duration{0, 0, 0, 7 * time.Minute}[random.IntN(4)])
			}
			clear(w.fails)
			follow(3 * time.Minute)
			slices.Sort(want)
			slices.Sort(w.shown)
			if !slices.Equal(w.shown, want) {
				t.Errorf("seed %d: shown %q, want %q", seed, w.shown, want)
			}
		})
	}
}

func TestEventsWithoutAnIDAreEachShownOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWatcher("a")
		for _, message := range []string{"one", "two", "two"} {
			w.events["a"] = append(w.events["a"], Event{Message: message, Time: time.Now()})
		}
		w.expect(t, 10, "A one", "A two", "A two")
	})
}
