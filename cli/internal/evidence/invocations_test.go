package evidence

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
)

// logged returns the events of one invocation at a second.
func logged(stream string, second int64, messages ...string) (events []functionlogs.Event) {
	for _, message := range slices.Concat([]string{"START RequestId: 1"}, messages, []string{"END RequestId: 1", "REPORT RequestId: 1"}) {
		events = append(events, functionlogs.Event{Stream: stream, Time: time.Unix(second, 0), Message: message})
	}
	return events
}

func TestTheLogIsThatOfTheRequestThatFailed(t *testing.T) {
	noise := slices.Repeat([]string{"an ordinary line"}, shownLines+5)
	deletion := logged("a", 103, append([]string{"ignoring DELETE event caused by a failed CREATE event"}, noise...)...)
	for name, events := range map[string][]functionlogs.Event{
		"a Delete follows":                slices.Concat(logged("a", 101, "cause"), deletion),
		"an earlier request has failed":   slices.Concat(logged("a", 97, "ERROR earlier"), logged("a", 101, "cause"), deletion),
		"the rollback fails too":          slices.Concat(logged("a", 101, "cause"), logged("a", 106, "ERROR later")),
		"polls precede the error":         slices.Concat(logged("a", 101, "not yet"), logged("a", 102, "ERROR cause"), deletion),
		"another resource fails too":      slices.Concat(logged("b", 101, "Other", "ERROR other"), logged("a", 102, "Seed", "ERROR cause")),
		"many lines follow the traceback": logged("a", 101, append([]string{"Traceback\rcause"}, noise...)...),
	} {
		// The reader returns two seconds at a time.
		read := func(_ context.Context, q functionlogs.Query) ([]functionlogs.Event, bool, error) {
			since := q.Since
			rest := slices.DeleteFunc(slices.Clone(events), func(e functionlogs.Event) bool { return e.Time.Before(since) })
			if end := slices.IndexFunc(rest, func(e functionlogs.Event) bool { return e.Time.After(rest[0].Time) }); end >= 0 {
				return rest[:end+1], true, nil
			}
			return rest, false, nil
		}
		e := logOfFailure(t.Context(), read, "group", diagnosis.Lead{LogicalID: "Seed", From: time.Unix(100, 0), To: time.Unix(104, 0)})
		got := strings.Join(e.Lines, "\n")
		if strings.Count(got, "cause") != 1 || strings.Count(got, "REPORT") > 1 || len(e.Lines) > shownLines {
			t.Errorf("%s: the excerpt is:\n%s", name, got)
		}
	}
}
