package runqueue

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestCallersTakeTurnsAndScheduledRunsComeLast(t *testing.T) {
	list := entries{
		{RunID: "running", Caller: "a", Class: Large, Wants: 1, Slots: 1}, {RunID: "drift", Caller: "schedule", Class: Scheduled, Wants: 1},
		{RunID: "a1", Caller: "a", Class: Large, Wants: 9}, {RunID: "a2", Caller: "a", Class: Large, Wants: 9},
		{RunID: "b1", Caller: "b", Class: Large, Wants: 9}, {RunID: "b2", Caller: "b", Class: Large, Wants: 9},
	}
	var order []string
	for len(list) > 1 {
		list = slices.DeleteFunc(list, func(e Entry) bool { return e.Slots > 0 && e.RunID != "running" })
		order = append(order, list.grant(3)...)
	}
	if want := []string{"b1", "b2", "a1", "a2", "drift"}; !slices.Equal(order, want) {
		t.Errorf("the runs began in the order %v, want %v", order, want)
	}
}

func TestASingleRunGetsItsFullCapacityAtTheDefaultConcurrency(t *testing.T) {
	list := entries{{RunID: "a", Class: Large, Wants: 160}}
	list.grant(500)
	if list[0].Slots != 160 {
		t.Errorf("it has %d slots", list[0].Slots)
	}
}

// Runs of random sizes join and leave the queue. The test checks that the limit is never exceeded, that a small run waits only for small
// runs, and that the queue never stalls.
func TestTheRulesHoldForRandomArrivals(t *testing.T) {
	for seed := range uint64(200) {
		dice := rand.New(rand.NewPCG(seed, 0))
		limit := []int{2, 3, 5, 50, 500}[seed%5]
		var list entries
		for step := range 150 {
			if at := dice.IntN(len(list) + 1); at < len(list) && list[at].Slots > 0 {
				list = slices.Delete(list, at, at+1)
			} else {
				class := []Class{Large, Large, Small, Scheduled}[dice.IntN(4)]
				list = append(list, Entry{RunID: fmt.Sprint(step), Caller: fmt.Sprint(dice.IntN(4)), Class: class, Wants: 1 + dice.IntN(160)})
			}
			list.grant(limit)
			used, waits := map[Class]int{}, map[Class]bool{}
			for _, e := range list {
				used[e.Class] += e.Slots
				waits[e.Class] = waits[e.Class] || e.Slots == 0
			}
			total := used[Large] + used[Small] + used[Scheduled]
			if total > limit || total == 0 && len(list) > 0 || waits[Small] && used[Small] == 0 {
				t.Fatalf("seed %d, limit %d: the queue is %+v", seed, limit, list)
			}
		}
	}
}
