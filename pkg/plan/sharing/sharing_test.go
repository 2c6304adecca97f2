package sharing

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

const (
	account = "123456789012"
	region  = "us-east-1"
	queue   = "arn:aws:sqs:us-east-1:123456789012:orders"
	mapping = "AWS::Lambda::EventSourceMapping"
	files   = "Custom::CDKBucketDeployment"
)

// parse decodes properties. The text "?Name" stands for an unknown value that comes from the resource Name.
func parse(t *testing.T, text string) map[string]any {
	t.Helper()
	var properties map[string]any
	if err := json.Unmarshal([]byte(text), &properties); err != nil {
		t.Fatal(err)
	}
	return jsonvalue.Map(properties, func(leaf any) any {
		if text, _ := leaf.(string); len(text) > 1 && text[0] == '?' {
			return intrinsic.Unknown{Refs: []string{text[1:]}}
		}
		return leaf
	}).(map[string]any)
}

func grant(action, resource string) string {
	return `{"PolicyDocument": {"Statement": [{"Effect": "Allow", "Action": "` + action + `", "Resource": "` + resource + `"}]}}`
}

func TestUsesOfOutsideResources(t *testing.T) {
	own := NewOwned()
	for _, r := range []state.Resource{
		{ResourceType: "AWS::DynamoDB::Table", Properties: parse(t, `{"TableName": "orders"}`)},
		{ResourceType: "AWS::SQS::Queue", Properties: parse(t, `{"QueueName": "jobs"}`)},
		{ResourceType: "AWS::Lambda::Function", PhysicalID: "Web-Fn-1"},
		{ResourceType: "AWS::S3::Bucket", PhysicalID: "web-site-1", Attributes: parse(t, `{"Arn": "arn:aws:s3:::web-site-1"}`)},
		{ResourceType: "AWS::EC2::VPC", PhysicalID: "vpc-1", Attributes: parse(t, `{"DefaultSecurityGroup": "sg-1"}`)},
		{ResourceType: "AWS::S3::BucketPolicy", PhysicalID: "site", Properties: parse(t, `{"Bucket": "site"}`)},
		{ResourceType: files, PhysicalID: "site", Attributes: parse(t, `{"DestinationBucketArn": "arn:aws:s3:::site"}`)},
	} {
		own.Add(account, region, &r)
	}
	// A use that deletes begins with "!".
	for name, c := range map[string]struct{ typeName, properties, want string }{
		"a queue with the name of an own table": {mapping, `{"EventSourceArn": "` + queue + `"}`, "!consumes and deletes the messages of " + queue},
		"a disabled mapping":                    {mapping, `{"EventSourceArn": "` + queue + `", "Enabled": false}`, "consumes from " + queue},
		"an own queue by its name":              {mapping, `{"EventSourceArn": "arn:aws:sqs:us-east-1:123456789012:jobs"}`, ""},
		"its namesake in another region": {
			"AWS::Pipes::Pipe", `{"Source": "arn:aws:sqs:eu-west-1:123456789012:jobs"}`, "!consumes and deletes the messages of arn:aws:sqs:eu-west-1:123456789012:jobs",
		},
		"a new own queue":            {mapping, `{"EventSourceArn": "?Queue.Arn"}`, ""},
		"a queue that a handler has": {mapping, `{"EventSourceArn": "?Lookup.Arn"}`, "!consumes and deletes the messages of the resource that Lookup returns"},
		"a dynamic reference":        {mapping, `{"EventSourceArn": "{{resolve:ssm:/q}}"}`, "!consumes and deletes the messages of {{resolve:ssm:/q}}"},
		"files that prune":           {files, `{"DestinationBucketName": "site", "SourceBucketNames": ["assets"]}`, "!deletes objects in site"},
		"files that don't":           {files, `{"DestinationBucketName": "site", "Prune": false}`, "writes into site"},
		"files that go at the end":   {files, `{"DestinationBucketName": "site", "Prune": false, "RetainOnDelete": false}`, "!deletes objects in site"},
		"files below an own prefix":  {files, `{"DestinationBucketName": "site", "DestinationBucketKeyPrefix": "p/pr-1/"}`, "writes into site (p/pr-1/)"},
		"files of another preview":   {files, `{"DestinationBucketName": "site", "DestinationBucketKeyPrefix": "pr-12"}`, "!deletes objects in site (pr-12)"},
		"files in an own bucket":     {files, `{"DestinationBucketName": "web-site-1"}`, ""},
		"a record that deletes": {
			"Custom::DeleteExistingRecordSet", `{"HostedZoneId": "Z1", "RecordName": "a.example.com."}`, "!deletes an existing record in Z1 (a.example.com.)",
		},
		"an alias record": {
			"AWS::Route53::RecordSet", `{"HostedZoneName": "example.com.", "Name": "a.example.com.", "AliasTarget": {"HostedZoneId": "Z2"}}`,
			"writes into example.com. (a.example.com.)",
		},
		"the retention of a shared log group":   {"Custom::LogRetention", `{"LogGroupName": "/shared"}`, "!may delete data in /shared"},
		"that of an own function":               {"Custom::LogRetention", `{"LogGroupName": "/aws/lambda/Web-Fn-1"}`, ""},
		"an unknown handler":                    {"Custom::Seed", `{"Content": {"TableName": "users"}}`, "!may delete data in users"},
		"a call that writes":                    {"Custom::AWS", `{"Create": "{\"action\": \"deleteItem\", \"parameters\": {\"TableName\": \"users\"}}"}`, "!may delete data in users"},
		"a call that reads":                     {"Custom::AWS", `{"Create": "{\"action\": \"getItem\", \"parameters\": {\"TableName\": \"users\"}}"}`, ""},
		"a policy on a shared bucket":           {"AWS::S3::BucketPolicy", `{"Bucket": "site"}`, "may write into site"},
		"a policy on a shared role":             {"AWS::IAM::Policy", `{"Roles": ["ci"], "PolicyName": "p"}`, "may write into ci"},
		"a policy on an own queue":              {"AWS::SQS::QueuePolicy", `{"Queues": ["https://sqs.us-east-1.amazonaws.com/123456789012/jobs"]}`, ""},
		"a grant to write":                      {"AWS::IAM::Policy", grant("s3:PutObject", "arn:aws:s3:::site/web-site-1/*"), "is allowed to write into site"},
		"a grant to read":                       {"AWS::IAM::Policy", grant("s3:GetObject*", "arn:aws:s3:::site/*"), ""},
		"a grant on an own index":               {"AWS::IAM::Policy", grant("dynamodb:*", "arn:aws:dynamodb:us-east-1:123456789012:table/orders/index/*"), ""},
		"a grant to log":                        {"AWS::IAM::Policy", grant("logs:PutLogEvents", "arn:aws:logs:us-east-1:123456789012:log-group:/aws/lambda/*"), ""},
		"a grant on a model":                    {"AWS::IAM::Policy", grant("bedrock:InvokeModel", "arn:aws:bedrock:us-east-1::foundation-model/m"), ""},
		"a grant on an own VPC's default group": {"AWS::IAM::Policy", grant("ec2:*", "arn:aws:ec2:us-east-1:123456789012:security-group/sg-1"), ""},
		"an integration with an own function": {
			"AWS::ApiGateway::Method",
			`{"Integration": {"Uri": "arn:aws:apigateway:us-east-1:lambda:path/2015-03-31/functions/arn:aws:lambda:us-east-1:123456789012:function:Web-Fn-1/invocations"}}`, "",
		},
		"a handler that gets an asset": {"Custom::Seed", `{"Bucket": "cdk-hnb659fds-assets-123456789012-us-east-1"}`, ""},
		"a type without a rule":        {"AWS::Events::Rule", `{"Targets": [{"Arn": "` + queue + `"}]}`, "may write into " + queue},
		"what a function only uses": {
			"AWS::Lambda::Function",
			`{"Role": "arn:aws:iam::123456789012:role/r", "Code": {"S3Bucket": "code"}, "Environment": {"Variables": {"Q": "` + queue + `"}}}`, "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			var got, want []string
			r := Resource{Preview: "pr-1", Type: c.typeName, Properties: parse(t, c.properties), IsCustom: func(id string) bool { return id == "Lookup" }}
			for _, u := range slices.DeleteFunc(Uses(r), own.Has) {
				text := u.Verb + " " + u.Name()
				if u.Level == resourcetype.Deletes {
					text = "!" + text
				}
				got = append(got, text)
			}
			if c.want != "" {
				want = []string{c.want}
			}
			if !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
