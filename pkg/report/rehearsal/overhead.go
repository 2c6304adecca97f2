package rehearsal

import "time"

// Overhead has the time that Slipway's own requests add to a deploy. With the zero value, a rehearsal is the ideal schedule.
type Overhead struct {
	// Fixed is the time before the first operation and after the last one.
	Fixed time.Duration
	// Stack is the time from the last operation of a stack to the first one of a stack that has waited for it.
	Stack time.Duration
	// Nested is the time to start and end a nested stack.
	Nested time.Duration
	// Operation is the time from the end of an operation to the start of one that has waited for it.
	Operation time.Duration
	// Turn is the time for which an operation keeps its siblings from writing to their parent.
	Turn time.Duration
	// Polls is true if an SDK provider notices the end of a slow operation only at its next poll.
	Polls bool
}

// Distance is the round-trip time between the command and the region that the overheads assume.
const Distance = 100 * time.Millisecond

// These are the overheads of the two modes that deploy to AWS. They are fitted to the results of `make bench-plane`.
var (
	Direct = Overhead{
		Fixed: 32 * Distance, Stack: 30 * Distance, Nested: 17 * Distance, Operation: 12 * Distance, Turn: 280 * time.Millisecond, Polls: true,
	}
	ControlPlane = Overhead{
		Fixed: 3600 * time.Millisecond, Stack: 2900 * time.Millisecond, Nested: 1700 * time.Millisecond, Operation: 700 * time.Millisecond,
		Turn: 170 * time.Millisecond, Polls: true,
	}
)

// total returns the duration of a deploy whose stacks have the given schedule.
func (o Overhead) total(stacks []*timed) time.Duration {
	if length(stacks) == 0 {
		return 0
	}
	return o.Fixed + length(stacks)
}
