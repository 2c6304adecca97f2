// Package cloudwatch reads log events from AWS. It is separate from package functionlogs so that a program that supports only --local need
// not link the CloudWatch Logs client.
package cloudwatch

import (
	"context"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/internal/feature/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/run/acting"
)

// One call of the log reader returns after maxEvents events or maxPages pages. Pages are limited too, because a page can be empty although
// more events follow (https://docs.aws.amazon.com/AmazonCloudWatchLogs/latest/APIReference/API_FilterLogEvents.html).
const (
	maxEvents = 1000
	maxPages  = 20
)

// Reader returns a function that reads events from CloudWatch Logs. Its requests are made with the IAM role that the parameter "as"
// specifies.
func Reader(cfg aws.Config, as acting.Acting) functionlogs.Reader {
	client := cloudwatchlogs.NewFromConfig(cfg)
	return func(ctx context.Context, group string, since time.Time) (events []functionlogs.Event, more bool, err error) {
		in := &cloudwatchlogs.FilterLogEventsInput{LogGroupName: &group, StartTime: aws.Int64(since.UnixMilli()), Limit: aws.Int32(maxEvents)}
		for range maxPages {
			page, err := client.FilterLogEvents(acting.With(ctx, as), in)
			switch code := awscall.Code(err); {
			case code == "ResourceNotFoundException": // Lambda creates the log group only when the function first runs.
				return nil, false, nil
			case code == "AccessDeniedException":
				return nil, false, fmt.Errorf("%w for log group %s: %w", functionlogs.ErrDenied, group, err)
			case err != nil:
				return nil, false, fmt.Errorf("reading log group %s: %w", group, err)
			}
			for _, e := range page.Events {
				events = append(events, functionlogs.Event{ID: aws.ToString(e.EventId), Time: time.UnixMilli(aws.ToInt64(e.Timestamp)), Message: aws.ToString(e.Message)})
			}
			if in.NextToken = page.NextToken; in.NextToken == nil || len(events) >= maxEvents {
				break
			}
		}
		return events, in.NextToken != nil, nil
	}
}
