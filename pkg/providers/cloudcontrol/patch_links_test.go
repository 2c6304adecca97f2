package cloudcontrol

import (
	"context"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
)

func TestARewrittenListKeepsTheLinksOfOtherResources(t *testing.T) {
	const (
		user, cluster, group, topic = "IAM::User Groups", "ECS::Cluster CapacityProviders", "EC2::SecurityGroup SecurityGroup", "SNS::Topic Subscription"

		https = `"IpProtocol":"tcp","FromPort":443,"ToPort":443,`
		ours  = `{` + https + `"CidrIp":"10.0.0.0/8"}`
		other = `{` + https + `"CidrIp":"192.0.2.0/24"}`
		toAll = `{"IpProtocol":"-1","FromPort":-1,"ToPort":-1,"CidrIp":"0.0.0.0/0"}`
		peer  = `{` + https + `"SourceSecurityGroupId":"sg-2"}`
		mail  = `{"Protocol":"email","Endpoint":"a@example.com"}`
		hook  = `{"Protocol":"https","Endpoint":"https://a:****@example.com"}`
		disk  = `{"VolumeId":"vol-2","Device":"/dev/sdg"}`
		drain = `{"LifecycleHookName":"drain","LifecycleTransition":"t"}`
	)
	shared := slot.Links("", "AWS::IAM::User", "id", map[string]any{"Groups": []any{"shared"}})[0].Key

	for name, c := range map[string]struct {
		list, previous, desired, live, want string
		secret                              string
		unfinished, unclear                 bool
	}{
		"a user gets another group":   {list: user, previous: `"old"`, desired: `"new"`, live: `"old","x"`, want: `"new","x"`},
		"a user loses its last group": {list: user, previous: `"old"`, live: `"old","x"`, want: `"x"`},
		"an unchanged list":           {list: user, previous: `"old"`, desired: `"old"`, live: `"old","x"`, want: `"old","x"`},
		"a secret with a digest":      {list: user, previous: `"***"`, secret: "old", live: `"old","x"`, want: `"x"`},
		"a secret without one":        {list: user, previous: `"***"`, desired: `"new"`, live: `"old","x"`, want: `"new","old","x"`, unclear: true},
		"after an unfinished update":  {list: user, previous: `"a"`, desired: `"b"`, live: `"a","x"`, want: `"b","x"`, unfinished: true, unclear: true},
		"a link with a known owner":   {list: user, previous: `"a"`, desired: `"b"`, live: `"a","shared"`, want: `"b","shared"`, unfinished: true},
		"a capacity provider":         {list: cluster, previous: `"arn:aws:ecs:r:1:capacity-provider/old"`, live: `"old","x"`, want: `"x"`},
		"a volume":                    {list: "EC2::Instance Volumes", previous: `{"VolumeId":"vol-1","Device":"f"}`, live: `{"VolumeId":"vol-1","Device":"f"},` + disk, want: disk},
		"a hook": {
			list: "AutoScaling::AutoScalingGroup LifecycleHookSpecificationList", previous: `{"LifecycleHookName":"a"}`,
			live: `{"LifecycleHookName":"a"},` + drain, want: drain,
		},
		"a respelled rule": {
			list: group + "Ingress", previous: `{"IpProtocol":"6","FromPort":"443","ToPort":"443","CidrIp":"10.1.2.3/8"}`, live: ours + "," + other, want: other,
		},
		"a rule whose ports EC2 ignores": {
			list: group + "Ingress", previous: `{"IpProtocol":"50","FromPort":0,"ToPort":9,"CidrIp":"10.0.0.0/8"}`,
			live: `{"IpProtocol":"50","FromPort":-1,"ToPort":-1,"CidrIp":"10.0.0.0/8"},` + other, want: other,
		},
		"a rule that names its source": {
			list: group + "Ingress", previous: `{` + https + `"SourceSecurityGroupName":"web"}`, desired: ours, live: peer, want: ours + "," + peer, unclear: true,
		},
		"the default rule": {list: group + "Egress", desired: ours, live: toAll + "," + other, want: ours + "," + other},
		"a subscription":   {list: topic, previous: `{"Protocol":"sms","Endpoint":"1555"}`, live: `{"Protocol":"sms","Endpoint":"+1555"},` + mail, want: mail},
		"a hidden password": {
			list: topic, previous: `{"Protocol":"https","Endpoint":"https://a:b@example.com"}`, desired: mail, live: hook, want: mail + "," + hook, unclear: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			typeName, list, _ := strings.Cut(c.list, " ")
			listing := func(items string) map[string]any {
				model, err := decode(`{"` + list + `":[` + items + `]}`)
				if err != nil {
					t.Fatal(err)
				}
				return model
			}
			req := provider.Request{
				Type: "AWS::" + typeName, PhysicalID: "id", SharedLinks: []string{shared}, Previous: listing(c.previous), Properties: listing(c.desired),
				WasSent: func(_ context.Context, _ []string, text string) (sent, certain bool) {
					return text == c.secret, c.secret != ""
				},
			}
			if c.unfinished {
				req.Unfinished = &provider.Unfinished{}
			}
			s := &scripted{event: event(types.OperationUpdate, types.OperationStatusSuccess, "id"), model: `{"` + list + `":[` + c.live + `]}`}
			req.Stop = true // The scripted read never shows the change.

			result, err := with(s).Update(t.Context(), req)
			if err != nil {
				t.Fatal(err)
			}

			got := listing(c.live)[list]
			if s.patch != "" {
				patch, _ := decode(`{"patch":` + s.patch + `}`)
				got, _ = jsonvalue.At(patch, []string{"patch", "0", "value"})
			}
			if !jsonvalue.Equal(got, listing(c.want)[list]) {
				t.Errorf("the patch is %s, want the items %s", s.patch, c.want)
			}
			if reported := result.NotInForce != nil && strings.Contains(result.NotInForce.Reason, "has kept items"); reported != c.unclear {
				t.Errorf("the update reports %v, want unclear items: %v", result.NotInForce, c.unclear)
			}
		})
	}
}
