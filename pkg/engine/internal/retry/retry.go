// Package retry decides whether and when a failed operation is retried. Package provider classifies the errors of AWS into kinds, and this
// package has a retry policy for each kind that may be temporary.
//
// A retry is a new attempt with a new idempotency token (retry.go). A call whose outcome is unknown is instead repeated with the same token
// (unknown_outcome.go). consistency.go decides whether eventual consistency may explain an error.
//
// The functions are deterministic, including their jitter, and make no requests. The scheduler and the executor therefore reach the same
// result from the same run log entry.
package retry

import (
	"encoding/binary"
	"encoding/hex"
	"maps"
	"math"
	"strconv"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// maxAttempts limits the attempts of an operation across all kinds of errors but throttling.
	maxAttempts = 120
	// maxCharge is the most that one attempt uses of a limit. An SDK provider repeats a call for about that long. The rest of a longer
	// attempt is work, such as the creation of a database.
	maxCharge = 90 * time.Second
	// maxFreed is the number of attempts after which Freed no longer lets a delete skip its delay.
	maxFreed = 60
	// maxHint is the longest delay that a service may request. It is well below the lifetime of the stack's lock (state.LockTTL), which
	// every decision renews.
	maxHint = 5 * time.Minute
)

// StageDeleted is the stage of a replacement that deletes first, once the old resource is deleted.
const StageDeleted = "deleted"

// StageNotUpdatable is the stage of an update that the service has refused, and whose next attempt is a replacement.
const StageNotUpdatable = "not-updatable"

// policy says how errors of one kind are retried.
type policy struct {
	// limit is how long the failed attempts and the pauses between them may take. The attempts count because an SDK provider repeats a
	// call for a while before it fails, whereas Cloud Control fails at once.
	limit time.Duration
	// pause returns the delay after the nth error.
	pause func(op runlog.Op, n int) time.Duration
}

// unlimited is the limit of an error that never fails an operation.
const unlimited = time.Duration(math.MaxInt64)

// policies has the policy of each kind of temporary error. Each kind is counted separately, so that a brief outage of a service does not
// use up the retries that wait for a new role.
var policies = map[provider.Kind]policy{
	// Decorrelated jitter keeps requests that were throttled together from being retried together.
	provider.KindThrottled:   {limit: unlimited, pause: jittered(time.Second, 30*time.Second)},
	provider.KindUnavailable: {limit: 3 * time.Minute, pause: doubling(time.Second, 30*time.Second)},
	provider.KindConflict:    {limit: 8 * time.Minute, pause: scattered(doubling(time.Second, 15*time.Second))},
	// This run has written nothing that explains the error, but another deploy may have, or the call itself may have created a
	// service-linked role.
	provider.KindPropagation: {limit: 30 * time.Second, pause: dense},
	// The name of a deleted queue is available again after a minute, and that of a bucket usually within a few minutes.
	provider.KindRecentlyDeleted: {limit: 5 * time.Minute, pause: doubling(5*time.Second, 30*time.Second)},
}

// propagationPolicy is for a role, policy or key that a service can't use after a known write.
var propagationPolicy = policy{limit: propagationWindow, pause: dense}

// inUsePolicy is for deleting a resource that is still in use. A dependent resource, such as a network interface, often disappears some
// time after the call that deleted it. The delays are 5, 10, 20 and then 30 seconds.
var inUsePolicy = policy{limit: 3 * time.Minute, pause: doubling(5*time.Second, 30*time.Second)}

// interfacesPolicy is for deleting a resource that contains network interfaces. The interfaces of a Lambda function in a VPC remain for up
// to twenty minutes after the function is deleted, and sometimes longer.
// https://docs.aws.amazon.com/lambda/latest/dg/configuration-vpc.html
var interfacesPolicy = policy{limit: 30 * time.Minute, pause: inUsePolicy.pause}

// addressesPolicy is for deleting an internet gateway. EC2 keeps public addresses mapped for five to ten minutes after their load balancer
// or task is deleted (measured by cdkd, commit 890343e4), and the gateway can't be detached until then.
var addressesPolicy = policy{limit: 15 * time.Minute, pause: inUsePolicy.pause}

// consistencyPolicy is for an error that Slipway does not recognize but that eventual consistency may explain. The delays are 3, 6, 12 and
// then 20 seconds. The retries end when the write is older than consistencyWindow, whatever other errors occurred in between. The limit is
// only an upper bound, with room for later writes, and for a scaled clock, on which each try uses less of the window.
var consistencyPolicy = policy{limit: 7 * time.Minute, pause: doubling(3*time.Second, 20*time.Second)}

// unrecognizedPolicy is for such an error if nothing in it points to eventual consistency. Most of those are mistakes in the template, so the
// operation fails within 20 seconds. The delays are 2, 4 and 8 seconds.
var unrecognizedPolicy = policy{limit: 10 * time.Second, pause: doubling(2*time.Second, 8*time.Second)}

// missingPolicy is for a resource that a service does not find, although this deployment has not written it. Another deploy may have
// created it seconds ago. The limit is short, because a mistyped name gives the same error.
var missingPolicy = policy{limit: 40 * time.Second, pause: doubling(3*time.Second, 20*time.Second)}

// nameTakenPolicy is for a replacement that has deleted the old resource first. The name may appear to be taken for a while afterwards.
var nameTakenPolicy = policy{limit: 90 * time.Second, pause: doubling(2*time.Second, 15*time.Second)}

// policyOf returns the retry policy of a failed operation. ok is false if the operation has not failed or its error is not retried.
func policyOf(op runlog.Op) (p policy, ok bool) {
	switch {
	case op.Status != runlog.OpFailed || op.Error == nil:
		return policy{}, false
	case op.Stage == StageNotUpdatable:
		return policy{limit: unlimited, pause: doubling(0, 0)}, true
	case InUse(op) && op.Failures[waitedEarlier] > 0:
		return policy{}, false
	case InUse(op) && resourcetype.Of(op.Type).HoldsInterfaces:
		return interfacesPolicy, true
	case InUse(op) && resourcetype.Of(op.Type).HoldsAddresses:
		return addressesPolicy, true
	case InUse(op):
		return inUsePolicy, true
	case op.Error.Kind == provider.KindAlreadyExists && op.Stage == StageDeleted:
		return nameTakenPolicy, true
	case cause(op) == causeUnrecognized:
		return unrecognizedPolicy, true
	case cause(op) == causeConsistency:
		return consistencyPolicy, true
	case op.Young:
		return propagationPolicy, true
	case missesDependency(op):
		return missingPolicy, true
	}
	p, ok = policies[op.Error.Kind]
	return p, ok
}

// Due reports whether an operation has failed and will be retried. At returns the time of the retry.
func Due(op runlog.Op) bool { return withinLimit(op) || AfterDeletes(op) }

// withinLimit reports whether the policy of an operation's error allows another attempt. It adds up the policy's pauses and reads no
// clock, so an operation loses no attempts to a crash, to a throttled control plane or to a scaled clock.
func withinLimit(op runlog.Op) bool {
	p, ok := policyOf(op)
	if !ok || outOfAttempts(op) {
		return false
	}
	if p.limit == unlimited {
		return true
	}
	spent := op.Spent[cause(op)]
	for n := range op.Failures[cause(op)] {
		spent += p.pause(op, n+1)
	}
	return spent < p.limit
}

func outOfAttempts(op runlog.Op) bool {
	return op.Attempt-Failures(op)[provider.KindThrottled] >= maxAttempts
}

// Charged returns a failed operation with the duration of its attempt added to the time that errors of this cause have taken.
func Charged(op runlog.Op, now time.Time) runlog.Op {
	if took := min(now.Sub(op.StartedAt), maxCharge).Truncate(time.Second); took > 0 {
		spent := map[provider.Kind]time.Duration{}
		maps.Copy(spent, op.Spent)
		spent[cause(op)] += took
		op.Spent = spent
	}
	return op
}

// AfterDeletes reports whether a revert has used up its retries on a conflict, and has one more attempt after the rollback's deletes. A new
// resource may hold something that it needs, in a way that the plan could not know.
func AfterDeletes(op runlog.Op) bool {
	if op.Status != runlog.OpFailed || op.Error == nil || outOfAttempts(op) {
		return false
	}
	reverts := op.Role().Undo && op.Action != plan.ActionDelete && !resourcetype.IsStack(op.Type)
	kind := op.Error.Kind
	conflict := kind == provider.KindAlreadyExists || kind == provider.KindConflict || kind == provider.KindDependencyViolation
	return reverts && conflict && op.Failures[usedAfterDeletes] == 0 && !withinLimit(op)
}

// usedAfterDeletes is the key in runlog.Op.Failures which says that a revert has had its attempt after the deletes.
const usedAfterDeletes provider.Kind = "AfterDeletes"

// Inherited returns the Failures of the attempt that follows last.
func Inherited(last runlog.Op) map[provider.Kind]int {
	failures := Failures(last)
	if AfterDeletes(last) {
		failures[usedAfterDeletes] = 1
	}
	return failures
}

// Failures counts the failed attempts of an operation by cause, including the latest attempt.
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

// causeConsistency is the cause of the errors that eventual consistency may explain. They share one count even if their kinds differ.
const causeConsistency provider.Kind = "Young"

// causeUnrecognized is the cause of those among them that are runlog.Op.Unrecognized.
const causeUnrecognized provider.Kind = "Unrecognized"

// cause returns the kind under which an operation's error is counted.
func cause(op runlog.Op) provider.Kind {
	if op.Young && op.Unrecognized {
		return causeUnrecognized
	}
	if op.Young && op.Error.Kind != provider.KindPropagation {
		return causeConsistency
	}
	return op.Error.Kind
}

// InUse reports whether a delete has failed because the resource is still in use.
func InUse(op runlog.Op) bool {
	return op.Action == plan.ActionDelete && op.Error != nil && op.Error.Kind == provider.KindDependencyViolation
}

// WasInUse reports whether any attempt of a delete has found its resource in use.
func WasInUse(op runlog.Op) bool {
	return InUse(op) || op.Failures[provider.KindDependencyViolation] > 0
}

// waitedEarlier is the key in runlog.Op.Failures which says that an earlier run has waited in vain for the users of a resource.
const waitedEarlier provider.Kind = "WaitedEarlier"

// WithoutWaitForUsers returns a delete that fails at once if its resource is in use. Other errors are retried as usual.
func WithoutWaitForUsers(op runlog.Op) runlog.Op {
	failures := map[provider.Kind]int{waitedEarlier: 1}
	maps.Copy(failures, op.Failures)
	op.Failures = failures
	return op
}

// Freed reports whether a delete failed because the resource was in use, and another delete in ops has succeeded in the same wave or later.
// That delete may have removed the dependent resource, so the next attempt need not wait.
func Freed(op runlog.Op, ops map[string]runlog.Op) bool {
	if op.Status != runlog.OpFailed || !InUse(op) || op.Attempt >= maxFreed {
		return false
	}
	for id, other := range ops {
		if id != op.OpID && other.Action == plan.ActionDelete && other.Status == runlog.OpSucceeded && other.Wave >= op.Wave {
			return true
		}
	}
	return false
}

// At returns the earliest time of the next attempt: after the policy's delay, or later if the service has requested that. wall converts a
// delay to the time that it takes on a scaled clock.
func At(op runlog.Op, wall func(time.Duration) time.Duration) time.Time {
	var pause time.Duration
	if p, ok := policyOf(op); ok {
		pause = p.pause(op, Failures(op)[cause(op)])
	}
	at := op.FinishedAt.Add(wall(pause))
	if requested := earlier(op.NotBefore, op.FinishedAt.Add(maxHint)); requested.After(at) {
		return requested
	}
	return at
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

// doubling returns an exponential backoff that starts at base and doubles after each error, up to limit.
func doubling(base, limit time.Duration) func(runlog.Op, int) time.Duration {
	return func(_ runlog.Op, n int) time.Duration { return min(base<<min(max(n-1, 0), 16), limit) }
}

// dense returns a delay of two seconds for the first 15 errors, and three seconds afterwards.
func dense(_ runlog.Op, n int) time.Duration {
	if n <= 15 {
		return 2 * time.Second
	}
	return 3 * time.Second
}

// jittered returns a backoff with decorrelated jitter: each delay is between base and three times the previous one, up to limit
// (https://aws.amazon.com/blogs/architecture/exponential-backoff-and-jitter/). The randomness is seeded with the attempt's idempotency
// token, so a repeated decision computes the same delay.
func jittered(base, limit time.Duration) func(runlog.Op, int) time.Duration {
	return func(op runlog.Op, n int) time.Duration {
		pause := base
		for i := range n {
			pause = min(base+time.Duration(chance(op.Token, i)*float64(min(3*pause, limit)-base)), limit)
		}
		return pause
	}
}

// scattered lengthens each delay of a backoff by up to its own length, so that the losers of a conflict don't collide again.
func scattered(pause func(runlog.Op, int) time.Duration) func(runlog.Op, int) time.Duration {
	return func(op runlog.Op, n int) time.Duration {
		return time.Duration(float64(pause(op, n)) * (1 + chance(op.Token, 0)))
	}
}

// chance returns a pseudorandom number in [0, 1) that depends only on seed and i.
func chance(seed string, i int) float64 {
	sum, err := hex.DecodeString(runstore.Digest(seed, strconv.Itoa(i)))
	if err != nil {
		return 0 // a digest is hexadecimal
	}
	return float64(binary.BigEndian.Uint64(sum)>>11) / (1 << 53)
}
