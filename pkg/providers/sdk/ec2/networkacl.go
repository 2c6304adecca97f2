package ec2

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func networkACLs() listing[types.NetworkAcl] {
	return listed("network ACL", (*ec2.Client).DescribeNetworkAcls,
		func(in *ec2.DescribeNetworkAclsInput, ids []string, filters []types.Filter) {
			in.NetworkAclIds = ids
			in.Filters = filters
		},
		func(out *ec2.DescribeNetworkAclsOutput) []types.NetworkAcl { return out.NetworkAcls },
		func(a types.NetworkAcl) (string, []types.Tag) { return *a.NetworkAclId, a.Tags })
}

func networkACL() sdk.Kind[*ec2.Client] {
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::NetworkAcl", Identity: sdk.ByToken, NeedsMark: true, CreateOnly: []string{"VpcId"},
		Create: func(ctx context.Context, c *call) (string, error) {
			out, err := c.Client.CreateNetworkAcl(ctx, &ec2.CreateNetworkAclInput{
				VpcId: new(c.Text("VpcId")), ClientToken: c.AttemptToken(), TagSpecifications: tagged(c, types.ResourceTypeNetworkAcl),
			})
			if err != nil {
				return "", err
			}
			return *out.NetworkAcl.NetworkAclId, nil
		},
		Find: networkACLs().find, Facets: []sdk.Facet[*ec2.Client]{tags()},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			_, properties, err := networkACLs().read(ctx, c, c.PhysicalID)
			return sdk.Live{Properties: properties, Attributes: map[string]any{"Id": c.PhysicalID}}, err
		},
		Delete: sdk.CallByID((*ec2.Client).DeleteNetworkAcl, "NetworkAclId"),
	}
}

// networkACLEntry returns the provider for network ACL entries. The physical ID is "acl|rule|egress". Before a create, the provider checks
// whether the entry exists, because EC2 returns no error for an identical duplicate.
func networkACLEntry() sdk.Kind[*ec2.Client] {
	id := func(c *call) string {
		return c.Text("NetworkAclId") + "|" + c.Text("RuleNumber") + "|" + strings.ToLower(cmp.Or(c.Text("Egress"), "false"))
	}
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::NetworkAclEntry", Identity: sdk.ByName, LookFirst: true, CreateOnly: []string{"Egress", "NetworkAclId", "RuleNumber"},
		Create: func(ctx context.Context, c *call) (string, error) {
			return id(c), sdk.Err(sdk.Submit(ctx, c.Client.CreateNetworkAclEntry, &ec2.CreateNetworkAclEntryInput{Egress: new(false)}, c.Properties, entryNames))
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			found, err := sdk.LikeAt(ctx, c, id(c), readEntry)
			for _, name := range []string{"CidrBlock", "Ipv6CidrBlock", "RuleAction"} {
				if strings.EqualFold(sdk.Text(found.Properties[name]), canonical(c.Text(name))) {
					// The live value is the template's value as EC2 has normalized it. Leave it out, so that the entry still matches when
					// its properties are compared with the template.
					delete(found.Properties, name)
				}
			}
			return found, err
		},
		Facets: []sdk.Facet[*ec2.Client]{{
			Properties: strings.Fields("CidrBlock Icmp Ipv6CidrBlock PortRange Protocol RuleAction"), Created: true,
			Put: func(ctx context.Context, c *call) error {
				return sdk.Err(sdk.Submit(ctx, c.Client.ReplaceNetworkAclEntry, &ec2.ReplaceNetworkAclEntryInput{Egress: new(false)}, c.Properties, entryNames))
			},
		}},
		Read: readEntry,
		Delete: func(ctx context.Context, c *call) error {
			if _, err := readEntry(ctx, c); err != nil {
				return err
			}
			return sdk.Err(sdk.Submit(ctx, c.Client.DeleteNetworkAclEntry, &ec2.DeleteNetworkAclEntryInput{}, entryKey(c), nil))
		},
	}
}

var entryNames = sdk.Renames{"Icmp": "IcmpTypeCode"}

// entryKey returns the fields that identify the entry. An entry imported from CloudFormation has an opaque ID, so its fields are taken
// from the properties.
func entryKey(c *call) map[string]any {
	if parts := strings.Split(c.PhysicalID, "|"); len(parts) == 3 {
		return map[string]any{"NetworkAclId": parts[0], "RuleNumber": parts[1], "Egress": parts[2]}
	}
	return map[string]any{"NetworkAclId": c.Known("NetworkAclId"), "RuleNumber": sdk.Text(c.Known("RuleNumber")), "Egress": cmp.Or(sdk.Text(c.Known("Egress")), "false")}
}

func readEntry(ctx context.Context, c *call) (sdk.Live, error) {
	key := entryKey(c)
	acl, err := networkACLs().get(ctx, c, sdk.Text(key["NetworkAclId"]))
	if err != nil {
		return sdk.Live{}, err
	}
	for _, e := range acl.Entries {
		if key["RuleNumber"] == fmt.Sprint(aws.ToInt32(e.RuleNumber)) && key["Egress"] == fmt.Sprint(aws.ToBool(e.Egress)) {
			key["Id"] = c.PhysicalID
			return sdk.View{Renames: entryNames, Attributes: map[string]string{"Id": "Id"}}.Of(c.Type, key, e), nil
		}
	}
	return sdk.Live{}, sdk.NotFound("entry", c.PhysicalID)
}
