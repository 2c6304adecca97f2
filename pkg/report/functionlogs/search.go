package functionlogs

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// patternSyntax matches what only a filter pattern of CloudWatch Logs has: quotes, a JSON selector, a list of fields, a regular expression,
// or an optional or excluded term (https://docs.aws.amazon.com/AmazonCloudWatch/latest/logs/FilterAndPatternSyntax.html).
var patternSyntax = lazy.Regexp(`"|^\{\s*[$(]|^\[.*(,|=|\.\.\.).*\]$|^%.*%$|(^| )[?-]\pL`)

// PatternOf returns the filter pattern for what a user has typed. A plain word or phrase is searched for as it is.
func PatternOf(text string) string {
	if text = strings.TrimSpace(text); text == "" || patternSyntax().MatchString(text) {
		return text
	}

	return `"` + text + `"`
}

// Lambda logs the start and the end of an invocation as text or as JSON
// (https://docs.aws.amazon.com/lambda/latest/dg/monitoring-cloudwatchlogs-logformat.html).
var (
	startLine  = lazy.Regexp(`^(?:START RequestId: |\{.*"type": ?"platform\.start".*"requestId": ?")([\w-]+)`)
	reportLine = lazy.Regexp(`^(?:REPORT RequestId: |\{.*"type": ?"platform\.report".*"requestId": ?")([\w-]+)`)
)

// StartedRequest returns the request ID of the invocation that an event begins, or "".
func (e Event) StartedRequest() string {
	if m := startLine().FindStringSubmatch(e.Message); m != nil {
		return m[1]
	}

	return ""
}

// ShowInvocation shows the events of a log stream from the start of an invocation to its report. It returns false if the stream has no
// report yet.
func ShowInvocation(ctx context.Context, read Reader, start Line, show func(Line) error) (ended bool, err error) {
	request := start.StartedRequest()
	q := Query{Group: start.Group.Name, Stream: start.Stream, Since: start.Time}
	begun := false

	for more := true; more; {
		var events []Event
		if events, more, err = read(ctx, q); err != nil {
			return false, err
		}

		if more { // The next read returns the events of the last millisecond again.
			q.Since = events[len(events)-1].Time
			events = slices.DeleteFunc(events, func(e Event) bool { return !e.Time.Before(q.Since) })
		}

		for _, e := range events {
			started := e.StartedRequest()
			if begun && started != "" { // The instance has crashed without a report.
				return true, nil
			}

			begun = begun || started == request

			if !begun {
				continue
			}

			if err := show(Line{Event: e, Label: start.Label, Group: start.Group}); err != nil {
				return false, err
			}

			if m := reportLine().FindStringSubmatch(e.Message); m != nil && m[1] == request {
				return true, nil
			}
		}
	}

	return false, nil
}
