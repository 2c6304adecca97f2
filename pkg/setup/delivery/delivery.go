// Package delivery checks that EventBridge can invoke a control plane's Lambda functions. It also lists and retries the events that
// EventBridge could not deliver. The package finds all AWS resources through the control plane's stored description (Plane.Descriptor), so
// it also works for a control plane that was installed with CloudFormation.
package delivery

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge/types"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// Plane gives access to a control plane with an administrator's credentials.
type Plane struct {
	Config     aws.Config
	Descriptor descriptor.Descriptor
}

// These are the target IDs in two EventBridge rules. sweepTarget is in the rule that periodically searches for interrupted runs.
// inboxTarget is in the rule that starts a deploy when an assembly is uploaded to an inbox prefix in S3.
const (
	sweepTarget = "sweep"
	inboxTarget = "deploy"
)

// function returns the ARN of one of the control plane's Lambda functions. The role argument, such as layout.Janitor, selects the
// function. It is not an IAM role.
func (p Plane) function(role layout.Role) string {
	return strings.TrimSuffix(p.Descriptor.Janitor, string(layout.Janitor)) + string(role)
}

// rule finds the EventBridge rule that invokes a function through the target with the given ID. It returns the rule's name and the target.
// The name is "" if there is no such rule.
func (p Plane) rule(ctx context.Context, role layout.Role, targetID string) (string, types.Target, error) {
	rules, err := eventbridge.NewFromConfig(p.Config).ListRuleNamesByTarget(ctx, &eventbridge.ListRuleNamesByTargetInput{TargetArn: new(p.function(role))})
	if err != nil {
		return "", types.Target{}, fmt.Errorf("events:ListRuleNamesByTarget: %w", err)
	}
	for _, name := range rules.RuleNames {
		target, err := p.target(ctx, name, p.function(role))
		if err != nil || aws.ToString(target.Id) == targetID {
			return name, target, err
		}
	}
	return "", types.Target{}, nil
}

// target returns the EventBridge target through which a rule invokes the given Lambda function, or the zero value if there is none.
func (p Plane) target(ctx context.Context, rule, function string) (types.Target, error) {
	out, err := eventbridge.NewFromConfig(p.Config).ListTargetsByRule(ctx, &eventbridge.ListTargetsByRuleInput{Rule: &rule})
	if err != nil {
		return types.Target{}, fmt.Errorf("events:ListTargetsByRule: %w", err)
	}
	for _, target := range out.Targets {
		if aws.ToString(target.Arn) == function {
			return target, nil
		}
	}
	return types.Target{}, nil
}

// CheckRules checks that the EventBridge rules for the periodic cleanup (the sweep) and for inbox uploads are enabled.
func (p Plane) CheckRules(ctx context.Context) []finding.Check {
	return []finding.Check{p.checkRule(ctx, "sweep rule", layout.Janitor, sweepTarget), p.checkRule(ctx, "inbox rule", layout.Trigger, inboxTarget)}
}

func (p Plane) checkRule(ctx context.Context, check string, role layout.Role, targetID string) finding.Check {
	name, _, err := p.rule(ctx, role, targetID)
	if err != nil {
		return unknown(check, err)
	}
	if name == "" {
		return finding.Check{Name: check, Verdict: finding.Warning, Detail: "no such rule invokes " + p.function(role), Next: "docs/control-plane/operating.md says how to recreate it."}
	}
	rule, err := eventbridge.NewFromConfig(p.Config).DescribeRule(ctx, &eventbridge.DescribeRuleInput{Name: &name})
	if err != nil {
		return unknown(check, fmt.Errorf("events:DescribeRule: %w", err))
	}
	if rule.State == types.RuleStateDisabled {
		return finding.Check{Name: check, Verdict: finding.Warning, Detail: name + " is disabled", Next: "Run `aws events enable-rule --name " + name + "`."}
	}
	return finding.Check{Name: check, Verdict: finding.OK, Detail: name + " is enabled"}
}

func unknown(check string, err error) finding.Check {
	return finding.Check{Name: check, Verdict: finding.Unknown, Detail: "it could not be checked: " + err.Error()}
}

// CheckSweep checks that the control plane's periodic search for interrupted runs has succeeded within its last three scheduled intervals.
// It finds out from the log of the Lambda function that performs the search (the janitor).
func (p Plane) CheckSweep(ctx context.Context, now time.Time) finding.Check {
	const check = "sweep"
	_, function, _ := strings.Cut(p.Descriptor.Janitor, ":function:")
	group := "/aws/lambda/" + function
	pages := cloudwatchlogs.NewFilterLogEventsPaginator(cloudwatchlogs.NewFromConfig(p.Config), &cloudwatchlogs.FilterLogEventsInput{
		LogGroupName: &group, FilterPattern: new("sweep"), StartTime: new(now.Add(-15 * time.Minute).UnixMilli()),
	})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return unknown(check, fmt.Errorf("logs:FilterLogEvents: %w", err))
		}
		for _, event := range page.Events {
			if line := aws.ToString(event.Message); strings.Contains(line, `"action":"sweep"`) && strings.Contains(line, `"invocation done"`) {
				return finding.Check{Name: check, Verdict: finding.OK, Detail: "one has succeeded in the last 15 minutes"}
			}
		}
	}
	return finding.Check{
		Name: check, Verdict: finding.Warning, Detail: "none has succeeded in the last 15 minutes, so interrupted runs may keep their locks",
		Next: "A new control plane sweeps within five minutes. Otherwise, read the log group " + group + ".",
	}
}
