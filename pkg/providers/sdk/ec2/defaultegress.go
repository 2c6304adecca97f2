package ec2

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// A new security group allows all outbound traffic. CloudFormation revokes that default rule when it creates an
// AWS::EC2::SecurityGroupEgress for the group, and the CDK's allowAllOutbound: false relies on it.
// https://github.com/aws-cloudformation/cfn-language-discussion/issues/157

// isDefault reports whether a live egress rule is a default rule that EC2 created with the group. An allow-all rule with a description or
// a tag is not a default rule. Such a rule was added deliberately, for example by the CDK's allowAllOutbound: true.
func (r rule) isDefault() bool {
	return r.allowsAll() && r.description == "" && len(r.tags) == 0
}

func (r rule) allowsAll() bool {
	_, ok := r.among(defaults)
	return ok
}

// closeDefaultEgress revokes the default rules of a security group. It runs after an egress rule was created, so the traffic that the new
// rule allows is never interrupted.
func closeDefaultEgress(ctx context.Context, c *call) error {
	_, live, err := liveRules(ctx, c, c.Text("GroupId"))
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(live, func(r rule) bool { return r.id == c.PhysicalID }) {
		// Return NotFound so that the step is retried. Listings are eventually consistent, so a listing that lacks the new rule may lack
		// the default rules too.
		return sdk.NotFound("security group rule", c.PhysicalID)
	}
	return revokeEgress(ctx, c, slices.DeleteFunc(live, func(r rule) bool { return !r.isDefault() || r.id == c.PhysicalID }))
}

// revokeDuplicateDefault revokes the group's default egress rule if the template's own allow-all rule would duplicate it.
func revokeDuplicateDefault(ctx context.Context, c *call, want rule) error {
	if !want.allowsAll() {
		return nil
	}
	_, live, err := liveRules(ctx, c, c.Text("GroupId"))
	if existing, ok := want.among(live); ok && existing.isDefault() {
		return revokeEgress(ctx, c, []rule{existing})
	}
	return err
}

// revokeEgress revokes the given rules from the security group of a SecurityGroupEgress resource. Other such resources may be revoking the
// same rules concurrently. Each rule is therefore revoked in a separate request, and may already be gone.
func revokeEgress(ctx context.Context, c *call, rules []rule) error {
	for _, r := range rules {
		_, err := c.Client.RevokeSecurityGroupEgress(ctx, &ec2.RevokeSecurityGroupEgressInput{GroupId: new(c.Text("GroupId")), SecurityGroupRuleIds: []string{r.id}})
		if err != nil && !isStale(err) {
			return err
		}
	}
	return nil
}

// egressWithoutInlineRules returns the egress rules that a group keeps when the property SecurityGroupEgress is removed from its template.
// "before" lists the rules that the property had.
//
// The CDK removes the property when it adds the group's first standalone egress rule. Removing it must therefore not open up a group whose
// egress was restricted. If the group already allowed all egress, its allow-all rule stays and counts as EC2's default rule, which is
// revoked when the standalone rule is created. Only a rollback restores a default rule that is missing.
func egressWithoutInlineRules(c *call, before, live []rule) []rule {
	var open []rule
	for _, r := range live {
		if _, inline := r.among(before); r.marked() || !inline && !r.allowsAll() {
			// The group has egress rules that were not declared inline, so EC2's default allow-all rule must not be kept.
			return nil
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
