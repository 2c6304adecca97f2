package spellings

import (
	"slices"
	"strings"
)

// addressedBy has the types whose physical ID does not identify a resource on the sandbox, with the property that a request needs too.
var addressedBy = map[string]string{
	"AWS::ApiGateway::Account":      "CloudWatchRoleArn",
	"AWS::ApiGateway::Authorizer":   "RestApiId",
	"AWS::ApiGateway::Deployment":   "RestApiId",
	"AWS::ApiGateway::Resource":     "RestApiId",
	"AWS::ApiGateway::Stage":        "RestApiId",
	"AWS::ApiGatewayV2::Stage":      "ApiId",
	"AWS::Glue::Table":              "CatalogId",
	"AWS::IAM::Policy":              "Roles",
	"AWS::IAM::UserToGroupAddition": "GroupName",
}

// exemption says why a step differs from that with literals. The test fails if it does not.
type exemption struct {
	// cases has names, separated by spaces.
	cases     string
	spellings []spelling
	step      string
	reason    string
	// allows has a part of each difference that the reason explains. The law still holds for the rest of the step.
	allows []string
}

var (
	hidden     = []spelling{asSecrets, asNoEcho}
	onlyNoEcho = []spelling{asNoEcho}
)

var exemptions = []exemption{
	{
		"docdb-dbinstance", hidden, "replacement",
		"The plan can't see that a cluster has the data, so it asks for consent.",
		[]string{`refusals are ["data_loss"], want []`},
	},
	{
		"ec2-volume", hidden, "replacement",
		"Only two known values prove a change that nothing can make, so the plan does not refuse it.",
		[]string{`refusals are [], want ["immutable_property"]`, "the result is SUCCEEDED, want FAILED"},
	},
	{
		"ec2-volume", hidden, "rollback of a replacement",
		"The plan does not refuse the change, so the deploy begins.",
		[]string{`the requests are ["update" "update"], want []`},
	},
	{
		"dynamodb-table-indexed", onlyNoEcho, "update",
		"The plan can't see that an index gets other keys, so it asks for no consent.",
		[]string{`refusals are [], want ["index_rebuilt"]`},
	},
	{
		"secretsmanager-secret-given", onlyNoEcho, "rollback",
		"The secret returns to its earlier version, so no value is sent.",
		[]string{`other properties: [SecretString] is <nil>, want "{\"a\":1}"`, `previous properties: [SecretString] is "***"`},
	},
	{
		"secretsmanager-secret-given", onlyNoEcho, "update",
		"The value of the version that the rollback has restored counts as unknown.",
		[]string{`previous properties: [SecretString] is "***"`},
	},
}

// exemptionOf returns the exemption of a step. Without one it returns the zero value, which explains nothing.
func exemptionOf(name string, how spelling, s step) exemption {
	for _, e := range exemptions {
		if slices.Contains(strings.Fields(e.cases), name) && slices.Contains(e.spellings, how) && e.step == s.name {
			return e
		}
	}
	return exemption{}
}

func (e exemption) explains(difference string) bool {
	return slices.ContainsFunc(e.allows, func(part string) bool { return strings.Contains(difference, part) })
}
