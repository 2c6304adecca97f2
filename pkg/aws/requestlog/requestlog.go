// Package requestlog records the requests that Slipway sends to AWS, without their parameters or the messages of their responses.
//
// A [Recorder] sees every request of the clients that it is added to. It logs the request if the user has asked for that, and adds it to
// the [Trail] of the request's context, if there is one. The engine gives each operation a Trail, and stores it if the operation fails.
package requestlog

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Variable is the environment variable that logs every request on standard error.
const Variable = "SLIPWAY_LOG_REQUESTS"

// Enabled reports whether Variable has a value other than "", "0" and "false".
func Enabled(getenv func(string) string) bool {
	value := strings.ToLower(getenv(Variable))
	return value != "" && value != "0" && value != "false"
}

// Recorder records requests. The zero value logs nothing.
type Recorder struct {
	// Log gets one line for each request, in a single write. It must be safe for concurrent use, and may be nil.
	Log io.Writer
}

// FromEnvironment returns the Recorder of this process.
func FromEnvironment() Recorder {
	if Enabled(os.Getenv) {
		return Recorder{Log: os.Stderr}
	}
	return Recorder{}
}

// Record records a request that was sent at the given time and has just ended. code is its error code, if it has one. response is nil if
// there was none.
func (rec Recorder) Record(ctx context.Context, service, operation, code string, sent time.Time, response *http.Response) {
	trail := trailOf(ctx)
	if trail == nil && rec.Log == nil {
		return
	}
	now := time.Now()
	r := Request{Service: service, Operation: operation, Code: awscall.NoResponse, DurationMs: now.Sub(sent).Milliseconds()}
	if response != nil && response.StatusCode != 0 {
		r.Status = response.StatusCode
		r.Code = identifier(code)
		r.RequestID = identifier(cmp.Or(response.Header.Get("X-Amzn-Requestid"), response.Header.Get("X-Amz-Request-Id")))
	}
	if trail != nil {
		trail.add(r)
	}
	if rec.Log != nil {
		fmt.Fprintf(rec.Log, "%s  %s\n", now.UTC().Format("15:04:05.000"), r)
	}
}

var validIdentifier = lazy.Regexp(`^[\w.-]{1,80}$`)

// identifier returns an error code or a request ID, or "" if it does not look like one. A proxy or an emulator can send any text.
func identifier(text string) string {
	if !validIdentifier().MatchString(text) {
		return ""
	}
	return text
}

const middlewareID = "SlipwayRequestLog"

// Middleware adds the Recorder to the stack of an SDK client, unless the stack has one. It sees each attempt of the SDK's retries.
func (rec Recorder) Middleware(stack *middleware.Stack) error {
	if _, added := stack.Deserialize.Get(middlewareID); added {
		return nil
	}
	return stack.Deserialize.Add(middleware.DeserializeMiddlewareFunc(middlewareID, rec.handle), middleware.Before)
}

func (rec Recorder) handle(ctx context.Context, in middleware.DeserializeInput, next middleware.DeserializeHandler) (middleware.DeserializeOutput, middleware.Metadata, error) {
	sent := time.Now()
	out, metadata, err := next.HandleDeserialize(ctx, in)
	var response *http.Response
	if raw, ok := out.RawResponse.(*smithyhttp.Response); ok && raw != nil {
		response = raw.Response
	}
	rec.Record(ctx, awsmiddleware.GetServiceID(ctx), awsmiddleware.GetOperationName(ctx), awscall.Code(err), sent, response)
	return out, metadata, err
}
