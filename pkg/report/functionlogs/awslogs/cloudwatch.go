// Package awslogs reads log events from AWS. It is separate from package functionlogs so that a program that supports only --local need
// not link the CloudWatch Logs client.
package awslogs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
)

const (
	// enoughEvents is the number of events after which a read requests no further page.
	enoughEvents = 1000
	// A throttled request is repeated after throttlePause, at most maxThrottles times. Everybody in the account shares the quota.
	throttlePause = 2 * time.Second
	maxThrottles  = 15
)

// Reader returns a function that reads events from CloudWatch Logs. Its requests are made with the IAM role that the parameter "as"
// specifies.
func Reader(cfg aws.Config, as acting.Acting, clk clock.Clock) functionlogs.Reader {
	client := cloudwatchlogs.NewFromConfig(cfg)
	return func(ctx context.Context, q functionlogs.Query) (events []functionlogs.Event, more bool, err error) {
		in := &cloudwatchlogs.FilterLogEventsInput{LogGroupName: &q.Group, StartTime: aws.Int64(q.Since.UnixMilli())}
		if q.Stream != "" {
			in.LogStreamNames = []string{q.Stream}
		}
		if q.Pattern != "" {
			in.FilterPattern = &q.Pattern
		}

		// A page can be empty although more events follow, and many pages can have events of the same millisecond
		// (https://docs.aws.amazon.com/AmazonCloudWatchLogs/latest/APIReference/API_FilterLogEvents.html).
		for more = true; more && (len(events) < enoughEvents || !events[len(events)-1].Time.After(q.Since)); {
			page, err := readPage(acting.With(ctx, as), client, clk, in)
			if awscall.Code(err) == "ResourceNotFoundException" { // Lambda creates the log group only when the function first runs.
				return nil, false, nil
			}
			if err != nil {
				return nil, false, explain(q.Group, err)
			}
			for _, e := range page.Events {
				events = append(events, functionlogs.Event{
					ID: aws.ToString(e.EventId), Time: time.UnixMilli(aws.ToInt64(e.Timestamp)), Message: aws.ToString(e.Message), Stream: aws.ToString(e.LogStreamName),
				})
			}
			more = aws.ToString(page.NextToken) != "" && aws.ToString(page.NextToken) != aws.ToString(in.NextToken)
			in.NextToken = page.NextToken
		}
		// AWS sorts the events, but an emulator may return them stream by stream.
		slices.SortStableFunc(events, func(a, b functionlogs.Event) int { return a.Time.Compare(b.Time) })
		return events, more, nil
	}
}

func readPage(ctx context.Context, client *cloudwatchlogs.Client, clk clock.Clock, in *cloudwatchlogs.FilterLogEventsInput) (*cloudwatchlogs.FilterLogEventsOutput, error) {
	for throttles := 0; ; throttles++ {
		page, err := client.FilterLogEvents(ctx, in)
		if awscall.Code(err) != "ThrottlingException" || throttles == maxThrottles {
			return page, err
		}
		if err := clk.Sleep(ctx, throttlePause); err != nil {
			return nil, err
		}
	}
}

// explain returns the error for a log group that can't be read.
func explain(group string, err error) error {
	if role, ok := errors.AsType[*accounts.RoleError](err); ok {
		return fmt.Errorf("%w: %w", functionlogs.ErrNoCredentials, role)
	}
	if awscall.Code(err) == "AccessDeniedException" {
		return fmt.Errorf("%w for log group %s: %w", functionlogs.ErrDenied, group, err)
	}
	// Only the Standard class supports the request (https://docs.aws.amazon.com/AmazonCloudWatch/latest/logs/CloudWatch_Logs_Log_Classes.html).
	if rejected, ok := errors.AsType[smithy.APIError](err); ok && strings.Contains(strings.ToLower(rejected.ErrorMessage()), "log class") {
		return fmt.Errorf("%w of log group %s", functionlogs.ErrLogClass, group)
	}
	return fmt.Errorf("reading log group %s: %w", group, err)
}
