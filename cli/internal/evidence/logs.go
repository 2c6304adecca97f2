package evidence

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
)

const (
	shownLines = 20
	lineLength = 500
	maxReads   = 20
	readAction = "logs:FilterLogEvents"
	// slack widens the time range of a log query. It allows for clock skew, and for lines that are logged after the handler's response.
	slack = 5 * time.Second
)

// userFunctions are the environment variables in which the CDK's Provider framework stores the ARNs of the user's handler functions.
var userFunctions = []string{"USER_ON_EVENT_FUNCTION_ARN", "USER_IS_COMPLETE_FUNCTION_ARN"}

// handlerLogs returns what a handler has logged for the request that failed. It adds the logs of the user's functions behind that handler.
// It reads them again after each pause, until that request has arrived.
func handlerLogs(ctx context.Context, cfg aws.Config, read functionlogs.Reader, lead diagnosis.Lead, pause diagnosis.Pause) []diagnosis.Evidence {
	group, variables := logGroupOf(ctx, cfg, lead.Function)
	groups := []string{group}
	for _, name := range userFunctions {
		if _, function, ok := strings.Cut(variables[name], ":function:"); ok {
			function, _, _ = strings.Cut(function, ":")
			if other, _ := logGroupOf(ctx, cfg, function); !slices.Contains(groups, other) {
				groups = append(groups, other)
			}
		}
	}

	logs := logsOfFailure(ctx, read, groups, lead)
	for isLate(logs) && pause != nil && pause(ctx, lead) {
		logs = logsOfFailure(ctx, read, groups, lead)
	}

	found := collections.Map(logs, func(l failureLog) diagnosis.Evidence { return l.Evidence })
	if slices.ContainsFunc(found, func(e diagnosis.Evidence) bool { return len(e.Lines) > 0 }) {
		return slices.DeleteFunc(found, func(e diagnosis.Evidence) bool { return e.Problem == noLines })
	}
	return found
}

// failureLog is what one log group has of the request that failed.
type failureLog struct {
	diagnosis.Evidence
	invocation
	// hopeless is true if another read would not help, because this one was denied or found too many events.
	hopeless bool
}

// logsOfFailure reads each of the groups once, and then the lead's related groups.
func logsOfFailure(ctx context.Context, read functionlogs.Reader, groups []string, lead diagnosis.Lead) []failureLog {
	logs := collections.Map(groups, func(group string) failureLog { return logOfFailure(ctx, read, group, lead) })

	// A related function may have no part in the request, so its log is shown only if it has an error.
	for group := range strings.FieldsSeq(lead.Related) {
		if slices.Contains(groups, group) {
			continue
		}
		if l := logOfFailure(ctx, read, group, lead); l.hasError() {
			logs = append(logs, l)
		}
	}
	return logs
}

// isLate reports whether more of the failed request may still arrive. An invocation without an error may be another request's, or a poll
// before the one that failed.
func isLate(logs []failureLog) bool {
	logs = slices.DeleteFunc(slices.Clone(logs), func(l failureLog) bool { return l.hopeless })
	if len(logs) == 0 {
		return false
	}
	if len(logs) > 1 {
		logs = logs[1:] // The first is the Provider framework's, which only repeats the error of the user's function.
	}
	return !slices.ContainsFunc(logs, func(l failureLog) bool { return l.hasError() && l.hasEnded() })
}

// logGroupOf returns a function's log group and environment variables. It returns the default log group if a rollback has deleted the
// function.
func logGroupOf(ctx context.Context, cfg aws.Config, function string) (group string, variables map[string]string) {
	group = "/aws/lambda/" + function
	out, err := lambda.NewFromConfig(cfg).GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: &function})
	if err != nil {
		return group, nil
	}
	if out.LoggingConfig != nil {
		group = cmp.Or(aws.ToString(out.LoggingConfig.LogGroup), group)
	}
	if out.Environment != nil {
		variables = out.Environment.Variables
	}
	return group, variables
}

// logOfFailure returns the lines of the invocation that has failed.
func logOfFailure(ctx context.Context, read functionlogs.Reader, group string, lead diagnosis.Lead) failureLog {
	title := "the log " + group
	events, complete, err := eventsBetween(ctx, read, functionlogs.Query{Group: group, Since: lead.From}, lead.To)
	if err != nil {
		// Lambda creates a function's log group with its first lines.
		return failureLog{Evidence: unavailable(title, readAction, err), hopeless: awscall.Code(err) != "ResourceNotFoundException"}
	}
	if !complete {
		title = "a part of " + title
	}
	failed := failedInvocation(events, lead)
	return failureLog{Evidence: logEvidence(title, failed.excerpt()), invocation: failed, hopeless: !complete}
}

// endOfStream returns the last lines that a log stream has got in a period.
func endOfStream(ctx context.Context, read functionlogs.Reader, group, stream string, from, to time.Time) diagnosis.Evidence {
	title := "the log " + group + ", stream " + stream
	events, complete, err := eventsBetween(ctx, read, functionlogs.Query{Group: group, Stream: stream, Since: from}, to)
	if err != nil {
		return unavailable(title, readAction, err)
	}
	if !complete {
		title = "a part of " + title
	}
	lines := linesOf(events)
	return logEvidence(title, lines[max(len(lines)-shownLines, 0):])
}

// eventsBetween returns the events of a log group or stream in a period, which it widens by slack. complete is false if there are too many.
func eventsBetween(ctx context.Context, read functionlogs.Reader, q functionlogs.Query, to time.Time) (events []functionlogs.Event, complete bool, err error) {
	q.Since = q.Since.Add(-slack)
	for range maxReads {
		page, more, err := read(ctx, q)
		if err != nil {
			return nil, false, err
		}
		if end := slices.IndexFunc(page, func(e functionlogs.Event) bool { return e.Time.After(to.Add(slack)) }); end >= 0 {
			return append(events, page[:end]...), true, nil
		}
		if !more {
			return append(events, page...), true, nil
		}
		q.Since = page[len(page)-1].Time // The next read returns the events of that time again.
		events = append(events, slices.DeleteFunc(page, func(e functionlogs.Event) bool { return !e.Time.Before(q.Since) })...)
	}
	return events, false, nil
}

var (
	// signature and properties match text that must be redacted. Many custom resource handlers log their request, which contains a
	// presigned URL. The request's properties may also contain secrets that Slipway has resolved.
	signature  = regexp.MustCompile(`(X-Amz-(?:Signature|Security-Token|Credential)=)[^&"'\s]+`)
	properties = regexp.MustCompile(`(?s)(ResourceProperties\\?["']?\s*[:=]\s*)\{.*`)
	routine    = regexp.MustCompile(`^(START|END) RequestId: |^INIT_START `)
)

// linesOf returns the redacted lines of some events.
func linesOf(events []functionlogs.Event) (lines []string) {
	for _, e := range events {
		if routine.MatchString(e.Message) {
			continue
		}
		text := signature.ReplaceAllString(properties.ReplaceAllString(e.Message, "${1}***"), "${1}***")
		for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
			lines = append(lines, texts.Clip(strings.ReplaceAll(line, "\t", " "), lineLength))
		}
	}
	return lines
}

const noLines = "it has no lines that are known to belong to this failure; they can take minutes to arrive, and a rollback may have deleted the log group"

func logEvidence(title string, lines []string) diagnosis.Evidence {
	if len(lines) == 0 {
		return diagnosis.Evidence{Title: title, Problem: noLines}
	}
	return diagnosis.Evidence{Title: title, Lines: lines}
}
