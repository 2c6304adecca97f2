// The trigger Lambda function starts a deployment when a zipped cloud assembly is uploaded to an inbox (a watched S3 prefix). Its payload
// is trigger.Event, from EventBridge. It reads the environment variables UPLOADS_BUCKET, STATE_BUCKET and RUN_STATE_MACHINE_ARN.
package main

import (
	"log/slog"
	"os"

	"github.com/aws/aws-lambda-go/lambda"
	"github.com/aws/aws-lambda-go/lambdacontext"

	"github.com/slipway-cdk/slipway/pkg/controlplane/trigger"
)

func main() {
	logger := slog.New(slog.NewJSONHandler(os.Stderr, nil)).With("function", lambdacontext.FunctionName)
	lambda.Start(trigger.Serve(logger, os.Getenv))
}
