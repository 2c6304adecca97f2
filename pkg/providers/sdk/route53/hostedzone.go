package route53

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/route53/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// hostedZone provisions a hosted zone. Slipway normally tags a new resource with the ID of the operation that created it. CreateHostedZone
// accepts no tags, so that ID goes into the zone's CallerReference instead.
func hostedZone() kind {
	change := func(ctx context.Context, c *call, add map[string]string, drop []string) error {
		in := route53.ChangeTagsForResourceInput{ResourceId: &c.PhysicalID, ResourceType: types.TagResourceTypeHostedzone}
		list := sdk.TagList(add, func(k, v *string) types.Tag { return types.Tag{Key: k, Value: v} })
		for in.AddTags = range slices.Chunk(list, maxTagsPerCall) {
			if _, err := c.Client.ChangeTagsForResource(ctx, &in); err != nil {
				return err
			}
		}
		for in.RemoveTagKeys = range slices.Chunk(drop, maxTagsPerCall) {
			if _, err := c.Client.ChangeTagsForResource(ctx, &in); err != nil {
				return err
			}
		}
		return nil
	}
	tags := sdk.Tags("HostedZoneTags",
		func(ctx context.Context, c *call, tags map[string]string) error { return change(ctx, c, tags, nil) },
		func(ctx context.Context, c *call, keys []string) error { return change(ctx, c, nil, keys) })
	tags.Created = false
	return kind{
		Type: "AWS::Route53::HostedZone", Identity: sdk.ByToken, CreateOnly: []string{"DelegationSetId", "Name"},
		Unhandled: map[string]string{"HostedZoneFeatures": "accelerated recovery", "QueryLoggingConfig": "a resource of its own"},
		Create: func(ctx context.Context, c *call) (string, error) {
			values := c.Given("DelegationSetId", "HostedZoneConfig", "Name")
			if values["VPC"] = sdk.Dig(c.Properties, "VPCs/0"); values["VPC"] != nil {
				values["HostedZoneConfig"] = sdk.Filled(values["HostedZoneConfig"], map[string]any{"PrivateZone": true})
			}
			out, err := sdk.Submit(ctx, c.Client.CreateHostedZone, &route53.CreateHostedZoneInput{CallerReference: new(c.Mark() + "-" + strconv.Itoa(c.Attempt))}, values, nil)
			if err != nil {
				return "", err
			}
			trackChange(c, out.ChangeInfo)
			return path.Base(*out.HostedZone.Id), nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			zones, err := zonesNamed(ctx, c, c.Text("Name"))
			for _, z := range zones {
				if strings.HasPrefix(aws.ToString(z.CallerReference), c.Mark()) {
					return sdk.Found{ID: path.Base(*z.Id)}, nil
				}
			}
			return sdk.Found{}, err
		},
		Stable: inSync,
		Facets: []facet{
			{Properties: []string{"HostedZoneConfig"}, Created: true, Put: func(ctx context.Context, c *call) error {
				comment := sdk.Text(sdk.Dig(c.Properties, "HostedZoneConfig/Comment"))
				return sdk.Err(c.Client.UpdateHostedZoneComment(ctx, &route53.UpdateHostedZoneCommentInput{Id: &c.PhysicalID, Comment: &comment}))
			}},
			{Properties: []string{"VPCs"}, Put: putVPCs},
			tags,
		},
		Read: readZone, Delete: sdk.CallByID((*route53.Client).DeleteHostedZone, "Id"),
	}
}

const maxTagsPerCall = 10

// putVPCs associates new VPCs before it disassociates old ones, because a private zone must always have at least one VPC. For the same
// reason, an empty list leaves the associations as they are, as in CloudFormation.
func putVPCs(ctx context.Context, c *call) error {
	if sdk.Dig(c.Properties, "VPCs/0") == nil {
		return nil
	}

	var want, had struct{ VPCs []types.VPC }
	zone, err := c.Client.GetHostedZone(ctx, &route53.GetHostedZoneInput{Id: &c.PhysicalID})
	if err = cmp.Or(err, sdk.Into(c.Properties, &want, nil, "VPCs"), sdk.Into(c.Previous, &had, nil, "VPCs")); err != nil {
		return err
	}
	among := func(list []types.VPC, v types.VPC) bool {
		return slices.ContainsFunc(list, func(e types.VPC) bool { return aws.ToString(e.VPCId) == aws.ToString(v.VPCId) })
	}
	for _, v := range want.VPCs {
		if among(zone.VPCs, v) {
			continue
		}
		out, err := c.Client.AssociateVPCWithHostedZone(ctx, &route53.AssociateVPCWithHostedZoneInput{HostedZoneId: &c.PhysicalID, VPC: &v})
		if err != nil {
			return err
		}
		trackChange(c, out.ChangeInfo)
	}
	for _, v := range had.VPCs {
		if among(zone.VPCs, v) && !among(want.VPCs, v) {
			if _, err := c.Client.DisassociateVPCFromHostedZone(ctx, &route53.DisassociateVPCFromHostedZoneInput{HostedZoneId: &c.PhysicalID, VPC: &v}); err != nil {
				return err
			}
		}
	}
	return nil
}

func readZone(ctx context.Context, c *call) (sdk.Live, error) {
	zone, err := c.Client.GetHostedZone(ctx, &route53.GetHostedZoneInput{Id: &c.PhysicalID})
	if err != nil {
		return sdk.Live{}, err
	}
	tags, err := c.Client.ListTagsForResource(ctx, &route53.ListTagsForResourceInput{ResourceId: &c.PhysicalID, ResourceType: types.TagResourceTypeHostedzone})
	if err != nil {
		return sdk.Live{}, err
	}
	live := sdk.View{
		Properties: map[string]string{"HostedZoneConfig": "HostedZone/Config", "HostedZoneTags": "ResourceTagSet/Tags"},
		Attributes: map[string]string{"Id": "Id", "NameServers": "DelegationSet/NameServers"},
	}.Of(c.Type, zone, tags, map[string]any{"Id": c.PhysicalID, "Name": templateSpelling(zone.HostedZone.Name, c.Known("Name"))})
	if len(zone.VPCs) > 0 {
		delete(live.Attributes, "NameServers")
	}
	return live, nil
}
