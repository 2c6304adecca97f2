package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// unannouncedWait is the longest wait for the first event that needs no line of progress.
const unannouncedWait = 2 * time.Second

type logsFlags struct {
	Since, Filter, Request string
	Follow                 bool
}

func newLogs(inv *invocation) *cobra.Command {
	f := &logsFlags{}
	cmd := &cobra.Command{
		Use:   "logs [STACK|CONSTRUCT…]",
		Short: "Print or follow the logs of deployed stacks",
		Long: `Logs prints what the Lambda functions, ECS containers and state machines of a stack have written to CloudWatch Logs,
and the events of the stack's other log groups. Nested stacks are included. Name a construct to see only its logs.
A Stage ("Prod") or a glob ("Prod/*") selects several stacks. Without an argument, it takes all stacks of the app.
Flow logs and trails are left out, unless you name their constructs.

Each line has the time in UTC, the construct path and the message.

Your own credentials need logs:FilterLogEvents, or the account's read-only role must allow the log group (see
"slipway onboard"). A control plane's admission policy must allow the command "state-pull".
The sandbox of --local runs no code, so it has no logs.`,
		Example: `  slipway logs --follow --direct
  slipway logs OrdersService/Worker --since 2h
  slipway logs Dev/Web --filter "timed out"
  slipway logs Dev/Web/Worker --request 4014bcd0
  slipway logs --preview pr-12
  slipway logs Prod/Web --since 2026-03-01T09:30:00Z --json`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runLogs(cmd.Context(), inv, f, args) },
	}
	cmd.Flags().StringVar(&f.Since, "since", "10m", "begin at `TIME`: a duration ago, or a time such as 2026-03-01T09:30:00Z")
	cmd.Flags().StringVar(&f.Filter, "filter", "", "print only events with this `TEXT`: a word, a phrase, or a filter pattern of CloudWatch Logs")
	cmd.Flags().StringVar(&f.Request, "request", "", "print one invocation of the last day, by its request `ID` or the beginning of that")
	cmd.Flags().BoolVarP(&f.Follow, "follow", "f", false, "keep printing new events until Ctrl-C")
	addPreviewFlag(cmd.Flags(), &inv.addressFlags)
	jsonFlag(cmd, new(bool), "print each event as one line of JSON")
	return cmd
}

func runLogs(ctx context.Context, inv *invocation, f *logsFlags, args []string) error {
	if err := f.prepareRequest(inv.cmd.Flags()); err != nil {
		return err
	}
	since, err := parsePastTime("--since", f.Since, inv.Clock.Now())
	if err != nil {
		return err
	}
	groups, reader, err := findLogs(ctx, inv, args)
	switch {
	case err != nil:
		return err
	case reader == nil:
		describeSandboxLogs(inv.Streams, groups)
		return nil
	case len(groups) == 0:
		inv.Streams.Notice("There are no logs: the selected resources have no log group. Flow logs and trails count only if you name them.")
		return nil
	}
	shown := false
	partial := false
	var failures diag.Diagnostics
	show := func(l functionlogs.Line) error {
		shown = true
		return inv.Streams.Log(views.LogEntry{
			Time: l.Time.UTC(), Source: l.Label, Account: l.Group.Stack.Account, Region: l.Group.Stack.Region,
			LogGroup: l.Group.Name, LogStream: l.Stream, Message: l.Message,
		}, inv.json)
	}
	tail := functionlogs.Tail{
		Clock: inv.Clock, Show: show, Pattern: functionlogs.PatternOf(cmp.Or(f.Request, f.Filter)),
		Warn: func(p functionlogs.Problem) {
			failures = append(failures, unreadableLogs(p))
			partial = partial || !errors.Is(p.Err, functionlogs.ErrLogClass) // No later command could read such a log group either.
		},
	}
	tail.Set(groups, reader, since)
	announceReading(inv.Streams, len(groups))
	switch {
	case f.Follow:
		tail.Warn = func(p functionlogs.Problem) { inv.Streams.Diagnostics(diag.Diagnostics{unreadableLogs(p)}) }
		if !inv.Streams.Quiet {
			inv.Streams.Notice("Following %s. Ctrl-C ends it.", texts.Plural(len(groups), "log group"))
		}
		err = tail.Follow(ctx)
	case f.Request != "":
		err = printRequest(ctx, inv.Streams, &tail, reader, f.Request)
	default:
		err = tail.Print(ctx)
	}
	switch {
	case errors.Is(context.Cause(ctx), ErrInterrupted):
		return exitError{ExitInterrupted}
	case errors.Is(err, views.ErrPipeClosed):
		return nil
	case err != nil:
		return err
	case tail.Unread() == len(groups):
		for i := range failures {
			failures[i].Severity = diag.Error
		}
		if len(failures) == 0 {
			return refusal("logs_unreadable", "no log group can be read", "The warnings above say what is missing.")
		}
		return failures
	case len(failures) > 0:
		inv.Streams.Diagnostics(failures)
		if partial {
			return exitError{ExitPartial}
		}
	case !shown && f.Request != "":
		return refusal("request_not_found", fmt.Sprintf("no invocation with the request ID %s has begun since %s", f.Request, since.UTC().Format(time.RFC3339)),
			"A log takes some seconds to arrive, and `--since` goes further back.")
	case !shown && !inv.Streams.Quiet && f.Filter != "":
		inv.Streams.Notice("No event since %s matches. The filter is case-sensitive, and --since goes further back.", since.UTC().Format(time.RFC3339))
	case !shown && !inv.Streams.Quiet:
		inv.Streams.Notice("Nothing was logged to %s since %s. --since goes further back.", texts.Plural(len(groups), "log group"), since.UTC().Format(time.RFC3339))
	}
	return nil
}

// announceReading explains the wait for the first event, if it is long enough to notice.
func announceReading(streams *views.Streams, groups int) {
	if wait := functionlogs.ShortestPoll(groups); wait > unannouncedWait && !streams.Quiet {
		streams.Notice("Reading %d log groups takes %s within the quota of CloudWatch Logs. Name a stack or a construct to read fewer.",
			groups, wait.Round(time.Second))
	}
}

// findLogs returns the log groups of the addresses, and the means to read them. reader is nil in the sandbox. The Plane is closed
// afterwards, because a follow can last for days.
func findLogs(ctx context.Context, inv *invocation, addresses []string) (groups []functionlogs.Group, reader logReaders, err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return nil, nil, err
	}
	defer b.close(&err)
	sources, err := b.logSources(ctx, addresses)
	if err != nil {
		return nil, nil, err
	}
	groups, hidden := functionlogs.Groups(sources)
	if len(hidden) > 0 {
		inv.Streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "log_group_unknown", Summary: "the logs of " + texts.FirstFew(hidden, namedLogs) + " are left out",
			Detail: "the state does not have the name of the log group, for example because it derives from a secret", Next: "Read them with `aws logs tail`.",
		}})
	}
	reader, err = openLogs(ctx, inv, b)
	return groups, reader, err
}

// logReaders returns the reader of a stack's log groups.
type logReaders = func(addrs.StackRef) functionlogs.Reader

// openLogs returns the readers of a mode's log groups, which also work after its Plane is closed. It returns nil in the sandbox.
func openLogs(ctx context.Context, inv *invocation, b *backend) (logReaders, error) {
	can := b.plane.Capabilities()
	if can.Simulation != nil {
		return can.FunctionLogs, nil
	}
	return awsLogs(ctx, *inv.global, b.selector.Home.Region, inv.Clock, can.FunctionLogs)
}

// describeSandboxLogs says why the sandbox has no logs, and which log groups would be read in AWS.
func describeSandboxLogs(streams *views.Streams, groups []functionlogs.Group) {
	streams.Notice("The sandbox runs no code, so it has no logs. Use --direct or a control plane instead of --local.")
	if len(groups) > 0 {
		streams.Notice("In AWS, this command would read %s:", texts.Plural(len(groups), "log group"))
	}
	for _, g := range groups {
		streams.Notice("[%s] %s", g.Label, g.Name)
	}
}

// namedLogs is the number of resources that a message about logs names.
const namedLogs = 3

// unreadableLogs returns the warning for log groups that can't be read.
func unreadableLogs(p functionlogs.Problem) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Warning, Code: "logs_unreadable", Stack: p.Stack.Name,
		Summary: "the logs of " + texts.FirstFew(p.Labels, namedLogs) + " can't be read", Detail: p.Err.Error(),
		Next: "If the error is temporary, repeat the command. `--follow` and `watch` try again by themselves.",
	}
	switch {
	case errors.Is(p.Err, functionlogs.ErrDenied):
		d.Next = "Allow logs:FilterLogEvents on these log groups for your own credentials, or for the role that you use in account " + p.Stack.Account + "."
	case errors.Is(p.Err, functionlogs.ErrLogClass):
		d.Next = "Query these log groups with CloudWatch Logs Insights."
	case errors.Is(p.Err, functionlogs.ErrNoCredentials):
		d.Next = "In cdk.json, give account " + p.Stack.Account + " a profile or a role under context.slipway.accounts. " +
			"A role must allow you sts:AssumeRole and sts:TagSession."
	}
	if grant, ok := errors.AsType[*functionlogs.GrantError](p.Err); ok {
		d = d.WithNext("Ask an administrator of account ", p.Stack.Account, " to run ", grant.Command.Option("--log-prefix", logPrefixes(p)...),
			" there. Every reader of that account can then read these logs. Your own credentials can read them instead: ", d.Next)
	}
	return d
}

// logPrefixes returns the prefixes that let the read-only role read the log groups of a problem. A generated name is cut off after the
// stack's name, so that the stack's later log groups are covered too.
func logPrefixes(p functionlogs.Problem) []string {
	var prefixes []string
	for _, group := range p.Groups {
		if before, _, generated := strings.Cut(group, p.Stack.Name+"-"); generated {
			group = before + p.Stack.Name + "-"
		}
		prefixes = append(prefixes, group)
	}
	return collections.SortUnique(prefixes)
}

// sinceLayouts are the forms of a time for --since, after a space between the date and the time has been replaced by a T.
var sinceLayouts = []string{time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly}

// parsePastTime converts the value of a flag, which is a duration before now or a time.
// A time without a zone is in UTC, like those that Slipway prints.
func parsePastTime(flag, text string, now time.Time) (time.Time, error) {
	ago, err := input.ParseDuration(text)
	since := now.Add(-ago)
	for _, layout := range sinceLayouts {
		if err != nil {
			since, err = time.Parse(layout, strings.Replace(text, " ", "T", 1))
		}
	}
	switch {
	case err != nil:
		return since, usage(fmt.Sprintf("%s can't be %q", flag, text), "Give a duration such as 30m or 2d, or a time such as 2026-03-01T09:30:00Z.")
	case since.After(now):
		return since, usage(flag+" "+text+" is in the future", "It is now "+now.UTC().Format(time.RFC3339)+". A time without a zone is in UTC.")
	case since.Unix() < 0:
		return time.Unix(0, 0), nil // CloudWatch Logs rejects earlier times.
	}
	return since, nil
}
