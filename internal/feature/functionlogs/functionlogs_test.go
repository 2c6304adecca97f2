package functionlogs

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

var app = runlog.StackRef{Account: "111111111111", Region: "eu-west-1", Name: "App"}

// watcher is a Tail that follows in-memory log groups. Each read returns at most three events.
type watcher struct {
	Tail
	events   map[string][]Event
	fails    map[string]error
	reads    map[string]int
	shown    []string
	warnings diag.Diagnostics
}

func newWatcher(groups ...string) *watcher {
	w := &watcher{events: map[string][]Event{}, fails: map[string]error{}, reads: map[string]int{}}
	w.Tail = Tail{
		Clock: clock.Real{},
		Show:  func(label string, e Event) { w.shown = append(w.shown, label+" "+e.Message) },
		Warn:  func(d diag.Diagnostic) { w.warnings = append(w.warnings, d) },
	}
	w.deployed(groups...)
	return w
}

func (w *watcher) deployed(groups ...string) {
	labels := map[string]string{}
	for _, name := range groups {
		labels[name] = strings.ToUpper(name)
	}
	w.Set(app, labels, func(_ context.Context, group string, since time.Time) ([]Event, bool, error) {
		w.reads[group]++
		list := slices.DeleteFunc(slices.Clone(w.events[group]), func(e Event) bool { return e.Time.Before(since) })
		slices.SortStableFunc(list, func(a, b Event) int { return a.Time.Compare(b.Time) })
		return list[:min(len(list), 3)], len(list) > 3, w.fails[group]
	}, time.Now())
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
	w.Follow(ctx)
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
		w.expect(t, 60, "A late")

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
		if len(w.warnings) != 2 || !strings.Contains(w.warnings[0].Next, "Allow logs:FilterLogEvents") || w.warnings[1].Detail != "timeout" || w.reads["a"] != 1 {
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

func TestTheGroupsOfAStack(t *testing.T) {
	store := &state.Store{Objects: &memory.Objects{}, Clock: clock.Real{}}
	function := func(name, group string) *state.Resource {
		r := &state.Resource{ResourceType: "AWS::Lambda::Function", PhysicalID: name, Properties: map[string]any{}}
		if group != "" {
			r.Properties["LoggingConfig"] = map[string]any{"LogGroup": group}
		}
		return r
	}
	for name, resources := range map[string]map[string]*state.Resource{
		"App": {
			"Plain": function("plain", ""), "Own": function("own", "custom"), "First": function("first", "shared"),
			"Queue": {ResourceType: "AWS::SQS::Queue", PhysicalID: "queue"},
			"Kid":   {ResourceType: "AWS::CloudFormation::Stack", PhysicalID: "kid"}, "Gone": {ResourceType: "AWS::CloudFormation::Stack", PhysicalID: "gone"},
		},
		"App~Kid": {"Inner": function("inner", ""), "Second": function("second", "shared")},
	} {
		if _, err := store.Save(t.Context(), &state.Record{Version: 8, StackName: name, Region: app.Region, Resources: resources}, ""); err != nil {
			t.Fatal(err)
		}
	}
	got, err := Groups(t.Context(), stackstate.New(store, nil), runlog.StateAddress{StackRef: app})
	want := map[string]string{"/aws/lambda/plain": "App/Plain", "custom": "App/Own", "shared": "shared", "/aws/lambda/inner": "App/Kid/Inner"}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("Groups = %v, %v; want %v", got, err, want)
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
