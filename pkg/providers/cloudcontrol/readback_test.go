package cloudcontrol

import (
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func decoded(t *testing.T, text string) map[string]any {
	t.Helper()
	model, err := decode(text)
	if err != nil {
		t.Fatal(err)
	}
	return model
}

// updateUnheeded makes an update that Cloud Control reports as a success, and after which a read returns live.
func updateUnheeded(t *testing.T, req provider.Request, previous, desired, live string) (warning string, calls []string) {
	t.Helper()
	req.PhysicalID = "id"
	req.Previous = decoded(t, previous)
	req.Properties = decoded(t, desired)

	s := &scripted{event: event(types.OperationUpdate, types.OperationStatusSuccess, "id"), model: live}
	done, err := with(s).Update(t.Context(), req)
	if err != nil || !done.Done {
		t.Fatalf("the update returns %+v and %v, want it done", done, err)
	}
	return done.Warning, s.calls
}

// The first three updates were measured: https://github.com/go-to-k/cdkd/blob/b7866473/src/provisioning/cloud-control/unapplied-update.ts
func TestAnUpdateWithoutAnEffectCausesAWarning(t *testing.T) {
	const primary = `{"Primary":true,"PrivateIpAddress":"10.0.0.5"}`
	for _, c := range []struct{ typeName, property, was, is, live, value string }{
		{
			"EC2::NetworkInterface", "PrivateIpAddresses",
			`[` + primary + `]`, `[` + primary + `,{"Primary":false,"PrivateIpAddress":"10.0.0.6"}]`, `[` + primary + `]`, "10.0.0",
		},
		{
			"EKS::Cluster", "KubernetesNetworkConfig", `{"ElasticLoadBalancing":{"Enabled":false}}`, `{"ElasticLoadBalancing":{"Enabled":true}}`,
			`{"ElasticLoadBalancing":{"Enabled":false},"IpFamily":"ipv4","ServiceIpv4Cidr":"172.20.0.0/16"}`, "false",
		},
		{"EC2::TrafficMirrorSession", "NetworkInterfaceId", `"eni-0aaa"`, `"eni-0bbb"`, `"eni-0aaa"`, "eni-"},
		{"Athena::WorkGroup", "Description", `"reports"`, `null`, `"reports"`, "reports"},
	} {
		t.Run(c.typeName, func(t *testing.T) {
			model := func(value string) string { return `{"` + c.property + `":` + value + `}` }

			warning, calls := updateUnheeded(t, provider.Request{Type: "AWS::" + c.typeName}, model(c.was), model(c.is), model(c.live))

			if !strings.Contains(warning, c.property) {
				t.Errorf("the warning is %q, want it to name %s", warning, c.property)
			}
			if strings.Contains(warning, c.value) {
				t.Errorf("the warning %q quotes a value", warning)
			}
			if want := []string{"get id", "update id", "get id"}; !slices.Equal(calls, want) {
				t.Errorf("the calls are %q, want %q", calls, want)
			}
		})
	}
}

func TestAnUpdateThatMayHaveWorkedCausesNoWarning(t *testing.T) {
	for name, c := range map[string]struct {
		previous, desired, live string
		rollback                bool
	}{
		"the change has arrived":       {previous: `{"State":"ENABLED"}`, desired: `{"State":"DISABLED"}`, live: `{"State":"DISABLED"}`},
		"the value may be the default": {previous: `{"State":"ENABLED"}`, desired: `{}`, live: `{"State":"ENABLED"}`},
		"AWS may normalize the value":  {previous: `{"Description":"a b"}`, desired: `{"Description":"A  b"}`, live: `{"Description":"a b"}`},
		"the update is a rollback":     {`{"State":"ENABLED"}`, `{"State":"DISABLED"}`, `{"State":"ENABLED"}`, true},
		"the property is write-only": {
			previous: `{"RecursiveDeleteOption":false}`, desired: `{"RecursiveDeleteOption":true}`, live: `{"RecursiveDeleteOption":false}`,
		},
	} {
		req := provider.Request{Type: "AWS::Athena::WorkGroup", Undoing: c.rollback}
		if warning, _ := updateUnheeded(t, req, c.previous, c.desired, c.live); warning != "" {
			t.Errorf("%s: the warning is %q, want none", name, warning)
		}
	}
}
