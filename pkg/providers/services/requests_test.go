package services

import (
	"net/http"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestAnAddressIsNotGoneBecauseItsInterfaceIs(t *testing.T) {
	runScript(t, provider.Request{Type: "AWS::EC2::EIP", PhysicalID: "192.0.2.1|eipalloc-1"}, "",
		exchange{"ReleaseAddress", "", xmlError("InvalidNetworkInterfaceID.NotFound")}, exchange{"ReleaseAddress", "eipalloc-1", ""})
}

func TestEachAttemptAtANATGatewayHasItsOwnToken(t *testing.T) {
	tokens := map[string]bool{}
	const typeName = "AWS::EC2::NatGateway"
	p := sdktest.Provider(t, setOf(typeName), typeName, clocktest.NewFake(time.Unix(0, 0)), func(_ *http.Request, sent string) (int, string) {
		tokens[sdktest.Field(sent, "ClientToken")] = true
		return http.StatusBadRequest, xmlError("InvalidParameter")
	})
	for _, token := range []string{"first", "first", "second"} {
		req := provider.Request{Type: typeName, Operation: "operation", Token: token, Properties: map[string]any{"SubnetId": "s"}}
		if _, err := p.Create(t.Context(), req); err == nil {
			t.Fatal("the rejected create has succeeded")
		}
	}
	if len(tokens) != 2 {
		t.Errorf("two attempts send the tokens %v", tokens)
	}
}

// The fake service rejects each update. The provider then stops early, so the test need not script the read that follows a successful
// update.
func TestAnUpdateSendsWhatTheServiceNeeds(t *testing.T) {
	t.Run("an empty environment clears the variables", func(t *testing.T) {
		req := updating("AWS::Lambda::Function", "f", `{"Environment":{"Variables":{"A":"b"}}}`, `{"Environment":{}}`)
		runScript(t, req, provider.KindInvalid,
			exchange{"UpdateFunctionConfiguration", `"Environment":{"Variables":{}}`, jsonError("ValidationException no")})
	})
	t.Run("a user pool gets only one validity of temporary passwords", func(t *testing.T) {
		req := updating("AWS::Cognito::UserPool", "p", `{}`,
			`{"AdminCreateUserConfig":{"AllowAdminCreateUserOnly":true,"UnusedAccountValidityDays":7},
				"Policies":{"PasswordPolicy":{"TemporaryPasswordValidityDays":7}}}`)
		runScript(t, req, provider.KindInvalid,
			exchange{"DescribeUserPool", "", `{"UserPool":{"Id":"p"}}`}, exchange{"GetUserPoolMfaConfig", "", "{}"},
			exchange{"DescribeUserPool", "", `{"UserPool":{"Id":"p"}}`},
			exchange{"UpdateUserPool", `"AdminCreateUserConfig":{"AllowAdminCreateUserOnly":true}`, jsonError("ValidationException no")})
	})
	runScript(t, rollingBack("AWS::ElasticLoadBalancingV2::TargetGroup", "g",
		`{"TargetGroupAttributes": [{"Key": "stickiness.enabled", "Value": "true"}, {"Key": "stickiness.app_cookie.cookie_name", "Value": "c"}]}`,
		`{"TargetGroupAttributes": []}`),
		"ValidationError", exchange{"ModifyTargetGroupAttributes", "stickiness.enabled !cookie_name", xmlError("ValidationError")})
}

func TestASubnetGetsAndLosesItsIPv6BlockInPlace(t *testing.T) {
	const block = `{"Ipv6CidrBlock": "2001:db8::/64"}`
	subnet := func(state string) exchange {
		return exchange{"DescribeSubnets", "", `<R><subnetSet><item><subnetId>s</subnetId><state>available</state><ipv6CidrBlockAssociationSet><item>
			<associationId>a-1</associationId><ipv6CidrBlock>2001:db8::/64</ipv6CidrBlock><ipv6CidrBlockState><state>` + state + `</state></ipv6CidrBlockState>
			</item></ipv6CidrBlockAssociationSet></item></subnetSet></R>`}
	}
	none := subnet("disassociated")
	has := subnet("associated")
	acls := exchange{"DescribeNetworkAcls", "", ""}
	runScript(t, updating("AWS::EC2::Subnet", "s", `{}`, block), "", none, exchange{"AssociateSubnetCidrBlock", "db8", ""}, subnet("associating"), has, has, has, acls)
	runScript(t, updating("AWS::EC2::Subnet", "s", block, `{}`), "", has, exchange{"DisassociateSubnetCidrBlock", "a-1", ""}, subnet("disassociating"), none, none, none, acls)
	runScript(t, updating("AWS::EC2::Subnet", "s", block, `{"Ipv6CidrBlock": "2001:db8:0:1::/64"}`), provider.CodeHandOver)
}

func TestAFunctionThatFailsToStartFailsItsCreate(t *testing.T) {
	req := provider.Request{Type: "AWS::Lambda::Function", Properties: sdktest.Object(
		`{"FunctionName": "f", "Role": "r", "Code": {"S3Bucket": "b", "S3Key": "k"}}`)}
	const broken = `{"State": "Failed", "StateReasonCode": "SubnetOutOfIPAddresses", "StateReason": "no free address"}`
	create := exchange{"POST", "", `{"FunctionName": "f", "State": "Pending"}`}
	runScript(t, req, "no free address", create, exchange{"GET", "", `{"Configuration": ` + broken + `}`})
	// A full wait, which a replacement gets, lasts until the function is active.
	req.Wait = provider.WaitFull
	runScript(t, req, "no free address", create, exchange{"GET", "", `{"Configuration": {"State": "Pending"}}`}, exchange{"GET", "", `{"Configuration": ` + broken + `}`})
}
