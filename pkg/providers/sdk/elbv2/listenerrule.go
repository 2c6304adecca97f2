package elbv2

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// listenerRule returns the provider for listener rules. It looks a rule up by priority, which is unique in a listener.
func listenerRule() kind {
	return kind{
		Type: "AWS::ElasticLoadBalancingV2::ListenerRule", Identity: sdk.ByName, LookFirst: true, CreateOnly: []string{"ListenerArn"},
		Create: func(ctx context.Context, c *call) (string, error) {
			values := c.Given("Actions", "Conditions", "ListenerArn", "Priority", "Transforms")
			out, err := sdk.Submit(ctx, c.Client.CreateRule, &elb.CreateRuleInput{Tags: tagList(c.Tags())}, values, nil)
			if err != nil {
				return "", err
			}
			return *out.Rules[0].RuleArn, nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			all, err := awscall.All(ctx, elb.NewDescribeRulesPaginator(c.Client, &elb.DescribeRulesInput{ListenerArn: new(c.Text("ListenerArn"))}),
				func(out *elb.DescribeRulesOutput) []types.Rule { return out.Rules })
			if i := slices.IndexFunc(all, func(r types.Rule) bool { return aws.ToString(r.Priority) == c.Text("Priority") }); i >= 0 {
				return found(ctx, c, all[i].RuleArn)
			}
			return sdk.Found{}, err
		},
		Facets: []facet{
			{Properties: []string{"Priority"}, Created: true, Put: putPriority},
			{Properties: []string{"Actions", "Conditions", "Transforms"}, Created: true, Put: func(ctx context.Context, c *call) error {
				values := c.Changes("Actions", "Conditions", "Transforms")
				// If Actions is unchanged, the request might contain only Transforms, and ModifyRule is not known to accept such a request.
				// Send Conditions too.
				if !c.Changed("Actions") {
					values["Conditions"] = c.Properties["Conditions"]
				}
				if c.Changed("Transforms") && sdk.Dig(values, "Transforms/0") == nil {
					values["Transforms"] = nil
					values["ResetTransforms"] = true
				}
				return sdk.Err(sdk.Submit(ctx, c.Client.ModifyRule, &elb.ModifyRuleInput{RuleArn: &c.PhysicalID}, values, nil))
			}},
			tags(),
		},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			r, err := getRule(ctx, c)
			if err != nil {
				return sdk.Live{}, err
			}
			of := map[string]any{"ListenerArn": strings.Replace(path.Dir(c.PhysicalID), ":listener-rule/", ":listener/", 1)}
			return withTags(ctx, c, sdk.View{Attributes: map[string]string{"RuleArn": "RuleArn", "IsDefault": "IsDefault"}}.Of(c.Type, r, of))
		},
		Delete: sdk.CallByID((*elb.Client).DeleteRule, "RuleArn"),
	}
}

func getRule(ctx context.Context, c *call) (*types.Rule, error) {
	out, err := c.Client.DescribeRules(ctx, &elb.DescribeRulesInput{RuleArns: []string{c.PhysicalID}})
	if err != nil {
		return nil, err
	}
	return sdk.Sole(out.Rules, "rule", c.PhysicalID)
}

// putPriority changes the priority of a rule. If a rule of the same deploy still has the new one, the two swap in one request.
func putPriority(ctx context.Context, c *call) error {
	r, err := getRule(ctx, c)
	if err != nil || aws.ToString(r.Priority) == c.Text("Priority") {
		return err
	}
	priorities := []any{map[string]any{"RuleArn": c.PhysicalID, "Priority": c.Properties["Priority"]}}
	for _, other := range c.Yielding {
		if other == c.PhysicalID || path.Dir(other) != path.Dir(c.PhysicalID) { // The ARN of a rule begins with the IDs of its listener.
			continue
		}
		out, err := c.Client.DescribeRules(ctx, &elb.DescribeRulesInput{RuleArns: []string{other}})
		if err != nil && awscall.Code(err) != "RuleNotFound" {
			return err
		}
		if err == nil && len(out.Rules) == 1 && aws.ToString(out.Rules[0].Priority) == c.Text("Priority") {
			priorities = append(priorities, map[string]any{"RuleArn": other, "Priority": aws.ToString(r.Priority)})
		}
	}
	return sdk.Err(sdk.Submit(ctx, c.Client.SetRulePriorities, &elb.SetRulePrioritiesInput{}, map[string]any{"RulePriorities": priorities}, nil))
}
