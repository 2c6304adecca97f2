package sandbox

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// Client calls the sandbox (the simulated AWS) at Endpoint, for one account and region. It uses the sandbox's direct API, which stands in
// for the services' own APIs. If the sandbox rejects a request, the error is a *Refusal. A failed operation is reported in a ProgressEvent,
// not as an error.
type Client struct {
	Endpoint string
	Account  string       // DefaultAccount when empty
	Region   string       // DefaultRegion when empty
	HTTP     *http.Client // normally from NewHTTPClient; nil means http.DefaultClient
	// FullWait makes creates and updates finish only when CloudFormation would consider the resource stable.
	FullWait bool
	// NoWait makes creates and updates of slow resources, such as databases, finish as soon as the resource accepts calls.
	NoWait bool
	// DeleteContents makes Delete empty a bucket or repository first.
	DeleteContents bool
}

// Connections is the number of idle connections that a client from NewHTTPClient keeps. It exceeds the number of calls that a run has in
// flight at the default concurrency.
const Connections = 64

// NewHTTPClient returns an HTTP client for many concurrent calls to one sandbox. Share it between Client.HTTP and the HTTPClient option of
// AWS clients. The client ignores proxies, because a sandbox listens on the loopback interface. http.DefaultClient is a poor fit: it keeps
// only two connections per host, so nearly all further calls open a new connection.
func NewHTTPClient() *http.Client {
	return &http.Client{Transport: &http.Transport{
		DialContext:  (&net.Dialer{Timeout: 10 * time.Second}).DialContext,
		MaxIdleConns: Connections, MaxIdleConnsPerHost: Connections, IdleConnTimeout: 30 * time.Second,
	}}
}

// Create starts creating a resource. For types whose physical ID is chosen by the caller, the label becomes part of the ID. Both label and
// clientToken may be empty.
func (c *Client) Create(ctx context.Context, typeName, label string, properties map[string]any, clientToken string) (ProgressEvent, error) {
	var e ProgressEvent
	return e, c.call(ctx, "Create", directInput{Type: typeName, Label: label, Properties: properties, ClientToken: clientToken, Settled: c.FullWait, NoWait: c.NoWait}, &e)
}

// Update starts updating a resource to the given complete set of properties. `known` has the previous properties, and serves two purposes.
// It distinguishes resources that have the same ID under different parents, such as the "prod" stages of two APIs. Also, a property that is
// the same in `known` and `properties` keeps its live value. This mimics the SDK providers, which send only the properties that changed in
// the template.
func (c *Client) Update(ctx context.Context, typeName, identifier string, known, properties map[string]any, clientToken string) (ProgressEvent, error) {
	var e ProgressEvent
	return e, c.call(ctx, "Update", directInput{Type: typeName, Identifier: identifier, Known: known, Properties: properties, ClientToken: clientToken, Settled: c.FullWait, NoWait: c.NoWait}, &e)
}

// Delete starts deleting a resource. The properties in `known` distinguish resources that have the same ID under different parents.
func (c *Client) Delete(ctx context.Context, typeName, identifier string, known map[string]any, clientToken string) (ProgressEvent, error) {
	var e ProgressEvent
	return e, c.call(ctx, "Delete", directInput{Type: typeName, Identifier: identifier, Known: known, ClientToken: clientToken, DeleteContents: c.DeleteContents}, &e)
}

// Snapshot takes a named final snapshot of a resource of any type. It is idempotent. If the resource does not exist, the error code is
// ResourceNotFoundException.
func (c *Client) Snapshot(ctx context.Context, typeName, identifier, name string) error {
	return c.call(ctx, "Snapshot", directInput{Type: typeName, Identifier: identifier, Name: name}, &struct{}{})
}

// Status returns the progress of an operation.
func (c *Client) Status(ctx context.Context, requestToken string) (ProgressEvent, error) {
	var e ProgressEvent
	return e, c.call(ctx, "Status", directInput{RequestToken: requestToken}, &e)
}

// Running returns the progress of the operation that a resource is busy with. Its RequestToken is empty if there is none.
func (c *Client) Running(ctx context.Context, typeName, identifier string, known map[string]any) (ProgressEvent, error) {
	var e ProgressEvent
	return e, c.call(ctx, "Running", directInput{Type: typeName, Identifier: identifier, Known: known}, &e)
}

// Get reads a resource. The properties in `known` distinguish resources that have the same ID under different parents. If the resource
// does not exist, the error code is ResourceNotFoundException.
func (c *Client) Get(ctx context.Context, typeName, identifier string, known map[string]any) (DirectResource, error) {
	var r DirectResource
	return r, c.call(ctx, "Get", directInput{Type: typeName, Identifier: identifier, Known: known}, &r)
}

// InvokeCustomResource invokes the simulated handler of a custom resource and waits for its response. If ctx ends first, the handler
// keeps running, and HandlerResponse returns its result.
func (c *Client) InvokeCustomResource(ctx context.Context, event CustomResourceEvent) (CustomResourceResponse, error) {
	var r CustomResourceResponse
	return r, c.call(ctx, "InvokeCustomResource", directInput{Event: &event}, &r)
}

// HandlerResponse returns the handler's response to an event without waiting. Status is empty while the handler is running.
func (c *Client) HandlerResponse(ctx context.Context, event CustomResourceEvent) (CustomResourceResponse, error) {
	var r CustomResourceResponse
	return r, c.call(ctx, "InvokeCustomResource", directInput{Event: &event, Unattended: true}, &r)
}

var embeddedShapes = sync.OnceValues(func() (map[string]*shape, error) { return parseShapes(shapesTable) })

// parentQuery returns a query with the parent of a request's resource, if a placeholder stands for it. The body has all properties, so
// only the URL can show that the service would get that placeholder.
func parentQuery(in directInput) string {
	if !hasPlaceholder(in.Known) {
		return ""
	}
	shapes, _ := embeddedShapes() // Open reports the error.
	if s := shapes[in.Type]; s.hidesParent(in.Known) {
		return "?" + url.Values{"parent": s.directAPI.owners(in.Known)}.Encode()
	}
	return ""
}

func (c *Client) call(ctx context.Context, operation string, in directInput, out any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.Endpoint+parentQuery(in), bytes.NewReader([]byte(encode(in))))
	if err != nil {
		return fmt.Errorf("calling the sandbox: %w", err)
	}
	account := cmp.Or(c.Account, DefaultAccount)
	region := cmp.Or(c.Region, DefaultRegion)
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set(directHeader, directPrefix+operation)
	// The sandbox takes the account and region from this header. It checks no signature, so none is computed.
	request.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential="+account+"/20000101/"+region+"/sandbox/aws4_request")
	client := c.HTTP
	if client == nil {
		client = http.DefaultClient
	}
	response, err := client.Do(request)
	if err != nil {
		return fmt.Errorf("calling the sandbox: %w", err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return fmt.Errorf("reading the sandbox's response to %s: %w", operation, err)
	}
	if response.StatusCode != http.StatusOK {
		var e struct {
			Type    string `json:"__type"`
			Message string `json:"message"`
		}
		if err := json.Unmarshal(body, &e); err != nil || e.Type == "" {
			return fmt.Errorf("the sandbox responded to %s with status %d", operation, response.StatusCode)
		}
		return &Refusal{Code: afterLast(e.Type, "#"), Message: e.Message}
	}
	if err := format.Unmarshal(body, out); err != nil {
		return fmt.Errorf("reading the sandbox's response to %s: %w", operation, err)
	}
	return nil
}
