package direct

import (
	"context"
	"time"

	"github.com/aws/smithy-go/middleware"
)

// callTimeout limits one API call. The SDK's client waits for a response indefinitely
// (https://docs.aws.amazon.com/sdk-for-go/v2/developer-guide/configure-http.html). A dead connection would therefore block the Lambda
// function that runs the provider until the function times out. If a call takes longer than this, its response is considered lost.
const callTimeout = time.Minute

// limitCallTime applies callTimeout to each call, including reading the response. The body of an S3 object is read after the call returns, so
// the context of a successful call stays valid until the timeout.
func limitCallTime(stack *middleware.Stack) error {
	return stack.Finalize.Add(middleware.FinalizeMiddlewareFunc("SlipwayPatience",
		func(ctx context.Context, in middleware.FinalizeInput, next middleware.FinalizeHandler) (middleware.FinalizeOutput, middleware.Metadata, error) {
			ctx, cancel := context.WithCancelCause(ctx)
			end := time.AfterFunc(callTimeout, func() { cancel(context.DeadlineExceeded) })
			out, meta, err := next.HandleFinalize(ctx, in)
			if err != nil {
				end.Stop()
				cancel(nil)
			}
			return out, meta, err
		}), middleware.Before)
}
