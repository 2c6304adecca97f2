// Package runqueue limits how many operations a control plane runs at once. Capacity is counted in concurrent Lambda invocations. A
// deployment is granted capacity before it takes any lock, and releases the capacity whenever it is blocked for another reason. Its stacks
// rejoin the queue when they can continue. Because those stacks hold locks, they have priority over runs that have not started.
//
// Three rules keep the queue fair. Callers take turns, so that one caller's backlog does not delay the others. A
// quarter of the capacity is reserved for small runs, which therefore never wait for large ones. Scheduled runs start
// only while no other run waits.
package runqueue

import (
	"cmp"
	"slices"
)

// Class says which part of the control plane's capacity (its concurrent Lambda invocations) a run may use.
type Class string

// These constants are the classes of runs. A run's class determines which share of the concurrent Lambda invocations it may use.
const (
	Large     Class = "large"
	Small     Class = "small"
	Scheduled Class = "scheduled"
)

// SmallRun is the maximum number of resource operations in a Small run.
const SmallRun = 5

// Entry is a run in the queue. The run has been granted a number of concurrent Lambda invocations, or is waiting for them.
type Entry struct {
	RunID string `json:"runId"`
	// Caller identifies who requested the run. The queue serves callers in round-robin order.
	Caller string `json:"caller"`
	Class  Class  `json:"class"`
	// Wants is how many concurrent Lambda invocations the run can use.
	Wants int `json:"wants"`
	// Slots is how many concurrent Lambda invocations the run was granted. It is 0 while the run waits.
	Slots int `json:"slots,omitempty"`
	// Begun is true if the run belongs to a deployment that has already started. The deployment gave up its Lambda invocations while it was
	// blocked, and now needs them again. Such a run goes ahead of the runs that have not started.
	Begun bool `json:"begun,omitempty"`
}

// entries lists the runs in the queue, in order of arrival.
type entries []Entry

func (list entries) index(runID string) int {
	return slices.IndexFunc(list, func(e Entry) bool { return e.RunID == runID })
}

// waiting returns the indexes of the waiting runs, in the order in which they get capacity.
func (list entries) waiting() []int {
	// The queue alternates between the callers who requested runs. For each caller, ahead counts the runs that are in progress or earlier
	// in line. A run goes first if its caller has a lower count.
	ahead := map[string]int{}
	for _, e := range list {
		if e.Slots > 0 {
			ahead[e.Caller]++
		}
	}
	var order []int
	turn := make([]int, len(list))
	for i, e := range list {
		if e.Slots > 0 {
			continue
		}
		order = append(order, i)
		turn[i] = ahead[e.Caller]
		ahead[e.Caller]++
		if e.Class == Scheduled {
			turn[i] += len(list)
		}
		if e.Begun {
			turn[i] -= len(list)
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(turn[a], turn[b]) })
	return order
}

// place returns the place in line of the waiting run at the given index, counted from 1. For a run of class Small, only other Small runs
// count as being ahead.
func (list entries) place(at int) int {
	place := 1
	for _, i := range list.waiting() {
		if i == at {
			break
		}
		if list[at].Class != Small || list[i].Class == Small {
			place++
		}
	}
	return place
}

// minShare is the smallest number of concurrent Lambda invocations that the queue grants to a large run. The run gets fewer only if the
// queue's limit is too low or the run can't use that many.
const minShare = 16

// grant distributes the unused concurrent Lambda invocations among the waiting runs. It returns the IDs of the runs that got some.
func (list entries) grant(limit int) (granted []string) {
	used := map[Class]int{}
	for _, e := range list {
		used[e.Class] += e.Slots
	}
	reserved := max(limit/4, 1)
	least := min(max((limit-reserved)/3, 1), minShare)
	order := list.waiting()
	blocked := false
	for n, i := range order {
		e := &list[i]
		free := limit - used[Large] - used[Small] - used[Scheduled]
		spare := min(free, max(reserved-used[Small], 0)) // spare is the unused part of the capacity reserved for small runs.
		// share returns how many of the available Lambda invocations (the argument "of") this run gets. It leaves an equal number for each
		// run further back in the queue, and for one more run that may arrive later.
		share := func(of int) int { return min(e.Wants, max(least, of/(len(order)-n+1))) }
		switch {
		case e.Class == Small && blocked:
			e.Slots = min(share(spare), spare)
		case e.Class == Small:
			e.Slots = min(share(free), free)
		case blocked, e.Class == Scheduled && used[Scheduled] >= max(limit/10, 1):
		case share(free-spare) <= free-spare:
			e.Slots = share(free - spare)
		}
		if e.Slots == 0 {
			blocked = blocked || e.Class != Scheduled
			continue
		}
		used[e.Class] += e.Slots
		granted = append(granted, e.RunID)
	}
	return granted
}
