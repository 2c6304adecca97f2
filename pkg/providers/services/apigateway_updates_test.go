package services

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
)

func TestAStageLogsToALogGroupWithoutItsSuffix(t *testing.T) {
	const (
		stage = "AWS::ApiGateway::Stage"
		group = "arn:aws:logs:eu-west-1:123456789012:log-group:"
	)
	declared := func(name string) string {
		return `{"RestApiId":"a","StageName":"s","DeploymentId":"d","AccessLogSetting":{"DestinationArn":"` + group + name + `","Format":"f"}}`
	}
	logsTo := func(name string) exchange {
		return exchange{"GetStage", "", `{"stageName":"s","accessLogSettings":{"destinationArn":"` + group + name + `","format":"f"}}`}
	}
	patch := exchange{"UpdateStage", `"value":"` + group + `new" !:*`, "{}"}

	t.Run("in a create", func(t *testing.T) {
		runScript(t, creating(stage, declared("new:*")), "",
			exchange{"CreateStage", "", `{"stageName":"s"}`}, exchange{"GetStage", "", `{"stageName":"s"}`}, patch, logsTo("new"))
	})
	t.Run("in an update, whose read has the spelling of the template", func(t *testing.T) {
		progress, err := dialogue{}.play(t, updating(stage, "s", declared("old:*"), declared("new:*")), logsTo("old"), patch, logsTo("new"))
		if err != nil {
			t.Fatal(err)
		}

		if got := sdk.Filled(progress.Observed["AccessLogSetting"], nil)["DestinationArn"]; got != group+"new:*" {
			t.Errorf("DestinationArn reads %v, want the suffix", got)
		}
	})
	t.Run("a template that only drops the suffix changes nothing", func(t *testing.T) {
		runScript(t, updating(stage, "s", declared("old:*"), declared("old")), "", logsTo("old"), logsTo("old"))
	})
}

func TestAnAuthorizerChangesItsType(t *testing.T) {
	const (
		authorizer = "AWS::ApiGateway::Authorizer"
		token      = `{"RestApiId":"a","Type":"TOKEN","AuthorizerUri":"uri"}`
		cognito    = `{"RestApiId":"a","Type":"COGNITO_USER_POOLS","ProviderARNs":["pool"]}`
		toCognito  = `[{"op":"add","path":"/providerARNs","value":"pool"},{"op":"replace","path":"/type","value":"COGNITO_USER_POOLS"}]`
	)
	asToken := exchange{"GetAuthorizer", "", `{"id":"i","type":"TOKEN","authorizerUri":"uri"}`}
	asCognito := exchange{"GetAuthorizer", "", `{"id":"i","type":"COGNITO_USER_POOLS","authorizerUri":"uri","providerARNs":["pool"]}`}

	t.Run("the pool is added first, and the URI stays", func(t *testing.T) {
		runScript(t, updating(authorizer, "i", token, cognito), "", asToken, exchange{"UpdateAuthorizer", toCognito, "{}"}, asCognito)
	})
	t.Run("a rollback does not empty the URI either", func(t *testing.T) {
		req := rollingBack(authorizer, "i", token, cognito)
		req.Former = map[string]any{"AuthorizerUri": nil}

		runScript(t, req, "", asToken, exchange{"UpdateAuthorizer", toCognito, "{}"}, asCognito)
	})
	t.Run("the pool is removed last", func(t *testing.T) {
		const toToken = `[{"op":"replace","path":"/type","value":"TOKEN"},{"op":"remove","path":"/providerARNs","value":"pool"}]`

		runScript(t, updating(authorizer, "i", cognito, token), "", asCognito, exchange{"UpdateAuthorizer", toToken, "{}"}, asToken)
	})
}

func TestARestAPILosesItsEndpointConfiguration(t *testing.T) {
	const api = "AWS::ApiGateway::RestApi"
	declared := func(kind string) string { return `{"EndpointConfiguration":{"Types":["` + kind + `"]}}` }
	is := func(kind string) exchange {
		return exchange{"GetRestApi", "", `{"id":"a","endpointConfiguration":{"types":["` + kind + `"]}}`}
	}
	becomes := func(kind string) exchange {
		return exchange{"UpdateRestApi", `[{"op":"replace","path":"/endpointConfiguration/types/0","value":"` + kind + `"}]`, "{}"}
	}

	t.Run("a regional API becomes edge-optimized", func(t *testing.T) {
		runScript(t, updating(api, "a", declared("REGIONAL"), `{}`), "", is("REGIONAL"), becomes("EDGE"), is("EDGE"))
	})
	t.Run("a private API stays private", func(t *testing.T) {
		runScript(t, updating(api, "a", declared("PRIVATE"), `{}`), "", is("PRIVATE"), is("PRIVATE"))
	})
	t.Run("a type in the import parameters still applies", func(t *testing.T) {
		const parameters = `"Parameters":{"endpointConfigurationTypes":"REGIONAL"}`
		req := updating(api, "a", `{"EndpointConfiguration":{"Types":["REGIONAL"]},`+parameters+`}`, `{`+parameters+`}`)

		runScript(t, req, "", is("REGIONAL"), is("REGIONAL"))
	})
	t.Run("a rollback restores the type that the API had", func(t *testing.T) {
		req := rollingBack(api, "a", declared("PRIVATE"), `{}`)
		req.Former = sdktest.Object(declared("REGIONAL"))

		runScript(t, req, "", is("PRIVATE"), becomes("REGIONAL"), is("REGIONAL"))
	})
}

const httpAPIIntegration = "AWS::ApiGatewayV2::Integration"

func TestEveryUpdateOfAServiceIntegrationHasItsSubtypeAndParameters(t *testing.T) {
	const (
		service  = `"ApiId":"a","IntegrationType":"AWS_PROXY","IntegrationSubtype":"SQS-SendMessage"`
		declared = service + `,"RequestParameters":{"QueueUrl":"old","MessageBody":"body"}`
		whole    = `"integrationSubtype":"SQS-SendMessage" "MessageBody":"body" `
	)
	sendsTo := func(queue string) exchange {
		return exchange{"GetIntegration", "", `{"integrationType":"AWS_PROXY","integrationSubtype":"SQS-SendMessage",` +
			`"requestParameters":{"QueueUrl":"` + queue + `","MessageBody":"body"}}`}
	}

	t.Run("a parameter changes", func(t *testing.T) {
		req := updating(httpAPIIntegration, "i", `{`+declared+`}`, `{`+service+`,"RequestParameters":{"QueueUrl":"new","MessageBody":"body"}}`)

		runScript(t, req, "", sendsTo("old"), exchange{"UpdateIntegration", whole + `"QueueUrl":"new"`, "{}"}, sendsTo("new"))
	})
	t.Run("the timeout changes", func(t *testing.T) {
		req := updating(httpAPIIntegration, "i", `{`+declared+`}`, `{`+declared+`,"TimeoutInMillis":5000}`)

		runScript(t, req, "", sendsTo("old"), exchange{"UpdateIntegration", whole + `"QueueUrl":"old"`, "{}"}, sendsTo("old"))
	})
	t.Run("a create sets a long description afterwards", func(t *testing.T) {
		req := creating(httpAPIIntegration, `{`+declared+`,"Description":"`+strings.Repeat("d", 1024)+`"}`)

		runScript(t, req, "", exchange{"CreateIntegration", "", `{"integrationId":"i"}`},
			exchange{"UpdateIntegration", whole + `"QueueUrl":"old"`, "{}"}, sendsTo("old"))
	})
	t.Run("but not one that replaces the subtype by a URI", func(t *testing.T) {
		req := updating(httpAPIIntegration, "i", `{`+declared+`}`, `{"ApiId":"a","IntegrationType":"AWS_PROXY","IntegrationUri":"uri"}`)

		runScript(t, req, "", sendsTo("old"), exchange{"UpdateIntegration", `"integrationUri":"uri" !integrationSubtype`, "{}"},
			exchange{"GetIntegration", "", `{"integrationType":"AWS_PROXY","integrationUri":"uri"}`})
	})
}

func TestARollbackOfAnIntegrationLeavesItsContentHandling(t *testing.T) {
	req := rollingBack(httpAPIIntegration, "i", `{"ApiId":"a","IntegrationUri":"new","ContentHandlingStrategy":"CONVERT_TO_TEXT"}`,
		`{"ApiId":"a","IntegrationUri":"old"}`)
	req.Former = map[string]any{"ContentHandlingStrategy": nil}
	read := exchange{"GetIntegration", "", `{"contentHandlingStrategy":"CONVERT_TO_TEXT"}`}
	update := exchange{"UpdateIntegration", `"integrationUri":"old" !contentHandlingStrategy`, "{}"}

	done, err := dialogue{}.play(t, req, append([]exchange{read, update}, slices.Repeat([]exchange{read}, 8)...)...)
	if err != nil {
		t.Fatal(err)
	}

	if done.NotInForce == nil || !slices.Equal(done.NotInForce.Properties, []string{"ContentHandlingStrategy"}) {
		t.Errorf("the rollback reports %+v, want ContentHandlingStrategy", done.NotInForce)
	}
}

func TestARouteLosesARequestModel(t *testing.T) {
	req := updating("AWS::ApiGatewayV2::Route", "r", `{"ApiId":"a","RequestModels":{"v1":"One","v2":"Two"}}`, `{"ApiId":"a","RequestModels":{"v2":"Two"}}`)

	runScript(t, req, "",
		exchange{"GetRoute", "", `{"requestModels":{"v1":"One","v2":"Two"}}`},
		exchange{"UpdateRoute", `"v1":"" "v2":"Two"`, "{}"},
		exchange{"GetRoute", "", `{"requestModels":{"v2":"Two"}}`})
}
