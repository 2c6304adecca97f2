package evidence

import (
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/feature/diagnosis"
	"github.com/slipway-cdk/slipway/internal/feature/functionlogs"
)

// This file finds the request that has failed in a handler's log. The period of an operation has other requests too: the Delete that
// follows a failed Create, those of a rollback, and those of other resources with the same handler.

// invocation has the events that a function has logged for one request. It is never empty, except for the zero value.
type invocation []functionlogs.Event

var (
	// These match the first and the last event of an invocation, in Lambda's text format and in its JSON format.
	invocationStart = regexp.MustCompile(`^START RequestId: |"type": ?"platform\.start"`)
	invocationEnd   = regexp.MustCompile(`^REPORT RequestId: |"type": ?"platform\.report"`)
	// errorSign matches what runtimes log for an error, and the status with which a handler reports a failure.
	errorSign = regexp.MustCompile(`\b(ERROR|FAILED|Traceback|errorType|Task timed out|Status: (error|timeout))\b`)
)

// invocationsOf divides events into invocations, in the order of their starts. A log stream has one invocation at a time.
func invocationsOf(events []functionlogs.Event) (list []invocation) {
	open := map[string]int{}
	for _, e := range events {
		i, isOpen := open[e.Stream]
		if !isOpen || invocationStart.MatchString(e.Message) {
			i = len(list)
			open[e.Stream] = i
			list = append(list, nil)
		}
		list[i] = append(list[i], e)
		if invocationEnd.MatchString(e.Message) {
			delete(open, e.Stream)
		}
	}
	return list
}

// failedInvocation returns the earliest of the invocations that most likely have failed the operation.
func failedInvocation(events []functionlogs.Event, lead diagnosis.Lead) (failed invocation) {
	best := -1
	for _, candidate := range invocationsOf(events) {
		if rank := candidate.rank(lead); rank > best && len(linesOf(candidate)) > 0 {
			failed = candidate
			best = rank
		}
	}
	return failed
}

// rank is higher for an invocation within the operation's period, then for one with an error, and then for one that names the resource.
func (v invocation) rank(lead diagnosis.Lead) (rank int) {
	during := !v[len(v)-1].Time.Before(lead.From) && !v[0].Time.After(lead.To)
	named := slices.ContainsFunc(v, func(e functionlogs.Event) bool { return strings.Contains(e.Message, lead.LogicalID) })
	for _, fits := range []bool{during, v.hasError(), named} {
		rank *= 2
		if fits {
			rank++
		}
	}
	return rank
}

func (v invocation) hasError() bool {
	return slices.ContainsFunc(v, func(e functionlogs.Event) bool { return errorSign.MatchString(e.Message) })
}

// excerpt returns the last lines, or those from the first error on if that comes earlier.
func (v invocation) excerpt() []string {
	lines := linesOf(v)
	start := max(len(lines)-shownLines, 0)
	if first := slices.IndexFunc(lines, errorSign.MatchString); first >= 0 {
		start = min(start, first)
	}
	return lines[start:min(start+shownLines, len(lines))]
}
