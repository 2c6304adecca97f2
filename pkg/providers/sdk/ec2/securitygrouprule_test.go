package ec2

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// inbound fakes the ingress rules of the group sg-1. It maps the ID of each rule to the addresses that may reach port 5432.
type inbound struct {
	rules map[string]string
	// written has the IDs of the rules that were modified or revoked.
	written []string
}

func (g *inbound) respond(call, sent string) (int, string) {
	id := sdktest.Field(sent, "SecurityGroupRuleId.1")
	items := ""
	switch call {
	case "DescribeSecurityGroupRules":
		for _, own := range slices.Sorted(maps.Keys(g.rules)) {
			if id == "" || id == own {
				items += fmt.Sprintf("<item><securityGroupRuleId>%s</securityGroupRuleId><groupId>sg-1</groupId><ipProtocol>tcp</ipProtocol>"+
					"<fromPort>5432</fromPort><toPort>5432</toPort><cidrIpv4>%s</cidrIpv4></item>", own, g.rules[own])
			}
		}
	case "ModifySecurityGroupRules":
		g.written = append(g.written, sdktest.Field(sent, "SecurityGroupRule.1.SecurityGroupRuleId"))
	case "RevokeSecurityGroupIngress":
		g.written = append(g.written, id)
	}
	return http.StatusOK, fmt.Sprintf("<%[1]sResponse><securityGroupRuleSet>%s</securityGroupRuleSet></%[1]sResponse>", call, items)
}

func TestAnIngressRuleIsFoundWhicheverIDTheStateHas(t *testing.T) {
	const (
		ours   = "10.2.0.0/24"
		fullID = "sg-1|tcp|5432|5432|" + ours
		cdkdID = "sg-1|tcp|5432|5432"
	)

	for name, test := range map[string]struct{ physicalID, recordedCIDR, storedID string }{
		"the stored ID is right":                     {fullID, ours, "sgr-ours"},
		"the stored ID names a revoked rule":         {fullID, ours, "sgr-gone"},
		"the stored ID names another live rule":      {fullID, ours, "sgr-other"},
		"it names another rule, and CidrIp is ***":   {fullID, "***", "sgr-other"},
		"it names another rule, in an entry of cdkd": {cdkdID, ours, "sgr-other"},
		"only the stored ID identifies the rule":     {cdkdID, "{{resolve:ssm:office}}", "sgr-ours"},
		"the physical ID is that of EC2":             {"sgr-ours", ours, "sgr-other"},
	} {
		recorded := map[string]any{"GroupId": "sg-1", "IpProtocol": "tcp", "FromPort": 5432, "ToPort": 5432, "CidrIp": test.recordedCIDR}
		req := provider.Request{
			Type: "AWS::EC2::SecurityGroupIngress", PhysicalID: test.physicalID, Previous: recorded, Attributes: map[string]any{"Id": test.storedID},
		}
		newGroup := func() *inbound {
			return &inbound{rules: map[string]string{"sgr-other": "10.1.0.0/24", "sgr-ours": ours}}
		}
		writes := func(t *testing.T, req provider.Request) {
			g := newGroup()
			if _, err := (sdktest.Operation{Types: Service(), Request: req, Answer: g.respond}).Follow(t); err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(g.written, []string{"sgr-ours"}) {
				t.Errorf("it writes to %v, want sgr-ours", g.written)
			}
		}

		t.Run(name+"/read", func(t *testing.T) {
			live, err := readIngress(t, newGroup(), req)
			if err != nil {
				t.Fatal(err)
			}
			if live.Attributes["Id"] != "sgr-ours" {
				t.Errorf("it reads %v, want sgr-ours", live.Attributes["Id"])
			}
		})
		t.Run(name+"/update", func(t *testing.T) {
			update := req
			update.Properties = maps.Clone(recorded)
			update.Properties["Description"] = "the office"
			writes(t, update)
		})
		t.Run(name+"/delete", func(t *testing.T) { writes(t, req) })
	}
}

// officeRule is the request for a rule that was deployed for 10.2.0.0/24, and whose entry has the ID sgr-stored.
func officeRule() provider.Request {
	return provider.Request{
		Type: "AWS::EC2::SecurityGroupIngress", PhysicalID: "sg-1|tcp|5432|5432|10.2.0.0/24", Attributes: map[string]any{"Id": "sgr-stored"},
		Previous: map[string]any{"GroupId": "sg-1", "IpProtocol": "tcp", "FromPort": 5432, "ToPort": 5432, "CidrIp": "10.2.0.0/24"},
	}
}

func TestAnEditedIngressRuleIsNeitherRevokedNorReportedAsDeleted(t *testing.T) {
	g := &inbound{rules: map[string]string{"sgr-stored": "0.0.0.0/0"}}

	_, err := sdktest.Operation{Types: Service(), Request: officeRule(), Answer: g.respond}.Follow(t)

	if err == nil || !strings.Contains(err.Error(), "sgr-stored") {
		t.Errorf("the delete returns %v, want an error that names the rule", err)
	}
	if len(g.written) > 0 {
		t.Errorf("it revokes %v, want nothing", g.written)
	}
}

func TestAReadShowsTheSourceOfAnEditedIngressRule(t *testing.T) {
	live, err := readIngress(t, &inbound{rules: map[string]string{"sgr-stored": "0.0.0.0/0"}}, officeRule())
	if err != nil {
		t.Fatal(err)
	}

	if got := live.Properties["CidrIp"]; got != "0.0.0.0/0" {
		t.Errorf("it reads the source %v, want 0.0.0.0/0", got)
	}
}

func TestARevokedIngressRuleCountsAsDeleted(t *testing.T) {
	g := &inbound{rules: map[string]string{"sgr-other": "10.1.0.0/24"}}

	if _, err := (sdktest.Operation{Types: Service(), Request: officeRule(), Answer: g.respond}).Follow(t); err != nil {
		t.Fatal(err)
	}

	if len(g.written) > 0 {
		t.Errorf("it revokes %v, want nothing", g.written)
	}
}

func TestAnIngressRuleThatNothingIdentifiesDoesNotCountAsDeleted(t *testing.T) {
	g := &inbound{rules: map[string]string{"sgr-ours": "10.2.0.0/24"}}
	req := provider.Request{
		Type: "AWS::EC2::SecurityGroupIngress", PhysicalID: "sg-1|tcp|5432|5432",
		Previous: map[string]any{"GroupId": "sg-1", "IpProtocol": "tcp", "FromPort": 5432, "ToPort": 5432, "CidrIp": "***"},
	}

	_, err := sdktest.Operation{Types: Service(), Request: req, Answer: g.respond}.Follow(t)

	if err == nil {
		t.Error("the delete succeeds, and the rule stays open")
	}
}

func readIngress(t *testing.T, g *inbound, req provider.Request) (provider.Snapshot, error) {
	t.Helper()
	respond := func(_ *http.Request, sent string) (int, string) {
		return g.respond(sdktest.Field(sent, "Action"), sent)
	}
	return sdktest.Provider(t, Service(), req.Type, clocktest.NewFake(time.Unix(1e9, 0)), respond).Read(t.Context(), req)
}
