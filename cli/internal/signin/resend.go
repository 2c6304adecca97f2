package signin

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

// signer records the credentials that signed a request, and the session (a profile's credential cache) that supplied them. The AWS client
// alone does not tell which they were. One client may use several profiles, or an assumed role that has no such cache.
type signer struct {
	session     *session
	credentials aws.Credentials
}

type signerKey struct{}

// resendIfExpired adds middleware that renews the credentials and resends a request if AWS reports that the credentials have expired.
// Resending is safe, because AWS has not acted on the request. The middleware also detects the expiry of credentials from environment
// variables, whose expiration time is unknown.
func resendIfExpired(stack *middleware.Stack) error {
	return stack.Finalize.Add(middleware.FinalizeMiddlewareFunc("ResendIfExpired", resend), middleware.Before)
}

func resend(ctx context.Context, in middleware.FinalizeInput, next middleware.FinalizeHandler) (middleware.FinalizeOutput, middleware.Metadata, error) {
	request, ok := in.Request.(*smithyhttp.Request)
	if !ok {
		return next.HandleFinalize(ctx, in)
	}
	var used signer
	out, metadata, err := next.HandleFinalize(context.WithValue(ctx, signerKey{}, &used), middleware.FinalizeInput{Request: request.Clone()})
	switch code := awscall.Code(err); {
	case used.session == nil:
		return out, metadata, err
	case err == nil:
		used.session.accepted.Store(true)
		return out, metadata, nil
	case strings.HasPrefix(code, "ExpiredToken"):
		used.session.reject(used.credentials)
	case code == "RequestExpired", request.Method == http.MethodHead && awscall.Status(err) == http.StatusBadRequest:
		// These errors may or may not mean that the credentials have expired. EC2 also returns RequestExpired for clock skew, and a failed
		// HEAD request has no error code at all. So renew the credentials, and resend the request only if that yields different ones.
		if now, failed := used.session.renew(ctx); failed != nil || sameKeys(now, used.credentials) {
			return out, metadata, cmp.Or(failed, err)
		}
	default:
		return out, metadata, err
	}
	if request.RewindStream() != nil {
		return out, metadata, err
	}
	return next.HandleFinalize(ctx, in)
}
