package logs

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// logStream returns the provider for log streams. The physical ID includes the log group, because a stream's name is unique only within its
// group.
func logStream() sdk.Kind[*cloudwatchlogs.Client] {
	idOf := func(c *call) string {
		return c.Text("LogGroupName") + "|" + cmp.Or(c.Text("LogStreamName"), c.LogicalID+"-"+c.Mark()[:12])
	}
	return sdk.Kind[*cloudwatchlogs.Client]{
		Type: "AWS::Logs::LogStream", Identity: sdk.ByName, Unmarkable: true, CreateOnly: []string{"LogGroupName", "LogStreamName"},
		Create: func(ctx context.Context, c *call) (string, error) {
			group, name, _ := strings.Cut(idOf(c), "|")
			return idOf(c), sdk.Err(c.Client.CreateLogStream(ctx, &cloudwatchlogs.CreateLogStreamInput{LogGroupName: &group, LogStreamName: &name}))
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			return sdk.LikeAt(ctx, c, idOf(c), readStream)
		},
		Read: readStream,
		Delete: func(ctx context.Context, c *call) error {
			group, name, _ := strings.Cut(c.PhysicalID, "|")
			return sdk.Err(c.Client.DeleteLogStream(ctx, &cloudwatchlogs.DeleteLogStreamInput{LogGroupName: &group, LogStreamName: &name}))
		},
	}
}

// readStream reads a log stream. DescribeLogStreams filters by name prefix and lists an exact match first, so only the first result is
// checked.
func readStream(ctx context.Context, c *call) (sdk.Live, error) {
	group, name, _ := strings.Cut(c.PhysicalID, "|")
	out, err := c.Client.DescribeLogStreams(ctx, &cloudwatchlogs.DescribeLogStreamsInput{LogGroupName: &group, LogStreamNamePrefix: &name})
	if err == nil && (len(out.LogStreams) == 0 || aws.ToString(out.LogStreams[0].LogStreamName) != name) {
		err = sdk.NotFound("log stream", c.PhysicalID)
	}
	return sdk.Live{Properties: map[string]any{"LogGroupName": group, "LogStreamName": name}}, err
}
