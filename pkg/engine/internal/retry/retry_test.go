package retry

import (
	"errors"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var failedAt = time.Date(2026, 11, 29, 21, 0, 0, 0, time.UTC)

// real is a clock that is not scaled.
func real(pause time.Duration) time.Duration { return pause }

// failedOp is an operation whose nth failure of a kind this is.
func failedOp(action plan.Action, kind provider.Kind, n int) runlog.Op {
	return runlog.Op{
		OpID: "A", Status: runlog.OpFailed, Action: action, Attempt: n, FinishedAt: failedAt, Token: runstore.IdempotencyToken("run", "A", action, n),
		Failures: map[provider.Kind]int{kind: n - 1}, Error: &runlog.OpError{Kind: kind},
	}
}

// youngOp is an operation that something new may have stood in the way of n times, in several words.
func youngOp(kind provider.Kind, n int) runlog.Op {
	op := failedOp(plan.ActionCreate, causeConsistency, n)
	op.Young, op.Error.Kind = true, kind
	return op
}

func afterAWrite(op runlog.Op) runlog.Op {
	op.Young = true
	return op
}

// An SDK provider repeats a call for a minute in each attempt, and Cloud Control fails at once.
func TestAKindOfErrorHasOneLimitOnEveryRoute(t *testing.T) {
	for _, kind := range []provider.Kind{provider.KindConflict, provider.KindUnavailable} {
		for _, attempt := range []time.Duration{0, time.Minute} {
			op := failedOp(plan.ActionCreate, kind, 1)
			now := failedAt
			for {
				op.StartedAt = now
				now = now.Add(attempt)
				op.FinishedAt = now
				if op = Charged(op, now); !Due(op) {
					break
				}
				now = At(op, real)
				op.Failures = Inherited(op)
				op.Attempt++
			}
			if took, limit := now.Sub(failedAt), policies[kind].limit; took < limit || took > limit+90*time.Second {
				t.Errorf("%s in attempts of %s: it is retried for %s, want about %s", kind, attempt, took, limit)
			}
		}
	}
}

func TestThrottledCallsDoNotCountAsUnknownOutcomes(t *testing.T) {
	op := runlog.Op{Doubts: 3 * MaxUnknownOutcomes, Doubt: provider.KindThrottled}
	if op = UnknownOutcome(op, &provider.Error{Kind: provider.KindUnavailable}, failedAt, real); op.Doubts != 1 {
		t.Errorf("the first lost response counts as number %d", op.Doubts)
	}
}

func TestAResourceThatHasNotStabilizedIsRetriedOnlyIfCloudControlSaysSoSoon(t *testing.T) {
	for _, c := range []struct {
		call string
		took time.Duration
		want bool
	}{{"CloudControl CreateResource", time.Minute, true}, {"CloudControl CreateResource", time.Hour, false}, {"", time.Minute, false}} {
		e := &provider.Error{Kind: provider.KindTimeout, Code: "NotStabilized", Call: c.call}
		if got := MayBeTooEarly(e, runlog.Op{StartedAt: failedAt}, provider.Writes{Resource: failedAt}, failedAt.Add(c.took)); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestInterfacesOfFunctionsAreWaitedFor(t *testing.T) {
	for _, typeName := range []string{"AWS::EC2::Subnet", "AWS::EC2::SecurityGroup", "AWS::EC2::VPC"} {
		var waited time.Duration
		for n := 1; n < maxAttempts; n++ {
			op := failedOp(plan.ActionDelete, provider.KindDependencyViolation, n)
			op.Type = typeName
			if !Due(op) {
				break
			}
			l, _ := policyOf(op)
			waited += l.pause(op, n)
		}
		if long := waited > 25*time.Minute && waited < 35*time.Minute; long != (typeName != "AWS::EC2::VPC") {
			t.Errorf("%s: its deletion is tried again for %s", typeName, waited)
		}
	}
}

func TestPausesBetweenAttempts(t *testing.T) {
	for _, c := range []struct {
		op   runlog.Op
		due  bool
		want time.Duration
	}{
		{failedOp(plan.ActionCreate, provider.KindUnavailable, 1), true, time.Second},
		{failedOp(plan.ActionCreate, provider.KindUnavailable, 4), true, 8 * time.Second},
		{failedOp(plan.ActionCreate, provider.KindUnavailable, 10), true, 30 * time.Second},
		{failedOp(plan.ActionCreate, provider.KindUnavailable, 11), false, 30 * time.Second},
		{failedOp(plan.ActionUpdate, provider.KindConflict, 2), true, -1},
		{failedOp(plan.ActionUpdate, provider.KindConflict, 15), true, -1},
		{failedOp(plan.ActionUpdate, provider.KindConflict, 40), false, -1},
		{failedOp(plan.ActionCreate, provider.KindPropagation, 1), true, 2 * time.Second},
		{failedOp(plan.ActionCreate, provider.KindPropagation, 15), true, 2 * time.Second},
		{failedOp(plan.ActionCreate, provider.KindPropagation, 16), false, 3 * time.Second},
		{afterAWrite(failedOp(plan.ActionCreate, provider.KindPropagation, 65)), true, 3 * time.Second},
		{afterAWrite(failedOp(plan.ActionCreate, provider.KindPropagation, 66)), false, 3 * time.Second},
		{youngOp(provider.KindInvalid, 1), true, 3 * time.Second},
		{youngOp(provider.KindAccessDenied, 10), true, 20 * time.Second},
		{youngOp(provider.KindNotFound, 23), true, 20 * time.Second},
		{youngOp(provider.KindNotFound, 24), false, 20 * time.Second},
		{failedOp(plan.ActionCreate, provider.KindRecentlyDeleted, 3), true, 20 * time.Second},
		{failedOp(plan.ActionCreate, provider.KindRecentlyDeleted, 13), false, 30 * time.Second},
		{failedOp(plan.ActionCreate, provider.KindThrottled, 11), true, -1},
		{failedOp(plan.ActionCreate, provider.KindThrottled, 2*maxAttempts), true, -1},
		{failedOp(plan.ActionCreate, provider.KindDependencyViolation, 1), false, 0},
		{failedOp(plan.ActionDelete, provider.KindDependencyViolation, 1), true, 5 * time.Second},
		{failedOp(plan.ActionDelete, provider.KindDependencyViolation, 8), true, 30 * time.Second},
		{failedOp(plan.ActionDelete, provider.KindDependencyViolation, 9), false, 30 * time.Second},
		{failedOp(plan.ActionDelete, provider.KindAccessDenied, 1), false, 0},
		{failedOp(plan.ActionCreate, provider.KindAlreadyExists, 1), false, 0},
	} {
		name := string(c.op.Action) + " " + string(c.op.Error.Kind)
		if got := Due(c.op); got != c.due {
			t.Errorf("%s, failure %d: another attempt is due: %v", name, c.op.Attempt, got)
		}
		if got := At(c.op, real).Sub(failedAt); c.want >= 0 && got != c.want {
			t.Errorf("%s, failure %d: a pause of %s, want %s", name, c.op.Attempt, got, c.want)
		}
	}
}

func TestANameThatThisOperationHasFreedIsWaitedFor(t *testing.T) {
	op := failedOp(plan.ActionReplace, provider.KindAlreadyExists, 1)
	if Due(op) {
		t.Error("a name that somebody else has is waited for")
	}
	op.Stage = StageDeleted
	if !Due(op) {
		t.Error("the name of the old half that was deleted a moment ago is not waited for")
	}
}

func TestFailuresAreCountedByKind(t *testing.T) {
	op := failedOp(plan.ActionCreate, provider.KindPropagation, 40)
	op.Error = &runlog.OpError{Kind: provider.KindUnavailable}
	if !Due(op) {
		t.Error("one failure of a service ends the wait for a role")
	}
	if got := Failures(op); got[provider.KindPropagation] != 39 || got[provider.KindUnavailable] != 1 {
		t.Errorf("the next attempt knows of %v", got)
	}
	if op.Failures[provider.KindUnavailable] != 0 {
		t.Error("counting has changed the record of the attempt before")
	}
	op.Attempt = maxAttempts
	if Due(op) {
		t.Error("an operation is tried without end")
	}
}

func TestTheDelayThatAServiceRequestsIsUsedUpToALimit(t *testing.T) {
	for asked, want := range map[time.Duration]time.Duration{time.Minute: time.Minute, 3 * time.Hour: maxHint} {
		op := failedOp(plan.ActionCreate, provider.KindUnavailable, 1)
		op.NotBefore = failedAt.Add(asked)
		if got := At(op, real).Sub(failedAt); got != want {
			t.Errorf("the service asks for %s and gets %s", asked, got)
		}
	}
}

func TestTheLosersOfAConflictDoNotRetryTogether(t *testing.T) {
	for n, least := range map[int]time.Duration{2: 2 * time.Second, 5: 15 * time.Second} {
		pauses := map[time.Duration]bool{}
		for _, token := range []string{"a", "b", "c", "d"} {
			op := failedOp(plan.ActionUpdate, provider.KindConflict, n)
			op.Token = token
			pause := At(op, real).Sub(failedAt)
			if pause < least || pause >= 2*least || pauses[pause] {
				t.Errorf("failure %d of %s: a pause of %s, after %v", n, token, pause, pauses)
			}
			pauses[pause] = true
		}
	}
}

func TestPausesKeepTheirBounds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		kind := rapid.SampledFrom([]provider.Kind{
			provider.KindThrottled, provider.KindUnavailable, provider.KindConflict, provider.KindPropagation,
			provider.KindRecentlyDeleted, provider.KindDependencyViolation,
		}).Draw(t, "kind")
		n := rapid.IntRange(1, maxAttempts).Draw(t, "n")
		op := failedOp(plan.ActionDelete, kind, n)
		op.Token = rapid.String().Draw(t, "token")
		op.NotBefore = failedAt.Add(time.Duration(rapid.Int64Range(0, int64(100*time.Hour)).Draw(t, "hint")))
		pause := At(op, real).Sub(failedAt)
		if pause < time.Second || pause > maxHint || pause >= state.LockTTL/2 {
			t.Fatalf("failure %d of kind %s: a pause of %s", n, kind, pause)
		}
		if At(op, real).Sub(failedAt) != pause {
			t.Fatal("the same failure gets two pauses")
		}
		l, _ := policyOf(op)
		if kind != provider.KindThrottled && l.pause(op, n+1) < l.pause(op, n) {
			t.Fatalf("the pause after failure %d is shorter than the one before", n+1)
		}
		// What is tried again at all comes to its end well before anybody thinks it forgotten.
		var all time.Duration
		for i := range n {
			all += l.pause(op, i+1)
		}
		if kind != provider.KindThrottled && Due(op) && all > 10*time.Minute {
			t.Fatalf("%s: %d failures take %s", kind, n, all)
		}
	})
}

func TestRetriesHaveJitter(t *testing.T) {
	seconds := map[time.Duration]int{}
	for i := range 40 {
		op := failedOp(plan.ActionCreate, provider.KindThrottled, 4)
		op.Token = runstore.IdempotencyToken("run", string(rune('A'+i)), "create", 4)
		seconds[At(op, real).Sub(failedAt).Truncate(time.Second)]++
	}
	for at, n := range seconds {
		if n > 12 {
			t.Errorf("%d of 40 come back in one second, %s later", n, at)
		}
	}
	if len(seconds) < 6 {
		t.Errorf("40 come back within %d different seconds", len(seconds))
	}
}

func TestPausesBetweenCallsWithAnUnknownOutcome(t *testing.T) {
	pause := func(doubts int, cause error) time.Duration {
		op := UnknownOutcome(runlog.Op{Doubts: doubts, Token: "t"}, cause, failedAt, real)
		if op.Doubts != doubts+1 {
			t.Errorf("doubt %d is counted as %d", doubts+1, op.Doubts)
		}
		return op.NotBefore.Sub(failedAt)
	}
	lost := &provider.Error{Kind: provider.KindUnavailable, Undecided: true}
	for n, want := range []time.Duration{1, 2, 4, 8, 16, 30, 30} {
		if got := pause(n, lost); got != want*time.Second {
			t.Errorf("doubt %d: a pause of %s, want %s", n+1, got, want*time.Second)
		}
	}
	busy := &provider.Error{Kind: provider.KindThrottled, Undecided: true}
	longest := time.Duration(0)
	for n := range MaxUnknownOutcomes {
		got := pause(n, busy)
		if got < time.Second || got > 30*time.Second {
			t.Errorf("throttled for the time %d: a pause of %s", n+1, got)
		}
		longest = max(longest, got)
	}
	if longest < 5*time.Second {
		t.Errorf("a service that is too busy is asked again every %s", longest)
	}
	for asked, want := range map[time.Duration]time.Duration{time.Minute: time.Minute, 3 * time.Hour: maxHint} {
		if got := pause(0, &provider.Error{Kind: provider.KindUnavailable, RetryAfter: asked}); got != want {
			t.Errorf("the service asks for %s and gets %s", asked, got)
		}
	}
	if got := pause(0, errors.New("the connection broke")); got != time.Second {
		t.Errorf("an error of no kind: a pause of %s", got)
	}
}

func TestAnOutcomeThatStaysUnknownQuotesTheLastResponse(t *testing.T) {
	for _, c := range []struct {
		err  provider.Error
		want string
	}{
		{provider.Error{Message: "slow down", Err: errors.New("429")}, "response: slow down"},
		{provider.Error{Err: errors.New("the connection broke")}, "response: the connection broke"},
		{provider.Error{}, "response: "},
	} {
		got := Unresolved(&c.err, MaxUnknownOutcomes)
		if got.Kind != provider.KindTimeout || !strings.Contains(got.Message, "unknown 21 times") || !strings.HasSuffix(got.Message, c.want) {
			t.Errorf("got %+v, want a timeout after 21 unknown outcomes that ends with %q", got, c.want)
		}
	}
}

func TestEarlyRetriesOfADeleteAreLimited(t *testing.T) {
	for attempt, want := range map[int]bool{1: true, maxFreed - 1: true, maxFreed: false} {
		op := failedOp(plan.ActionDelete, provider.KindDependencyViolation, attempt)
		other := runlog.Op{OpID: "B", Action: plan.ActionDelete, Status: runlog.OpSucceeded}
		if got := Freed(op, map[string]runlog.Op{"A": op, "B": other}); got != want {
			t.Errorf("attempt %d goes ahead: %v", attempt, got)
		}
	}
}

func TestEventualConsistencyIsAssumedForTwoMinutesAfterAWrite(t *testing.T) {
	at := time.Unix(1e9, 0)
	if !RecentlyWritten(at, at.Add(119*time.Second)) || RecentlyWritten(at, at.Add(2*time.Minute)) {
		t.Fail()
	}
}

func TestANameThatWasJustFreedIsWaitedForOverAMinute(t *testing.T) {
	op := runlog.Op{Status: runlog.OpFailed, Action: "replace", Stage: StageDeleted, Attempt: 1, Error: &runlog.OpError{Kind: provider.KindAlreadyExists}}
	var waited time.Duration
	for ; Due(op); op.Attempt++ {
		waited += At(op, func(d time.Duration) time.Duration { return d }).Sub(op.FinishedAt)
		op.Failures = Failures(op)
	}
	if waited < time.Minute || waited > 2*time.Minute {
		t.Errorf("waited %s, want one to two minutes", waited)
	}
}

func TestAResourceThatAnotherDeployMayHaveJustCreatedIsWaitedFor(t *testing.T) {
	notFound := runlog.OpError{Kind: provider.KindNotFound, Code: "InvalidSubnetID.NotFound", Message: "The subnet ID 'subnet-1' does not exist"}

	for name, c := range map[string]struct {
		action   plan.Action
		err      runlog.OpError
		failures int
		due      bool
	}{
		"a create":              {plan.ActionCreate, notFound, 1, true},
		"the last retry":        {plan.ActionCreate, notFound, 4, true},
		"a name that is wrong":  {plan.ActionCreate, notFound, 5, false},
		"a delete":              {plan.ActionDelete, notFound, 1, false},
		"an invalid parameter":  {plan.ActionUpdate, runlog.OpError{Kind: provider.KindInvalid, Code: "Invalid", Message: "Queue does not exist"}, 1, true},
		"another invalid value": {plan.ActionUpdate, runlog.OpError{Kind: provider.KindInvalid, Code: "Invalid", Message: "Bad size"}, 1, false},
		"the updated resource":  {plan.ActionUpdate, runlog.OpError{Kind: provider.KindNotFound, Code: "NotFound", Message: "there is no own-1"}, 1, false},
	} {
		op := failedOp(c.action, c.err.Kind, c.failures)
		op.Kind = plan.KindResource
		op.Before = runlog.EntryOf(`{"physicalId": "own-1", "resourceType": "AWS::SNS::Topic", "properties": {}}`)
		op.Error = &c.err

		if got := Due(op); got != c.due {
			t.Errorf("%s: another attempt is due: %t, want %t", name, got, c.due)
		}
	}
}
