package ec2

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// gatewayAttachment attaches a gateway to a VPC. Its physical ID is "gateway|vpc", and does not change when an update switches to another
// gateway. The current gateway therefore comes from the template or the state.
func gatewayAttachment() sdk.Kind[*ec2.Client] {
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::VPCGatewayAttachment", Identity: sdk.ByName, LookFirst: true,
		CreateOnly: []string{"VpcId"},
		Create: func(ctx context.Context, c *call) (string, error) {
			gateway, err := gatewayOf(c.Properties)
			if err != nil {
				return "", err
			}
			return gateway + "|" + c.Text("VpcId"), attach(ctx, c, gateway)
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			gateway, err := gatewayOf(c.Properties)
			if err != nil {
				return sdk.Found{}, err
			}
			state, err := attachment(ctx, c, gateway)
			if err != nil || state == "" {
				return sdk.Found{}, err
			}
			return sdk.Found{ID: gateway + "|" + c.Text("VpcId"), Properties: attachmentModel(c, gateway)}, nil
		},
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			gateway := attachedGateway(c)
			if !strings.HasPrefix(gateway, "vgw-") {
				return sdk.Settled, nil // An internet gateway is attached as soon as the call returns.
			}
			state, err := attachment(ctx, c, gateway)
			switch {
			case err != nil:
				return sdk.NotYet, err
			case state != string(types.AttachmentStatusAttached):
				return sdk.NotYet, nil
			}
			return sdk.Settled, nil
		},
		Facets: []sdk.Facet[*ec2.Client]{{
			Properties: []string{"InternetGatewayId", "VpnGatewayId"}, Created: true, Settle: true, Put: moveAttachment,
		}},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			gateway := attachedGateway(c)
			state, err := attachment(ctx, c, gateway)
			if err != nil {
				return sdk.Live{}, err
			}
			if state == "" {
				return sdk.Live{}, sdk.NotFound("gateway attachment", c.PhysicalID)
			}
			kind := "IGW"
			if strings.HasPrefix(gateway, "vgw-") {
				kind = "VGW"
			}
			return sdk.Live{Properties: attachmentModel(c, gateway), Attributes: map[string]any{"AttachmentType": kind}}, nil
		},
		Delete: func(ctx context.Context, c *call) error {
			err := detach(ctx, c, attachedGateway(c))
			if err == nil {
				c.Note("detached", "yes")
			}
			return err
		},
		Gone: func(ctx context.Context, c *call) (bool, error) {
			gateway := attachedGateway(c)
			if !strings.HasPrefix(gateway, "vgw-") && c.Noted("detached") != "" {
				return true, nil // An internet gateway is detached at once.
			}
			state, err := attachment(ctx, c, gateway)
			return state == "", err
		},
	}
}

// gatewayOf returns the single gateway that the properties specify.
func gatewayOf(properties map[string]any) (string, error) {
	internet := sdk.Text(properties["InternetGatewayId"])
	vpn := sdk.Text(properties["VpnGatewayId"])
	if (internet == "") == (vpn == "") {
		return "", sdk.Invalid("an attachment needs either InternetGatewayId or VpnGatewayId")
	}
	return internet + vpn, nil
}

// attachedGateway returns the ID of the gateway in an existing VPC gateway attachment. It looks in the template first, then in the stack's
// state, and finally in the physical ID.
func attachedGateway(c *call) string {
	for _, properties := range []map[string]any{c.Properties, c.Previous} {
		if gateway, err := gatewayOf(properties); err == nil {
			return gateway
		}
	}
	gateway, _, _ := strings.Cut(c.PhysicalID, "|")
	return gateway
}

func attachedVPC(c *call) string {
	if vpc := sdk.Text(c.Known("VpcId")); vpc != "" {
		return vpc
	}
	_, vpc, _ := strings.Cut(c.PhysicalID, "|")
	return vpc
}

func attachmentModel(c *call, gateway string) map[string]any {
	if strings.HasPrefix(gateway, "vgw-") {
		return map[string]any{"VpcId": attachedVPC(c), "VpnGatewayId": gateway}
	}
	return map[string]any{"VpcId": attachedVPC(c), "InternetGatewayId": gateway}
}

// attachment returns the state of the gateway's attachment to the VPC, or "" if there is no attachment.
func attachment(ctx context.Context, c *call, gateway string) (string, error) {
	if strings.HasPrefix(gateway, "vgw-") {
		out, err := c.Client.DescribeVpnGateways(ctx, &ec2.DescribeVpnGatewaysInput{VpnGatewayIds: []string{gateway}})
		if err != nil {
			return "", err
		}
		for _, g := range out.VpnGateways {
			for _, a := range g.VpcAttachments {
				if aws.ToString(a.VpcId) == attachedVPC(c) && a.State != types.AttachmentStatusDetached {
					return string(a.State), nil
				}
			}
		}
		return "", nil
	}
	out, err := c.Client.DescribeInternetGateways(ctx, &ec2.DescribeInternetGatewaysInput{InternetGatewayIds: []string{gateway}})
	if err != nil {
		return "", err
	}
	for _, g := range out.InternetGateways {
		for _, a := range g.Attachments {
			if aws.ToString(a.VpcId) == attachedVPC(c) && a.State != types.AttachmentStatusDetached {
				return string(a.State), nil
			}
		}
	}
	return "", nil
}

func attach(ctx context.Context, c *call, gateway string) error {
	vpc := attachedVPC(c)
	if strings.HasPrefix(gateway, "vgw-") {
		_, err := c.Client.AttachVpnGateway(ctx, &ec2.AttachVpnGatewayInput{VpnGatewayId: &gateway, VpcId: &vpc})
		return err
	}
	_, err := c.Client.AttachInternetGateway(ctx, &ec2.AttachInternetGatewayInput{InternetGatewayId: &gateway, VpcId: &vpc})
	return err
}

func detach(ctx context.Context, c *call, gateway string) error {
	vpc := attachedVPC(c)
	if strings.HasPrefix(gateway, "vgw-") {
		_, err := c.Client.DetachVpnGateway(ctx, &ec2.DetachVpnGatewayInput{VpnGatewayId: &gateway, VpcId: &vpc})
		return err
	}
	_, err := c.Client.DetachInternetGateway(ctx, &ec2.DetachInternetGatewayInput{InternetGatewayId: &gateway, VpcId: &vpc})
	return err
}

// moveAttachment detaches the old gateway before it attaches the new one, because a VPC can have only one of each kind. The old one may be
// detached already, by an interrupted call or by somebody else.
func moveAttachment(ctx context.Context, c *call) error {
	gateway, err := gatewayOf(c.Properties)
	if err != nil {
		return err
	}
	if before, err := gatewayOf(c.Previous); err == nil && before != gateway {
		if err := errorKinds.Unless(detach(ctx, c, before), provider.KindNotFound); err != nil {
			return err
		}
	}
	err = attach(ctx, c, gateway)
	if err != nil {
		if state, readErr := attachment(ctx, c, gateway); readErr == nil && state != "" {
			return nil // An earlier call attached the gateway, but its response was lost.
		}
	}
	return err
}
