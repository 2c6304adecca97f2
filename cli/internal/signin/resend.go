package signin

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
)

// signer records whose credentials have signed a request. One client may use several profiles, and roles that are not a session's.
type signer struct {
	session     *session
	credentials aws.Credentials
}

type signerKey struct{}

// resendIfExpired renews credentials that AWS calls expired, and sends the request again. AWS has not acted on such a request. Credentials
// from the environment have no known expiration, so this is also how their end is noticed.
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
		// EC2 also uses its code for a wrong clock, and the response to a HEAD request has no code.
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
