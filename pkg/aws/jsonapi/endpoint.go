package jsonapi

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"os"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// endpoint returns the service's URL. It follows the same settings as the SDK's clients.
// https://docs.aws.amazon.com/sdkref/latest/guide/feature-ss-endpoints.html
func (c *Client) endpoint(ctx context.Context) (*url.URL, error) {
	if given := cmp.Or(c.ownEndpoint(ctx), aws.ToString(c.cfg.BaseEndpoint)); given != "" {
		return url.Parse(given)
	}
	variant := intrinsic.PartitionOf(c.cfg.Region)
	if setting(ctx, c.cfg, settings.GetUseFIPSEndpoint) == aws.FIPSEndpointStateEnabled {
		variant += " fips"
	}
	if setting(ctx, c.cfg, settings.GetUseDualStackEndpoint) == aws.DualStackEndpointStateEnabled {
		variant += " dualstack"
	}
	if c.model.Endpoints[variant] == "" || !smithyhttp.ValidHostLabel(c.cfg.Region) {
		return nil, fmt.Errorf("there is no endpoint in region %q (%s)", c.cfg.Region, variant)
	}
	return url.Parse(strings.ReplaceAll(c.model.Endpoints[variant], "{region}", c.cfg.Region))
}

// ownEndpoint returns the endpoint that is configured for this service alone, or "". It ignores such an endpoint in a profile if
// AWS_ENDPOINT_URL is set, because that variable applies to all services and takes precedence over profiles.
func (c *Client) ownEndpoint(ctx context.Context) string {
	_, all := os.LookupEnv("AWS_ENDPOINT_URL")
	_, own := os.LookupEnv("AWS_ENDPOINT_URL_" + strings.ToUpper(strings.ReplaceAll(c.model.ID, " ", "_")))
	if all && !own || setting(ctx, c.cfg, ignoreEndpointsSource.GetIgnoreConfiguredEndpoints) {
		return ""
	}
	return setting(ctx, c.cfg, func(s serviceEndpointSource, ctx context.Context) (string, bool, error) {
		return s.GetServiceBaseEndpoint(ctx, c.model.ID)
	})
}

// These interfaces are the optional methods of the sources in aws.Config.ConfigSources.
type (
	settings interface {
		GetUseFIPSEndpoint(context.Context) (aws.FIPSEndpointState, bool, error)
		GetUseDualStackEndpoint(context.Context) (aws.DualStackEndpointState, bool, error)
	}
	ignoreEndpointsSource interface {
		GetIgnoreConfiguredEndpoints(context.Context) (bool, bool, error)
	}
	serviceEndpointSource interface {
		GetServiceBaseEndpoint(context.Context, string) (string, bool, error)
	}
)

// setting returns a setting from the first configuration source that has it.
func setting[S, V any](ctx context.Context, cfg aws.Config, get func(S, context.Context) (V, bool, error)) (none V) {
	for _, source := range cfg.ConfigSources {
		if s, ok := source.(S); ok {
			if v, found, err := get(s, ctx); found && err == nil {
				return v
			}
		}
	}
	return none
}
