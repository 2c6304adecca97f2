package main

import (
	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/pkg/controlplane"
)

const daily = "rate(1 day)"

// newMaintenanceRules adds two scheduled EventBridge rules that invoke the janitor, the control plane's housekeeping Lambda function. One
// rule starts drift checks, and the other deletes the data of old runs.
func newMaintenanceRules(s settings, janitor function, queue *string) []awsevents.CfnRule {
	schedule := awscdk.NewCfnParameter(s.stack, jsii.String("DriftSchedule"), &awscdk.CfnParameterProps{
		Type: jsii.String("String"), Default: daily, AllowedPattern: jsii.String(`^(off|rate\([1-9][0-9]* (hour|day)s?\)|cron\(.+\))$`),
		Description: jsii.String("The EventBridge schedule for checking all stacks for drift, at most once an hour, or off."),
	}).ValueAsString()
	off := awscdk.NewCfnCondition(s.stack, jsii.String("NoDriftSchedule"), &awscdk.CfnConditionProps{Expression: awscdk.Fn_ConditionEquals(schedule, "off")})
	ifOff := func(then, otherwise any) *string {
		return awscdk.Token_AsString(awscdk.Fn_ConditionIf(off.LogicalId(), then, otherwise), nil)
	}
	return []awsevents.CfnRule{
		newActionRule(s, "Drift", controlplane.ActionDrift, janitor, queue, &awsevents.CfnRuleProps{
			Description: jsii.String("Slipway: checks for drift"), ScheduleExpression: ifOff(daily, schedule), State: ifOff("DISABLED", "ENABLED"),
		}),
		newActionRule(s, "Collect", controlplane.ActionCollect, janitor, queue, &awsevents.CfnRuleProps{
			Description: jsii.String("Slipway: deletes old runs"), ScheduleExpression: jsii.String(daily),
		}),
	}
}

// deleteRuns returns the IAM statement that allows deleting items from the DynamoDB table that stores the status and events of runs.
func deleteRuns(storage stores) statement {
	return statement{Sid: "ForgetRuns", Action: []string{"dynamodb:DeleteItem"}, Resource: []any{storage.table.AttrArn()}}
}
