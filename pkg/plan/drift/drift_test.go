package drift

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func parsed(t *testing.T, members string) (v map[string]any) {
	t.Helper()
	if members == "-" {
		return nil
	}
	if err := format.Unmarshal([]byte("{"+members+"}"), &v); err != nil {
		t.Fatal(err)
	}
	return v
}

// subject returns a resource to check for drift. Its Dependents include each kind of resource that can affect the comparison. observed is
// the baseline (the expected properties): "=" means the same as sent, and "-" means that there is no baseline.
func subject(t *testing.T, typeName, sent, observed string) Subject {
	if observed == "=" {
		observed = sent
	}
	return Subject{
		Resource: &state.Resource{ResourceType: "AWS::" + typeName, Properties: parsed(t, sent), ObservedProperties: parsed(t, observed)},
		Dependents: []*state.Resource{
			{PhysicalID: "arn:sibling"}, {ResourceType: "AWS::ApplicationAutoScaling::ScalableTarget"},
			{Properties: parsed(t, `"IpProtocol":"tcp","FromPort":22,"CidrIp":"10.0.0.0/8","GroupId":"sg-1"`)},
		},
	}
}

func TestWhatCountsAsDrift(t *testing.T) {
	const icmp = `"SecurityGroupIngress":[{"IpProtocol":"icmp"}`
	countries := func(codes string) string {
		return `"DistributionConfig":{"Restrictions":{"GeoRestriction":{"RestrictionType":"whitelist","Locations":[` + codes + `]}}}`
	}
	for name, c := range map[string]struct{ typeName, sent, observed, live, want string }{
		"a value":                     {"SQS::Queue", `"DelaySeconds":1`, "=", `"DelaySeconds":2`, "DelaySeconds"},
		"a default":                   {"SQS::Queue", ``, `"DelaySeconds":0`, `"DelaySeconds":2`, "DelaySeconds"},
		"a removal":                   {"SQS::Queue", `"KmsMasterKeyId":"k"`, "=", ``, "KmsMasterKeyId"},
		"not another notation":        {"SQS::Queue", `"DelaySeconds":"1","RedrivePolicy":"{\"a\": 1}"`, "=", `"DelaySeconds":1.0,"RedrivePolicy":{"a":1}`, ""},
		"not what was never read":     {"KMS::Key", ``, `"Enabled":true`, `"Enabled":true,"KeyPolicy":{"a":1}`, ""},
		"not cdkd's placeholders":     {"SQS::Queue", ``, `"KmsMasterKeyId":"","RedrivePolicy":{},"Tags":[]`, ``, ""},
		"not the service's members":   {"DynamoDB::Table", ``, `"StreamSpecification":{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"}`, `"StreamSpecification":{"StreamViewType":"KEYS_ONLY"}`, ""},
		"not what the template says":  {"SQS::QueuePolicy", `"Queues":["a","b"]`, `"Queues":["a"]`, `"Queues":["a","b"]`, ""},
		"not managed members":         {"SQS::Queue", ``, `"Arn":"a","LastModified":1`, `"Arn":"b","LastModified":2`, ""},
		"nor in a type of one's own":  {"Own::Thing", ``, `"RevisionId":1,"Size":1`, `"RevisionId":2,"Size":2`, "Size"},
		"not what can't be read":      {"RDS::DBInstance", `"MasterUserPassword":"***"`, "=", ``, ""},
		"tags by key, but AWS's":      {"SQS::Queue", `"Tags":[{"Key":"a","Value":"1"}]`, "=", `"Tags":[{"Key":"b","Value":""},{"Key":"aws:x","Value":"1"},{"Key":"a","Value":"1"}]`, "Tags.b"},
		"not the order of ids":        {"Lambda::Function", `"VpcConfig":{"SubnetIds":["subnet-11111111","subnet-22222222"]}`, "=", `"VpcConfig":{"SubnetIds":["subnet-22222222","subnet-11111111"]}`, ""},
		"not the order of countries":  {"CloudFront::Distribution", countries(`"US","DE"`), "=", countries(`"DE","US"`), ""},
		"another country":             {"CloudFront::Distribution", countries(`"US","DE"`), "=", countries(`"FR","US"`), "DistributionConfig.Restrictions.GeoRestriction.Locations"},
		"the order of layers":         {"Lambda::Function", `"Layers":["arn:a","arn:b"]`, "=", `"Layers":["arn:b","arn:a"]`, "Layers"},
		"not how IAM writes a policy": {"IAM::Policy", `"PolicyDocument":{"Statement":[{"Action":["b","a"],"Resource":["*"]}]}`, "=", `"PolicyDocument":{"Statement":{"Action":["a","b"],"Resource":"*"}}`, ""},
		"an empty object that speaks": {"WAFv2::WebACL", `"DefaultAction":{"Block":{}}`, "=", `"DefaultAction":{"Allow":{}}`, "DefaultAction.Allow DefaultAction.Block"},
		"not a sibling's policy":      {"IAM::Role", `"ManagedPolicyArns":["arn:a"]`, "=", `"ManagedPolicyArns":["arn:sibling","arn:a"]`, ""},
		"not a sibling's rule":        {"EC2::SecurityGroup", icmp + `]`, "=", icmp + `,{"IpProtocol":"tcp","FromPort":22,"CidrIp":"10.0.0.0/8"}]`, ""},
		"a rule that is only alike":   {"EC2::SecurityGroup", icmp + `]`, "=", icmp + `,{"IpProtocol":"tcp","FromPort":22,"CidrIpv6":"::/0"}]`, "SecurityGroupIngress"},
		"a group's first rule":        {"EC2::SecurityGroup", ``, `"VpcId":"v"`, icmp + `]`, "SecurityGroupIngress"},
		"a role's first policies":     {"IAM::Role", ``, `"Path":"/"`, `"ManagedPolicyArns":["arn:admin"],"Policies":[{"PolicyName":"p"}]`, "ManagedPolicyArns Policies"},
		"not if they are a sibling":   {"IAM::Role", ``, `"Path":"/"`, `"ManagedPolicyArns":["arn:sibling"],"Policies":[]`, ""},
		"not automatic scaling":       {"ECS::Service", `"DesiredCount":1`, "=", `"DesiredCount":5`, ""},
		"without a baseline, as sent": {"Lambda::Function", `"Timeout":3,"Description":"{{resolve:ssm:a}}","LoggingConfig":{"LogFormat":"JSON"}`, "-", `"Timeout":4,"MemorySize":128,"Description":"d","LoggingConfig":{"LogFormat":"JSON","LogGroup":"g"}`, "Timeout"},
	} {
		s, live := subject(t, c.typeName, c.sent, c.observed), parsed(t, c.live)
		found, _ := s.Compare(live)
		var paths []string
		for _, d := range found {
			paths = append(paths, d.Path)
		}
		if got := strings.Join(paths, " "); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
		s.Resource = s.Accepted(live, Properties(found))
		if left, _ := s.Compare(live); len(left) > 0 {
			t.Errorf("%s: once accepted there still is %v", name, left)
		}
	}
}

func TestARevertChangesWhatHasDriftedAndNoMore(t *testing.T) {
	for name, c := range map[string]struct{ typeName, sent, observed, live, desired string }{
		"what was accepted stays":       {"SQS::Queue", `"DelaySeconds":1`, `"DelaySeconds":2,"VisibilityTimeout":30`, `"DelaySeconds":2,"VisibilityTimeout":9`, `"DelaySeconds":2,"VisibilityTimeout":30`},
		"what is not read is no change": {"SQS::Queue", `"DelaySeconds":1,"KmsMasterKeyId":"k"`, `"DelaySeconds":1`, `"DelaySeconds":2`, `"DelaySeconds":1,"KmsMasterKeyId":"k"`},
		"a new tag goes":                {"SQS::Queue", ``, `"DelaySeconds":0`, `"Tags":[{"Key":"a","Value":"1"}]`, ``},
		"a sibling's policy stays":      {"IAM::Role", `"ManagedPolicyArns":["arn:a"]`, "=", `"ManagedPolicyArns":["arn:admin","arn:sibling"]`, `"ManagedPolicyArns":["arn:a","arn:sibling"]`},
		"what was scaled stays":         {"ECS::Service", `"DesiredCount":1,"TaskDefinition":"a"`, "=", `"DesiredCount":5,"TaskDefinition":"b"`, `"DesiredCount":5,"TaskDefinition":"a"`},
	} {
		s, live := subject(t, c.typeName, c.sent, c.observed), parsed(t, c.live)
		found, _ := s.Compare(live)
		drifted := Properties(found)
		u := s.Revert(live, drifted)
		if len(drifted) != 1 || text(u.Desired) != text(parsed(t, c.desired)) {
			t.Fatalf("%s: for %v is desired %v", name, drifted, u.Desired)
		}
		if u.Desired[drifted[0]] = live[drifted[0]]; text(u.Previous) != text(u.Desired) {
			t.Errorf("%s: the provider is told that it had %v", name, u.Previous)
		}
	}
}
