package dynamodb

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

// A table streams to one Kinesis destination at a time. DynamoDB rejects a change while a destination is between two states. It accepts
// any stream, and reports only later that it could not enable it. These rules were measured on AWS:
// https://github.com/aws-controllers-k8s/dynamodb-controller (docs/api-quirks)

// destinationLag is how long a description may show the state from before a request.
const destinationLag = 10 * time.Second

// streaming reports whether a destination gets records, or will.
func streaming(d types.KinesisDataStreamDestination) bool {
	return d.DestinationStatus == types.DestinationStatusActive || inTransition(d) && d.DestinationStatus != types.DestinationStatusDisabling
}

func inTransition(d types.KinesisDataStreamDestination) bool {
	switch d.DestinationStatus {
	case types.DestinationStatusEnabling, types.DestinationStatusDisabling, types.DestinationStatusUpdating:
		return true
	}
	return false
}

// destinations returns the table's present and former destinations by the ARN of the stream.
func destinations(ctx context.Context, c *call) (map[string]types.KinesisDataStreamDestination, error) {
	out, err := c.Client.DescribeKinesisStreamingDestination(ctx, &dynamodb.DescribeKinesisStreamingDestinationInput{TableName: &c.PhysicalID})
	if err != nil {
		return nil, err
	}
	all := map[string]types.KinesisDataStreamDestination{}
	for _, d := range out.KinesisDataStreamDestinations {
		if arn := aws.ToString(d.StreamArn); !streaming(all[arn]) {
			all[arn] = d
		}
	}
	return all, nil
}

// putKinesis sends the next request that leads to the template's destination, and waits until that destination is active.
func putKinesis(ctx context.Context, c *call) error {
	before := object(c.Previous["KinesisStreamSpecification"])
	now := object(c.Properties["KinesisStreamSpecification"])
	was := direct.Text(before["StreamArn"])
	is := direct.Text(now["StreamArn"])
	live, err := destinations(ctx, c)
	if err != nil {
		return err
	}
	for _, d := range live {
		if inTransition(d) {
			return direct.ErrWait
		}
	}
	precision := types.ApproximateCreationDateTimePrecision(direct.Text(now["ApproximateCreationDateTimePrecision"]))
	switch {
	case was != is && streaming(live[was]):
		_, err = c.Client.DisableKinesisStreamingDestination(ctx, &dynamodb.DisableKinesisStreamingDestinationInput{TableName: &c.PhysicalID, StreamArn: &was})
		if err == nil && is != "" || direct.Says(err, "must be ACTIVE") { // The latter means that the description was out of date.
			return direct.ErrWait
		}
	case is == "":
	case !streaming(live[is]):
		return enableDestination(ctx, c, is, precision, live[is])
	case precision != "" && precision != live[is].ApproximateCreationDateTimePrecision && c.Noted(enabledNote(c)) == "":
		_, err = c.Client.UpdateKinesisStreamingDestination(ctx, &dynamodb.UpdateKinesisStreamingDestinationInput{
			TableName: &c.PhysicalID, StreamArn: &is,
			UpdateKinesisStreamingConfiguration: &types.UpdateKinesisStreamingConfiguration{ApproximateCreationDateTimePrecision: precision},
		})
	}
	return err
}

// enabledNote is the key under which an attempt notes when it enabled a destination. A global table has one in each region.
func enabledNote(c *call) string { return "destination enabled in " + c.Region }

// enableDestination enables a destination that is not active, once in an attempt. If it is still not active afterwards, it has failed.
func enableDestination(ctx context.Context, c *call, arn string, precision types.ApproximateCreationDateTimePrecision, live types.KinesisDataStreamDestination) error {
	note := enabledNote(c)
	if c.Noted(note) != "" {
		if c.Since(note) < destinationLag {
			return direct.ErrWait
		}
		return direct.Broken("DynamoDB could not enable the Kinesis destination, so check that the stream exists and that DynamoDB may write to it",
			new(string(live.DestinationStatus)), live.DestinationStatusDescription)
	}
	in := dynamodb.EnableKinesisStreamingDestinationInput{TableName: &c.PhysicalID, StreamArn: &arn}
	if precision != "" {
		in.EnableKinesisStreamingConfiguration = &types.EnableKinesisStreamingConfiguration{ApproximateCreationDateTimePrecision: precision}
	}
	if _, err := c.Client.EnableKinesisStreamingDestination(ctx, &in); err != nil {
		return err
	}
	c.Since(note) // This starts the clock.
	return direct.ErrWait
}
