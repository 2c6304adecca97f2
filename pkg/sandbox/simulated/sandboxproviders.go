package simulated

import (
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/smithy-go/middleware"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	cc "github.com/slipway-cdk/slipway/pkg/providers/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/providers/coverage"
	"github.com/slipway-cdk/slipway/pkg/providers/pace"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// This file creates the resource providers that deploy to the sandbox, Slipway's simulation of AWS. Both --local and the
// benchmarks use these providers.

// Registry returns the resource providers that deploy to the sandbox (the simulated AWS). The sandbox has a Cloud Control API, a custom
// resource handler, and one "direct API" that stands in for the APIs of all AWS services.
//
// A resource is routed by the same rules as on AWS:
//   - If Slipway would call the service's own API or fall back to CloudFormation, the resource uses the direct API.
//   - If Slipway's code for the service's API can't set one of the resource's properties, the resource uses Cloud Control instead.
//
// If wrap is not nil, it is applied to every provider.
func Registry(endpoint string, shared *http.Client, clk clock.Clock, wrap func(provider.Provider) provider.Provider) *provider.Registry {
	return registry(endpoint, shared, clk, wrap, false)
}

// RegistryWithRealPolls is like Registry, but its providers learn of the end of an operation only from polls on the schedule that they have on
// AWS. It is for benchmarks.
func RegistryWithRealPolls(endpoint string, shared *http.Client, clk clock.Clock) *provider.Registry {
	return registry(endpoint, shared, clk, nil, true)
}

func registry(endpoint string, shared *http.Client, clk clock.Clock, wrap func(provider.Provider) provider.Provider, realPolls bool) *provider.Registry {
	if wrap == nil {
		wrap = func(p provider.Provider) provider.Provider { return p }
	}
	shared = markingClient(shared)
	buckets := &pace.Buckets{Clock: clk}
	directAPI := recorded(shared, requestlog.FromEnvironment())
	client := func(account, region string) *sandbox.Client {
		return &sandbox.Client{Endpoint: endpoint, Account: account, Region: region, HTTP: directAPI}
	}
	snapshots := func(p provider.Provider) provider.Provider {
		return &Snapshots{Provider: assuming{p}, Client: client}
	}
	services := wrap(buckets.Wrap(provider.Named{Provider: snapshots(&Direct{Client: client, Clock: clk, RealPolls: realPolls})}))
	covered := coverage.Load()
	direct := map[string]provider.Provider{}
	for _, typeName := range covered.Types() {
		direct[typeName] = services
	}
	return &provider.Registry{
		Custom:         wrap(&Custom{Client: client}),
		Direct:         direct,
		Unhandled:      covered.Unhandled,
		CloudFormation: services,
		Fallback:       services,
		CloudControl: wrap(buckets.Wrap(provider.Named{Provider: snapshots(&cc.Provider{
			Clock: clk, Client: cc.Cached(cloudControl(endpoint, shared)),
		})})),
		Provisionable: cc.Provisionable,
		Identifier:    physical.CloudControlID,
	}
}

// cloudControl creates the real Cloud Control client for an account and region of the sandbox.
func cloudControl(endpoint string, shared *http.Client) func(account, region string) cc.API {
	return func(account, region string) cc.API {
		return cloudcontrol.New(cloudcontrol.Options{
			Region: region, BaseEndpoint: aws.String(endpoint), HTTPClient: shared,
			APIOptions: []func(*middleware.Stack) error{requestlog.FromEnvironment().Middleware},
			// If the access key ID is an account ID, the sandbox runs the request in that account.
			Credentials: credentials.NewStaticCredentialsProvider(account, "sandbox", ""),
		})
	}
}
