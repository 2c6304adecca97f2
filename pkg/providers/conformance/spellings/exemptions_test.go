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
}

var (
	hidden      = []spelling{asSecrets, asNoEcho}
	onlySecrets = []spelling{asSecrets}
	onlyNoEcho  = []spelling{asNoEcho}
)

var exemptions = []exemption{
	{"docdb-dbinstance", hidden, "replacement", "The plan can't see that a cluster has the data, so it asks for consent."},
	{"ec2-volume", hidden, "replacement", "Only two known values prove a change that nothing can make, so the plan does not refuse it."},
	{"ec2-volume", hidden, "rollback of a replacement", "The plan does not refuse the change, so the deploy begins."},
	{"dynamodb-table-indexed", onlyNoEcho, "update", "The plan can't see that an index gets other keys, so it asks for no consent."},
	{"secretsmanager-secret-given", onlyNoEcho, "rollback", "The secret returns to its earlier version, so no value is sent."},
	{"secretsmanager-secret-given", onlyNoEcho, "update", "The value of the version that the rollback has restored counts as unknown."},
	{"wafv2-webaclassociation", onlyNoEcho, "rollback of a replacement", "The rollback can't see that both associations have one slot."},
	{
		"cognito-identitypool cognito-userpool dms-replicationinstance", onlySecrets, "rollback",
		"The read before the update is redacted where the new template has a secret, so the rollback lacks the name that was generated.",
	},
	{
		"elbv2-listenercertificate iam-usertogroupaddition", onlySecrets, "rollback",
		"That read is redacted by position, so the rollback restores a list of references in another order if an item has moved.",
	},
}

// exemptionOf returns the reason of a step's exemption, or "".
func exemptionOf(name string, how spelling, s step) string {
	for _, e := range exemptions {
		if slices.Contains(strings.Fields(e.cases), name) && slices.Contains(e.spellings, how) && e.step == s.name {
			return e.reason
		}
	}
	return ""
}
