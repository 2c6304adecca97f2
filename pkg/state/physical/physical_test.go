package physical

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

type object = map[string]any

func described(typeName string, properties object) Described {
	t, _ := schema.Lookup("AWS::" + typeName)
	return Described{Type: t, Account: "1", Region: "eu-west-1", Properties: properties}
}

func TestTheFirstGuessIsThePhysicalIDThatADeployStores(t *testing.T) {
	for _, c := range []struct {
		Described
		route        provider.Route
		called, want string
	}{
		{described("SNS::Topic", nil), "sdk", "news", "arn:aws:sns:eu-west-1:1:news"},
		{described("StepFunctions::StateMachine", nil), "sdk", "flow", "arn:aws:states:eu-west-1:1:stateMachine:flow"},
		{described("IAM::ManagedPolicy", object{"Path": "/a/"}), "sdk", "p", "arn:aws:iam::1:policy/a/p"},
		{described("Events::Rule", object{"EventBusName": "bus"}), "sdk", "bus|r", "arn:aws:events:eu-west-1:1:rule/bus/r"},
		{described("WAFv2::WebACL", nil), "sdk", "n|i|REGIONAL", "arn:aws:wafv2:eu-west-1:1:regional/webacl/n/i"},
		{described("AppSync::GraphQLApi", nil), "sdk", "arn:aws:appsync:eu-west-1:1:apis/a", "a"},
		{described("Glue::Table", object{"DatabaseName": "d"}), "sdk", "t", "d|t"},
		{described("S3::Bucket", nil), "sdk", "arn:aws:s3:::logs", "logs"},
		{described("Lambda::Function", nil), "sdk", "arn:aws:lambda:eu-west-1:1:function:f", "f"},
		{described("Logs::LogGroup", nil), "sdk", "arn:aws:logs:eu-west-1:1:log-group:/a/b:*", "/a/b"},
		{described("SSM::Parameter", nil), "sdk", "arn:aws:ssm:eu-west-1:1:parameter/a/b", "/a/b"},
		{described("ApiGateway::Resource", object{"RestApiId": "api"}), "cc-api", "r", "api|r"},
	} {
		if got := c.Guesses(c.called, c.route); got[0] != c.want {
			t.Errorf("%s %s: got guesses %q, want %q first", c.Type.Name, c.called, got, c.want)
		}
	}
}

func TestTheEndOfAnARNCompletesAnIdentifier(t *testing.T) {
	key := described("AppSync::ApiKey", object{"ApiId": "api"})
	if got := key.Guesses("arn:aws:appsync:eu-west-1:1:apis/api/apikeys/da2-k", "sdk"); !slices.Contains(got, "api|da2-k") {
		t.Errorf("got the guesses %q, want api|da2-k among them", got)
	}
}

func TestAnotherResourceWithTheSameNameDoesNotMatch(t *testing.T) {
	const url = "https://sqs.eu-west-1.amazonaws.com/1/jobs"
	for _, c := range []struct {
		typeName, listed, called string
		want                     bool
	}{
		{"SQS::Queue", url, "jobs", true},
		{"SQS::Queue", url, "arn:aws:sqs:eu-west-1:1:jobs", true},
		{"SQS::Queue", url, "arn:aws:sqs:us-east-1:1:jobs", false},
		{"SSM::Parameter", "/other/jobs", "jobs", false},
		{"Events::Rule", "arn:aws:events:eu-west-1:1:rule/other/jobs", "jobs", false},
		{"EC2::EIP", "192.0.2.1|eipalloc-1", "192.0.2.1", true},
		{"ApiGateway::Stage", "other|live", "live", false},
	} {
		if described(c.typeName, object{"RestApiId": "api"}).Means(c.listed, c.called) != c.want {
			t.Errorf("%s: Means(%q, %q) = %t, want %t", c.typeName, c.listed, c.called, !c.want, c.want)
		}
	}
}

func TestKeysIdentifyAResourceOnEveryRoute(t *testing.T) {
	keys := func(region, typeName, route, id string, properties object) []string {
		return Keys(region, &state.Resource{ResourceType: "AWS::" + typeName, ProvisionedBy: route, PhysicalID: id, Properties: properties})
	}
	on := func(role string) object { return object{"PolicyName": "p", "Roles": []any{role}} }
	for _, c := range []struct {
		a, b []string
		same bool
	}{
		{keys("a", "IAM::Role", "sdk", "r", nil), keys("b", "IAM::Role", "cc-api", "r", nil), true},
		{keys("a", "Logs::LogGroup", "sdk", "g", nil), keys("b", "Logs::LogGroup", "sdk", "g", nil), false},
		{keys("a", "IAM::Policy", "sdk", "p", on("x")), keys("a", "IAM::Policy", "sdk", "p", on("y")), false},
		{keys("a", "ApiGatewayV2::Stage", "sdk", "s", object{"ApiId": "x"}), keys("a", "ApiGatewayV2::Stage", "sdk", "s", object{"ApiId": "y"}), false},
		{keys("a", "Lambda::Permission", "sdk", "s", object{"FunctionName": "f"}), keys("a", "Lambda::Permission", "cc-api", "f|s", nil), true},
	} {
		if slices.ContainsFunc(c.a, func(key string) bool { return slices.Contains(c.b, key) }) != c.same {
			t.Errorf("%q and %q share a key: got %t, want %t", c.a, c.b, !c.same, c.same)
		}
	}
}

func TestAPropertyIsUnreadableOnlyIfItSetsAWriteOnlyField(t *testing.T) {
	bucket, _ := schema.Lookup("AWS::S3::Bucket")
	for field, want := range map[string][]string{"ExpirationInDays": nil, "NoncurrentVersionExpirationInDays": {"LifecycleConfiguration"}} {
		properties := object{"LifecycleConfiguration": object{"Rules": []any{object{"Id": "a"}, object{field: 30}}}}
		if got := Unreadable(bucket, properties); !slices.Equal(got, want) {
			t.Errorf("with %s: got %q, want %q", field, got, want)
		}
	}
}
