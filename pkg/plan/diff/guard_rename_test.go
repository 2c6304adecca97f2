package diff

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func TestARenameThatKeepsACustomNameIsRefused(t *testing.T) {
	_, diags := change(t, `{"Q":{"Type":"AWS::SQS::Queue","Properties":{"QueueName":"q"}}}`, `{"Qb":{"Type":"AWS::SQS::Queue","Properties":{"QueueName":"q"}}}`)
	if len(diags) != 1 || diags[0].Severity != diag.Error {
		t.Errorf("got %v, want exactly one error", diags)
	}
}

func TestResourcesThatAreUniqueWithinAParentCollide(t *testing.T) {
	for typeName, properties := range map[string]string{
		"ApiGatewayV2::Route":              `"RouteKey":"GET /items","ApiId":"PARENT"`,
		"ApiGateway::Resource":             `"PathPart":"items","ParentId":"PARENT","RestApiId":"a"`,
		"ApiGateway::Authorizer":           `"Name":"n","Type":"TOKEN","RestApiId":"PARENT"`,
		"AppSync::DataSource":              `"Name":"n","Type":"NONE","ApiId":"PARENT"`,
		"ElasticLoadBalancingV2::Listener": `"Port":443,"DefaultActions":[],"LoadBalancerArn":"PARENT"`,
	} {
		one := func(id, parent string) string {
			return `{"` + id + `":{"Type":"AWS::` + typeName + `","Properties":{` + strings.Replace(properties, "PARENT", parent, 1) + `}}}`
		}
		for parent, refused := range map[string]bool{"p": true, "q": false} {
			if _, diags := change(t, one("Old", "p"), one("New", parent)); diags.HasErrors() != refused {
				t.Errorf("%s in the parent %s: got %v", typeName, parent, diags)
			}
		}
	}
}

func TestAUserPoolHasOnePrefix(t *testing.T) {
	domain := func(properties string) string {
		return `{"D":{"Type":"AWS::Cognito::UserPoolDomain","Properties":{"UserPoolId":"p",` + properties + `}}}`
	}
	_, diags := change(t, domain(`"Domain":"old"`), domain(`"Domain":"new"`))
	if len(diags) != 1 || diags[0].Next != "Allow the old one to be deleted first with --replace." {
		t.Errorf("another prefix: got %+v", diags)
	}
	if _, diags = change(t, domain(`"Domain":"old"`), domain(`"Domain":"a.example.com","CustomDomainConfig":{"CertificateArn":"c"}`)); diags.HasErrors() {
		t.Errorf("a custom domain: got %v", diags)
	}
}

func TestDeletingFirstIsNotAdvisedIfAnotherResourceBlocksTheDelete(t *testing.T) {
	const listener = `,"L":{"Type":"AWS::ElasticLoadBalancingV2::Listener","Properties":{"LoadBalancerArn":"b","DefaultActions":[{"Type":"forward","TargetGroupArn":{"Ref":"G"}}]}}`
	for rest, want := range map[string]string{"": "with --replace.", listener: "because L uses it."} {
		app := func(port string) string {
			return `{"G":{"Type":"AWS::ElasticLoadBalancingV2::TargetGroup","Properties":{"Name":"g","Port":` + port + `}}` + rest + `}`
		}
		if _, diags := change(t, app("80"), app("81")); len(diags) != 1 || !strings.HasSuffix(diags[0].Next, want) {
			t.Errorf("got %+v, want advice that ends with %q", diags, want)
		}
	}
}
