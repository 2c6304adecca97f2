package main

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack/packtest"
	"github.com/slipway-cdk/slipway/statemachine"
)

func TestWithoutArchivesItSaysWhatToRun(t *testing.T) {
	_, err := findArchives(filepath.Join(t.TempDir(), "dist"))
	if err == nil || !strings.Contains(err.Error(), "run `make lambdas` first") {
		t.Errorf("the error is %v", err)
	}
	dist := t.TempDir()
	if err := packtest.WriteArchives(dist, dummyArchitecture, "janitor"); err != nil {
		t.Fatal(err)
	}
	if _, err := findArchives(dist); err == nil || !strings.Contains(err.Error(), "planner.zip") {
		t.Errorf("the error is %v", err)
	}
}

func TestCloudControlCanProvisionEveryResource(t *testing.T) {
	for id, r := range readTemplate(t).Resources {
		known, ok := schema.Lookup(r.Type)
		if !ok || !known.Provisionable {
			t.Errorf("%s has the type %s, which the control plane could not deploy itself", id, r.Type)
		}
	}
}

func TestEveryParameterIsDescribedAndOnlyTheStateBucketIsRequired(t *testing.T) {
	f := readTemplate(t)
	for name, p := range f.Parameters {
		if p["Description"] == nil {
			t.Errorf("%s is not described", name)
		}
		if (p["Default"] == nil) != (name == "StateBucketName") {
			t.Errorf("the default of %s is %v", name, p["Default"])
		}
	}
	if len(f.Rules) != 0 || f.Parameters["BootstrapVersion"] != nil {
		t.Error("the template needs CDK's bootstrap")
	}
}

func TestFunctionsAreWhatLambdaRuns(t *testing.T) {
	f := readTemplate(t)
	codes := map[string]bool{}
	// These are the expected Lambda timeouts in seconds. The provisioner's must cover a batch of parallel operations, which lasts at most
	// five minutes. The janitor's is longer, because it spends up to four minutes on every twenty interrupted operations that it recovers.
	timeouts := map[string]string{"Planner": "600", "Provisioner": "360", "Publisher": "900", "Janitor": "900", "Trigger": "60", "Rollout": "900"}
	for id, r := range f.of(t, "AWS::Lambda::Function", 6) {
		p := r.Properties
		for path, want := range map[string]string{
			"Runtime": `"provided.al2023"`, "Architectures": `["x86_64"]`, "Timeout": timeouts[id], "TracingConfig.Mode": `"Active"`,
			"LoggingConfig.LogGroup": `{"Ref":"` + id + `Log"}`, "Role": `{"Fn::GetAtt":["` + id + `Role","Arn"]}`,
		} {
			if got := text(at(p, path)); got != want {
				t.Errorf("%s: %s is %s, want %s", id, path, got, want)
			}
		}
		codes[text(at(p, "Code.S3Key"))] = true
		// SAM finds the archive through this metadata.
		archive, _ := r.Metadata["aws:asset:path"].(string)
		if _, err := os.Stat(filepath.Join(assemblyDir(t), archive)); err != nil || archive == "" || r.Metadata["aws:asset:property"] != "Code" {
			t.Errorf("%s: the metadata is %v: %v", id, r.Metadata, err)
		}
		variables, _ := at(p, "Environment.Variables").(map[string]any)
		given := func(name string) string {
			v := strings.NewReplacer("[AWS::Partition]", "aws", "[AWS::Region]", "eu-west-1", "[AWS::AccountId]", "111122223333", "[JournalDays]", "90", "[StateFormat]", "16",
				"[AccountConcurrency]", "1000", "[ConcurrencyLimit]", "0", "[NotificationTopicArn]", "arn:aws:sns:eu-west-1:111122223333:deploys").Replace(rendered(variables[name]))
			return strings.ReplaceAll(v, "[NamePrefix]", "slipway")
		}
		env, err := controlplane.ReadEnvironment(func(name string) string {
			if variables[name] == nil {
				return ""
			}
			return given(name)
		})
		if err != nil || env.RunStateMachine.Resource != "stateMachine:slipway-run" || env.VaultKey != "[Vault.Arn]" || env.TableName != "[RunLog]" || env.UploadsBucket != "[Uploads]" ||
			env.StateBucket != "[StateBucketName]" || env.StateBucketRegion != "[StateBucketRegion]" || env.JournalRetention == 0 || env.Limit != 500 || env.NotificationTopic == "" {
			t.Errorf("%s: the environment is %+v: %v", id, env, err)
		}
	}
	if len(codes) != 6 {
		t.Errorf("the functions share their code: %v", codes)
	}
}

func TestLogsExpire(t *testing.T) {
	for id, r := range readTemplate(t).of(t, "AWS::Logs::LogGroup", 10) {
		if text(r.Properties["RetentionInDays"]) != `{"Ref":"LogRetentionDays"}` {
			t.Errorf("%s is kept for %v", id, r.Properties["RetentionInDays"])
		}
	}
}

func TestStatefulResourcesAreEncryptedAndRetained(t *testing.T) {
	f := readTemplate(t)
	for _, c := range []struct{ id, path, want string }{
		{"Uploads", "BucketEncryption.ServerSideEncryptionConfiguration.0.ServerSideEncryptionByDefault.SSEAlgorithm", `{"Fn::If":["HasUploadsKey","aws:kms","AES256"]}`},
		{"Uploads", "BucketEncryption.ServerSideEncryptionConfiguration.0.ServerSideEncryptionByDefault.KMSMasterKeyID", `{"Fn::If":["HasUploadsKey",{"Ref":"UploadsKeyArn"},{"Ref":"AWS::NoValue"}]}`},
		{"Uploads", "NotificationConfiguration.EventBridgeConfiguration.EventBridgeEnabled", "true"},
		{"Uploads", "PublicAccessBlockConfiguration", `{"BlockPublicAcls":true,"BlockPublicPolicy":true,"IgnorePublicAcls":true,"RestrictPublicBuckets":true}`},
		{"Uploads", "VersioningConfiguration.Status", `"Enabled"`},
		{"Uploads", "LifecycleConfiguration.Rules.0.ExpirationInDays", `{"Ref":"UploadDays"}`},
		{"Uploads", "LifecycleConfiguration.Rules.0.NoncurrentVersionExpiration.NoncurrentDays", `{"Ref":"UploadDays"}`},
		{"RunLog", "SSESpecification.SSEEnabled", "true"},
		{"RunLog", "SSESpecification.SSEType", `{"Fn::If":["HasTableKey","KMS",{"Ref":"AWS::NoValue"}]}`},
		{"RunLog", "SSESpecification.KMSMasterKeyId", `{"Fn::If":["HasTableKey",{"Ref":"TableKeyArn"},{"Ref":"AWS::NoValue"}]}`},
		{"RunLog", "BillingMode", `"PAY_PER_REQUEST"`},
		{"RunLog", "PointInTimeRecoverySpecification.PointInTimeRecoveryEnabled", "true"},
		{"RunLog", "TimeToLiveSpecification", `{"AttributeName":"expires","Enabled":true}`},
		{"RunLog", "DeletionProtectionEnabled", `{"Fn::If":["ProtectsTable",true,false]}`},
		{"RunLog", "KeySchema", `[{"AttributeName":"pk","KeyType":"HASH"},{"AttributeName":"sk","KeyType":"RANGE"}]`},
		{"RunLog", "GlobalSecondaryIndexes.0.IndexName", `"runs"`},
		{"Vault", "EnableKeyRotation", "true"},
		{"Undelivered", "SqsManagedSseEnabled", "true"},
	} {
		if got := text(at(f.Resources[c.id].Properties, c.path)); got != c.want {
			t.Errorf("%s: %s is %s, want %s", c.id, c.path, got, c.want)
		}
	}
	for _, id := range []string{"Uploads", "RunLog", "Vault"} {
		if f.Resources[id].DeletionPolicy != "Retain" {
			t.Errorf("%s is deleted with the stack", id)
		}
	}
	deny := at(f.Resources["UploadsPolicy"].Properties, "PolicyDocument.Statement.0")
	if at(deny, "Effect") != "Deny" || text(at(deny, "Condition")) != `{"Bool":{"aws:SecureTransport":"false"}}` || len(at(deny, "Resource").([]any)) != 2 {
		t.Errorf("the bucket's policy is %s", text(deny))
	}
}

// allResources matches the IAM actions that a role may be granted on Resource "*". These are the actions that have no resource type in
// AWS's service authorization reference, the network interface actions (as Lambda requires), and the actions that read composite alarms.
var allResources = regexp.MustCompile(`^(states:SendTaskSuccess$|cloudwatch:DescribeAlarm(s|History)$|ecr:GetAuthorizationToken$|xray:(Put|Get)|logs:(Create|Get|Update|Delete|List)LogDeliver|logs:PutResourcePolicy|logs:Describe|ec2:(DescribeAvailabilityZones$|DescribeNetworkInterfaces$|DescribeSubnets$|(Create|Delete)NetworkInterface$|(Una|A)ssignPrivateIpAddresses$)|cloudformation:(Create|Update|Delete|Get)Resource|cloudformation:DescribeType$)`)

func TestRolesAllowNoMoreThanTheyNeed(t *testing.T) {
	f := readTemplate(t)
	for id, r := range f.of(t, "AWS::IAM::Role", 12) {
		if r.Properties["ManagedPolicyArns"] != nil {
			t.Errorf("%s has managed policies", id)
		}
		if text(r.Properties["PermissionsBoundary"]) != `{"Fn::If":["HasPermissionsBoundary",{"Ref":"PermissionsBoundaryArn"},{"Ref":"AWS::NoValue"}]}` {
			t.Errorf("the boundary of %s is %v", id, r.Properties["PermissionsBoundary"])
		}
		for _, s := range f.statements(id) {
			for _, a := range at(s, "Action").([]any) {
				action := a.(string)
				if strings.Contains(action, "*") || strings.HasPrefix(action, "iam:") {
					t.Errorf("%s allows %s", id, action)
				}
				for _, on := range at(s, "Resource").([]any) {
					if on == "*" && !allResources.MatchString(action) {
						t.Errorf("%s allows %s on everything", id, action)
					}
				}
			}
		}
	}
}

// allowed returns the actions of one service that a role allows, by resource.
func (f templateFile) allowed(role, service string) map[string]string {
	out := map[string]string{}
	for _, s := range f.statements(role) {
		if at(s, "Effect") == "Deny" {
			continue
		}
		for _, a := range at(s, "Action").([]any) {
			of, verb, _ := strings.Cut(a.(string), ":")
			if of != service {
				continue
			}
			for _, on := range at(s, "Resource").([]any) {
				out[rendered(on)] += " " + verb
			}
		}
	}
	return out
}

// sameActions compares two lists of actions, whose order has no meaning to IAM.
func sameActions(a, b string) bool {
	return slices.Equal(slices.Sorted(strings.FieldsSeq(a)), slices.Sorted(strings.FieldsSeq(b)))
}

func TestEachRoleReachesItsOwnResources(t *testing.T) {
	f := readTemplate(t)
	const bucket = "arn:[AWS::Partition]:s3:::[StateBucketName]"
	const states = "arn:[AWS::Partition]:states:[AWS::Region]:[AWS::AccountId]:"
	const regional = "arn:[AWS::Partition]:s3:::slipway-responses-[AWS::AccountId]-*"
	const responses = regional + "/custom-resource-responses/*"
	all := map[string]string{
		regional: " ListBucket ListBucketVersions", responses: " GetObject DeleteObject DeleteObjectVersion",
		bucket + "/slipway/runs/*/vault/*": " DeleteObjectVersion",
		bucket:                             " ListBucket", bucket + "/cdkd/*": " GetObject PutObject DeleteObject", bucket + "/slipway/*": " GetObject PutObject DeleteObject",
		bucket + "/_cdkd-registry/*": " GetObject DeleteObject", bucket + "/custom-resource-responses/*": " GetObject DeleteObject DeleteObjectVersion",
	}
	const encryption = " GetEncryptionConfiguration"
	const uploads = "[Uploads.Arn]"
	read := map[string]string{uploads + "/uploads/*": " GetObjectVersion", uploads + "/inbox/*": " GetObjectVersion", uploads: " ListBucket"}
	with := func(a, b map[string]string) map[string]string {
		both := maps.Clone(a)
		maps.Copy(both, b)
		return both
	}
	one := map[string]string{
		regional: all[regional], responses: all[responses],
		bucket: " ListBucket ListBucketVersions" + encryption, bucket + "/slipway/runs/*": " GetObject PutObject DeleteObject", bucket + "/custom-resource-responses/*": " GetObject DeleteObject DeleteObjectVersion",
	}
	roles := map[string]string{"arn:[AWS::Partition]:iam::*:role/[ExecutionRoleNames]": " AssumeRole TagSession SetSourceIdentity"}
	const cdkBucket, ownBucket = "arn:[AWS::Partition]:s3:::cdk-*-assets-[AWS::AccountId]-*", "arn:[AWS::Partition]:s3:::cdkd-assets-[AWS::AccountId]-*"
	repositories := func(actions string) map[string]string {
		const prefix, suffix = "arn:[AWS::Partition]:ecr:*:[AWS::AccountId]:repository/", "-container-assets-[AWS::AccountId]-*"
		return map[string]string{prefix + "cdk-*" + suffix: actions, prefix + "cdkd" + suffix: actions}
	}
	keys := map[string]string{
		"[StateBucketKeyArn]": " Decrypt GenerateDataKey", "[TableKeyArn]": " Decrypt DescribeKey Encrypt GenerateDataKey ReEncryptFrom ReEncryptTo",
	}
	describe := map[string]string{states + "execution:[NamePrefix]-run:*": " DescribeExecution", "*": " SendTaskSuccess"}
	for _, c := range []struct {
		role, service string
		want          map[string]string
	}{
		{"PlannerRole", "s3", with(with(all, read), map[string]string{uploads + "/uploads/*/reports/*": " PutObject", uploads + "/uploads/*": " GetObjectVersion GetObject",
			bucket: " ListBucket ListBucketVersions" + encryption, uploads: " ListBucket" + encryption, bucket + "/cdkd/*": all[bucket+"/cdkd/*"] + " GetObjectVersion", bucket + "/slipway/*": all[bucket+"/slipway/*"] + " GetObjectVersion",
			cdkBucket: " ListBucket", ownBucket: " ListBucket", cdkBucket + "/*": " GetObject", ownBucket + "/*": " GetObject", bucket + "/cdkd-bootstrap/*.json": " GetObject"})},
		{"PlannerRole", "ecr", with(map[string]string{"*": " GetAuthorizationToken"}, repositories(" DescribeRepositories BatchGetImage"))},
		{"PublisherRole", "s3", with(with(map[string]string{bucket + "/slipway/runs/*": " GetObject"}, read), map[string]string{
			uploads + "/uploads/*": " GetObjectVersion GetObject",
			bucket:                 " ListBucket" + encryption, bucket + "/slipway/asset-records/*/record.json": " GetObject PutObject",
			bucket + "/slipway/registered/*/rollback-journal.json": " PutObject",
			cdkBucket: " ListBucket" + encryption, cdkBucket + "/*": " GetObject PutObject AbortMultipartUpload", ownBucket: " ListBucket" + encryption, ownBucket + "/*": " GetObject PutObject AbortMultipartUpload",
		})},
		{"PublisherRole", "ecr", with(map[string]string{"*": " GetAuthorizationToken"},
			repositories(" BatchGetImage GetDownloadUrlForLayer BatchCheckLayerAvailability InitiateLayerUpload UploadLayerPart CompleteLayerUpload PutImage"))},
		{"TriggerRole", "s3", map[string]string{uploads + "/inbox/*": " GetObjectVersion", uploads: " ListBucket", bucket + "/slipway/inbox/notices/*": " PutObject", bucket: encryption}},
		{"TriggerRole", "dynamodb", map[string]string{}},
		{"TriggerRole", "states", map[string]string{states + "stateMachine:[NamePrefix]-run": " StartExecution"}},
		{"TriggerRole", "sqs", map[string]string{"[Undelivered.Arn]": " SendMessage"}},
		{"TriggerRole", "sts", map[string]string{}},
		{"PlannerRole", "sts", roles}, {"ProvisionerRole", "sts", roles}, {"PublisherRole", "sts", roles}, {"JanitorRole", "sts", roles},
		{"JanitorRole", "s3", with(all, map[string]string{uploads + "/uploads/*/reports/*": " PutObject", bucket: " ListBucket ListBucketVersions" + encryption, uploads: encryption})},
		{"ProvisionerRole", "s3", with(one, map[string]string{bucket + "/slipway/keys/digest*": " GetObject PutObject"})},
		{"ResponsesRole", "s3", map[string]string{bucket + "/custom-resource-responses/*": " PutObject", responses: " PutObject"}},
		{"ResponsesRole", "kms", map[string]string{"[StateBucketKeyArn]": " GenerateDataKey"}},
		{"PlannerRole", "states", describe},
		{"JanitorRole", "states", with(describe, map[string]string{states + "stateMachine:[NamePrefix]-run": " StartExecution"})},
		{"ProvisionerRole", "states", map[string]string{}},
		{"PublisherRole", "states", map[string]string{}},
		{"PublisherRole", "cloudformation", map[string]string{}},
		{"PublisherRole", "kms", with(keys, map[string]string{"[UploadsKeyArn]": " Decrypt"})},
		{"ProvisionerRole", "kms", with(map[string]string{"[Vault.Arn]": " GenerateDataKey Decrypt"}, keys)},
		{"PlannerRole", "kms", with(with(map[string]string{"[Vault.Arn]": " GenerateDataKey Decrypt"}, keys), map[string]string{"[UploadsKeyArn]": " Decrypt GenerateDataKey"})},
		{"TriggerRole", "kms", map[string]string{"[UploadsKeyArn]": " Decrypt", "[StateBucketKeyArn]": " Decrypt GenerateDataKey"}},
		{"ProvisionerRole", "dynamodb", map[string]string{"[RunLog.Arn]": " GetItem PutItem ConditionCheckItem"}},
		{"JanitorRole", "dynamodb", map[string]string{
			"[RunLog.Arn]":            " Query UpdateItem GetItem PutItem ConditionCheckItem DeleteItem BatchGetItem",
			"[RunLog.Arn]/index/open": " Query", "[RunLog.Arn]/index/runs": " Query",
		}},
		{"RunMachineRole", "lambda", map[string]string{
			"[Planner.Arn]": " InvokeFunction", "[Provisioner.Arn]": " InvokeFunction", "[Publisher.Arn]": " InvokeFunction",
		}},
		{"SettleMachineRole", "lambda", map[string]string{"[Janitor.Arn]": " InvokeFunction"}},
		{"SettleMachineRole", "states", map[string]string{}},
		{"RunMachineRole", "states", map[string]string{
			"[SettleMachine.Arn]": " StartExecution", states + "stateMachine:[NamePrefix]-run": " StartExecution",
			states + "execution:[NamePrefix]-run:*": " DescribeExecution StopExecution",
		}},
		{"PlannerRole", "lambda", map[string]string{"arn:[AWS::Partition]:lambda:[AWS::Region]:[AWS::AccountId]:function:[NamePrefix]-rollout": " InvokeFunction"}},
		{"JanitorRole", "lambda", map[string]string{}},
		{"RolloutRole", "lambda", map[string]string{}},
		{"RolloutRole", "cloudformation", map[string]string{}},
		{"RolloutMachineRole", "lambda", map[string]string{"[Rollout.Arn]": " InvokeFunction"}},
		{"DiedMachineRole", "states", map[string]string{"[SettleMachine.Arn]": " StartExecution"}},
		{"RuleRole", "states", map[string]string{"[DiedMachine.Arn]": " StartExecution"}},
	} {
		if got := f.allowed(c.role, c.service); !maps.EqualFunc(got, c.want, sameActions) {
			t.Errorf("%s: what %s allows is\n%s\nwant\n%s", c.service, c.role, text(got), text(c.want))
		}
	}
}

func TestStateMachinesAreTheShippedOnesWithEveryPlaceholderFilled(t *testing.T) {
	f := readTemplate(t)
	machines := f.of(t, "AWS::StepFunctions::StateMachine", 4)
	placeholder := regexp.MustCompile(`\$\{([^}]*)\}`)
	for id, r := range machines {
		p := r.Properties
		definition, _ := p["DefinitionString"].(string)
		substitutions := map[string]string{}
		for name, v := range p["DefinitionSubstitutions"].(map[string]any) {
			substitutions[name] = rendered(v)
			if !strings.Contains(definition, "${"+name+"}") {
				t.Errorf("%s: nothing in the definition is called %s", id, name)
			}
		}
		for _, name := range placeholder.FindAllStringSubmatch(definition, -1) {
			if substitutions[name[1]] == "" {
				t.Errorf("%s: nothing is put in place of %s", id, name[0])
			}
		}
		if !json.Valid([]byte(definition)) {
			t.Errorf("%s: the definition is not JSON", id)
		}
		if partial := regexp.MustCompile(`[^"]\$\{\w+\}|\$\{\w+\}[^"]`).FindString(definition); partial != "" {
			t.Errorf("%s has a placeholder within a string, which SAM's linter does not accept: %s", id, partial)
		}
		for name, value := range substitutions {
			if action, ok := strings.CutPrefix(value, "arn:[AWS::Partition]:states:::"); ok {
				definition = strings.ReplaceAll(definition, "${"+name+"}", "arn:${Partition}:states:::"+action)
				delete(substitutions, name)
			}
		}
		if want := map[string]string{"RunMachine": string(statemachine.Run), "SettleMachine": string(statemachine.Settle), "RolloutMachine": string(statemachine.Rollout)}[id]; want != "" {
			if definition != want {
				t.Errorf("%s is not the shipped definition", id)
			}
		} else {
			// Validate the definition with Slipway's own Step Functions interpreter. That interpreter supports no intrinsic functions, so
			// first replace the definition's only call of one.
			const intrinsic = "States.StringToJson($.input)"
			if strings.Count(definition, intrinsic) != 1 {
				t.Errorf("%s reads the execution's input in another way", id)
			}
			definition = strings.Replace(definition, intrinsic, "$.input", 1)
		}
		if !strings.Contains(definition, "arn:${Partition}") || strings.Contains(definition, "arn:aws") {
			t.Errorf("%s does not call its tasks in the stack's partition", id)
		}
		for _, partition := range []string{"aws", "aws-cn", "aws-us-gov"} {
			substitutions[statemachine.Partition] = partition
			if _, err := asl.Load([]byte(definition), substitutions); err != nil {
				t.Errorf("%s in %s: %v", id, partition, err)
			}
		}
		if p["StateMachineType"] != "STANDARD" || at(p, "TracingConfiguration.Enabled") != true ||
			at(p, "LoggingConfiguration.Level") != "ERROR" || at(p, "LoggingConfiguration.IncludeExecutionData") != false ||
			text(at(p, "LoggingConfiguration.Destinations.0.CloudWatchLogsLogGroup.LogGroupArn")) != `{"Fn::GetAtt":["`+id+`Log","Arn"]}` {
			t.Errorf("%s: its properties are %s", id, text(p))
		}
	}
	// The Lambda functions derive the ARN of the state machine RunMachine from this name.
	if got := rendered(machines["RunMachine"].Properties["StateMachineName"]); got != "[NamePrefix]-run" {
		t.Errorf("the run state machine is called %s", got)
	}
}

func TestAnInterruptedExecutionIsRecovered(t *testing.T) {
	f := readTemplate(t)
	rule := f.Resources["RunDied"].Properties
	if got := text(at(rule, "EventPattern.detail")); got != `{"stateMachineArn":[{"Fn::GetAtt":["RunMachine","Arn"]}],"status":["FAILED","TIMED_OUT","ABORTED"]}` {
		t.Errorf("the rule looks for %s", got)
	}
	for path, want := range map[string]string{
		"Targets.0.Arn": "[DiedMachine.Arn]", "Targets.0.RoleArn": "[RuleRole.Arn]", "Targets.0.DeadLetterConfig.Arn": "[Undelivered.Arn]", "Targets.0.InputPath": "$.detail",
	} {
		if got := rendered(at(rule, path)); got != want {
			t.Errorf("%s of the rule is %s, want %s", path, got, want)
		}
	}
	send := at(f.Resources["UndeliveredPolicy"].Properties, "PolicyDocument.Statement.0")
	if rendered(at(send, "Condition.ArnEquals.aws:SourceArn")) != `[{"Fn::GetAtt":["RunDied","Arn"]},{"Fn::GetAtt":["Sweep","Arn"]},{"Fn::GetAtt":["InboxObject","Arn"]},{"Fn::GetAtt":["RolloutSweep","Arn"]},{"Fn::GetAtt":["RolloutStopped","Arn"]},{"Fn::GetAtt":["Drift","Arn"]},{"Fn::GetAtt":["Collect","Arn"]}]` || text(at(send, "Action")) != `["sqs:SendMessage"]` {
		t.Errorf("the queue's policy is %s", text(send))
	}
}

func TestTheSweepRunsEveryFiveMinutes(t *testing.T) {
	f := readTemplate(t)
	rule := f.Resources["Sweep"].Properties
	for path, want := range map[string]string{
		"ScheduleExpression": "rate(5 minutes)", "Targets.0.Arn": "[Janitor.Arn]", "Targets.0.DeadLetterConfig.Arn": "[Undelivered.Arn]",
	} {
		if got := rendered(at(rule, path)); got != want {
			t.Errorf("%s of the rule is %s, want %s", path, got, want)
		}
	}
	sample, err := os.ReadFile("../events/janitor-sweep.json")
	if err != nil {
		t.Fatal(err)
	}
	var sent, documented any
	input, _ := at(rule, "Targets.0.Input").(string)
	if json.Unmarshal([]byte(input), &sent) != nil || json.Unmarshal(sample, &documented) != nil || text(sent) != text(documented) {
		t.Errorf("the rule sends %s, the sample is %s", input, sample)
	}
	may := f.Resources["SweepPermission"].Properties
	for path, want := range map[string]string{
		"FunctionName": "[Janitor]", "Principal": "events.amazonaws.com", "SourceArn": "[Sweep.Arn]", "Action": "lambda:InvokeFunction",
	} {
		if got := rendered(at(may, path)); got != want {
			t.Errorf("%s of the permission is %s, want %s", path, got, want)
		}
	}
}

func TestAlarmsReachTheTopicIfThereIsOne(t *testing.T) {
	f := readTemplate(t)
	for id, r := range f.of(t, "AWS::CloudWatch::Alarm", 11) {
		if got := text(r.Properties["AlarmActions"]); got != `{"Fn::If":["HasAlarmTopic",[{"Ref":"AlarmTopicArn"}],{"Ref":"AWS::NoValue"}]}` {
			t.Errorf("%s: the actions are %s", id, got)
		}
	}
	var body struct{ Widgets []any }
	if err := json.Unmarshal([]byte(rendered(f.Resources["Dashboard"].Properties["DashboardBody"])), &body); err != nil || len(body.Widgets) != 18 {
		t.Errorf("the dashboard has %d widgets: %v", len(body.Widgets), err)
	}
}

func TestSAMIsPointedAtTheTemplate(t *testing.T) {
	b, err := os.ReadFile("../samconfig.toml")
	if err != nil {
		t.Fatal(err)
	}
	pointed := regexp.MustCompile(`(?m)^template_file = "(.*)"$`).FindAllStringSubmatch(string(b), -1)
	if len(pointed) != 5 {
		t.Errorf("%d commands of SAM are told where the template is, want 5", len(pointed))
	}
	for _, p := range pointed {
		if p[1] != "infra/cdk.out/"+stackName+".template.json" {
			t.Errorf("SAM is pointed at %s", p[1])
		}
	}
}

func TestTheTemplatePassesCDKValidation(t *testing.T) {
	b, err := os.ReadFile(filepath.Join(assemblyDir(t), "validation-report.json"))
	if os.IsNotExist(err) {
		return // the CDK writes the file only if there is something to report
	}
	if err != nil {
		t.Fatal(err)
	}
	var report struct {
		PluginReports []struct{ Violations []map[string]any }
	}
	if err := json.Unmarshal(b, &report); err != nil {
		t.Fatal(err)
	}
	for _, p := range report.PluginReports {
		for _, v := range p.Violations {
			t.Errorf("the template violates rule %v: %v", v["ruleName"], v["description"])
		}
	}
}

func TestTheAssemblyHoldsTheFunctions(t *testing.T) {
	asm, err := assembly.Read(assemblyDir(t))
	if err != nil {
		t.Fatal(err)
	}
	if len(asm.Stacks) != 1 || asm.Stacks[0].Name != stackName || len(asm.Stacks[0].Assets) != 6 {
		t.Errorf("the assembly has %d stacks", len(asm.Stacks))
	}
}
