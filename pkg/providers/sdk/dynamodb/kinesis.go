package dynamodb

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// A table streams to one Kinesis destination at a time. DynamoDB rejects a change while a destination is in a transitional state. DynamoDB
// accepts any stream at first, and reports a failure to enable the destination only later. These rules were measured on AWS:
// https://github.com/aws-controllers-k8s/dynamodb-controller (docs/api-quirks)

// destinationLag is how long DescribeKinesisStreamingDestination may return stale data after a change.
const destinationLag = 10 * time.Second

// streaming reports whether a destination is receiving records or is about to.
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

// destinations returns the table's Kinesis streaming destinations, including disabled ones, keyed by the ARN of the stream.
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

// putKinesis switches the table to the template's destination, and waits until that destination is active. It is called repeatedly, and
// makes one change each time.
func putKinesis(ctx context.Context, c *call) error {
	before := object(c.Previous["KinesisStreamSpecification"])
	now := object(c.Properties["KinesisStreamSpecification"])
	was := sdk.Text(before["StreamArn"])
	is := sdk.Text(now["StreamArn"])
	live, err := destinations(ctx, c)
	if err != nil {
		return err
	}
	for _, d := range live {
		if inTransition(d) {
			return sdk.ErrWait
		}
	}
	precision := types.ApproximateCreationDateTimePrecision(sdk.Text(now["ApproximateCreationDateTimePrecision"]))
	if precision == "" && was == is && sdk.Dig(c.Previous, "KinesisStreamSpecification/ApproximateCreationDateTimePrecision") != nil {
		precision = types.ApproximateCreationDateTimePrecisionMillisecond
	}
	switch {
	case was != is && streaming(live[was]):
		_, err = c.Client.DisableKinesisStreamingDestination(ctx, &dynamodb.DisableKinesisStreamingDestinationInput{TableName: &c.PhysicalID, StreamArn: &was})
		// Wait if a new destination is to be enabled next. Also wait after a "must be ACTIVE" error, which means that the status read above
		// was stale.
		if err == nil && is != "" || sdk.Says(err, "must be ACTIVE") {
			return sdk.ErrWait
		}
	case is == "":
	case !streaming(live[is]):
		return enableDestination(ctx, c, is, precision, live[is])
	case precision != "" && precision != live[is].ApproximateCreationDateTimePrecision && c.Noted(enabledNote(c)) == "":
		_, err = c.Client.UpdateKinesisStreamingDestination(ctx, &dynamodb.UpdateKinesisStreamingDestinationInput{
			TableName: &c.PhysicalID, StreamArn: &is,
			UpdateKinesisStreamingConfiguration: &types.UpdateKinesisStreamingConfiguration{ApproximateCreationDateTimePrecision: precision},
		})
		// A destination that was enabled without a precision is read without one, although it has the default.
		// https://github.com/go-to-k/cdkd/blob/8416f848/src/provisioning/providers/dynamodb-table/kinesis.ts
		if sdk.Says(err, "already set to the desired value") {
			return nil
		}
	}
	return err
}

// enabledNote returns the key under which the provider saves the time when it enabled a Kinesis streaming destination (see Call.Since). The
// key includes the region, because a global table has a destination in each region.
func enabledNote(c *call) string { return "destination enabled in " + c.Region }

// enableDestination enables an inactive destination. It sends the request only once per attempt, and returns an error if the destination
// is still inactive afterwards.
func enableDestination(ctx context.Context, c *call, arn string, precision types.ApproximateCreationDateTimePrecision, live types.KinesisDataStreamDestination) error {
	note := enabledNote(c)
	if c.Noted(note) != "" {
		if c.Since(note) < destinationLag {
			return sdk.ErrWait
		}
		return sdk.Broken("DynamoDB could not enable the Kinesis destination, so check that the stream exists and that DynamoDB may write to it",
			new(string(live.DestinationStatus)), live.DestinationStatusDescription)
	}
	in := dynamodb.EnableKinesisStreamingDestinationInput{TableName: &c.PhysicalID, StreamArn: &arn}
	if precision != "" {
		in.EnableKinesisStreamingConfiguration = &types.EnableKinesisStreamingConfiguration{ApproximateCreationDateTimePrecision: precision}
	}
	if _, err := c.Client.EnableKinesisStreamingDestination(ctx, &in); err != nil {
		return err
	}
	// Record when the destination was enabled. The first call of Since with a key starts that key's timer.
	c.Since(note)
	return sdk.ErrWait
}
