package ec2

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// rule is one rule of a security group. It has a protocol, a port range, and a peer, which is its source or destination.
type rule struct {
	protocol string
	from, to *int32
	// Exactly one of these fields is set. It gives the rule's source or destination.
	ipv4, ipv6, prefixList, group string
	// account is the AWS account that owns the peer group.
	account     string
	description string

	// id and tags are set only for a live rule.
	id   string
	tags map[string]string
	// model has the template's properties that the rule was parsed from.
	model map[string]any
}

// protocols maps protocol numbers and aliases to the form that EC2 returns.
// https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_IpPermission.html
var protocols = map[string]string{"1": "icmp", "6": "tcp", "17": "udp", "58": "icmpv6", "all": "-1"}

// protocolsWithPorts are those for which a rule's ports count. The same page says that a rule for any other protocol covers all ports.
var protocolsWithPorts = []string{"icmp", "icmpv6", "tcp", "udp"}

// side returns "Source" or "Destination", the prefix of the properties that specify a rule's peer.
func side(egress bool) string {
	if egress {
		return "Destination"
	}
	return "Source"
}

// parseRule reads a rule of a template.
func parseRule(ctx context.Context, c *call, model map[string]any, egress bool) (rule, error) {
	var ports struct{ FromPort, ToPort *int32 }
	if err := sdk.Into(model, &ports, nil, "FromPort", "ToPort"); err != nil {
		return rule{}, err
	}
	r := rule{
		protocol: strings.ToLower(sdk.Text(model["IpProtocol"])), from: ports.FromPort, to: ports.ToPort,
		ipv4: sdk.Text(model["CidrIp"]), ipv6: sdk.Text(model["CidrIpv6"]),
		prefixList: sdk.Text(model[side(egress)+"PrefixListId"]), group: sdk.Text(model[side(egress)+"SecurityGroupId"]),
		account: sdk.Text(model["SourceSecurityGroupOwnerId"]), description: sdk.Text(model["Description"]), model: model,
	}
	if name, known := protocols[r.protocol]; known {
		r.protocol = name
	}
	if name := sdk.Text(model["SourceSecurityGroupName"]); name != "" && r.group == "" {
		id, err := groupNamed(ctx, c, name)
		if err != nil {
			return rule{}, err
		}
		r.group = id
	}
	if len(slices.DeleteFunc([]string{r.ipv4, r.ipv6, r.prefixList, r.group}, func(s string) bool { return s == "" })) != 1 {
		return rule{}, sdk.Invalid("a rule of a security group needs one range of addresses, prefix list or group")
	}
	if r.protocol == "" {
		return rule{}, sdk.Invalid("a rule of a security group needs a protocol")
	}
	return r, nil
}

func parseRules(ctx context.Context, c *call, v any, egress bool) ([]rule, error) {
	list, _ := v.([]any)
	var out []rule
	for _, e := range list {
		model, ok := e.(map[string]any)
		if !ok {
			return nil, sdk.Invalid("a rule of a security group is an object")
		}
		r, err := parseRule(ctx, c, model, egress)
		if err != nil {
			return nil, err
		}
		out = append(out, r)
	}
	return out, nil
}

// groupNamed returns the ID of a security group that a rule refers to by name.
func groupNamed(ctx context.Context, c *call, name string) (string, error) {
	in := ec2.DescribeSecurityGroupsInput{Filters: []types.Filter{filter("group-name", name)}}
	if vpc := sdk.Text(c.Known("VpcId")); vpc != "" {
		in.Filters = append(in.Filters, filter("vpc-id", vpc))
	}
	out, err := c.Client.DescribeSecurityGroups(ctx, &in)
	if err != nil {
		return "", err
	}
	if len(out.SecurityGroups) != 1 {
		return "", sdk.Invalid(fmt.Sprintf("there are %d security groups with the name that a rule gives", len(out.SecurityGroups)))
	}
	return *out.SecurityGroups[0].GroupId, nil
}

// key returns a string that is the same for equivalent security group rules. It consists of the protocol, the ports, and the source or
// destination.
func (r rule) key() string {
	port := func(p *int32) int32 {
		if p == nil || !slices.Contains(protocolsWithPorts, r.protocol) {
			return -1
		}
		return *p
	}
	return fmt.Sprintf("%s|%d|%d|%s", r.protocol, port(r.from), port(r.to), r.peer())
}

// peer returns the rule's source or destination, normalized as EC2 stores it.
func (r rule) peer() string { return canonical(r.ipv4+r.ipv6) + r.prefixList + r.group }

// permission converts the rule for the AuthorizeSecurityGroup calls.
func (r rule) permission() types.IpPermission {
	p := types.IpPermission{IpProtocol: &r.protocol, FromPort: r.from, ToPort: r.to}
	var description *string
	if r.description != "" {
		description = &r.description
	}
	switch {
	case r.ipv4 != "":
		p.IpRanges = []types.IpRange{{CidrIp: &r.ipv4, Description: description}}
	case r.ipv6 != "":
		p.Ipv6Ranges = []types.Ipv6Range{{CidrIpv6: &r.ipv6, Description: description}}
	case r.prefixList != "":
		p.PrefixListIds = []types.PrefixListId{{PrefixListId: &r.prefixList, Description: description}}
	default:
		pair := types.UserIdGroupPair{GroupId: &r.group, Description: description}
		if r.account != "" {
			pair.UserId = &r.account
		}
		p.UserIdGroupPairs = []types.UserIdGroupPair{pair}
	}
	return p
}

// described returns the input for ModifySecurityGroupRules that changes a live rule's description. The call requires the unchanged fields too,
// and "" clears the description.
//
// A rule for all protocols is sent without the ports that EC2 lists for it. EC2 is known to reject other ports for such a rule
// (https://github.com/aws-ia/terraform-aws-genai-document-ingestion-rag/pull/36).
func (r rule) described(description string) types.SecurityGroupRuleUpdate {
	if r.protocol == "-1" {
		r.from = nil
		r.to = nil
	}

	text := func(s string) *string {
		if s == "" {
			return nil
		}
		return &s
	}
	return types.SecurityGroupRuleUpdate{SecurityGroupRuleId: &r.id, SecurityGroupRule: &types.SecurityGroupRuleRequest{
		IpProtocol: &r.protocol, FromPort: r.from, ToPort: r.to, CidrIpv4: text(r.ipv4), CidrIpv6: text(r.ipv6),
		PrefixListId: text(r.prefixList), ReferencedGroupId: text(r.group), Description: &description,
	}}
}

// liveRules returns a group's ingress and egress rules.
func liveRules(ctx context.Context, c *call, group string) (ingress, egress []rule, err error) {
	pages := ec2.NewDescribeSecurityGroupRulesPaginator(c.Client, &ec2.DescribeSecurityGroupRulesInput{Filters: []types.Filter{filter("group-id", group)}})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, nil, err
		}
		for _, live := range page.SecurityGroupRules {
			if aws.ToBool(live.IsEgress) {
				egress = append(egress, liveRule(live))
			} else {
				ingress = append(ingress, liveRule(live))
			}
		}
	}
	return ingress, egress, nil
}

func liveRule(live types.SecurityGroupRule) rule {
	r := rule{
		protocol: aws.ToString(live.IpProtocol), from: live.FromPort, to: live.ToPort,
		ipv4: aws.ToString(live.CidrIpv4), ipv6: aws.ToString(live.CidrIpv6), prefixList: aws.ToString(live.PrefixListId),
		description: aws.ToString(live.Description), id: aws.ToString(live.SecurityGroupRuleId),
	}
	if other := live.ReferencedGroupInfo; other != nil {
		r.group = aws.ToString(other.GroupId)
		r.account = aws.ToString(other.UserId)
	}
	r.tags = sdk.TagMap(live.Tags, pair)
	return r
}

// written converts a live rule to CloudFormation properties. "recorded" has the rules from the template or the state. If one of them is
// equivalent to the live rule, the result spells the values as that rule does, such as the protocol "6" instead of "tcp".
func (r rule) written(recorded []rule, egress bool) map[string]any {
	model := map[string]any{"IpProtocol": r.protocol}
	if i := slices.IndexFunc(recorded, func(e rule) bool { return e.key() == r.key() }); i >= 0 {
		maps.Copy(model, recorded[i].model)
		delete(model, "Description")
	} else {
		if r.protocol != "-1" && r.from != nil && r.to != nil {
			model["FromPort"] = int(*r.from)
			model["ToPort"] = int(*r.to)
		}
		for name, value := range map[string]string{
			"CidrIp": r.ipv4, "CidrIpv6": r.ipv6, side(egress) + "PrefixListId": r.prefixList, side(egress) + "SecurityGroupId": r.group,
		} {
			if value != "" {
				model[name] = value
			}
		}
	}
	if r.description != "" {
		model["Description"] = r.description
	}
	return model
}

// marked reports whether the rule has the tag slipway:operation. Slipway puts that tag on rules that are separate resources
// (AWS::EC2::SecurityGroupIngress or …Egress), but not on a group's inline rules.
func (r rule) marked() bool { return r.tags[sdk.MarkKey] != "" }

// among searches the list for a security group rule with the same protocol, ports and source or destination as r.
func (r rule) among(list []rule) (rule, bool) {
	i := slices.IndexFunc(list, func(e rule) bool { return e.key() == r.key() })
	if i < 0 {
		return rule{}, false
	}
	return list[i], true
}
