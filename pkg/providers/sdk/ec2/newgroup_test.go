package ec2

import (
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// group fakes a new security group whose rules appear in listings only after a delay.
type group struct {
	// unlisted is how many more requests to list the group's rules get an empty result, to simulate eventual consistency.
	unlisted int
	// out has the destinations of the group's egress rules.
	out map[string]bool
}

func (g *group) respond(_ *http.Request, sent string) (int, string) {
	form, _ := url.ParseQuery(sent)
	inner := ""
	to := form.Get("IpPermissions.1.IpRanges.1.CidrIp") + form.Get("IpPermissions.1.Ipv6Ranges.1.CidrIpv6")
	switch form.Get("Action") {
	case "CreateSecurityGroup":
		inner = "<groupId>sg-1</groupId>"
	case "DescribeSecurityGroups":
		inner = "<securityGroupInfo><item><groupId>sg-1</groupId></item></securityGroupInfo>"
	case "DescribeSecurityGroupRules":
		g.unlisted--
		if g.unlisted < 0 {
			for cidr := range g.out {
				inner += "<item><securityGroupRuleId>" + cidr + "</securityGroupRuleId><isEgress>true</isEgress><ipProtocol>-1</ipProtocol><cidrIpv4>" + cidr + "</cidrIpv4></item>"
			}
		}
		inner = "<securityGroupRuleSet>" + inner + "</securityGroupRuleSet>"
	case "AuthorizeSecurityGroupEgress":
		g.out[to] = true
	case "RevokeSecurityGroupEgress":
		to += form.Get("SecurityGroupRuleId.1")
		if !g.out[to] {
			return http.StatusBadRequest, "<Response><Errors><Error><Code>InvalidPermission.NotFound</Code><Message>The specified rule does not exist in this security group.</Message></Error></Errors></Response>"
		}
		delete(g.out, to)
	}
	return http.StatusOK, fmt.Sprintf("<%sResponse>%s<return>true</return></%[1]sResponse>", form.Get("Action"), inner)
}

func TestANewGroupLosesItsDefaultEgressEvenIfRulesAreListedLate(t *testing.T) {
	rule := func(cidr string) any { return map[string]any{"IpProtocol": "-1", "CidrIp": cidr} }
	for _, c := range []struct {
		name     string
		egress   []any
		unlisted int
		want     string
	}{
		{"listed at once", []any{rule("10.0.0.0/8")}, 0, "map[10.0.0.0/8:true]"},
		{"listed late", []any{rule("10.0.0.0/8")}, 1, "map[10.0.0.0/8:true]"},
		{"listed late, and nothing may go out", []any{}, 1, "map[]"},
		{"listed late, and everything may go out", []any{rule("0.0.0.0/0")}, 1, "map[0.0.0.0/0:true]"},
	} {
		g := &group{unlisted: c.unlisted, out: map[string]bool{"0.0.0.0/0": true}}
		p := sdktest.Provider(t, Service(), "AWS::EC2::SecurityGroup", clocktest.NewFake(time.Unix(0, 0)), g.respond)
		_, err := p.Create(t.Context(), provider.Request{
			Type: "AWS::EC2::SecurityGroup", LogicalID: "Group", Token: "t", Operation: "o",
			Properties: map[string]any{"GroupName": "g", "GroupDescription": "d", "VpcId": "vpc-1", "SecurityGroupEgress": c.egress},
		})
		if err != nil || fmt.Sprint(g.out) != c.want {
			t.Errorf("%s: it lets out to %v: %v", c.name, g.out, err)
		}
	}
}
