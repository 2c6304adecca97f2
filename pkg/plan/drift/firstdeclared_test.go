package drift

import (
	"encoding/json"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestWhichLiveValuesAFirstDeclarationOverwrites(t *testing.T) {
	for name, c := range map[string]struct{ typeName, declared, live, desired, want string }{
		"a list": {
			"AWS::CloudWatch::Alarm", `{}`, `{"AlarmActions": ["pager"], "OKActions": ["mail"]}`, `{"AlarmActions": ["mail"]}`, `{"AlarmActions": ["pager"]}`,
		},
		"an empty list": {"AWS::CloudWatch::Alarm", `{}`, `{"AlarmActions": []}`, `{"AlarmActions": ["mail"]}`, `{}`},
		"a field": {
			"AWS::Lambda::Function", `{"LoggingConfig": {"LogFormat": "JSON"}}`, `{"LoggingConfig": {"LogFormat": "JSON", "LogGroup": "audit", "SystemLogLevel": "INFO"}}`,
			`{"LoggingConfig": {"LogFormat": "JSON", "LogGroup": "app"}}`, `{"LoggingConfig": {"LogFormat": "JSON", "LogGroup": "audit"}}`,
		},
		"a policy that stays attached": {"AWS::IAM::Role", `{}`, `{"ManagedPolicyArns": ["theirs"]}`, `{"ManagedPolicyArns": ["ours"]}`, `{}`},
		"one of many settings": {
			"AWS::ElasticLoadBalancingV2::LoadBalancer", `{}`, `{"LoadBalancerAttributes": [{"Key": "a", "Value": "1"}, {"Key": "b", "Value": "2"}]}`,
			`{"LoadBalancerAttributes": [{"Key": "a", "Value": "3"}]}`, `{"LoadBalancerAttributes": [{"Key": "a", "Value": "1"}]}`,
		},
	} {
		parse := func(document string) (properties map[string]any) {
			if err := json.Unmarshal([]byte(document), &properties); err != nil {
				t.Fatal(err)
			}
			return properties
		}
		s := Subject{Resource: &state.Resource{ResourceType: c.typeName, Properties: parse(c.declared), ObservedProperties: parse(c.live)}}
		w := Write{Changed: s.ChangedProperties(parse(c.desired)), Desired: parse(c.desired), Route: provider.RouteSDK}

		// Without a read, the baseline counts.
		for _, live := range []map[string]any{parse(c.live), nil} {
			if got, _ := s.ToRestore(w, live); text(got) != text(parse(c.want)) {
				t.Errorf("%s: a rollback restores %s, want %s", name, text(got), c.want)
			}
		}
	}
}
