package cloud

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// zones implements the availability-zones lookup (Stack.availabilityZones). It returns the sorted names of the account's available zones in
// the region. Like the CDK CLI, it includes the Local and Wavelength Zones that the account has opted in to.
func zones(ctx context.Context, in *environment, _ lookup.Query) (any, error) {
	out, err := ec2.NewFromConfig(in.cfg).DescribeAvailabilityZones(ctx, &ec2.DescribeAvailabilityZonesInput{})
	if err != nil {
		return nil, wrapCallError("ec2:DescribeAvailabilityZones", err)
	}
	var names []string
	for _, z := range out.AvailabilityZones {
		if z.State == types.AvailabilityZoneStateAvailable && z.ZoneName != nil {
			names = append(names, *z.ZoneName)
		}
	}
	if len(names) == 0 {
		return nil, &NotFoundError{What: "availability zone that is available"}
	}
	slices.Sort(names)
	return collections.AnyList(names), nil
}

type endpointServiceQuery struct {
	ServiceName string `json:"serviceName"`
}

// endpointServiceZones implements the endpoint-service-availability-zones lookup (InterfaceVpcEndpoint with lookupSupportedAzs). It returns
// the zones in which a PrivateLink service is available.
func endpointServiceZones(ctx context.Context, in *environment, q lookup.Query) (any, error) {
	var query endpointServiceQuery
	if err := decode(q, &query); err != nil {
		return nil, err
	}
	none := &NotFoundError{What: "VPC endpoint service " + query.ServiceName}
	out, err := ec2.NewFromConfig(in.cfg).DescribeVpcEndpointServices(ctx, &ec2.DescribeVpcEndpointServicesInput{ServiceNames: []string{query.ServiceName}})
	switch {
	case awscall.Code(err) == "InvalidServiceName":
		return nil, none
	case err != nil:
		return nil, wrapCallError("ec2:DescribeVpcEndpointServices", err)
	}
	// The request names only one service, so the first page is enough.
	for _, s := range out.ServiceDetails {
		if aws.ToString(s.ServiceName) == query.ServiceName {
			return collections.AnyList(s.AvailabilityZones), nil
		}
	}
	return nil, none
}
