package ec2

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

// A new security group allows all outbound traffic. CloudFormation revokes that default rule when it creates an
// AWS::EC2::SecurityGroupEgress for the group, and the CDK's allowAllOutbound: false relies on it.
// https://github.com/aws-cloudformation/cfn-language-discussion/issues/157

// isDefault reports whether a live egress rule is one that EC2 created with the group. An allow-all rule with a description or a tag
// was written on purpose, as the CDK's allowAllOutbound: true is.
func (r rule) isDefault() bool {
	return r.allowsAll() && r.description == "" && len(r.tags) == 0
}

func (r rule) allowsAll() bool {
	_, ok := r.among(defaults)
	return ok
}

// closeDefaultEgress revokes the default rules of a group after one of its egress rules was created. In this order, the traffic that
// the new rule allows is never interrupted.
func closeDefaultEgress(ctx context.Context, c *call) error {
	_, live, err := liveRules(ctx, c, c.Text("GroupId"))
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(live, func(r rule) bool { return r.id == c.PhysicalID }) {
		// Listings are eventually consistent. One that lacks the new rule may lack the default rules too.
		return direct.NotFound("security group rule", c.PhysicalID)
	}
	return revokeEgress(ctx, c, slices.DeleteFunc(live, func(r rule) bool { return !r.isDefault() || r.id == c.PhysicalID }))
}

// makeRoomFor revokes the default rule that an allow-all rule of the template would duplicate.
func makeRoomFor(ctx context.Context, c *call, want rule) error {
	if !want.allowsAll() {
		return nil
	}
	_, live, err := liveRules(ctx, c, c.Text("GroupId"))
	if existing, ok := want.among(live); ok && existing.isDefault() {
		return revokeEgress(ctx, c, []rule{existing})
	}
	return err
}

// revokeEgress revokes rules of the group that a rule resource belongs to. The other rule resources of the group may be revoking the same
// rules at this moment, so each rule has its own request and may be gone already.
func revokeEgress(ctx context.Context, c *call, rules []rule) error {
	for _, r := range rules {
		_, err := c.Client.RevokeSecurityGroupEgress(ctx, &ec2.RevokeSecurityGroupEgressInput{GroupId: new(c.Text("GroupId")), SecurityGroupRuleIds: []string{r.id}})
		if err != nil && !isStale(err) {
			return err
		}
	}
	return nil
}

// egressWithoutInlineRules returns the rules that a group keeps when its template no longer has SecurityGroupEgress. before are the
// inline rules that it had.
//
// A closed group is not opened, because the CDK removes the property when it adds the first rule resource. An open group keeps its
// allow-all rule as the default rule, which that rule resource then revokes. Only a rollback brings the default rule back.
func egressWithoutInlineRules(c *call, before, live []rule) []rule {
	var open []rule
	for _, r := range live {
		if _, inline := r.among(before); r.marked() || !inline && !r.allowsAll() {
			return nil // The group has rule resources, so it has no default rule.
		}
		if r.allowsAll() {
			open = append(open, rule{protocol: r.protocol, ipv4: r.ipv4, ipv6: r.ipv6})
		}
	}
	if len(open) == 0 && c.Undoing {
		return defaults[:1]
	}
	return open
}
