// Package apigatewayv2 provisions the HTTP and WebSocket APIs of Amazon API Gateway through its own API. Update calls leave omitted
// fields unchanged, so the provider sends the default for a property that was removed from the template.
package apigatewayv2

import (
	"errors"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*apigatewayv2.Client]

// Service returns the providers for the resource types of API Gateway HTTP and WebSocket APIs.
func Service() sdk.Set {
	return sdk.NewService("apigateway", apigatewayv2.NewFromConfig, errorKinds, api(), stage(), integration(), route())
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/apigatewayv2/latest/api-reference/apis-apiid.html
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindConflict: "ConflictException",
})

// taken converts a ConflictException from a create call to an "already exists" error (KindAlreadyExists). It leaves the error unchanged if
// the exception reports a concurrent change to the API.
func taken(err error) error {
	var conflict *types.ConflictException
	if !errors.As(err, &conflict) || strings.Contains(conflict.ErrorMessage(), "concurrent modification") {
		return err
	}
	return &provider.Error{Kind: provider.KindAlreadyExists, Code: conflict.ErrorCode(), Message: conflict.ErrorMessage(), Err: err}
}

// changed returns the named properties that an update has to send.
func changed(c *call, names []string) map[string]any {
	out := map[string]any{}
	for _, name := range names {
		if c.Changed(name) && c.Properties[name] != nil {
			out[name] = c.Properties[name]
		}
	}
	return out
}

// apiID returns the ID of the parent API, from the ApiId property or else from the first part of the physical ID.
func apiID(c *call) *string {
	id := sdk.Text(c.Known("ApiId"))
	if head, _, ok := strings.Cut(c.PhysicalID, "|"); ok && id == "" {
		id = head
	}
	return &id
}

// partID returns the ID of a stage, route or integration. If the physical ID has Cloud Control's form "apiId|id", it returns the text after
// the "|".
func partID(c *call) *string {
	id := c.PhysicalID[strings.LastIndexByte(c.PhysicalID, '|')+1:]
	return &id
}

// removedKeys returns the keys that were removed from a map property.
func removedKeys(before, after any) []string {
	was, _ := before.(map[string]any)
	is, _ := after.(map[string]any)
	var gone []string
	for name := range was {
		if is[name] == nil {
			gone = append(gone, name)
		}
	}
	return gone
}

// emptied converts a map property to strings, and adds "" for each removed key, which makes the service delete that key.
// https://docs.aws.amazon.com/apigatewayv2/latest/api-reference/apis-apiid-integrations-integrationid.html
func emptied(before, after any) map[string]string {
	out := map[string]string{}
	for _, name := range removedKeys(before, after) {
		out[name] = ""
	}
	is, _ := after.(map[string]any)
	for name, v := range is {
		out[name] = sdk.Text(v)
	}
	return out
}
