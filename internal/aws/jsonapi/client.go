// Package jsonapi calls those of AWS's services that speak JSON, with documents in and out.
//
// A generated client adds about 45 KB to every program for each operation, and providers have documents at both ends anyway. Here an
// operation is a few lines of AWS's own model (models/, `make models`). Credentials, signatures, HTTP bindings, middleware and the types of
// errors are the SDK's. Nothing is retried.
package jsonapi

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/limits"
)

// Doc is a JSON object.
type Doc = map[string]any

// Client calls one service in one region. It is safe for concurrent use.
type Client struct {
	cfg    aws.Config
	model  *model
	signer *v4.Signer
}

// New returns the client of a service, named as its file in models/ is.
func New(cfg aws.Config, service string) *Client {
	if cfg.HTTPClient == nil {
		cfg.HTTPClient = awshttp.NewBuildableClient()
	}
	return &Client{cfg: cfg, model: modelOf(service), signer: v4.NewSigner()}
}

// Takes reports whether the input of an operation has a member.
func (c *Client) Takes(operation, member string) bool {
	return c.model.Shapes[c.model.Operations[operation].Input].named(member) != ""
}

// Call makes one call. Members are matched without regard to case, and scalars converted. A member that the operation does not have is a
// *smithy.SerializationError, and nothing is sent. The answer is as the service has written it, with json.Number for numbers.
func (c *Client) Call(ctx context.Context, operation string, in Doc) (Doc, error) {
	out, err := c.call(ctx, operation, in)
	if err != nil {
		return nil, &smithy.OperationError{ServiceID: c.model.ID, OperationName: operation, Err: err}
	}
	return out, nil
}

func (c *Client) call(ctx context.Context, operation string, in Doc) (Doc, error) {
	endpoint, err := c.endpoint(ctx)
	if err != nil {
		return nil, &smithy.SerializationError{Err: err}
	}
	req, body, err := c.model.request(endpoint, operation, in)
	if err != nil {
		return nil, &smithy.SerializationError{Err: err}
	}
	stack := middleware.NewStack(operation, func() any { return req })
	err = errors.Join(
		stack.Initialize.Add(&awsmiddleware.RegisterServiceMetadata{ServiceID: c.model.ID, Region: c.cfg.Region, OperationName: operation}, middleware.Before),
		awsmiddleware.AddRequestUserAgentMiddleware(stack),
		stack.Finalize.Add(c.signing(body), middleware.After),
		stack.Deserialize.Add(middleware.DeserializeMiddlewareFunc("OperationDeserializer", deserialize), middleware.After),
	)
	for _, option := range c.cfg.APIOptions {
		err = errors.Join(err, option(stack))
	}
	if err != nil {
		return nil, err
	}
	result, _, err := middleware.DecorateHandler(smithyhttp.NewClientHandlerWithOptions(c.cfg.HTTPClient), stack).Handle(middleware.ClearStackValues(ctx), in)
	out, _ := result.(Doc)
	return out, err
}

func (c *Client) signing(body []byte) middleware.FinalizeMiddleware {
	return middleware.FinalizeMiddlewareFunc("Signing",
		func(ctx context.Context, in middleware.FinalizeInput, next middleware.FinalizeHandler) (out middleware.FinalizeOutput, meta middleware.Metadata, err error) {
			keys, err := c.cfg.Credentials.Retrieve(ctx)
			if err != nil {
				return out, meta, fmt.Errorf("getting credentials: %w", err)
			}
			sum := sha256.Sum256(body)
			err = c.signer.SignHTTP(ctx, keys, in.Request.(*smithyhttp.Request).Request, hex.EncodeToString(sum[:]), c.model.Signing, c.cfg.Region, time.Now())
			if err != nil {
				return out, meta, fmt.Errorf("signing: %w", err)
			}
			return next.HandleFinalize(ctx, in)
		})
}

func deserialize(ctx context.Context, in middleware.DeserializeInput, next middleware.DeserializeHandler) (middleware.DeserializeOutput, middleware.Metadata, error) {
	out, meta, err := next.HandleDeserialize(ctx, in)
	if err != nil {
		return out, meta, err
	}
	response := out.RawResponse.(*smithyhttp.Response)
	defer response.Body.Close()
	if out.Result, err = answer(response); err != nil {
		err = &awshttp.ResponseError{ResponseError: &smithyhttp.ResponseError{Response: response, Err: err}, RequestID: response.Header.Get("X-Amzn-Requestid")}
	}
	return out, meta, err
}

func answer(response *smithyhttp.Response) (Doc, error) {
	out := Doc{}
	raw, err := io.ReadAll(io.LimitReader(response.Body, limits.Document))
	if err == nil && len(bytes.TrimSpace(raw)) > 0 {
		err = format.Unmarshal(raw, &out)
	}
	if err != nil {
		return nil, &smithy.DeserializationError{Err: err}
	}
	if response.StatusCode < http.StatusMultipleChoices {
		return out, nil
	}
	text := func(name string) string { s, _ := At(out, name).(string); return s }
	code := cmp.Or(response.Header.Get("X-Amzn-Errortype"), text("__type"), text("code"), "UnknownError")
	// A code may come as "namespace#Code:detail" (https://smithy.io/2.0/aws/protocols/aws-restjson1-protocol.html).
	code, _, _ = strings.Cut(code, ":")
	return nil, &smithy.GenericAPIError{Code: code[strings.IndexByte(code, '#')+1:], Message: text("message")}
}

// All returns the items at a path of all pages of an answer.
func (c *Client) All(ctx context.Context, operation string, in Doc, path string) (all []any, err error) {
	asked := Doc{}
	maps.Copy(asked, in)
	for more := true; more; {
		page, err := c.Call(ctx, operation, asked)
		if err != nil {
			return nil, err
		}
		items, _ := At(page, path).([]any)
		all, more = append(all, items...), false
		for _, name := range []string{"NextToken", "NextMarker", "position"} {
			if token, _ := At(page, name).(string); token != "" && token != asked[name] {
				asked[name], more = token, true
			}
		}
	}
	return all, nil
}

// At is the value at a path, "Table/Name" or "projects/0", without regard to case; nil when there is none. The empty path is v.
func At(v any, path string) any {
	if path == "" {
		return v
	}
	name, rest, _ := strings.Cut(path, "/")
	switch v := v.(type) {
	case Doc:
		if e, ok := v[name]; ok {
			return At(e, rest)
		}
		for key, e := range v {
			if strings.EqualFold(key, name) {
				return At(e, rest)
			}
		}
	case []any:
		if i, err := strconv.Atoi(name); err == nil && i >= 0 && i < len(v) {
			return At(v[i], rest)
		}
	}
	return nil
}
