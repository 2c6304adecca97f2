package main

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/calls"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// installed replaces template references, such as "[NamePrefix]", with concrete values. Package leastprivilege has recorded the AWS calls
// of one test installation, and these are that installation's values.
var installed = strings.NewReplacer(
	"[AWS::Partition]", "aws", "[AWS::Region]", "us-east-1", "[AWS::AccountId]", "210987654321", "[NamePrefix]", "slipway",
	"[StateBucketName]", "state-bucket", "[ExecutionRoleNames]", "slipway-execution-*", "[Uploads]", "uploads-bucket",
	"[Uploads.Arn]", "arn:aws:s3:::uploads-bucket", "[RunLog]", "run-log", "[RunLog.Arn]", "arn:aws:dynamodb:us-east-1:210987654321:table/run-log",
	"[Vault.Arn]", "arn:aws:kms:us-east-1:210987654321:key/vault", "[RunMachine.Arn]", "arn:aws:states:us-east-1:210987654321:stateMachine:slipway-run",
	"[EventBusName]", "default", "[RolloutMachine.Arn]", "arn:aws:states:us-east-1:210987654321:stateMachine:slipway-rollout",
	"[Undelivered.Arn]", "arn:aws:sqs:us-east-1:210987654321:undelivered", "[UploadsKeyArn]", "arn:aws:kms:us-east-1:210987654321:key/uploads",
	"[StateBucketKeyArn]", "arn:aws:kms:us-east-1:210987654321:key/state", "[TableKeyArn]", "arn:aws:kms:us-east-1:210987654321:key/table",
)

// policiesOf returns the IAM statements that the template grants to a principal, which is a function's name or "caller". References in the
// statements are replaced with the values of the installation whose AWS calls were recorded.
func policiesOf(t *testing.T, f templateFile, principal string) iampolicy.Document {
	t.Helper()
	var statements []any
	if principal != "caller" {
		statements = f.statements(strings.ToUpper(principal[:1]) + principal[1:] + "Role")
	} else {
		for _, s := range at(f.Resources["CallerPolicy"].Properties, "PolicyDocument.Statement").([]any) {
			if chosen, ok := at(s, "Fn::If").([]any); ok {
				s = chosen[1]
			}
			statements = append(statements, s)
		}
	}
	d, err := iampolicy.Parse([]byte(installed.Replace(text(map[string]any{"Version": iampolicy.Version, "Statement": resolved(statements)}))))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// recorded returns the recorded AWS calls from testdata/calls.jsonl, and from any files that match the glob in the environment variable
// SLIPWAY_CALLS.
func recorded(t *testing.T) []calls.Recorded {
	t.Helper()
	files := []string{"testdata/calls.jsonl"}
	if pattern := os.Getenv("SLIPWAY_CALLS"); pattern != "" {
		more, err := filepath.Glob(pattern)
		if err != nil || len(more) == 0 {
			t.Fatalf("SLIPWAY_CALLS names no file: %v", err)
		}
		files = append(files, more...)
	}
	var readers []io.Reader
	for _, name := range files {
		f, err := os.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		readers = append(readers, f)
	}
	out, err := calls.Read(readers...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

var principals = []string{"planner", "provisioner", "publisher", "janitor", "trigger", "rollout", "caller", "responses"}

func TestEveryRecordedCallIsAllowed(t *testing.T) {
	f := readTemplate(t)
	policies := map[string]iampolicy.Document{}
	made := map[string]int{}
	for _, p := range principals {
		policies[p] = policiesOf(t, f, p)
	}
	for _, c := range recorded(t) {
		made[c.Principal]++
		// Conditions in the S3 and KMS statements refer to aws:userid. The recorded calls lack that context key, so the test supplies a
		// value.
		call := c.Call
		call.Context = map[string][]string{"aws:userid": {"AROACALLER:ann"}, "aws:SecureTransport": {"true"}}
		for k, v := range c.Context {
			call.Context[k] = v
		}
		d, err := iampolicy.Evaluate(call, policies[c.Principal])
		if err != nil {
			t.Fatal(err)
		}
		tolerated := slices.ContainsFunc(deniedOnPurpose, func(r struct{ principal, action, resource, why string }) bool {
			return r.principal == c.Principal && r.action == c.Action && iampolicy.Matches(r.resource, c.Resource)
		})
		if (d.Allowed || trusted(t, f, c)) == tolerated {
			t.Errorf("that %s may %s on %s %v is %t, and it does", c.Principal, c.Action, c.Resource, c.Context, d.Allowed)
		}
	}
	for _, p := range principals {
		if made[p] == 0 {
			t.Errorf("the recording has no call of %s", p)
		}
	}
}

func TestEveryRecordedKeyIsInTheTableOfStoredFiles(t *testing.T) {
	for _, c := range recorded(t) {
		if key, ok := strings.CutPrefix(c.Resource, "arn:aws:s3:::state-bucket/"); ok && layout.Lookup(key).IsFolder() {
			t.Errorf("the %s calls %s on %s, but pkg/store/layout has no file with such a key", c.Principal, c.Action, key)
		}
	}
}

// trusted reports whether c is an sts:AssumeRole call whose caller is named in the trust policy of the target role. Within one account,
// that is enough: the caller's own policy need not allow the call.
func trusted(t *testing.T, f templateFile, c calls.Recorded) bool {
	t.Helper()
	_, id, _ := strings.Cut(c.Resource, ":role/slipway-")
	role, ok := f.Resources[id]
	if c.Action != "sts:AssumeRole" || !ok {
		return false
	}
	d, err := iampolicy.Parse([]byte(text(resolved(role.Properties["AssumeRolePolicyDocument"]))))
	if err != nil {
		t.Fatal(err)
	}
	trust, err := d.Trusts(c.Action, "["+strings.ToUpper(c.Principal[:1])+c.Principal[1:]+"Role.Arn]", "", nil)
	if err != nil {
		t.Fatal(err)
	}
	return trust == iampolicy.TrustNamed
}

// unrecorded lists the IAM actions that the policies allow although no recorded AWS call uses them, each with the reason. The principal "*"
// means every Lambda function.
var unrecorded = []struct{ principal, action, resource, why string }{
	{"*", "logs:CreateLogStream", "*", "Lambda writes the function's log"},
	{"*", "logs:PutLogEvents", "*", "Lambda writes the function's log"},
	{"*", "xray:PutTraceSegments", "*", "Lambda writes the function's traces"},
	{"*", "xray:PutTelemetryRecords", "*", "Lambda writes the function's traces"},
	{"*", "s3:GetEncryptionConfiguration", "*", "a writer reads it only where a policy demands the encryption header, as in TestALockedDownAccount"},
	{"*", "ec2:*", "*", "Lambda makes the network interfaces of functions in a VPC; the functions' own code is denied it"},
	{"*", "kms:*", "*:key/state", "S3 asks for the use of a key of the team's own, on behalf of the function"},
	{"*", "kms:*", "*:key/table", "DynamoDB asks for the use of a key of the team's own, on behalf of the function"},
	{"*", "kms:*", "*:key/uploads", "S3 asks for the use of a key of the team's own, on behalf of the function"},
	{"*", "sns:Publish", "*NotificationTopicArn*", "the recorded control plane has no topic; TestAQueueThatSubscribesToTheTopicGetsTheRequestForAnApproval checks the call"},
	{"rollout", "s3:PutObject", "*/slipway/notifications/*", "it stores an approval request that it could not send; no send of the recording fails"},
	{"janitor", "sqs:SendMessage", "*", "Lambda sends what the function was told and could not do"},
	{"rollout", "sqs:SendMessage", "*", "Lambda sends what the function was told and could not do"},
	{"trigger", "sqs:SendMessage", "*", "Lambda sends what the function was told and could not do"},
	{"planner", "cloudformation:UpdateResource", "*", "settles a dead run in the midst of a change; the recording has one in the midst of a creation"},
	{"planner", "cloudformation:DeleteResource", "*", "settles a dead run in the midst of a deletion, or takes away what a creation has left"},
	{"janitor", "cloudformation:UpdateResource", "*", "as the planner"},
	{"janitor", "cloudformation:DeleteResource", "*", "as the planner"},
	{"janitor", "s3:*", "*/custom-resource-responses/*", "as the planner: settles a dead run in the midst of a request to a handler"},
	{"janitor", "states:SendTaskSuccess", "*", "as the planner: closes the run of a stack whose deployment waits for it"},
	{"janitor", "s3:PutObject", "*/reports/*", "as the planner: closes a dead run whose work is done, and reports its outputs"},
	{"janitor", "kms:*", "*:key/vault", "settles a dead run of a stack that has NoEcho values"},
	{"janitor", "s3:*", "*/_cdkd-registry/*", "closes a dead run that has destroyed a stack"},
	{"janitor", "s3:DeleteObject", "*/slipway/*", "sweeps the vaults, and the places in the line, that closed runs have left"},
	{"janitor", "s3:ListBucketVersions", "*", "it deletes the responses and the vault of a run that it recovers, as the planner does"},
	{"janitor", "s3:DeleteObjectVersion", "*/vault/*", "it empties the vault of a run that it recovers, as the planner does"},
	{"*", "s3:DeleteObject", "*/custom-resource-responses/*", "a function deletes a response in the ordinary way if the bucket refuses to delete its versions"},
	{"provisioner", "s3:PutObject", "*/slipway/keys/digest*", "the planner creates the key first, unless release 0.2.0 has admitted the run"},
	{"rollout", "s3:PutObject", "*/slipway/keys/digest*", "it creates the key if a rollout is a control plane's first run"},
	{"rollout", "s3:GetObject", "*/slipway/groups/*", "it finds the stacks that a deploy step prunes; the recording has no group"},
	{"janitor", "sts:SetSourceIdentity", "*", "it recovers a run under the same session settings as the planner, whose call is recorded"},
	{"rollout", "sts:SetSourceIdentity", "*", "it assumes roles with the same code as the planner, whose call is recorded"},
	{"planner", "ecr:*", "*", "checks the repository of a container image, and looks for the image; the recording has no images"},
	{"*", "s3:GetObject", "*/cdkd-bootstrap/*", "finds Slipway's own asset storage; the recorded control plane uses the CDK's"},
	{"*", "s3:*", "*:slipway-responses-*", "uses the response bucket of another region as the recording uses the state bucket"},
	{"*", "s3:*", "*:cdkd-assets-*", "uses Slipway's own asset storage as the recording uses the CDK's"},
	{"publisher", "s3:PutObject", "*/slipway/registered/*", "pins the registration in Slipway's own asset storage; the recording uses the CDK's"},
	{"planner", "s3:GetObjectVersion", "*/uploads/*", "reads the rest of an archive of more than 1 MiB; the recording has only small ones"},
	{"rollout", "s3:GetObjectVersion", "*/uploads/*", "as the planner"},
	{"publisher", "dynamodb:GetItem", "*", "reads the entry of an asset after the first wave, or in a repeated invocation"},
	{"publisher", "ecr:*", "*", "pushes container images; the emulators keep none"},
	{"publisher", "s3:GetObject", "*/uploads/*", "reads the layers of container images"},
	{"publisher", "s3:ListBucket", "arn:aws:s3:::uploads-bucket", "tells an upload that has expired in the midst of a run from a failure"},
	{"publisher", "s3:AbortMultipartUpload", "*", "removes the parts of a large asset whose upload has failed"},
	{"caller", "s3:AbortMultipartUpload", "*", "gives up the upload of a large archive"},
	{"caller", "s3:ListMultipartUploadParts", "*", "resumes an upload that release 0.4.0 or earlier has begun"},
	{"caller", "sts:*", "*/slipway-read-only", "lookups and logs are part of no run; TestCallersDoAWholeDaysWork checks the call"},
}

// deniedOnPurpose lists the recorded calls that are denied on purpose, each with the effect of the denial.
var deniedOnPurpose = []struct{ principal, action, resource, why string }{
	{"caller", "s3:ListBucket", "arn:aws:s3:::uploads-bucket", "S3 says 403 of an object that is absent in place of 404, and the caller takes the one for the other"},
	{"planner", "cloudformation:DescribeStacks", "*", "the first deploy of a stack without an execution role warns and goes on; the permission would let every caller read the outputs of CloudFormation's stacks"},
	{"planner", "sqs:ListQueues", "*", "without an execution role, the check for a taken name warns and goes on; the functions have no permissions for a stack's resources"},
}

func TestEveryPermissionIsNeeded(t *testing.T) {
	f := readTemplate(t)
	made := recorded(t)
	excused := map[int]bool{}
	for _, p := range principals {
		for _, s := range policiesOf(t, f, p).Statement {
			if s.Effect != "Allow" {
				continue
			}
			for _, action := range s.Action {
				for _, resource := range s.Resource {
					one := iampolicy.Statement{Effect: "Allow", Action: []string{action}, Resource: []string{resource}, Condition: s.Condition}
					if used(t, one, p, made) {
						continue
					}
					found := false
					for i, u := range unrecorded {
						if (u.principal == p || u.principal == "*") && iampolicy.Matches(u.action, action) && iampolicy.Matches(u.resource, resource) {
							found, excused[i] = true, true
						}
					}
					if !found {
						t.Errorf("%s may %s on %s (%s), and no run does", p, action, resource, s.Sid)
					}
				}
			}
		}
	}
	for i, u := range unrecorded {
		if !excused[i] {
			t.Errorf("%s of %s on %s is excused for nothing", u.action, u.principal, u.resource)
		}
	}
}

// used reports whether an IAM statement allows at least one of the recorded AWS calls that the principal made. The statement must have a
// single action and a single resource.
func used(t *testing.T, one iampolicy.Statement, principal string, made []calls.Recorded) bool {
	t.Helper()
	for _, c := range made {
		if c.Principal != principal {
			continue
		}
		call := c.Call
		call.Context = map[string][]string{"aws:userid": {"AROACALLER:ann"}}
		for k, v := range c.Context {
			call.Context[k] = v
		}
		applies, err := one.Applies(call)
		if err != nil {
			t.Fatal(err)
		}
		if applies {
			return true
		}
	}
	return false
}

// everything lists the actions that must be allowed on Resource "*". Each key is the URL of the AWS documentation page that says so. A
// value such as "xray:" stands for the actions of that service. infra/README.md has the same list.
var everything = map[string][]string{
	"https://docs.aws.amazon.com/service-authorization/latest/reference/": {
		"xray:", "states:SendTaskSuccess", "ecr:GetAuthorizationToken", "ec2:DescribeAvailabilityZones", "ec2:DescribeSubnets",
		"cloudformation:CreateResource", "cloudformation:UpdateResource", "cloudformation:DeleteResource", "cloudformation:GetResource", "cloudformation:GetResourceRequestStatus",
		"cloudformation:DescribeType",
	},
	"https://docs.aws.amazon.com/AmazonCloudWatch/latest/APIReference/API_DescribeAlarms.html": {"cloudwatch:DescribeAlarms", "cloudwatch:DescribeAlarmHistory"},
	"https://docs.aws.amazon.com/step-functions/latest/dg/cw-logs.html":                        {"logs:"},
	"https://docs.aws.amazon.com/lambda/latest/dg/configuration-vpc.html":                      {"ec2:"},
}

// sourceFor returns the URL of the AWS documentation that explains why an IAM action needs Resource "*", or "" if none is listed.
func sourceFor(action string) string {
	service, _, _ := strings.Cut(action, ":")
	for _, name := range []string{action, service + ":"} {
		for source, actions := range everything {
			if slices.Contains(actions, name) {
				return source
			}
		}
	}
	return ""
}

func TestEveryWildcardResourceIsRequiredByAWS(t *testing.T) {
	f := readTemplate(t)
	docs, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for id := range f.of(t, "AWS::IAM::Role", 12) {
		for _, s := range f.statements(id) {
			for _, a := range at(s, "Action").([]any) {
				for _, on := range at(s, "Resource").([]any) {
					if on != "*" {
						continue
					}
					action := a.(string)
					if source := sourceFor(action); source == "" || !strings.Contains(string(docs), source) {
						t.Errorf("%s: %s is allowed on everything, and infra/README.md does not say why", id, action)
					}
					if !strings.Contains(string(docs), "`"+action+"`") {
						t.Errorf("infra/README.md does not name %s", action)
					}
					seen[action] = true
				}
			}
		}
	}
	if len(seen) == 0 {
		t.Error("nothing is allowed on everything: the table is of no use")
	}
}
