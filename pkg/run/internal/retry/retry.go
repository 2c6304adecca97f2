// Package retry decides whether a failed call is made again, and when. What a service's refusal means, package provider says.
package retry

import (
	"encoding/binary"
	"encoding/hex"
	"maps"
	"strconv"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

const (
	// MaxAttempts bounds the attempts at an operation whatever its failures were.
	MaxAttempts = 120
	// MaxFreed is the number of attempts from which on a deletion no longer goes ahead of its turn.
	MaxFreed = 60
	// MaxHint is the longest wait that a service may ask for. It is well within the time of the run's lock
	// (state.LockTTL), which every decision renews.
	MaxHint = 5 * time.Minute
)

// StageDeleted marks a replacement whose old half had to go first, and has.
const StageDeleted = "deleted"

// ladder is how failures of one kind are tried again.
type ladder struct {
	// tries is how many failures of the kind an operation may have: the last one stands.
	tries int
	// pause is how long to wait after the nth of them.
	pause func(op runlog.Op, n int) time.Duration
}

// ladders are those of the kinds that pass. Each counts its own failures: a service that breaks down once does not end
// the wait for a role.
var ladders = map[provider.Kind]ladder{
	// Decorrelated jitter keeps those that were refused together from coming back together.
	provider.KindThrottled: {tries: 12, pause: jittered(time.Second, 30*time.Second)},
	// The same call may succeed at once: 1, 2, 4, 8 seconds.
	provider.KindUnavailable: {tries: 5, pause: doubling(time.Second, 8*time.Second)},
	provider.KindConflict:    {tries: 5, pause: doubling(time.Second, 8*time.Second)},
	// What IAM is told takes seconds to reach every service, now and then a minute or two, and it may come any moment:
	// every two seconds for the first half minute, then every three, for about three minutes in all
	// (https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot.html#troubleshoot_general_eventual-consistency).
	provider.KindPropagation: {tries: 65, pause: dense},
	// A queue's name is free after a minute, a bucket's mostly within a few.
	provider.KindRecentlyDeleted: {tries: 12, pause: doubling(5*time.Second, 30*time.Second)},
}

// inUseLadder is that of a deletion that something still stands in the way of. What uses a resource often goes a while
// after the call that removed it, as network interfaces do: 5, 10, 20, then 30 seconds.
var inUseLadder = ladder{tries: 9, pause: doubling(5*time.Second, 30*time.Second)}

// interfacesLadder is that of what network interfaces are in. Those of a function in a VPC go up to twenty minutes after it,
// now and then later; the same pauses, for about half an hour.
// https://docs.aws.amazon.com/lambda/latest/dg/configuration-vpc.html
var interfacesLadder = ladder{tries: 60, pause: inUseLadder.pause}

// addressesLadder is that of an internet gateway. EC2 keeps public addresses mapped for five to ten minutes after their load balancer
// or task has gone (measured by cdkd, commit 890343e4), and until then the gateway can't be detached. It lasts about a quarter of an hour.
var addressesLadder = ladder{tries: 32, pause: inUseLadder.pause}

// youngLadder is that of a refusal that may come from something new, in words that Slipway doesn't know: 3, 6, 12, then 20 seconds. It
// ends, whatever has come between, when what is new is older than newFor. The number of tries only leaves room for that: where the
// clock is sped up, a try takes less of it.
var youngLadder = ladder{tries: 24, pause: doubling(3*time.Second, 20*time.Second)}

// nameTakenLadder is that of a resource whose old half this operation has deleted: its name is still seen for a while.
var nameTakenLadder = ladder{tries: 9, pause: doubling(2*time.Second, 15*time.Second)}

// ladderOf chooses the ladder of a failed operation. ok is false where the failure stands.
func ladderOf(op runlog.Op) (l ladder, ok bool) {
	switch {
	case op.Status != runlog.OpFailed || op.Error == nil:
		return ladder{}, false
	case InUse(op) && resourcetype.Of(op.Type).HoldsInterfaces:
		return interfacesLadder, true
	case InUse(op) && resourcetype.Of(op.Type).HoldsAddresses:
		return addressesLadder, true
	case InUse(op):
		return inUseLadder, true
	case op.Error.Kind == provider.KindAlreadyExists && op.Stage == StageDeleted:
		return nameTakenLadder, true
	case cause(op) == causeYoung:
		return youngLadder, true
	}
	l, ok = ladders[op.Error.Kind]
	return l, ok
}

// Due reports whether a failed operation is to be tried again.
func Due(op runlog.Op) bool {
	l, ok := ladderOf(op)
	return ok && Failures(op)[cause(op)] < l.tries && op.Attempt < MaxAttempts
}

// Failures counts the failures of an operation by cause, that of its last attempt among them.
func Failures(op runlog.Op) map[provider.Kind]int {
	if op.Status != runlog.OpFailed || op.Error == nil {
		return op.Failures
	}
	out := maps.Clone(op.Failures)
	if out == nil {
		out = map[provider.Kind]int{}
	}
	out[cause(op)]++
	return out
}

// causeYoung stands among the kinds for whatever may come from something new: it is one wait, even if the words change on the way.
const causeYoung provider.Kind = "Young"

// cause is what a failure counts as.
func cause(op runlog.Op) provider.Kind {
	if op.Young && op.Error.Kind != provider.KindPropagation {
		return causeYoung
	}
	return op.Error.Kind
}

// InUse reports whether a deletion was refused because something still uses the resource.
func InUse(op runlog.Op) bool {
	return op.Action == string(plan.ActionDelete) && op.Error != nil && op.Error.Kind == provider.KindDependencyViolation
}

// Freed reports whether a deletion was refused because something still used the resource, and another deletion among ops has ended
// since, or in the same wave: it may be what stood in the way, so the next attempt need not wait.
func Freed(op runlog.Op, ops map[string]runlog.Op) bool {
	if op.Status != runlog.OpFailed || !InUse(op) || op.Attempt >= MaxFreed {
		return false
	}
	for id, other := range ops {
		if id != op.OpID && other.Action == string(plan.ActionDelete) && other.Status == runlog.OpSucceeded && other.Wave >= op.Wave {
			return true
		}
	}
	return false
}

// At is the earliest moment for the next attempt: what the service has asked for, and at least the pause of the ladder. wall is how
// long a pause takes on the clock by which due times are told.
func At(op runlog.Op, wall func(time.Duration) time.Duration) time.Time {
	var pause time.Duration
	if l, ok := ladderOf(op); ok {
		pause = l.pause(op, Failures(op)[cause(op)])
	}
	at := op.FinishedAt.Add(wall(pause))
	if asked := earlier(op.NotBefore, op.FinishedAt.Add(MaxHint)); asked.After(at) {
		return asked
	}
	return at
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

// doubling pauses for base, twice as long after every further failure, and never for longer than limit.
func doubling(base, limit time.Duration) func(runlog.Op, int) time.Duration {
	return func(_ runlog.Op, n int) time.Duration { return min(base<<min(max(n-1, 0), 16), limit) }
}

// dense pauses for two seconds, from the 16th failure on for three.
func dense(_ runlog.Op, n int) time.Duration {
	if n <= 15 {
		return 2 * time.Second
	}
	return 3 * time.Second
}

// jittered is decorrelated jitter: each pause is somewhere between base and three times the one before, and never
// longer than limit (https://aws.amazon.com/blogs/architecture/exponential-backoff-and-jitter/). The chance in it is
// drawn from the token of the attempt, so that a repeated decision is the same one.
func jittered(base, limit time.Duration) func(runlog.Op, int) time.Duration {
	return func(op runlog.Op, n int) time.Duration {
		pause := base
		for i := range n {
			pause = min(base+time.Duration(chance(op.Token, i)*float64(min(3*pause, limit)-base)), limit)
		}
		return pause
	}
}

// chance is a number in [0, 1), the same one for the same seed.
func chance(seed string, i int) float64 {
	sum, err := hex.DecodeString(runstore.Digest(seed, strconv.Itoa(i)))
	if err != nil {
		return 0 // a digest is hexadecimal
	}
	return float64(binary.BigEndian.Uint64(sum)>>11) / (1 << 53)
}
