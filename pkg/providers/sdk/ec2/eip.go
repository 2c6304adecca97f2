package ec2

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// elasticIP returns the provider for Elastic IP addresses. The physical ID is "publicIp|allocationId". An address is usable as soon as it
// is allocated, so the provider never waits.
func elasticIP() sdk.Kind[*ec2.Client] {
	atCreation := []string{"Address", "IpamPoolId", "NetworkBorderGroup"}
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::EIP", Identity: sdk.ByMark, CreateOnly: atCreation,
		Create: func(ctx context.Context, c *call) (string, error) {
			in := ec2.AllocateAddressInput{TagSpecifications: tagged(c, types.ResourceTypeElasticIp)}
			if err := sdk.Into(c.Properties, &in, nil, append(atCreation, "Domain")...); err != nil {
				return "", err
			}
			out, err := c.Client.AllocateAddress(ctx, &in)
			if err != nil {
				return "", err
			}
			return aws.ToString(out.PublicIp) + "|" + aws.ToString(out.AllocationId), nil
		},
		Find: addresses().find,
		Facets: []sdk.Facet[*ec2.Client]{
			{
				// Every Elastic IP address now has the Domain "vpc", and CloudFormation ignores a change of it.
				// https://github.com/go-to-k/cdkd/blob/35bc8295/src/provisioning/providers/ec2/igw-eip.ts
				Properties: []string{"Domain"}, Created: true, Put: func(context.Context, *call) error { return nil },
			},
			{Properties: []string{"InstanceId"}, Put: associateAddress},
			tagsOf(allocation),
		},
		Unhandled: map[string]string{"PublicIpv4Pool": "addresses of one's own", "TransferAddress": "a transfer from another account"},
		Read:      readAddress,
		Delete: func(ctx context.Context, c *call) error {
			id := allocation(c)
			if c.Known("InstanceId") != nil {
				if err := disassociateAddress(ctx, c); err != nil {
					return err
				}
			}
			_, err := c.Client.ReleaseAddress(ctx, &ec2.ReleaseAddressInput{AllocationId: &id})
			if code := awscall.Code(err); code == "InvalidNetworkInterfaceID.NotFound" {
				// Just after a NAT gateway is deleted, this NotFound error refers to the gateway's network interface. The address itself is still
				// allocated. https://github.com/hashicorp/terraform-provider-aws/issues/49299
				return &provider.Error{Kind: provider.KindConflict, Code: code, Message: "the address is still being disassociated", Err: err}
			}
			return err
		},
	}
}

// allocation returns the allocation ID from the physical ID.
func allocation(c *call) string {
	_, id, found := strings.Cut(c.PhysicalID, "|")
	if !found {
		return c.PhysicalID
	}
	return id
}

// addresses describes how to look up Elastic IP addresses, by allocation ID or with filters.
func addresses() listing[types.Address] {
	return listed("address", (*ec2.Client).DescribeAddresses,
		func(in *ec2.DescribeAddressesInput, ids []string, filters []types.Filter) {
			in.AllocationIds = ids
			in.Filters = filters
		},
		func(out *ec2.DescribeAddressesOutput) []types.Address { return out.Addresses },
		func(e types.Address) (string, []types.Tag) {
			return aws.ToString(e.PublicIp) + "|" + aws.ToString(e.AllocationId), e.Tags
		})
}

// associateAddress moves the address to the template's instance, or disassociates it if there is none.
func associateAddress(ctx context.Context, c *call) error {
	if !c.Has("InstanceId") {
		return disassociateAddress(ctx, c)
	}
	id := allocation(c)
	instance := c.Text("InstanceId")
	_, err := c.Client.AssociateAddress(ctx, &ec2.AssociateAddressInput{AllocationId: &id, InstanceId: &instance, AllowReassociation: aws.Bool(true)})
	return err
}

func disassociateAddress(ctx context.Context, c *call) error {
	a, err := addresses().get(ctx, c, allocation(c))
	if err != nil || a.AssociationId == nil {
		return err
	}
	_, err = c.Client.DisassociateAddress(ctx, &ec2.DisassociateAddressInput{AssociationId: a.AssociationId})
	return errorKinds.Unless(err, provider.KindNotFound)
}

// readAddress reports InstanceId only if the template or the state has it, because AWS::EC2::EIPAssociation also associates addresses.
func readAddress(ctx context.Context, c *call) (sdk.Live, error) {
	a, properties, err := addresses().read(ctx, c, allocation(c))
	if err != nil {
		return sdk.Live{}, err
	}
	// Leave PublicIpv4Pool out of the properties that are read back, because EC2 returns "amazon" for most addresses.
	delete(properties, "PublicIpv4Pool")
	if c.Known("Address") == nil {
		delete(properties, "Address")
	}
	if c.Known("InstanceId") == nil && len(c.Properties)+len(c.Previous) > 0 {
		delete(properties, "InstanceId")
	}
	return sdk.Live{
		Properties: properties,
		Attributes: map[string]any{"AllocationId": aws.ToString(a.AllocationId), "PublicIp": aws.ToString(a.PublicIp)},
	}, nil
}
