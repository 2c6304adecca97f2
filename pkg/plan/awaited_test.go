package plan

import (
	"fmt"
	"testing"
	"time"
)

func TestAwaitedListsOperationsThatMayUnblockOthers(t *testing.T) {
	for _, c := range []struct{ name, plan, states, start, want string }{
		{"what waits for one", "a b<a", "", "a", "[[a]]"},
		{"what waits for several, in this wave and from another one", "a b c<a,b", "b=r+9", "a", "[[a b]]"},
		{"what waits for something that has not begun", "a b<a c<b", "", "a", "[[a]]"},
		{"what has ended is not waited for", "a b c<a,b", "b=s", "a", "[[a]]"},
		{"several that wait for the same", "a b<a c<a d<a", "", "a", "[[a]]"},
		{"nothing waits", "a b", "", "a b", "[]"},
		{"the cleanup waits for all, and so for the wave", "a b!<a", "", "a", "[]"},
	} {
		p := ops(c.plan)
		w := NewOrder(p).Next(states(c.states), Options{Now: start})
		if got := fmt.Sprint(w.Start); got != "["+c.start+"]" {
			t.Errorf("%s: the wave starts %s", c.name, got)
		}
		if got := fmt.Sprint(Awaited(p, states(c.states), w)); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestSelfWaitingPollsJoinAWaveEarly(t *testing.T) {
	p := ops("a b c d<c")
	patient := func(text string, ids ...string) map[string]OpState {
		all := states(text)
		for _, id := range ids {
			s := all[id]
			s.Patient = true
			all[id] = s
		}
		return all
	}
	for _, c := range []struct {
		name   string
		states map[string]OpState
		want   string
	}{
		{"beside other work", patient("a=r+3 b=r+3 c=s", "a"), "[d] [a] 0s"},
		{"alone, instead of a wait", patient("a=r+3 b=s c=r+4", "a"), "[] [a] 0s"},
		{"not long before it is due", patient("a=r+9 b=s c=r+7", "a", "c"), "[] [] 7s"},
		{"nobody else is", patient("a=r+3 b=s c=r+4"), "[] [] 3s"},
	} {
		w := NewOrder(p).Next(c.states, Options{Now: start, Ahead: 5 * time.Second})
		if got := fmt.Sprint(w.Start, w.Poll, w.Wait); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}
