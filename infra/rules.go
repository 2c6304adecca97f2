package main

import (
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsstepfunctions"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
)

// newUndelivered adds the dead-letter queue for the EventBridge rules and the functions that they invoke.
func newUndelivered(s settings) awssqs.CfnQueue {
	return awssqs.NewCfnQueue(s.stack, jsii.String("Undelivered"), &awssqs.CfnQueueProps{
		MessageRetentionPeriod: jsii.Number(14 * 24 * 60 * 60), // 14 days is the longest retention that SQS allows.
		SqsManagedSseEnabled:   true,
	})
}

// newRules adds the control plane's EventBridge rules. They start deploys for uploads, recover interrupted runs and schedule maintenance.
func newRules(s settings, storage stores, fns functions, m machines, undelivered awssqs.CfnQueue) {
	queue := undelivered.AttrArn()
	sweep := newSweepRule(s, "Sweep", fns.janitor, queue, &awsevents.CfnRuleProps{
		Description: jsii.String("Slipway: finds and recovers interrupted runs that no event reported"), ScheduleExpression: jsii.String(sweepSchedule),
	})
	rules := []awsevents.CfnRule{newRecoveryRule(s, m, queue), sweep, newInboxRule(s, storage, fns.trigger, queue)}
	rules = append(rules, newRolloutRules(s, fns.rollout, m.rollout, queue)...)
	rules = append(rules, newMaintenanceRules(s, fns.janitor, queue)...)
	// EventBridge stops retrying once Lambda has accepted an event. If the function then fails, Lambda retries the asynchronous invocation
	// with the following settings.
	newFailureTarget(s, fns.trigger, queue, 6*60*60)
	newFailureTarget(s, fns.janitor, queue, 5*60)
	var sources []any
	for _, r := range rules {
		sources = append(sources, r.AttrArn())
	}
	// The policy stays inline: the deletion of this resource would remove the policy that another type has just set.
	awssqs.NewCfnQueueInlinePolicy(s.stack, jsii.String("UndeliveredPolicy"), &awssqs.CfnQueueInlinePolicyProps{
		Queue: undelivered.Ref(),
		PolicyDocument: policy(
			statement{
				Sid: "Undelivered", Principal: map[string]any{"Service": eventsService}, Action: []string{"sqs:SendMessage"},
				Resource:  []any{queue},
				Condition: map[string]any{"ArnEquals": map[string]any{"aws:SourceArn": sources}},
			},
			statement{
				Sid: "OnlyTLS", Effect: "Deny", Principal: "*", Action: []string{"sqs:*"}, Resource: []any{queue},
				Condition: map[string]any{"Bool": map[string]any{"aws:SecureTransport": "false"}},
			}),
	})
}

const eventsService = "events.amazonaws.com"

func deadLetters(queue *string) *awsevents.CfnRule_DeadLetterConfigProperty {
	return &awsevents.CfnRule_DeadLetterConfigProperty{Arn: queue}
}

// retries returns an EventBridge retry policy. The maximum age is in seconds.
func retries(age, attempts float64) *awsevents.CfnRule_RetryPolicyProperty {
	return &awsevents.CfnRule_RetryPolicyProperty{MaximumEventAgeInSeconds: jsii.Number(age), MaximumRetryAttempts: jsii.Number(attempts)}
}

// newRecoveryRule adds the EventBridge rule that starts the recovery of an interrupted run. It fires when the run's Step Functions
// execution fails, times out or is stopped. It therefore also fires for a run that failed normally and has already cleaned up. Recovering
// such a run changes nothing.
func newRecoveryRule(s settings, m machines, queue *string) awsevents.CfnRule {
	role := newRole(s, "RuleRole", eventsService, "Slipway: the role of the rule that starts the recovery of interrupted runs",
		statement{Sid: "Start", Action: []string{"states:StartExecution"}, Resource: []any{m.interrupted.AttrArn()}})
	return awsevents.NewCfnRule(s.stack, jsii.String("RunDied"), &awsevents.CfnRuleProps{
		Description:  jsii.String("Slipway: recovers runs whose execution was interrupted"),
		EventPattern: executionEndPattern(m.run, "FAILED", "TIMED_OUT", "ABORTED"),
		Targets: []any{&awsevents.CfnRule_TargetProperty{
			Id: jsii.String("settle"), Arn: m.interrupted.AttrArn(), RoleArn: role.AttrArn(), InputPath: jsii.String("$.detail"),
			DeadLetterConfig: deadLetters(queue),
			// The stack stays locked until the run is recovered. Retries stop after four hours, because by then an operator should
			// investigate.
			RetryPolicy: retries(4*60*60, 30),
		}},
	})
}

// executionEndPattern returns the event pattern for a state machine's executions that end with one of the statuses.
func executionEndPattern(machine awsstepfunctions.CfnStateMachine, statuses ...any) map[string]any {
	return map[string]any{
		"source":      []any{"aws.states"},
		"detail-type": []any{"Step Functions Execution Status Change"},
		"detail":      map[string]any{"stateMachineArn": []any{machine.AttrArn()}, "status": statuses},
	}
}

// sweepSchedule sets how often the control plane searches for interrupted Step Functions executions. The search is needed because the
// EventBridge event for the end of an execution may never arrive. Step Functions delivers those events on a best-effort basis
// (https://docs.aws.amazon.com/step-functions/latest/dg/eventbridge-integration.html).
const sweepSchedule = "rate(5 minutes)"

// newSweepRule adds an EventBridge rule that invokes the Lambda function fn with the action "sweep". That action makes fn search for Step
// Functions executions that were interrupted.
func newSweepRule(s settings, id string, fn function, queue *string, when *awsevents.CfnRuleProps) awsevents.CfnRule {
	return newActionRule(s, id, "sweep", fn, queue, when)
}

// newActionRule adds an EventBridge rule that invokes a Lambda function. The rule's input tells the function which action to perform.
func newActionRule(s settings, id, action string, fn function, queue *string, when *awsevents.CfnRuleProps) awsevents.CfnRule {
	when.Targets = []any{&awsevents.CfnRule_TargetProperty{
		Id: jsii.String(action), Arn: fn.AttrArn(), Input: jsii.String(`{"action":"` + action + `"}`),
		DeadLetterConfig: deadLetters(queue),
		// A few retries are enough, because the next scheduled invocation does the same work.
		RetryPolicy: retries(5*60, 3),
	}}
	rule := awsevents.NewCfnRule(s.stack, jsii.String(id), when)
	mayInvoke(s, id+"Permission", fn, rule)
	return rule
}

// newInboxRule adds the rule that starts a deployment for each object that is uploaded to an inbox (a key prefix in the uploads bucket). S3
// delivers events at least once and in any order (https://docs.aws.amazon.com/AmazonS3/latest/userguide/EventBridge.html), so the function
// that the rule invokes deduplicates them by object version.
func newInboxRule(s settings, storage stores, trigger function, queue *string) awsevents.CfnRule {
	rule := awsevents.NewCfnRule(s.stack, jsii.String("InboxObject"), &awsevents.CfnRuleProps{
		Description: jsii.String("Slipway: deploys assemblies that are uploaded to an inbox"),
		EventPattern: map[string]any{
			"source":      []any{"aws.s3"},
			"detail-type": []any{"Object Created"},
			"detail": map[string]any{
				"bucket": map[string]any{"name": []any{storage.uploads.Ref()}},
				"object": map[string]any{"key": []any{map[string]any{"prefix": descriptor.InboxPrefix}}},
			},
		},
		Targets: []any{&awsevents.CfnRule_TargetProperty{
			Id: jsii.String("deploy"), Arn: trigger.AttrArn(), DeadLetterConfig: deadLetters(queue),
			// Retries stop after a day, because a deployment that starts even later would surprise the uploader.
			RetryPolicy: retries(24*60*60, 100),
		}},
	})
	mayInvoke(s, "InboxPermission", trigger, rule)
	return rule
}

// mayInvoke adds the permission for an EventBridge rule to invoke a Lambda function. It omits SourceAccount, because the rule's ARN already
// contains the account and AWS advises against that property
// (https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-troubleshooting.html).
func mayInvoke(s settings, id string, fn function, rule awsevents.CfnRule) {
	awslambda.NewCfnPermission(s.stack, jsii.String(id), &awslambda.CfnPermissionProps{
		Action: jsii.String("lambda:InvokeFunction"), FunctionName: fn.Ref(),
		Principal: jsii.String(eventsService), SourceArn: rule.AttrArn(),
	})
}
