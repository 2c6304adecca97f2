package main

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/constructs-go/constructs/v10"
	"github.com/aws/jsii-runtime-go"
	"github.com/cdklabs/cdk-nag-go/cdknag/v2"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// check applies cdk-nag's AWS Solutions rules to the app (https://github.com/cdklabs/cdk-nag). A finding fails the synthesis unless it is
// suppressed below, with a reason.
func check(app awscdk.App) {
	awscdk.Aspects_Of(app).Add(cdknag.NewAwsSolutionsChecks(&cdknag.NagPackProps{Verbose: jsii.Bool(true), Reports: jsii.Bool(false)}), nil)
	stack := app.Node().FindChild(jsii.String(stackName))
	for _, s := range []struct{ construct, rule, reason string }{
		{"Uploads", "S1", "CloudTrail data events record who uploaded what, and a team can turn them on. Access logs would need a second bucket, and are later and less complete."},
		{"Undelivered", "SQS3", "This is the dead-letter queue of the rules and functions. The check recognizes only the dead-letter queues of other queues."},
		{"Undelivered", "SQS4", "Its policy denies requests without TLS. The check does not look at AWS::SQS::QueueInlinePolicy, which is used because Cloud Control can't provision AWS::SQS::QueuePolicy."},
		{"RunMachine", "SF1", "The run log has each run's events. Logging every state would cost more than the run itself. Errors are logged, without the input and output of states."},
		{"SettleMachine", "SF1", "As for the run state machine, errors are logged without the input and output of states."},
		{"RolloutMachine", "SF1", "As for the run state machine, errors are logged without the input and output of states."},
		{"DiedMachine", "SF1", "As for the run state machine, errors are logged without the input and output of states."},
	} {
		suppress(stack.Node().FindChild(jsii.String(s.construct)), s.rule, s.reason)
	}
	// Each accepted wildcard has its own pattern, so that cdk-nag still reports any new wildcard.
	for _, s := range []struct {
		pattern, reason string
		in              []string
	}{
		{`^Resource::\*$`, "X-Ray, ECR authorization tokens, task token responses, the delivery of state machine logs, availability zones, composite alarms and Cloud Control's actions support no narrower resource; infra/README.md lists each with its source.",
			[]string{"PlannerRole", "ProvisionerRole", "PublisherRole", "JanitorRole", "TriggerRole", "RunMachineRole", "SettleMachineRole", "DiedMachineRole", "RolloutRole", "RolloutMachineRole"}},
		{`^Resource::arn:<AWS::Partition>:states:<AWS::Region>:<AWS::AccountId>:execution:<NamePrefix>-(run|rollout):\*$`, "Execution names contain the names of stacks and runs. The wildcard covers one state machine.",
			[]string{"PlannerRole", "JanitorRole", "RunMachineRole", "RolloutRole", "RolloutMachineRole"}},
		{`^Resource::arn:<AWS::Partition>:iam::\*:role/<ExecutionRoleNames>$`, "The execution roles in any account. They must match the name pattern of the installation, and trust this control plane.",
			[]string{"PlannerRole", "ProvisionerRole", "PublisherRole", "JanitorRole", "RolloutRole"}},
		{`^Resource::arn:<AWS::Partition>:ssm:\*:(:parameter/aws/service|<AWS::AccountId>:parameter/cdk-bootstrap)/\*$`, "The public parameters of AWS and of CDK's bootstrap, in the regions of the stacks.",
			[]string{"PlannerRole"}},
		{`^Resource::arn:<AWS::Partition>:s3:::(cdk-\*|cdkd)-assets-<AWS::AccountId>-\*(/\*)?$`, "The asset buckets of this account alone, in any region: Slipway's own, and those of CDK's bootstrap with any qualifier.",
			[]string{"PlannerRole", "PublisherRole"}},
		{`^Resource::arn:<AWS::Partition>:s3:::slipway-responses-<AWS::AccountId>-\*(/` + layout.ResponsesPrefix + `\*)?$`, "The response buckets of this account alone, in any region.",
			[]string{"PlannerRole", "ProvisionerRole", "JanitorRole", "ResponsesRole"}},
		{`^Resource::arn:<AWS::Partition>:ecr:\*:<AWS::AccountId>:repository/(cdk-\*|cdkd)-container-assets-<AWS::AccountId>-\*$`, "The image repositories of this account alone, in any region: Slipway's own, and those of CDK's bootstrap with any qualifier.",
			[]string{"PlannerRole", "PublisherRole"}},
		{`^Resource::arn:<AWS::Partition>:s3:::<Uploads>/` + layout.CallerFolder.Key("<aws:userid>") + `\*$`, "The wildcard covers only the caller's own prefix.",
			[]string{"CallerPolicy"}},
		{`^Resource::arn:<AWS::Partition>:iam::\*:role/(\*/)?` + descriptor.ReadOnlyRole + `$`, "The read-only role of any account, with any path. It must trust the caller by name.",
			[]string{"CallerPolicy"}},
	} {
		for _, id := range s.in {
			suppress(stack.Node().FindChild(jsii.String(id)), "IAM5", s.reason, s.pattern)
		}
	}
	for _, id := range []string{"Planner", "Provisioner", "Publisher", "Janitor", "Trigger", "Rollout", "Responses"} {
		role := stack.Node().FindChild(jsii.String(id + "Role"))
		name := layout.Role(strings.ToLower(id))
		suppressKeys(role, "arn:<AWS::Partition>:s3:::<StateBucketName>", layout.StateBucket.Grants(name))
		suppressKeys(role, "<Uploads.Arn>", layout.UploadsBucket.Grants(name))
	}
}

// suppressKeys suppresses cdk-nag's findings about wildcards in a role's S3 permissions, but only for the key patterns that package layout
// grants to the role. Other wildcards are still reported.
func suppressKeys(role constructs.IConstruct, bucket string, grants []layout.Grant) {
	var keys []string
	for _, grant := range grants {
		for _, resource := range grant.Resources {
			if strings.Contains(resource, "*") {
				keys = append(keys, regexp.QuoteMeta(resource))
			}
		}
	}
	if len(keys) > 0 {
		const reason = "The keys of stored files contain the names of stacks, regions, runs, callers, inboxes and control planes."
		suppress(role, "IAM5", reason, "^Resource::"+bucket+"("+strings.Join(keys, "|")+")$")
	}
}

// suppress suppresses a rule for a construct. If patterns are given, it suppresses only the findings that match one.
func suppress(of constructs.IConstruct, rule, reason string, patterns ...string) {
	s := &cdknag.NagPackSuppression{Id: jsii.String("AwsSolutions-" + rule), Reason: jsii.String(reason)}
	if len(patterns) > 0 {
		var to []any
		for _, p := range patterns {
			to = append(to, &cdknag.RegexAppliesTo{Regex: jsii.String("/" + p + "/")})
		}
		s.AppliesTo = &to
	}
	cdknag.NagSuppressions_AddResourceSuppressions(of, &[]*cdknag.NagPackSuppression{s}, nil)
}

// problems returns the errors and warnings that constructs and cdk-nag rules have recorded in an assembly.
func problems(dir string) ([]string, error) {
	asm, err := assembly.Read(dir)
	if err != nil {
		return nil, fmt.Errorf("reading what was synthesized: %w", err)
	}
	var found []string
	for _, stack := range asm.Stacks {
		for _, m := range stack.Messages {
			if m.Level != assembly.LevelInfo {
				found = append(found, fmt.Sprintf("%s: %s: %s", m.Level, m.Path, m.Text))
			}
		}
	}
	return found, nil
}
