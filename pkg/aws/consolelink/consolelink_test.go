package consolelink_test

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/consolelink"
)

func TestALinkStaysInTheConsoleOfItsPartition(t *testing.T) {
	const eu, rule = "https://eu-west-1.console.aws.amazon.com/", "arn:aws:events:eu-west-1:111122223333:rule/r"
	for _, c := range []struct{ region, resourceType, id, arn, want string }{
		{"eu-west-1", "AWS::Logs::LogGroup", "/aws/a", "", eu + "cloudwatch/home?region=eu-west-1#logsV2:log-groups/log-group/$252Faws$252Fa"},
		{"eu-west-1", "AWS::S3::Bucket", "../a?b#{region} c", "", eu + "s3/buckets/..%2Fa%3Fb%23%7Bregion%7D%20c?region=eu-west-1"},
		{"eu-west-1", "AWS::S3::Bucket", "..", "", ""},
		{"eu-west-1", "AWS::Events::Rule", "r", rule, eu + "go/view?arn=arn%3Aaws%3Aevents%3Aeu-west-1%3A111122223333%3Arule%2Fr"},
		{"eu-west-1", "Custom::Thing", rule, "", ""},
		{"eu-west-1", "AWS::IAM::Policy", "p", "", ""},
		{"cn-north-1", "AWS::IAM::Role", "r", "", "https://cn-north-1.console.amazonaws.cn/iam/home#/roles/details/r"},
		{"us-iso-east-1", "AWS::IAM::Role", "r", "", ""},
		{"other.example/", "AWS::IAM::Role", "r", "", ""},
	} {
		if got := consolelink.Resource(c.region, c.resourceType, c.id, c.arn); got != c.want {
			t.Errorf("%s %q in %s has the link %q, want %q", c.resourceType, c.id, c.region, got, c.want)
		}
	}
}

func TestALogsQueryCannotEndItsString(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	const want = "https://eu-west-1.console.aws.amazon.com/cloudwatch/home?region=eu-west-1#logsV2:logs-insights$3FqueryDetail$3D" +
		"~(end~'2026-01-02T04*3a04*3a05.000Z~start~'2026-01-02T03*3a04*3a05.000Z~timeType~'ABSOLUTE~tz~'UTC~editorString~'a*7e*29*27~source~(~'*2fa~'b))"
	if got := consolelink.Logs("eu-west-1", []string{"/a", "b"}, "a~)'", at, at.Add(time.Hour)); got != want {
		t.Errorf("the link is %s, want %s", got, want)
	}
}
