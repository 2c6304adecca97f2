package permissions

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/providers/coverage"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// services maps each SDK provider package to the prefix of its IAM actions.
var services = map[string]string{
	"apigateway": "apigateway", "appsync": "appsync", "codebuild": "codebuild", "cognito": "cognito-idp", "cognitoidentity": "cognito-identity", "ecr": "ecr",
	"firehose": "firehose", "glue": "glue", "kinesis": "kinesis", "wafv2": "wafv2",
	"apigatewayv2": "apigateway", "cloudwatch": "cloudwatch", "dynamodb": "dynamodb", "ec2": "ec2", "events": "events", "iam": "iam", "kms": "kms",
	"lambda": "lambda", "logs": "logs", "s3bucket": "s3", "scheduler": "scheduler", "secretsmanager": "secretsmanager", "sns": "sns", "sqs": "sqs",
	"ssm": "ssm", "stepfunctions": "states",
	"acm": "acm", "appscaling": "application-autoscaling", "autoscaling": "autoscaling", "cloudfront": "cloudfront", "ecs": "ecs", "efs": "elasticfilesystem",
	"elasticache": "elasticache", "elbv2": "elasticloadbalancing", "rds": "rds", "route53": "route53", "waitcondition": "cloudformation",
	"dax": "dax", "dms": "dms", "elasticsearch": "es", "flink": "kinesisanalytics", "fsx": "fsx",
	"lakeformation": "lakeformation", "pipes": "pipes",
}

// renamed maps an API operation to its IAM action, if their names differ
// (https://docs.aws.amazon.com/AmazonS3/latest/userguide/using-with-s3-policy-actions.html).
var renamed = map[string]string{
	"cloudfront:CreateDistributionWithTags": "cloudfront:CreateDistribution", "acm:ChangeResourceRecordSets": "route53:ChangeResourceRecordSets",
	"autoscaling:DescribeTargetHealth": "elasticloadbalancing:DescribeTargetHealth",
	"apigateway TagResource":           "apigateway:PUT", "apigateway UntagResource": "apigateway:DELETE",
	"s3:HeadBucket": "s3:ListBucket", "s3:ListObjectVersions": "s3:ListBucketVersions", "s3:DeleteObjects": "s3:DeleteObject", "s3:DeleteBucketTagging": "s3:PutBucketTagging",
	"s3:GetBucketEncryption": "s3:GetEncryptionConfiguration", "s3:PutBucketEncryption": "s3:PutEncryptionConfiguration", "s3:DeleteBucketEncryption": "s3:PutEncryptionConfiguration",
	"s3:GetBucketLifecycleConfiguration": "s3:GetLifecycleConfiguration", "s3:PutBucketLifecycleConfiguration": "s3:PutLifecycleConfiguration", "s3:DeleteBucketLifecycle": "s3:PutLifecycleConfiguration",
	"s3:GetBucketReplication": "s3:GetReplicationConfiguration", "s3:PutBucketReplication": "s3:PutReplicationConfiguration", "s3:DeleteBucketReplication": "s3:PutReplicationConfiguration",
	"s3:GetBucketCors": "s3:GetBucketCORS", "s3:PutBucketCors": "s3:PutBucketCORS", "s3:DeleteBucketCors": "s3:PutBucketCORS",
	"s3:GetBucketAccelerateConfiguration": "s3:GetAccelerateConfiguration", "s3:PutBucketAccelerateConfiguration": "s3:PutAccelerateConfiguration",
	"s3:GetBucketNotificationConfiguration": "s3:GetBucketNotification", "s3:PutBucketNotificationConfiguration": "s3:PutBucketNotification",
	"s3:GetObjectLockConfiguration": "s3:GetBucketObjectLockConfiguration", "s3:PutObjectLockConfiguration": "s3:PutBucketObjectLockConfiguration",
	"s3:GetPublicAccessBlock": "s3:GetBucketPublicAccessBlock", "s3:PutPublicAccessBlock": "s3:PutBucketPublicAccessBlock",
	"s3:ListBucketInventoryConfigurations": "s3:GetInventoryConfiguration", "s3:PutBucketInventoryConfiguration": "s3:PutInventoryConfiguration", "s3:DeleteBucketInventoryConfiguration": "s3:PutInventoryConfiguration",
	"s3:DeleteBucketOwnershipControls": "s3:PutBucketOwnershipControls",
	// The Step Functions provider calls GetObject on S3, not on its own service, to read a state machine's definition.
	"states:GetObject": "s3:GetObject",
}

// dependentActions lists IAM actions that no provider calls itself. A service requires them when the provider calls another operation.
var dependentActions = map[string]string{
	"codedeploy:GetApplicationRevision":      "CreateDeployment",
	"codedeploy:GetDeploymentConfig":         "the same",
	"codedeploy:RegisterApplicationRevision": "the same",

	"codedeploy:CreateDeployment": "an alias with an UpdatePolicy",
	"codedeploy:GetDeployment":    "the same",
	"codedeploy:StopDeployment":   "the same",
	"codedeploy:ListDeployments":  "the same",
	"ec2:CreateTags":              "a group whose launch template has tags",
	"ec2:DescribeInstanceStatus":  "a group's policies, through package ec2",
	"ec2:DescribeVpcs":            "a private zone",
	"ec2:RunInstances":            "a group with a launch template",
	"rds:CreateDBClusterSnapshot": "DeleteDBCluster with a final snapshot",
	"rds:CreateDBSnapshot":        "DeleteDBInstance with one",

	"apigateway:UpdateRestApiPolicy": "an API with a policy",
	"cloudfront:UpdateDistribution":  "a user pool's custom domain",
	"dynamodb:CreateTableReplica":    "UpdateTable with a replica",
	"dynamodb:DeleteTableReplica":    "UpdateTable without it",
	"logs:CreateLogDelivery":         "CreateFlowLogs with a destination",
	"logs:DeleteLogDelivery":         "DeleteFlowLogs of those",

	"iam:PassRole":           "a call that names a role",
	"s3:GetObject":           "a call that names code in S3",
	"s3:TagResource":         "CreateBucket with tags",
	"s3:DeleteObjectVersion": "DeleteObjects with versions",
	"iam:TagPolicy":          "CreatePolicy with tags",
	"iam:TagInstanceProfile": "CreateInstanceProfile with tags",
}

var (
	called = regexp.MustCompile(`(?:\bc\.Client|:= client)\.(?:objects\.)?([A-Z]\w+)[(,]|\.New([A-Z]\w+)Paginator\(|(?:\(\*(?:\w+\.C|c)lient\)|\bclients)\.([A-Z]\w+)`)
	typed  = regexp.MustCompile(`"(AWS::\w+::\w+)"`)
	verbs  = regexp.MustCompile(`^apigateway:(Create|Get|Update|Delete|Put)\w+$`)
)

// modelOperations returns the sorted names of the operations in a service's API model, or nil if the package jsonapi has no such model.
func modelOperations(t *testing.T, service string) []string {
	t.Helper()
	data, err := os.ReadFile("../../../aws/jsonapi/models/" + service + ".json")
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		t.Fatal(err)
	}

	var model struct{ Operations map[string]json.RawMessage }
	if err := json.Unmarshal(data, &model); err != nil {
		t.Fatal(err)
	}
	return slices.Sorted(maps.Keys(model.Operations))
}

// operationsIn returns the API operations that a source file uses. The file may call an SDK client directly. It may also name the operation
// in a string, and leave the call to the package "mapped".
func operationsIn(t *testing.T, source, prefix string) (names []string) {
	for _, m := range called.FindAllStringSubmatch(source, -1) {
		if m[1] != "Options" && m[1] != "Client" {
			names = append(names, m[1]+m[2]+m[3])
		}
	}
	for _, name := range modelOperations(t, strings.Replace(prefix, "elasticfilesystem", "efs", 1)) {
		if strings.Contains(source, "mapped.") && strings.Contains(source, `"`+name+`"`) {
			names = append(names, name)
		}
	}
	return names
}

// TestTheActionsAreThoseThatTheProvidersDeclare checks that direct.txt matches the actions.txt files of the provider packages. With
// SLIPWAY_TEST_UPDATE=1, it regenerates direct.txt.
func TestTheActionsAreThoseThatTheProvidersDeclare(t *testing.T) {
	joined := "# Generated from actions.txt in the providers' packages by SLIPWAY_TEST_UPDATE=1 go test ./pkg/resource/schema/permissions. DO NOT EDIT.\n"
	declared := map[string]bool{}
	for _, dir := range slices.Sorted(maps.Keys(services)) {
		data, err := os.ReadFile("../../../providers/sdk/" + dir + "/actions.txt")
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(data)) {
			line = strings.TrimRight(line, " \n")
			switch {
			case line == "" || strings.HasPrefix(strings.TrimSpace(line), "#"):
				continue
			case line[0] != ' ' && declared[line]:
				t.Errorf("%s/actions.txt declares %s a second time", dir, line)
			case !actionsLine.MatchString(line):
				t.Errorf("%s/actions.txt has a line that is neither a type nor a list of actions: %q", dir, line)
			}
			declared[line] = true
			joined += line + "\n"
		}
	}
	golden.Check(t, "direct.txt", joined)
}

var actionsLine = regexp.MustCompile(`^(AWS::\w+::\w+|  [+\w/]+:( ~?[a-z0-9-]+:\w+)+)$`)

// TestDeclaredPermissionsMatchTheCallsOfSDKProviders finds the API calls in the providers' source code. For each service, it compares them
// with the IAM actions in direct.txt.
func TestDeclaredPermissionsMatchTheCallsOfSDKProviders(t *testing.T) {
	var types []string
	for dir, prefix := range services {
		files, err := filepath.Glob("../../../providers/sdk/" + dir + "/*.go")
		if err != nil || len(files) == 0 {
			t.Fatalf("package %s has no source here: %v", dir, err)
		}
		if dir == "s3bucket" {
			files = append(files, "../../../aws/s3client/bucketcall.go") // The provider shares these calls with Slipway's own storage.
		}
		calls, listed := map[string]bool{}, map[string]bool{}
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, operation := range operationsIn(t, string(source), prefix) {
				action := prefix + ":" + operation
				if name := cmp.Or(renamed[dir+" "+operation], renamed[action]); name != "" {
					action = name
				}
				if m := verbs.FindStringSubmatch(action); m != nil {
					action = "apigateway:" + map[string]string{"Create": "POST", "Put": "PUT", "Get": "GET", "Update": "PATCH", "Delete": "DELETE"}[m[1]]
				}
				calls[action] = true
			}
			for _, m := range typed.FindAllStringSubmatch(string(source), -1) {
				for _, actions := range direct()[m[1]] {
					for _, action := range strings.Fields(actions) {
						listed[strings.TrimPrefix(action, "~")] = true
					}
				}
				types = append(types, m[1])
			}
		}
		for _, action := range slices.Sorted(maps.Keys(calls)) {
			if !listed[action] {
				t.Errorf("package %s calls %s, which no type of it has", dir, action)
			}
		}
		for _, action := range slices.Sorted(maps.Keys(listed)) {
			if !calls[action] && dependentActions[action] == "" {
				t.Errorf("%s is listed, and package %s does not call it", action, dir)
			}
		}
	}
	for _, name := range coverage.Load().Types() {
		if direct()[name] == nil || !slices.Contains(types, name) {
			t.Errorf("%s is not in the table", name)
		}
	}
	for name, by := range direct() {
		known, ok := schema.Lookup(name)
		if !ok {
			t.Errorf("there is no type %s", name)
			continue
		}
		for property := range by {
			if !slices.Contains([]string{"", rarelyKey, driftOnly, Shifted, Refreshed, Interfaces}, strings.TrimSuffix(property, "/stop")) && known.At(strings.Split(property, "/")) == nil {
				t.Errorf("%s has no property %s", name, property)
			}
		}
	}
}

func TestWhatAResourceNeedsFollowsItsProperties(t *testing.T) {
	actions := func(properties map[string]any) (out []string) {
		needs, ok := Direct("AWS::SQS::Queue", properties)
		if !ok {
			t.Fatal("queues have no direct provider")
		}
		for _, n := range needs {
			out = append(out, n.Action)
		}
		return out
	}
	if plain := actions(nil); !slices.Contains(plain, "sqs:TagQueue") || slices.Contains(plain, "sqs:UntagQueue") {
		t.Errorf("without tags: %v", plain)
	}
	if tagged := actions(map[string]any{"Tags": []any{}}); !slices.Contains(tagged, "sqs:UntagQueue") {
		t.Errorf("with tags: %v", tagged)
	}
	for _, c := range []struct {
		code  map[string]any
		reads bool
	}{{map[string]any{"ZipFile": "x"}, false}, {map[string]any{"S3Bucket": "assets", "S3Key": "k"}, true}} {
		needs, _ := Direct("AWS::Lambda::Function", map[string]any{"Code": c.code})
		if slices.Contains(needs, Need{Action: "s3:GetObject", Elsewhere: true}) != c.reads {
			t.Errorf("a function with the code %v needs %v", c.code, needs)
		}
	}
	if _, ok := Direct("AWS::RDS::DBProxy", nil); ok {
		t.Error("a type of Cloud Control's is taken for a direct one")
	}
	if listed := Handlers("AWS::RDS::DBInstance"); !slices.Contains(listed, "rds:CreateDBInstance") || !slices.IsSorted(listed) {
		t.Errorf("the handlers of a database need %v", listed)
	}
	if len(Handlers("Custom::Thing")) > 0 {
		t.Error("a custom resource has handlers")
	}
}

// SDK providers tag the resources that they create. An execution policy that lacks a tagging action causes no error until a deploy fails,
// so the manual must list these actions.
func TestTheManualNamesEveryTaggingAction(t *testing.T) {
	manual, err := os.ReadFile("../../../../docs/reference/permissions.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(manual), "### Tags\n")
	section, _, _ = strings.Cut(section, "\n## ")
	want := map[string]bool{}
	tags := regexp.MustCompile(`^[a-z0-9-]+:(Tag\w+|AddTags\w*|CreateOrUpdateTags|CreateTags|PutBucketTagging)$`)
	for _, name := range DirectTypes() {
		needs, _ := Direct(name, map[string]any{"Tags": true})
		for _, n := range needs {
			if tags.MatchString(n.Action) {
				want[n.Action] = true
			}
		}
	}
	got := map[string]bool{}
	for _, m := range regexp.MustCompile("`([a-z0-9-]+:[A-Z]\\w+)`").FindAllStringSubmatch(section, -1) {
		if tags.MatchString(m[1]) {
			got[m[1]] = true
		}
	}
	if !maps.Equal(want, got) {
		t.Errorf("the manual has %v\nand the providers need %v", slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
	}
}
