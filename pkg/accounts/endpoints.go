//go:build !noproviders

package accounts

import (
	"context"
	"net/url"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Endpoints returns the endpoints to which a deploy will probably send its requests for some resource types in a region. It sends no
// request, and leaves out the types whose endpoint is not known in advance.
func (a *Accounts) Endpoints(ctx context.Context, region string, typeNames []string) map[string]*url.URL {
	clients := services.Clients(a.Config(a.Own, region), typeNames)
	endpoints := map[string]*url.URL{}
	for _, typeName := range typeNames {
		client := clients[typeName]
		if client == nil && !provider.IsCustom(typeName) && !resourcetype.IsStack(typeName) {
			client = a.cloudControl(a.Own, region)
		}
		if endpoint := connections.Endpoint(ctx, client); endpoint != nil {
			endpoints[typeName] = endpoint
		}
	}
	return endpoints
}

// CloudFormationEndpoint returns the endpoint of CloudFormation in a region, or nil if there is none.
func (a *Accounts) CloudFormationEndpoint(ctx context.Context, region string) *url.URL {
	return connections.Endpoint(ctx, cloudformation.NewFromConfig(a.Config(a.Own, region)))
}
