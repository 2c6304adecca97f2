package diff

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func queue(properties string) string {
	return `{"Q":{"Type":"AWS::SQS::Queue","Properties":` + properties + `}}`
}

func function(properties string) string {
	return `{"F":{"Type":"AWS::Lambda::Function","Properties":{"Code":{"ZipFile":"x"},"Role":"arn:aws:iam::123456789012:role/x",` + properties + `}}}`
}

func TestAnInvalidValueIsAnErrorThatNamesValueAndRule(t *testing.T) {
	for _, tt := range []struct{ name, source, want string }{
		{"a number below its range", queue(`{"MessageRetentionPeriod":4}`), "Q Properties.MessageRetentionPeriod: must be from 60 to 1209600"},
		{"a number above its range, as text", queue(`{"DelaySeconds":"901"}`), `Q Properties.DelaySeconds: must be from 0 to 900`},
		{"a number that a parameter gives", queue(`{"DelaySeconds":{"Ref":"Count"}}`), "Q Properties.DelaySeconds: must be from 0 to 900"},
		{"an enumeration", `{"T":{"Type":"AWS::DynamoDB::Table","Properties":{"KeySchema":[{"AttributeName":"a","KeyType":"HASH"}],"BillingMode":"ON_DEMAND"}}}`,
			`T Properties.BillingMode: must be one of PAY_PER_REQUEST, PROVISIONED`},
		{"an enumeration of numbers", `{"L":{"Type":"AWS::Logs::LogGroup","Properties":{"RetentionInDays":8}}}`, "L Properties.RetentionInDays: must be one of "},
		{"a pattern", function(`"Handler":"a b"`), `F Properties.Handler: must match `},
		{"a text that is too long", `{"R":{"Type":"AWS::Events::Rule","Properties":{"ScheduleExpression":"rate(1 day)","Name":"` + strings.Repeat("n", 65) + `"}}}`,
			`takes at most 64 characters, has 65`},
		{"a list that is too long", function(`"Architectures":["arm64","x86_64"]`), "F Properties.Architectures: takes at most 1 items, has 2"},
		{"a place inside of lists", `{"T":{"Type":"AWS::DynamoDB::Table","Properties":{"KeySchema":[{"AttributeName":"a","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"a","AttributeType":"T"}]}}}`, `Properties.AttributeDefinitions.0.AttributeType: must be one of B, N, S`},
		{"a write-only value, which the CLI does not show", `{"F":{"Type":"AWS::Lambda::Function","Properties":{"Code":{"S3Bucket":"b","S3Key":"k"},` +
			`"Role":"arn:aws:iam::123456789012:role/x"}}}`, "F Properties.Code.S3Bucket: Code.S3Bucket: needs at least 3 characters"},
		{"a secret is not told", queue(`{"DelaySeconds":{"Ref":"Secret"}}`), "Q Properties.DelaySeconds: must be from 0 to 900"},
		{"nor what it is part of", function(`"Handler":{"Fn::Sub":"a ${Secret}"}`), "F Properties.Handler: must match"},
		{"nor what AWS never gives back", `{"D":{"Type":"AWS::RDS::DBInstance","Properties":{"TdeCredentialPassword":"x","MasterUsername":"1"}}}`, `D Properties.MasterUsername: must match`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			in := parse(t, `{"Parameters":{"Count":{"Type":"Number","Default":5000},"Secret":{"Type":"String","NoEcho":true,"Default":"7000"}},"Resources":`+tt.source+`}`)
			diags := Check(in)
			if len(diags) != 1 || diags[0].Severity != diag.Error || !strings.Contains(diags[0].Error(), tt.want) {
				t.Fatalf("got %v, want %s", diags, tt.want)
			}
			if strings.Contains(diags.Error(), "7000") {
				t.Errorf("the secret is told: %v", diags)
			}
			in.Unvalidated = true
			if diags = Check(in); len(diags) != 1 || diags[0].Severity != diag.Warning {
				t.Errorf("without validation: %v", diags)
			}
		})
	}
}

func TestADeployedValueIsNotRejected(t *testing.T) {
	in := resources(t, queue(`{"DelaySeconds":1000}`))
	in.Record = &state.Record{Resources: map[string]*state.Resource{"Q": {ResourceType: "AWS::SQS::Queue", Properties: map[string]any{"DelaySeconds": "1000"}}}}
	if diags := Check(in); len(diags) > 0 {
		t.Errorf("as it is deployed: %v", diags)
	}
	in.Record.Resources["Q"].Properties["DelaySeconds"] = "999"
	if diags := Check(in); !diags.HasErrors() {
		t.Error("another value passes")
	}
}

func TestAValueThatAWSMayAcceptIsOnlyAWarning(t *testing.T) {
	for name, source := range map[string]string{
		"a newer runtime": function(`"Runtime":"python9.9"`), "an odd tag": queue(`{"Tags":[{"Key":"team","Value":"web (old)"}]}`),
	} {
		in := resources(t, source)
		if diags := Check(in); len(diags) != 1 || diags[0].Severity != diag.Warning {
			t.Errorf("%s in AWS: %v", name, diags)
		}
		in.Closed = true
		if diags := Check(in); len(diags) != 1 || diags[0].Severity != diag.Warning {
			t.Errorf("%s in the sandbox: %v", name, diags)
		}
	}
}

func TestTheSandboxDoesNotAdviseAFlagThatItIgnores(t *testing.T) {
	in := resources(t, queue(`{"DelaySeconds":1000}`))
	in.Closed = true
	diags := Check(in)
	if !diags.HasErrors() {
		t.Fatalf("the value passes: %v", diags)
	}
	if strings.Contains(diags[0].Next, "--disable-validation") {
		t.Errorf("the advice is %q", diags[0].Next)
	}
}
