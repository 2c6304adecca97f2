package stepfunctions

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// spellingOutTracing makes a request that turns tracing off say so. The SDK omits a field that is false, and no record shows that Step
// Functions takes an empty configuration to mean that.
func spellingOutTracing(o *sfn.Options) {
	o.APIOptions = append(o.APIOptions, func(stack *middleware.Stack) error {
		return stack.Build.Add(middleware.BuildMiddlewareFunc("SpellOutTracing", spellOutTracing), middleware.Before)
	})
}

func spellOutTracing(ctx context.Context, in middleware.BuildInput, next middleware.BuildHandler) (middleware.BuildOutput, middleware.Metadata, error) {
	req, isHTTP := in.Request.(*smithyhttp.Request)
	if !isHTTP || req.GetStream() == nil {
		return next.HandleBuild(ctx, in)
	}

	body, err := io.ReadAll(req.GetStream())
	if err != nil {
		return middleware.BuildOutput{}, middleware.Metadata{}, fmt.Errorf("reading the request's body: %w", err)
	}

	// The definition can't match, because its quotes are escaped.
	body = bytes.Replace(body, []byte(`"tracingConfiguration":{}`), []byte(`"tracingConfiguration":{"enabled":false}`), 1)
	req.ContentLength = int64(len(body))
	if in.Request, err = req.SetStream(bytes.NewReader(body)); err != nil {
		return middleware.BuildOutput{}, middleware.Metadata{}, fmt.Errorf("replacing the request's body: %w", err)
	}
	return next.HandleBuild(ctx, in)
}
