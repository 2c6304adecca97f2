package ec2

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// ruleKind builds the provider for a standalone security group rule. Within a group, a rule is identified by its content. A tag that
// identifies the operation distinguishes this operation's rule from somebody else's identical rule.
func ruleKind(typeName string, egress bool, createOnly []string, unhandled map[string]string) sdk.Kind[*ec2.Client] {
	return sdk.Kind[*ec2.Client]{
		Type: typeName, Identity: sdk.ByName, LookFirst: true, NeedsMark: true, CreateOnly: createOnly, Unhandled: unhandled,
		Create: func(ctx context.Context, c *call) (string, error) {
			r, err := parseRule(ctx, c, c.Properties, egress)
			if err != nil {
				return "", err
			}
			group := c.Text("GroupId")
			marked := tagged(c, types.ResourceTypeSecurityGroupRule)
			permissions := []types.IpPermission{r.permission()}
			var created []types.SecurityGroupRule
			if egress {
				if err := revokeDuplicateDefault(ctx, c, r); err != nil {
					return "", err
				}
				out, err := c.Client.AuthorizeSecurityGroupEgress(ctx, &ec2.AuthorizeSecurityGroupEgressInput{GroupId: &group, IpPermissions: permissions, TagSpecifications: marked})
				if err != nil {
					return "", err
				}
				created = out.SecurityGroupRules
			} else {
				out, err := c.Client.AuthorizeSecurityGroupIngress(ctx, &ec2.AuthorizeSecurityGroupIngressInput{GroupId: &group, IpPermissions: permissions, TagSpecifications: marked})
				if err != nil {
					return "", err
				}
				created = out.SecurityGroupRules
			}
			if len(created) == 1 {
				r.id = aws.ToString(created[0].SecurityGroupRuleId)
			}
			return ruleID(c, r, egress), nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			want, err := parseRule(ctx, c, c.Properties, egress)
			if err != nil {
				return sdk.Found{}, err
			}
			ingress, outgoing, err := liveRules(ctx, c, c.Text("GroupId"))
			if err != nil {
				return sdk.Found{}, err
			}
			if egress {
				ingress = outgoing
			}
			r, ok := want.among(ingress)
			if !ok || egress && r.isDefault() {
				return sdk.Found{}, nil
			}
			want.id = r.id
			return sdk.Found{ID: ruleID(c, want, egress), Tags: r.tags}, nil
		},
		Facets: []sdk.Facet[*ec2.Client]{{
			Properties: []string{"Description"}, Created: true,
			Put: func(ctx context.Context, c *call) error {
				r, group, err := getRule(ctx, c, egress)
				if err != nil {
					return err
				}
				_, err = c.Client.ModifySecurityGroupRules(ctx, &ec2.ModifySecurityGroupRulesInput{
					GroupId: &group, SecurityGroupRules: []types.SecurityGroupRuleUpdate{r.described(c.Text("Description"))},
				})
				return err
			},
		}},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			r, group, _, err := findRule(ctx, c, egress)
			if err != nil {
				return sdk.Live{}, err
			}
			recorded := map[string]any{}
			for _, name := range createOnly {
				if v := c.Known(name); v != nil {
					recorded[name] = v
				}
			}
			var words []rule
			if parsed, err := parseRule(ctx, c, recorded, egress); err == nil {
				words = []rule{parsed}
			}
			properties := r.written(words, egress)
			properties["GroupId"] = group
			return sdk.Live{Properties: properties, Attributes: map[string]any{"Id": r.id}}, nil
		},
		Delete: func(ctx context.Context, c *call) error {
			r := rule{id: c.PhysicalID}
			group := sdk.Text(c.Known("GroupId"))
			var err error
			if !isRuleID(c.PhysicalID) || group == "" {
				if r, group, err = getRule(ctx, c, egress); err != nil {
					return err
				}
			}
			if egress {
				_, err = c.Client.RevokeSecurityGroupEgress(ctx, &ec2.RevokeSecurityGroupEgressInput{GroupId: &group, SecurityGroupRuleIds: []string{r.id}})
			} else {
				_, err = c.Client.RevokeSecurityGroupIngress(ctx, &ec2.RevokeSecurityGroupIngressInput{GroupId: &group, SecurityGroupRuleIds: []string{r.id}})
			}
			return err
		},
	}
}

// securityGroupIngress returns the provider for standalone ingress rules. The physical ID is "group|protocol|from|to|source".
func securityGroupIngress() sdk.Kind[*ec2.Client] {
	return ruleKind("AWS::EC2::SecurityGroupIngress", false,
		[]string{
			"CidrIp", "CidrIpv6", "FromPort", "GroupId", "IpProtocol", "SourcePrefixListId", "SourceSecurityGroupId",
			"SourceSecurityGroupOwnerId", "ToPort",
		},
		map[string]string{
			"GroupName": "a group of the default VPC by its name", "SourceSecurityGroupName": "a group of the default VPC by its name",
		})
}

// securityGroupEgress returns the provider for standalone egress rules. The physical ID is EC2's rule ID.
func securityGroupEgress() sdk.Kind[*ec2.Client] {
	k := ruleKind("AWS::EC2::SecurityGroupEgress", true,
		[]string{
			"CidrIp", "CidrIpv6", "DestinationPrefixListId", "DestinationSecurityGroupId", "FromPort", "GroupId", "IpProtocol", "ToPort",
		}, nil)
	k.Facets = append(k.Facets, sdk.Facet[*ec2.Client]{AfterCreate: true, Put: closeDefaultEgress})
	return k
}

// ruleID builds the physical ID of a rule from the template's values.
func ruleID(c *call, r rule, egress bool) string {
	if egress {
		return r.id
	}
	port := func(p *int32) int32 {
		if p == nil {
			return -1
		}
		return *p
	}
	return fmt.Sprintf("%s|%s|%d|%d|%s", c.Text("GroupId"), sdk.Text(c.Properties["IpProtocol"]), port(r.from), port(r.to), r.ipv4+r.ipv6+r.prefixList+r.group)
}

// isRuleID reports whether a physical ID is EC2's own ID of a rule, as that of an egress rule or of an imported rule is.
func isRuleID(physicalID string) bool { return strings.HasPrefix(physicalID, "sgr-") }

// getRule returns the live rule and its group, for a write. It fails for an edited rule, which may be somebody else's. That rule must not
// count as deleted either, because it may admit more than the template ever did.
func getRule(ctx context.Context, c *call, egress bool) (rule, string, error) {
	r, group, edited, err := findRule(ctx, c, egress)
	if edited {
		return rule{}, "", sdk.Invalid(fmt.Sprintf("the rule %s of %s no longer has the source, protocol or ports that were deployed, so Slipway "+
			"can't tell whether it is still this resource: revoke that rule or restore its values, and repeat the command. To keep the rule, "+
			"remove the resource from the state with `state rm`", r.id, group))
	}
	return r, group, err
}

// findRule returns the live rule and its group. edited is true if no rule has the deployed content, and the result is the one with the
// stored ID. A rule keeps its ID when somebody edits it.
//
// The attribute Id is not reliable: releases up to 0.10.0 have stored the ID of the rule that this one has replaced, and that rule may
// still exist. A group can't have two equal rules, so the search by content finds the rule with the stored ID if that one matches, and
// otherwise the right one.
func findRule(ctx context.Context, c *call, egress bool) (r rule, group string, edited bool, err error) {
	if isRuleID(c.PhysicalID) {
		r, group, err = ruleByID(ctx, c, c.PhysicalID)
		return r, group, false, err
	}

	stored := sdk.Text(c.Attributes["Id"])
	group, content := contentOf(c, egress)
	if secret.HasReference(content) || jsonvalue.Contains(content, secret.Mask) {
		// There is nothing to compare with. A rule with a wrong ID never gets here, because its physical ID has the content.
		if stored != "" {
			r, group, err = ruleByID(ctx, c, stored)
			return r, group, false, err
		}
		return rule{}, "", false, sdk.Invalid("the rule can't be identified, because the state has neither its ID nor the secret values in it: " +
			"to delete it, revoke it by hand and remove it from the state with `state rm`")
	}

	want, err := parseRule(ctx, c, content, egress)
	if err != nil {
		return rule{}, "", false, err
	}
	live, outgoing, err := liveRules(ctx, c, group)
	if err != nil {
		return rule{}, "", false, err
	}
	if egress {
		live = outgoing
	}

	if same, ok := want.among(live); ok {
		return same, group, false, nil
	}
	if i := slices.IndexFunc(live, func(other rule) bool { return other.id == stored }); i >= 0 && stored != "" {
		return live[i], group, true, nil
	}
	return rule{}, "", false, sdk.NotFound("security group rule", c.PhysicalID)
}

// contentOf returns a rule's group, and the properties that identify the rule within it. It prefers the physical ID, which has the values
// that were sent even if the state redacts them. The physical IDs that cdkd writes lack the source.
func contentOf(c *call, egress bool) (group string, content map[string]any) {
	parts := strings.Split(c.PhysicalID, "|")
	if len(parts) == 5 {
		return parts[0], map[string]any{"IpProtocol": parts[1], "FromPort": parts[2], "ToPort": parts[3], peerProperty(parts[4], egress): parts[4]}
	}
	return parts[0], collections.Omit(collections.Merge(c.Previous, c.Properties), "Description", "GroupId")
}

func ruleByID(ctx context.Context, c *call, id string) (rule, string, error) {
	out, err := c.Client.DescribeSecurityGroupRules(ctx, &ec2.DescribeSecurityGroupRulesInput{SecurityGroupRuleIds: []string{id}})
	if err != nil {
		return rule{}, "", err
	}
	if len(out.SecurityGroupRules) == 0 {
		return rule{}, "", sdk.NotFound("security group rule", c.PhysicalID)
	}
	return liveRule(out.SecurityGroupRules[0]), aws.ToString(out.SecurityGroupRules[0].GroupId), nil
}

// peerProperty returns the name of the property that holds a rule's source or destination. For example, "10.0.0.0/8" gives CidrIp, and
// "sg-123" gives SourceSecurityGroupId for an ingress rule. The text is the last part of the rule's physical ID.
func peerProperty(text string, egress bool) string {
	switch {
	case strings.HasPrefix(text, "sg-"):
		return side(egress) + "SecurityGroupId"
	case strings.HasPrefix(text, "pl-"):
		return side(egress) + "PrefixListId"
	case strings.Contains(text, ":"):
		return "CidrIpv6"
	}
	return "CidrIp"
}
