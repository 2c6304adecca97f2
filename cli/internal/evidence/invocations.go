package evidence

import (
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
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
	// These match the fields of a request or a response that a handler has logged, as JSON or as an object of Python or JavaScript.
	logicalIDField = regexp.MustCompile(`\bLogicalResourceId\\?["']?: ?\\?["'](\w+)`)
	successField   = regexp.MustCompile(`\bStatus\\?["']?: ?\\?["']SUCCESS\b`)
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

// failedInvocation returns the earliest of the invocations that most likely have failed the operation, or nil if none can have.
func failedInvocation(events []functionlogs.Event, lead diagnosis.Lead) (failed invocation) {
	best := -1
	for _, candidate := range invocationsOf(events) {
		if rank := candidate.rank(lead); rank > best && candidate.mayHaveFailed(lead) && len(linesOf(candidate)) > 0 {
			failed = candidate
			best = rank
		}
	}
	return failed
}

// mayHaveFailed reports whether an invocation can be taken for the request that has failed the operation.
func (v invocation) mayHaveFailed(lead diagnosis.Lead) bool {
	if v[len(v)-1].Time.Before(lead.From) || v[0].Time.After(lead.To) || v.isForAnother(lead.LogicalID) {
		return false
	}
	if v.hasError() {
		return true
	}

	// An invocation ends after its response, so that of the previous operation may reach into this one's period.
	ambiguous := lead.Concurrent || v[0].Time.Before(lead.From)
	return !v.matches(successField) && (!ambiguous || v.names(lead.LogicalID))
}

// isForAnother reports whether an invocation has logged the logical IDs of other resources, and not the given one.
func (v invocation) isForAnother(logicalID string) bool {
	var logged []string
	for _, e := range v {
		for _, field := range logicalIDField.FindAllStringSubmatch(e.Message, -1) {
			logged = append(logged, field[1])
		}
	}
	return len(logged) > 0 && !slices.Contains(logged, logicalID)
}

// rank is higher for an invocation with an error, and then for one that names the resource.
func (v invocation) rank(lead diagnosis.Lead) (rank int) {
	for _, fits := range []bool{v.hasError(), v.names(lead.LogicalID)} {
		rank *= 2
		if fits {
			rank++
		}
	}
	return rank
}

func (v invocation) hasError() bool { return v.matches(errorSign) }

func (v invocation) hasEnded() bool { return v.matches(invocationEnd) }

func (v invocation) matches(pattern *regexp.Regexp) bool {
	return slices.ContainsFunc(v, func(e functionlogs.Event) bool { return pattern.MatchString(e.Message) })
}

func (v invocation) names(logicalID string) bool {
	return slices.ContainsFunc(v, func(e functionlogs.Event) bool { return strings.Contains(e.Message, logicalID) })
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
