package connections

import (
	"context"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

// The SDK corrects a wrong clock separately for each of its clients, and only by retrying. The providers' clients don't retry, and the
// error of a HEAD request has no code that would make the SDK do so.

const (
	// quickResponse is the longest round trip from which the offset is taken. A longer one may include a suspension.
	quickResponse = 10 * time.Second
	// tolerance is a little less than the five minutes by which most services let a signature's time be wrong.
	tolerance = 4 * time.Minute
)

// measureOffset compares a response's Date with this machine's clock. It ignores a response from a cache.
func (c *client) measureOffset(sent time.Time, header http.Header) {
	now := time.Now().Round(0) // The monotonic clock stops while the machine sleeps.
	date, err := http.ParseTime(header.Get("Date"))
	if err == nil && header.Get("Age") == "" && now.Sub(sent).Abs() < quickResponse {
		c.offset.Store(int64(date.Sub(now).Round(time.Minute)))
	}
}

type offsetKey struct{}

// SigningTime returns AWS's time, for a client that signs its requests itself. ctx is that of its signing middleware.
func SigningTime(ctx context.Context) time.Time {
	offset, _ := middleware.GetStackValue(ctx, offsetKey{}).(time.Duration)
	return time.Now().Add(offset)
}

// Expiry returns the time on this machine's clock at which credentials expire. httpClient is that of a configuration from Configure.
//
// Most sources pass on the time that AWS has named. `aws login` adds a duration to this machine's time. A credential_process may do either,
// so the later time counts.
func Expiry(httpClient aws.HTTPClient, credentials aws.Credentials) time.Time {
	c, measured := httpClient.(*client)
	if !measured {
		return credentials.Expires
	}
	offset := time.Duration(c.offset.Load())
	switch credentials.Source { // The names are spelled out, so that the engine does not link the SDK's providers.
	case "LoginProvider":
		offset = 0
	case "ProcessProvider":
		offset = min(offset, 0)
	}
	return credentials.Expires.Add(-offset)
}

// correctClock adds the middleware that signs by AWS's time, unless the stack has it.
func (c *client) correctClock(stack *middleware.Stack) error {
	m := clockCorrection{client: c, stack: stack}
	if _, added := stack.Finalize.Get(m.ID()); added {
		return nil
	}
	return stack.Finalize.Add(m, middleware.Before)
}

type clockCorrection struct {
	client *client
	stack  *middleware.Stack
}

// ID implements middleware.FinalizeMiddleware.
func (clockCorrection) ID() string { return "SlipwayClock" }

// HandleFinalize sends a request again if AWS has rejected it, and the response shows that it was signed with a wrong time.
func (m clockCorrection) HandleFinalize(ctx context.Context, in middleware.FinalizeInput, next middleware.FinalizeHandler) (middleware.FinalizeOutput, middleware.Metadata, error) {
	request, ok := in.Request.(*smithyhttp.Request)
	if !ok {
		return next.HandleFinalize(ctx, in)
	}
	used := time.Duration(m.client.offset.Load())
	out, metadata, err := next.HandleFinalize(m.signWith(ctx, used), middleware.FinalizeInput{Request: request.Clone()})
	learned := time.Duration(m.client.offset.Load())
	if awscall.Rejected(err) && (learned-used).Abs() > tolerance && request.RewindStream() == nil {
		return next.HandleFinalize(m.signWith(ctx, learned), in)
	}
	return out, metadata, err
}

func (m clockCorrection) signWith(ctx context.Context, offset time.Duration) context.Context {
	found, _ := m.stack.Finalize.Get("Retry")
	if attempt, ok := found.(*retry.Attempt); ok {
		attempt.ClientSkew = new(atomic.Int64)
		attempt.ClientSkew.Store(int64(offset))
	}
	return middleware.WithStackValue(ctx, offsetKey{}, offset)
}
