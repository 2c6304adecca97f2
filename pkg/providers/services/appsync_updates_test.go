package services

import "testing"

func TestAGraphQLAPILosesItsOwnerContact(t *testing.T) {
	const api = `"Name":"shop","AuthenticationType":"API_KEY"`
	tags := exchange{"ListTagsForResource", "", "{}"}

	runScript(t, updating("AWS::AppSync::GraphQLApi", "a", `{`+api+`,"OwnerContact":"team"}`, `{`+api+`}`), "",
		exchange{"GetGraphqlApi", "", `{"graphqlApi":{"apiId":"a","ownerContact":"team"}}`}, tags,
		exchange{"UpdateGraphqlApi", `"ownerContact":""`, "{}"},
		exchange{"GetGraphqlApi", "", `{"graphqlApi":{"apiId":"a"}}`}, tags)
}

func TestOnlyARollbackLeavesAnExpiryThatAppSyncRejects(t *testing.T) {
	const (
		key     = "AWS::AppSync::ApiKey"
		renewed = `{"ApiId":"a","Description":"new","Expires":1800000000}`
		expired = `{"ApiId":"a","Description":"old","Expires":1700000000}`
	)
	rejected := exchange{"UpdateApiKey", "1700000000", jsonError("ApiKeyValidityOutOfBoundsException")}

	t.Run("a rollback reverts the rest", func(t *testing.T) {
		runScript(t, rollingBack(key, "a|k", renewed, expired), "",
			rejected, exchange{"UpdateApiKey", `"description":"old" 1800000000`, "{}"}, exchange{"ListApiKeys", "", `{"apiKeys":[{"id":"k"}]}`})
	})
	t.Run("an update fails", func(t *testing.T) {
		runScript(t, updating(key, "a|k", renewed, expired), "ApiKeyValidityOutOfBoundsException", rejected)
	})
}
