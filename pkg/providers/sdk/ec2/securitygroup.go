package ec2

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func securityGroup() sdk.Kind[*ec2.Client] {
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::SecurityGroup", Identity: sdk.ByName,
		CreateOnly: []string{"GroupDescription", "GroupName", "VpcId"},
		Create: func(ctx context.Context, c *call) (string, error) {
			in := ec2.CreateSecurityGroupInput{
				GroupName: aws.String(c.Text("GroupName")), Description: aws.String(c.Text("GroupDescription")),
				TagSpecifications: tagged(c, types.ResourceTypeSecurityGroup),
			}
			if c.Has("VpcId") {
				in.VpcId = aws.String(c.Text("VpcId"))
			}
			out, err := c.Client.CreateSecurityGroup(ctx, &in)
			if err != nil {
				return "", err
			}
			return *out.GroupId, nil
		},
		Find: findSecurityGroup,
		Facets: []sdk.Facet[*ec2.Client]{
			{Properties: []string{"SecurityGroupEgress", "SecurityGroupIngress"}, Put: putRules},
			tags(),
		},
		Read:   readSecurityGroup,
		Delete: namingReferrers(clearingInterfaces("group-id", sdk.CallByID((*ec2.Client).DeleteSecurityGroup, "GroupId"))),
	}
}

// findSecurityGroup looks a group up by its name, which is unique in a VPC. Without VpcId, the group is in the default VPC, but the lookup
// may also return groups of that name in other VPCs. The tag that identifies this operation then tells which one is ours.
func findSecurityGroup(ctx context.Context, c *call) (sdk.Found, error) {
	in := ec2.DescribeSecurityGroupsInput{Filters: []types.Filter{filter("group-name", c.Text("GroupName"))}}
	if c.Has("VpcId") {
		in.Filters = append(in.Filters, filter("vpc-id", c.Text("VpcId")))
	}
	out, err := c.Client.DescribeSecurityGroups(ctx, &in)
	if err != nil {
		return sdk.Found{}, err
	}
	var found sdk.Found
	for _, g := range out.SecurityGroups {
		found = sdk.Found{ID: *g.GroupId, Tags: sdk.TagMap(g.Tags, pair)}
		if found.Tags[sdk.MarkKey] == c.Mark() {
			break
		}
	}
	return found, nil
}

// putRules adds new rules, updates descriptions, and then revokes removed rules. This order never interrupts traffic that both the old and
// the new template allow. Rules that were never in the template are kept, except for a new group's default egress rules.
func putRules(ctx context.Context, c *call) error {
	ingress, egress, err := liveRules(ctx, c, c.PhysicalID)
	if err != nil {
		return err
	}
	if c.Changed("SecurityGroupIngress") {
		if err := putDirection(ctx, c, "SecurityGroupIngress", ingress, false); err != nil {
			return err
		}
	}
	if !c.Changed("SecurityGroupEgress") {
		return nil
	}
	if err := putDirection(ctx, c, "SecurityGroupEgress", egress, true); err != nil || c.Previous != nil {
		return err
	}
	return revokeDefaults(ctx, c, egress)
}

// revokeDefaults handles eventual consistency: a new group's default egress rules may exist but be missing from "listed". Their IDs are
// then unknown, so it revokes them by content, and ignores a rule that does not exist.
// https://docs.aws.amazon.com/ec2/latest/devguide/eventual-consistency.html
func revokeDefaults(ctx context.Context, c *call, listed []rule) error {
	want, err := parseRules(ctx, c, c.Properties["SecurityGroupEgress"], true)
	if _, known := defaults[0].among(listed); known || err != nil {
		return err
	}
	for _, r := range defaults {
		if _, stays := r.among(want); stays {
			continue
		}
		_, err := c.Client.RevokeSecurityGroupEgress(ctx, &ec2.RevokeSecurityGroupEgressInput{GroupId: &c.PhysicalID, IpPermissions: []types.IpPermission{r.permission()}})
		if awscall.Code(err) != "InvalidPermission.NotFound" && err != nil {
			return err
		}
	}
	return nil
}

// defaults are the egress rules of a new group, which allow all traffic. The second one exists only if the VPC has IPv6.
// https://docs.aws.amazon.com/vpc/latest/userguide/security-group-rules.html
var defaults = []rule{{protocol: "-1", ipv4: "0.0.0.0/0"}, {protocol: "-1", ipv6: "::/0"}}

func putDirection(ctx context.Context, c *call, property string, live []rule, egress bool) error {
	want, err := parseRules(ctx, c, c.Properties[property], egress)
	if err != nil {
		return err
	}
	previous, err := c.PreviousItems(ctx, inlineRules(ctx, c, property, want, live, egress))
	if err != nil {
		return err
	}
	before, err := parseRules(ctx, c, previous, egress)
	if err != nil {
		return err
	}
	if egress && c.Previous[property] == nil {
		before = defaults
	}
	if egress && c.Removed(property) {
		want = egressWithoutInlineRules(c, before, live)
	}
	var add []types.IpPermission
	var changed []types.SecurityGroupRuleUpdate
	var gone []string
	for i, r := range want {
		there, ok := r.among(live)
		if _, twice := r.among(want[:i]); twice {
			continue
		}
		if !ok {
			add = append(add, r.permission())
		} else if there.description != r.description {
			changed = append(changed, there.described(r.description))
		}
	}
	for _, r := range before {
		if _, stays := r.among(want); stays {
			continue
		}
		// If the previous template had no inline rules in this direction, r is EC2's default allow-all rule. In that case, don't revoke a
		// matching rule that Slipway created as a separate AWS::EC2::SecurityGroupEgress resource.
		if there, ok := r.among(live); ok && (c.Previous[property] != nil || !there.marked()) {
			gone = append(gone, there.id)
		}
	}
	return sendRules(ctx, c, egress, add, changed, gone)
}

// inlineRules describes the rules of one direction, for the search for one that a secret has named.
func inlineRules(ctx context.Context, c *call, property string, want, live []rule, egress bool) sdk.SharedList {
	return sdk.SharedList{
		Property: property,
		Identity: []string{"IpProtocol", "FromPort", "ToPort", "CidrIp", "CidrIpv6", side(egress) + "PrefixListId", side(egress) + "SecurityGroupId"},
		Undeclared: func() (models []map[string]any, _ error) {
			for _, r := range live {
				if _, declared := r.among(want); !declared && !r.marked() {
					models = append(models, r.written(nil, egress))
				}
			}
			return models, nil
		},
		Same: func(a, b map[string]any) bool {
			both, err := parseRules(ctx, c, []any{a, b}, egress)
			return err == nil && both[0].key() == both[1].key()
		},
	}
}

func sendRules(ctx context.Context, c *call, egress bool, add []types.IpPermission, changed []types.SecurityGroupRuleUpdate, gone []string) error {
	var err error
	if len(add) > 0 && egress {
		_, err = c.Client.AuthorizeSecurityGroupEgress(ctx, &ec2.AuthorizeSecurityGroupEgressInput{GroupId: &c.PhysicalID, IpPermissions: add})
	} else if len(add) > 0 {
		_, err = c.Client.AuthorizeSecurityGroupIngress(ctx, &ec2.AuthorizeSecurityGroupIngressInput{GroupId: &c.PhysicalID, IpPermissions: add})
	}
	if err == nil && len(changed) > 0 {
		_, err = c.Client.ModifySecurityGroupRules(ctx, &ec2.ModifySecurityGroupRulesInput{GroupId: &c.PhysicalID, SecurityGroupRules: changed})
	}
	if err == nil && len(gone) > 0 && egress {
		_, err = c.Client.RevokeSecurityGroupEgress(ctx, &ec2.RevokeSecurityGroupEgressInput{GroupId: &c.PhysicalID, SecurityGroupRuleIds: gone})
	} else if err == nil && len(gone) > 0 {
		_, err = c.Client.RevokeSecurityGroupIngress(ctx, &ec2.RevokeSecurityGroupIngressInput{GroupId: &c.PhysicalID, SecurityGroupRuleIds: gone})
	}
	return stale(err)
}

// stale converts an error caused by an outdated list of rules to KindConflict, so that the update reads the rules again and retries. The
// list becomes outdated if an earlier call, whose response was lost, takes effect after the read.
func stale(err error) error {
	if isStale(err) {
		return &provider.Error{Kind: provider.KindConflict, Code: awscall.Code(err), Message: "the rules of the group have changed since they were read", Err: err}
	}
	return err
}

// isStale reports whether a request failed because a rule was added or revoked after the rules were listed.
func isStale(err error) bool {
	return slices.Contains([]string{"InvalidPermission.Duplicate", "InvalidPermission.NotFound", "InvalidSecurityGroupRuleId.NotFound"}, awscall.Code(err))
}

// readSecurityGroup reads a group and its inline rules. It omits standalone rules (AWS::EC2::SecurityGroupIngress and …Egress), which it
// recognizes by the tag that Slipway puts on them. It also omits the default egress rule if the group has no other egress rules. If the
// group has a standalone egress rule, a remaining default rule is reported as drift.
func readSecurityGroup(ctx context.Context, c *call) (sdk.Live, error) {
	in := ec2.DescribeSecurityGroupsInput{GroupIds: []string{c.PhysicalID}}
	if !strings.HasPrefix(c.PhysicalID, "sg-") && c.Known("VpcId") == nil {
		// CloudFormation's physical ID of such a group is its name, which EC2 looks up in the default VPC.
		in = ec2.DescribeSecurityGroupsInput{GroupNames: []string{c.PhysicalID}}
	}
	out, err := c.Client.DescribeSecurityGroups(ctx, &in)
	if err != nil {
		return sdk.Live{}, err
	}
	if len(out.SecurityGroups) == 0 {
		return sdk.Live{}, sdk.NotFound("security group", c.PhysicalID)
	}
	g := out.SecurityGroups[0]
	id := cmp.Or(aws.ToString(g.GroupId), c.PhysicalID)
	ingress, egress, err := liveRules(ctx, c, id)
	if err != nil {
		return sdk.Live{}, err
	}
	properties := map[string]any{
		"GroupDescription": aws.ToString(g.Description), "GroupName": aws.ToString(g.GroupName), "VpcId": aws.ToString(g.VpcId), "Tags": model(g.Tags),
	}
	for name, live := range map[string][]rule{"SecurityGroupIngress": ingress, "SecurityGroupEgress": egress} {
		isEgress := name == "SecurityGroupEgress"
		declared := c.Known(name)
		if len(c.Properties) > 0 {
			// The request has the current template's properties, so compare only with its rules. Don't fall back to the rules of the
			// previous template.
			declared = c.Properties[name]
		}
		recorded, err := parseRules(ctx, c, declared, isEgress)
		if err != nil {
			return sdk.Live{}, err
		}
		var models []any
		unrestricted := isEgress && declared == nil && !slices.ContainsFunc(live, rule.marked)
		for _, r := range live {
			_, ours := r.among(recorded)
			standard := unrestricted && r.allowsAll()
			if ours || !r.marked() && !standard {
				models = append(models, r.written(recorded, isEgress))
			}
		}
		if len(models) > 0 {
			properties[name] = models
		}
	}
	return sdk.Live{
		Properties: properties,
		Attributes: map[string]any{"GroupId": id, "Id": id, "VpcId": aws.ToString(g.VpcId)},
	}, nil
}
