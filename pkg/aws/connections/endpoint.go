package connections

import (
	"context"
	"net/url"
	"reflect"

	"github.com/aws/aws-sdk-go-v2/aws"
	smithyendpoints "github.com/aws/smithy-go/endpoints"
)

// Endpoint returns where a service client of the AWS SDK sends its requests, according to that client's own resolver. It returns nil for
// any other value, and for S3, whose host depends on the bucket.
//
// It needs reflection, because each service has its own types for the options and the resolver, with the same fields.
func Endpoint(ctx context.Context, serviceClient any) *url.URL {
	if serviceClient == nil {
		return nil
	}
	getOptions := reflect.ValueOf(serviceClient).MethodByName("Options")
	if !getOptions.IsValid() {
		return nil
	}

	options := getOptions.Call(nil)[0]
	variants := options.FieldByName("EndpointOptions")
	resolve := options.FieldByName("EndpointResolverV2").MethodByName("ResolveEndpoint")
	parameters := reflect.New(resolve.Type().In(1)).Elem()
	if parameters.FieldByName("Bucket").IsValid() {
		return nil
	}

	for name, value := range map[string]any{
		"Region":       new(options.FieldByName("Region").String()),
		"Endpoint":     options.FieldByName("BaseEndpoint").Interface(),
		"UseFIPS":      new(variants.FieldByName("UseFIPSEndpoint").Interface() == aws.FIPSEndpointStateEnabled),
		"UseDualStack": new(variants.FieldByName("UseDualStackEndpoint").Interface() == aws.DualStackEndpointStateEnabled),
	} {
		if field := parameters.FieldByName(name); field.IsValid() {
			field.Set(reflect.ValueOf(value))
		}
	}

	results := resolve.Call([]reflect.Value{reflect.ValueOf(ctx), parameters})
	endpoint, ok := reflect.TypeAssert[smithyendpoints.Endpoint](results[0])
	if !ok || !results[1].IsNil() {
		return nil
	}
	return &endpoint.URI
}
