package readback

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func updateOf(t *testing.T, typeName, previous, desired string) provider.Request {
	t.Helper()
	was, wasObject := Parsed(previous).(map[string]any)
	is, isObject := Parsed(desired).(map[string]any)
	if !wasObject || !isObject {
		t.Fatalf("%s or %s is not a JSON object", previous, desired)
	}
	return provider.Request{Type: "AWS::" + typeName, Previous: was, Properties: is}
}

func TestOnlyAChangeThatCannotBeAnotherSpellingCountsAsDropped(t *testing.T) {
	for _, c := range []struct {
		typeName, property, was, is string
		dropped                     bool
	}{
		{"SQS::Queue", "DelaySeconds", `1`, `2`, true},
		{"SQS::Queue", "ContentBasedDeduplication", `true`, `false`, true},
		{"SQS::Queue", "Tags", `[{"Key":"a","Value":"1"}]`, `[{"Key":"a","Value":"10"}]`, true},
		{"Lambda::Function", "Runtime", `"nodejs20.x"`, `"python3.13"`, true},
		{"Lambda::Function", "Environment", `{"Variables":{"A":"one"}}`, `{"Variables":{"A":"two"}}`, true},
		{"IAM::Role", "ManagedPolicyArns", `["arn:a"]`, `["arn:a","arn:b"]`, true},
		{"IAM::Policy", "PolicyDocument", `{"Statement":[{"Action":"s3:*"}]}`, `{"Statement":[{"Action":["s3:GetObject"]}]}`, true},

		{"IAM::Policy", "PolicyDocument", `{"Statement":[{"Action":"s3:*"}]}`, `{"Statement":[{"Action":["s3:*"]}]}`, false},
		{"IAM::Policy", "PolicyDocument", `{"Statement":[{"Principal":{"AWS":"arn:aws:iam::1:root"}}]}`, `{"Statement":[{"Principal":{"AWS":"1"}}]}`, false},
		{"SQS::Queue", "DelaySeconds", `1`, `"1.0"`, false},
		{"SQS::Queue", "KmsMasterKeyId", `"1234abcd-12ab"`, `"alias/orders"`, false},
		{"SQS::Queue", "MessageRetentionPeriod", `60`, `120`, false},
		{"SQS::Queue", "Tags", `[{"Key":"a","Value":"1"}]`, `[{"Key":"a","Value":"1"},{"Key":"aws:b","Value":"2"}]`, false},
		{"Cognito::UserPoolClient", "RefreshTokenValidity", `30`, `0`, false},
		{"Lambda::Function", "Code", `{"ZipFile":"one"}`, `{"ZipFile":"two"}`, false},
		{"Lambda::Function", "Role", `"arn:aws:iam::1:role/a"`, `"b"`, false},
		{"Route53::RecordSet", "ResourceRecords", `["a.example.com."]`, `["A.example.com"]`, false},
		{"EC2::NetworkAclEntry", "CidrBlock", `"10.0.0.0/16"`, `"10.0.0.9/16"`, false},
		{"EC2::SecurityGroup", "SecurityGroupIngress", `[{"IpProtocol":"tcp"}]`, `[{"IpProtocol":"6"}]`, false},
		{"ECS::Service", "DesiredCount", `1`, `2`, false},
		{"ECS::Service", "PlatformVersion", `"1.4.0"`, `"LATEST"`, false},
		{"RDS::DBInstance", "MultiAZ", `false`, `true`, false},
		{"Synthetics::Canary", "Schedule", `{"Expression":"rate(1 hour)"}`, `{"Expression":"rate(60 minutes)"}`, false},
		{"SSM::Parameter", "Tier", `"Standard"`, `"Intelligent-Tiering"`, false},
	} {
		req := updateOf(t, c.typeName, `{"`+c.property+`":`+c.was+`}`, `{"`+c.property+`":`+c.is+`}`)

		if got := len(Unchanged(req, req.Previous)) > 0; got != c.dropped {
			t.Errorf("%s from %s to %s: dropped is %t", c.property, c.was, c.is, got)
		}
		if len(Unchanged(req, map[string]any{c.property: "something else"})) > 0 {
			t.Errorf("%s: a third value counts as dropped", c.property)
		}
	}
}

// In each case, the read returns the previous properties.
func TestOnlyARemovedValueThatCannotBeADefaultCountsAsRemaining(t *testing.T) {
	const (
		queue     = `"arn:aws:sqs:eu-west-1:123456789012:dead"`
		statement = `{"Action":"sqs:SendMessage","Resource":` + queue + `}`
	)
	for _, c := range []struct{ name, typeName, was, is, want string }{
		{"a text", "Events::EventBus", `{"Description":"orders"}`, `{}`, "Description"},
		{"a reference", "Events::EventBus", `{"DeadLetterConfig":{"Arn":` + queue + `}}`, `{}`, "DeadLetterConfig"},
		{"a value that is not the known default", "SQS::Queue", `{"VisibilityTimeout":90}`, `{}`, "VisibilityTimeout"},
		{"a zero that is not the known default", "SQS::Queue", `{"VisibilityTimeout":0}`, `{}`, "VisibilityTimeout"},
		{"a setting that a new resource lacks", "S3::Bucket", `{"WebsiteConfiguration":{"IndexDocument":"i"}}`, `{}`, "WebsiteConfiguration"},
		{"a property that the provider empties", "Lambda::Function", `{"Environment":{"Variables":{"A":"1"}}}`, `{}`, "Environment"},
		{"a field", "Lambda::Function", `{"DeadLetterConfig":{"TargetArn":` + queue + `}}`, `{"DeadLetterConfig":{}}`, "DeadLetterConfig"},
		{"a tag", "SQS::Queue", `{"Tags":[{"Key":"a","Value":"x"},{"Key":"b","Value":"y"}]}`, `{"Tags":[{"Key":"a","Value":"x"}]}`, "Tags"},
		{
			"a statement", "IAM::Policy", `{"PolicyDocument":{"Statement":[{"Action":"sns:Publish"},` + statement + `]}}`,
			`{"PolicyDocument":{"Statement":[{"Action":"sns:Publish"}]}}`, "PolicyDocument",
		},

		{"the known default", "SQS::Queue", `{"VisibilityTimeout":"30.0"}`, `{}`, ""},
		{"a number whose default is not known", "Cognito::UserPoolClient", `{"AuthSessionValidity":3}`, `{}`, ""},
		{"a key that AWS may have chosen", "Events::EventBus", `{"KmsKeyIdentifier":"arn:aws:kms:eu-west-1:1:key/k"}`, `{}`, ""},
		{"a reserved tag", "SSM::Parameter", `{"Tags":{"a":"x","aws:b":"y"}}`, `{"Tags":{"a":"x"}}`, ""},
		{"a kept setting", "SSM::Parameter", `{"Tier":"Advanced"}`, `{}`, ""},
		{"a setting that is not read back", "SQS::Queue", `{"MessageRetentionPeriod":60}`, `{}`, ""},
		{"a write-only property", "Lambda::Function", `{"SnapStart":{"ApplyOn":"PublishedVersions"}}`, `{}`, ""},
		{"an empty value", "Events::EventBus", `{"Description":""}`, `{}`, ""},
		{"a field that AWS may fill in", "ECS::Cluster", `{"Configuration":{"ExecuteCommandConfiguration":{"Logging":"DEFAULT"}}}`, `{"Configuration":{}}`, ""},
		{
			"a statement that was declared twice", "IAM::Policy", `{"PolicyDocument":{"Statement":[` + statement + `,` + statement + `]}}`,
			`{"PolicyDocument":{"Statement":[` + statement + `]}}`, "",
		},
		{
			"a value that has moved to another property", "StepFunctions::StateMachine",
			`{"DefinitionString":"{\"Comment\":\"c\"}"}`, `{"Definition":{"Comment":"c"}}`, "",
		},
	} {
		req := updateOf(t, c.typeName, c.was, c.is)
		defaults := map[string]any{"Environment": map[string]any{"Variables": map[string]any{}}}

		if got := strings.Join(Unremoved(req, defaults, req.Previous), " "); got != c.want {
			t.Errorf("%s: %q remains, want %q", c.name, got, c.want)
		}
		if got := Unremoved(req, defaults, req.Properties); len(got) > 0 {
			t.Errorf("%s: %q remains after a removal that has worked", c.name, got)
		}
	}
}

func TestOnlyARemovalWhoseResetWasSentCountsAsNotApplied(t *testing.T) {
	for name, c := range map[string]struct {
		typeName, was string
		defaults      map[string]any
		want          string
	}{
		"the reset differs from the value": {"IAM::Role", `{"Description":"for jobs"}`, map[string]any{"Description": "managed elsewhere"}, "Description"},
		"the provider turns it off":        {"SQS::Queue", `{"ContentBasedDeduplication":true}`, map[string]any{"ContentBasedDeduplication": false}, "ContentBasedDeduplication"},
		"the value is the default":         {"SQS::Queue", `{"ContentBasedDeduplication":false}`, map[string]any{"ContentBasedDeduplication": false}, ""},
		"no reset is sent":                 {"IAM::Role", `{"Description":"for jobs"}`, nil, ""},
		"another resource may set it":      {"Logs::LogGroup", `{"RetentionInDays":7}`, map[string]any{"RetentionInDays": nil}, ""},
	} {
		req := updateOf(t, c.typeName, c.was, `{}`)

		if got := strings.Join(NotReset(req, c.defaults, req.Previous), " "); got != c.want {
			t.Errorf("%s: %q is not applied, want %q", name, got, c.want)
		}
		if got := NotReset(req, c.defaults, c.defaults); len(got) > 0 {
			t.Errorf("%s: %q is not applied after a reset that has worked", name, got)
		}
	}
}
