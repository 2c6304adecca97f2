// Package jsonapi calls AWS services that use a JSON protocol, with untyped documents as requests and responses.
//
// A generated SDK client adds about 45 KB to every binary for each operation, and providers work with documents anyway. Here an operation
// costs only a few lines of AWS's API model (in models/, updated by `make models`). Credentials, signing, HTTP bindings, middleware and
// error types come from the SDK. The client does not retry.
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

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// Doc is a JSON object.
type Doc = map[string]any

// Client calls one service in one region. It is safe for concurrent use.
type Client struct {
	cfg    aws.Config
	model  *model
	signer *v4.Signer
}

// New returns a client for a service. The service's name is that of its file in models/.
func New(cfg aws.Config, service string) *Client {
	if cfg.HTTPClient == nil {
		cfg.HTTPClient = connections.Shared(nil)
	}
	return &Client{cfg: cfg, model: modelOf(service), signer: v4.NewSigner()}
}

// Takes reports whether an operation accepts an input field.
func (c *Client) Takes(operation, member string) bool {
	return c.model.Shapes[c.model.Operations[operation].Input].named(member) != ""
}

// Call sends one request. It matches field names case-insensitively and converts scalars to the types in the service's API model. If the
// input has a field that the operation does not accept, it sends nothing and returns a *smithy.SerializationError. The response is returned
// as the service sent it, with json.Number for numbers.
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
			err = c.signer.SignHTTP(ctx, keys, in.Request.(*smithyhttp.Request).Request, hex.EncodeToString(sum[:]), c.model.Signing, c.cfg.Region, connections.SigningTime(ctx))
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
	if out.Result, err = parseResponse(response); err != nil {
		err = &awshttp.ResponseError{ResponseError: &smithyhttp.ResponseError{Response: response, Err: err}, RequestID: response.Header.Get("X-Amzn-Requestid")}
	}
	return out, meta, err
}

func parseResponse(response *smithyhttp.Response) (Doc, error) {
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

// All calls a paginated operation and returns the items from all pages. path is the location of the item list in each response.
func (c *Client) All(ctx context.Context, operation string, in Doc, path string) (all []any, err error) {
	request := Doc{}
	maps.Copy(request, in)
	for more := true; more; {
		page, err := c.Call(ctx, operation, request)
		if err != nil {
			return nil, err
		}
		items, _ := At(page, path).([]any)
		all = append(all, items...)
		more = false
		for _, name := range []string{"NextToken", "NextMarker", "position"} {
			if token, _ := At(page, name).(string); token != "" && token != request[name] {
				request[name] = token
				more = true
			}
		}
	}
	return all, nil
}

// At returns the value at a path such as "Table/Name" or "projects/0", or nil if there is none. It matches keys case-insensitively. For
// the empty path it returns v.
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
