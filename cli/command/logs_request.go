package command

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
)

var requestID = lazy.Regexp(`^[0-9a-f][0-9a-f-]{3,35}$`)

// prepareRequest validates --request, and gives --since its default for that flag.
func (f *logsFlags) prepareRequest(flags *pflag.FlagSet) error {
	f.Request = strings.ToLower(strings.TrimSpace(f.Request))

	switch {
	case !flags.Changed("request"):
		return nil
	case f.Follow || f.Filter != "":
		return usage("--request can't be combined with --follow or --filter", "Leave out one of them.")
	case !requestID().MatchString(f.Request):
		return usage(fmt.Sprintf("%q is not a valid request ID", f.Request), "Give at least its first four characters, such as 4014bcd0.")
	case !flags.Changed("since"):
		f.Since = "1d"
	}

	return nil
}

// printRequest uses a tail to find the invocation whose request ID begins with prefix, and shows it. Lambda keeps that ID when it retries
// an asynchronous invocation, so there may be several attempts.
func printRequest(ctx context.Context, streams *views.Streams, tail *functionlogs.Tail, readers logReaders, prefix string) error {
	var starts []functionlogs.Line
	show := tail.Show
	tail.Show = func(l functionlogs.Line) error {
		if strings.HasPrefix(l.StartedRequest(), prefix) {
			starts = append(starts, l)
		}

		return nil
	}

	if err := tail.Print(ctx); err != nil {
		return err
	}

	if ids := collections.SortUnique(collections.Map(starts, functionlogs.Line.StartedRequest)); len(ids) > 1 {
		return refusal("ambiguous_request", "several request IDs begin with "+prefix, "Name one of them: "+texts.FirstFew(ids, namedLogs)+".")
	}

	for _, start := range starts {
		ended, err := functionlogs.ShowInvocation(ctx, readers(start.Group.Stack), start, show)
		if err != nil {
			return err
		}

		if !ended {
			streams.Notice("The invocation is still running, or the rest of its log has not arrived yet.")
		}
	}

	return nil
}
