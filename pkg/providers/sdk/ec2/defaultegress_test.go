package ec2

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// outbound fakes the egress rules of a security group. Each rule allows every protocol to one range of addresses.
type outbound struct {
	rules []outboundRule
	// unlisted is how many more list calls return an empty result.
	unlisted int
	// writes logs each change as an address range, prefixed with "+" if the rule was authorized or "-" if it was revoked.
	writes []string
}

type outboundRule struct{ cidr, description, mark string }

const anywhere, database = "0.0.0.0/0", "10.0.0.0/24"

func (r outboundRule) id() string { return "sgr-" + r.cidr }

func (r outboundRule) xml() string {
	tags := ""
	if r.mark != "" {
		tags = "<tagSet><item><key>" + sdk.MarkKey + "</key><value>" + r.mark + "</value></item></tagSet>"
	}
	return fmt.Sprintf("<item><securityGroupRuleId>%s</securityGroupRuleId><groupId>sg-1</groupId><isEgress>true</isEgress><ipProtocol>-1</ipProtocol>"+
		"<cidrIpv4>%s</cidrIpv4><description>%s</description>%s</item>", r.id(), r.cidr, r.description, tags)
}

func (g *outbound) index(id string) int {
	return slices.IndexFunc(g.rules, func(r outboundRule) bool { return r.id() == id })
}

func (g *outbound) respond(call, sent string) (int, string) {
	field := func(name string) string { return sdktest.Field(sent, name) }
	refuse := func(code string) (int, string) {
		return http.StatusBadRequest, "<Response><Errors><Error><Code>" + code + "</Code></Error></Errors></Response>"
	}
	inner := ""
	switch call {
	case "DescribeSecurityGroups":
		inner = "<securityGroupInfo><item><groupId>sg-1</groupId></item></securityGroupInfo>"
	case "DescribeSecurityGroupRules":
		g.unlisted--
		for _, r := range g.rules {
			if id := field("SecurityGroupRuleId.1"); g.unlisted < 0 && (id == "" || id == r.id()) {
				inner += r.xml()
			}
		}
		inner = "<securityGroupRuleSet>" + inner + "</securityGroupRuleSet>"
	case "AuthorizeSecurityGroupEgress":
		r := outboundRule{field("IpPermissions.1.IpRanges.1.CidrIp"), field("IpPermissions.1.IpRanges.1.Description"), field("TagSpecification.1.Tag.1.Value")}
		if g.index(r.id()) >= 0 {
			return refuse("InvalidPermission.Duplicate")
		}
		g.rules = append(g.rules, r)
		g.writes = append(g.writes, "+"+r.cidr)
		inner = "<securityGroupRuleSet>" + r.xml() + "</securityGroupRuleSet>"
	case "ModifySecurityGroupRules":
		g.rules[g.index(field("SecurityGroupRule.1.SecurityGroupRuleId"))].description = field("SecurityGroupRule.1.SecurityGroupRule.Description")
	case "RevokeSecurityGroupEgress":
		i := g.index(field("SecurityGroupRuleId.1"))
		if i < 0 {
			return refuse("InvalidSecurityGroupRuleId.NotFound")
		}
		g.writes = append(g.writes, "-"+g.rules[i].cidr)
		g.rules = slices.Delete(g.rules, i, i+1)
	}
	return http.StatusOK, fmt.Sprintf("<%sResponse>%s<return>true</return></%[1]sResponse>", call, inner)
}

func (g *outbound) run(t *testing.T, req provider.Request) provider.Progress {
	t.Helper()
	progress, err := sdktest.Operation{Types: Service(), Request: req, Answer: g.respond}.Follow(t)
	if err != nil {
		t.Fatal(err)
	}
	return progress
}

func egressResource(cidr string) provider.Request {
	return provider.Request{Type: "AWS::EC2::SecurityGroupEgress", Properties: map[string]any{"GroupId": "sg-1", "IpProtocol": "-1", "CidrIp": cidr}}
}

func withoutInlineEgress(was outboundRule) provider.Request {
	return provider.Request{Type: "AWS::EC2::SecurityGroup", PhysicalID: "sg-1", Properties: map[string]any{}, Previous: map[string]any{
		"SecurityGroupEgress": []any{map[string]any{"IpProtocol": "-1", "CidrIp": was.cidr, "Description": was.description}},
	}}
}

func TestTheDefaultEgressRule(t *testing.T) {
	standard := outboundRule{cidr: anywhere}
	described := outboundRule{cidr: anywhere, description: "Allow all outbound traffic by default"}
	placeholder := outboundRule{cidr: "255.255.255.255/32"}
	resource := outboundRule{cidr: database, mark: "other"}
	rollback := withoutInlineEgress(placeholder)
	rollback.Undoing = true
	type steps = []provider.Request
	type rules = []outboundRule
	for _, c := range []struct {
		name  string
		group outbound
		steps steps
		want  string
	}{
		{"is revoked after a rule resource is created", outbound{rules: rules{standard}}, steps{egressResource(database)}, "+10.0.0.0/24 -0.0.0.0/0"},
		{"is revoked even if it is listed late", outbound{rules: rules{standard}, unlisted: 4}, steps{egressResource(database)}, "+10.0.0.0/24 -0.0.0.0/0"},
		{"makes room for an equal rule resource", outbound{rules: rules{standard}}, steps{egressResource(anywhere)}, "-0.0.0.0/0 +0.0.0.0/0"},
		{"is not a rule with a description", outbound{rules: rules{described}}, steps{egressResource(database)}, "+10.0.0.0/24"},
		{"is not a rule resource", outbound{rules: rules{{cidr: anywhere, mark: "other"}}}, steps{egressResource(database)}, "+10.0.0.0/24"},
		{
			"does not return when a closed group gets its first rule resource", outbound{rules: rules{placeholder}},
			steps{withoutInlineEgress(placeholder), egressResource(database)}, "-255.255.255.255/32 +10.0.0.0/24",
		},
		{
			"keeps traffic flowing until an open group has its first rule resource", outbound{rules: rules{described}},
			steps{withoutInlineEgress(described), egressResource(database)}, "+10.0.0.0/24 -0.0.0.0/0",
		},
		{"is revoked by a drift revert", outbound{rules: rules{standard, resource}}, steps{withoutInlineEgress(standard)}, "-0.0.0.0/0"},
		{"returns in a rollback", outbound{rules: rules{placeholder}}, steps{rollback}, "+0.0.0.0/0 -255.255.255.255/32"},
		{"does not return in a rollback of a group with rule resources", outbound{rules: rules{placeholder, resource}}, steps{rollback}, "-255.255.255.255/32"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, req := range c.steps {
				c.group.run(t, req)
			}
			if got := strings.Join(c.group.writes, " "); got != c.want {
				t.Errorf("the writes are %q, want %q", got, c.want)
			}
		})
	}
}

func TestTheDefaultEgressRuleIsReadOnlyBesideARuleResource(t *testing.T) {
	unchanged := provider.Request{Type: "AWS::EC2::SecurityGroup", PhysicalID: "sg-1", Properties: map[string]any{}, Previous: map[string]any{}}
	g := outbound{rules: []outboundRule{{cidr: anywhere}}}
	if got := g.run(t, unchanged).Observed["SecurityGroupEgress"]; got != nil {
		t.Errorf("a group without egress rules reads as %v", got)
	}
	g.rules = append(g.rules, outboundRule{cidr: database, mark: "other"})
	if got := sdk.Text(g.run(t, unchanged).Observed["SecurityGroupEgress"]); got != `[{"CidrIp":"0.0.0.0/0","IpProtocol":"-1"}]` {
		t.Errorf("a group with a rule resource and the default rule reads as %s", got)
	}
}
