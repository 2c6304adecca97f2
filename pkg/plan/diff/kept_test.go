package diff

import (
	"strings"
	"testing"
)

func TestThePlanMarksTheRowsOfKeptSettings(t *testing.T) {
	const (
		stage      = "ApiGatewayV2::Stage"
		attributes = `"TargetGroupAttributes":[{"Key":"stickiness.enabled","Value":"true"}]`
	)
	for _, c := range []struct{ name, typeName, from, to, want string }{
		{"a kept and a reset setting", "RDS::DBInstance", `"MultiAZ":true,"MonitoringInterval":60`, ``, "MultiAZ"},
		{"a forced reset", "EC2::Subnet", `"MapPublicIpOnLaunch":true`, ``, ""},
		{"a reset that would open access", "ApiGateway::Authorizer", `"AuthorizerResultTtlInSeconds":0`, ``, "AuthorizerResultTtlInSeconds"},
		{"a whole object", stage, `"DefaultRouteSettings":{"ThrottlingRateLimit":5}`, ``, "DefaultRouteSettings"},
		{"an object with a reset", stage, `"DefaultRouteSettings":{"ThrottlingRateLimit":5,"DetailedMetricsEnabled":true}`, ``, ""},
		{"a route's login", "ApiGatewayV2::Route", `"AuthorizationType":"JWT","AuthorizerId":"z"`, ``, "AuthorizationType AuthorizerId"},
		{"a route that opens", "ApiGatewayV2::Route", `"AuthorizationType":"JWT","AuthorizerId":"z"`, `"AuthorizationType":"NONE"`, ""},
		{"a list of attributes", "ElasticLoadBalancingV2::TargetGroup", attributes, ``, "TargetGroupAttributes"},
		{"a replacement", "ApiGatewayV2::Route", `"ApiId":"a","AuthorizationType":"JWT"`, `"ApiId":"b"`, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			in := resources(t, single(c.typeName, c.to))
			in.Record = mustDeploy(t, resources(t, single(c.typeName, c.from)))

			result, _ := Compute(in)

			var kept []string
			for _, pc := range result.Changes[0].Changes {
				if pc.Kept {
					kept = append(kept, pc.Path)
				}
			}
			if got := strings.Join(kept, " "); got != c.want {
				t.Errorf("the kept rows are %q, want %q", got, c.want)
			}
		})
	}
}
