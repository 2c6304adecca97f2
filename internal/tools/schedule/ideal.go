package schedule

import (
	"container/heap"
	"time"
)

// graph maps each resource to its dependencies.
type graph map[string][]string

// ideal returns the duration of a deploy that starts every resource as soon as its dependencies are done. The width parameter limits how
// many resources are deployed at once. Resources with the longest remaining path start first.
func ideal(g graph, takes map[string]time.Duration, width int) time.Duration {
	waiting := map[string][]string{}
	left := map[string]int{}
	for id, needs := range g {
		left[id] = len(needs)
		for _, n := range needs {
			waiting[n] = append(waiting[n], id)
		}
	}
	rest := map[string]time.Duration{}
	var restOf func(id string) time.Duration
	restOf = func(id string) time.Duration {
		if d, known := rest[id]; known {
			return d
		}
		var longest time.Duration
		for _, w := range waiting[id] {
			longest = max(longest, restOf(w))
		}
		rest[id] = takes[id] + longest
		return rest[id]
	}
	var ready, running queue
	for id, n := range left {
		if n == 0 {
			heap.Push(&ready, entry{id, -restOf(id)})
		}
	}
	var now time.Duration
	for len(ready)+len(running) > 0 {
		for len(ready) > 0 && len(running) < width {
			id := heap.Pop(&ready).(entry).id
			heap.Push(&running, entry{id, now + takes[id]})
		}
		done := heap.Pop(&running).(entry)
		now = done.at
		for _, w := range waiting[done.id] {
			if left[w]--; left[w] == 0 {
				heap.Push(&ready, entry{w, -restOf(w)})
			}
		}
	}
	return now
}

// entry is an item of the priority queue. id is a resource's logical ID, and the queue is sorted by at.
type entry struct {
	id string
	at time.Duration
}

// queue implements heap.Interface, with the smallest key first.
type queue []entry

func (q queue) Len() int { return len(q) }
func (q queue) Less(i, j int) bool {
	return q[i].at < q[j].at || q[i].at == q[j].at && q[i].id < q[j].id
}
func (q queue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *queue) Push(x any)   { *q = append(*q, x.(entry)) }
func (q *queue) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}
