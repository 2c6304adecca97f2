package cloudcontrol

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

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

// updateUnheeded makes an update that Cloud Control reports as a success, and after which a read returns live. It polls the update to its
// end, and calls between before each poll.
func updateUnheeded(t *testing.T, req provider.Request, previous, desired, live string, between func(*provider.Request, *scripted)) (provider.Progress, time.Duration) {
	t.Helper()
	req.PhysicalID = "id"
	req.Previous = decoded(t, previous)
	req.Properties = decoded(t, desired)

	s := &scripted{event: event(types.OperationUpdate, types.OperationStatusSuccess, "id"), model: live}
	var waited time.Duration
	progress, err := with(s).Update(t.Context(), req)
	for err == nil && !progress.Done {
		waited += progress.RetryAfter
		if between != nil {
			between(&req, s)
		}
		progress, err = with(s).Poll(t.Context(), req, *progress.Handle)
	}
	if err != nil {
		t.Fatal(err)
	}
	return progress, waited
}

// The first three updates were measured: https://github.com/go-to-k/cdkd/blob/b7866473/src/provisioning/cloud-control/unapplied-update.ts
func TestAnUpdateWithoutAnEffectIsNotInForce(t *testing.T) {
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
		{"Athena::WorkGroup", "Tags", `[{"Key":"team","Value":"shop"}]`, `null`, `[{"Key":"team","Value":"shop"}]`, "shop"},
	} {
		t.Run(c.typeName, func(t *testing.T) {
			model := func(value string) string { return `{"` + c.property + `":` + value + `}` }

			done, waited := updateUnheeded(t, provider.Request{Type: "AWS::" + c.typeName}, model(c.was), model(c.is), model(c.live), nil)

			if done.NotInForce == nil || !slices.Equal(done.NotInForce.Properties, []string{c.property}) {
				t.Fatalf("%+v is not in force, want %s", done.NotInForce, c.property)
			}
			if text := done.NotInForce.Reason + done.NotInForce.Next; strings.Contains(text, c.value) {
				t.Errorf("the message %q quotes a value", text)
			}
			if waited.Round(time.Minute) != time.Minute {
				t.Errorf("the reads have taken %s, want one minute", waited)
			}
		})
	}
}

const enabled, disabled = `{"State":"ENABLED"}`, `{"State":"DISABLED"}`

func TestALateReadIsRepeated(t *testing.T) {
	arrives := func(_ *provider.Request, s *scripted) { s.model = disabled }

	done, waited := updateUnheeded(t, provider.Request{Type: "AWS::Athena::WorkGroup"}, enabled, disabled, enabled, arrives)

	if done.NotInForce != nil {
		t.Errorf("%+v is not in force", done.NotInForce)
	}
	if waited != time.Second {
		t.Errorf("the reads have taken %s, want one second", waited)
	}
}

func TestACancellationEndsTheRepeatedReads(t *testing.T) {
	cancel := func(req *provider.Request, _ *scripted) { req.Stop = true }

	done, waited := updateUnheeded(t, provider.Request{Type: "AWS::Athena::WorkGroup"}, enabled, disabled, enabled, cancel)

	if done.NotInForce == nil {
		t.Error("the change counts as in force")
	}
	if waited != time.Second {
		t.Errorf("the reads have taken %s, want one second", waited)
	}
}

func TestARemovedValueThatTheHandlerKeepsOnlyCausesAWarning(t *testing.T) {
	const described = `{"Description":"reports"}`

	done, _ := updateUnheeded(t, provider.Request{Type: "AWS::Athena::WorkGroup"}, described, `{}`, described, nil)

	if done.NotInForce != nil {
		t.Errorf("%+v is not in force", done.NotInForce)
	}
	if !strings.Contains(done.Warning, "Description") {
		t.Errorf("the warning is %q, want it to name the description", done.Warning)
	}
}

func TestAnUpdateWithNothingToSendEndsAsTheRequestThatWasGivenUp(t *testing.T) {
	for _, c := range []struct {
		status   types.OperationStatus
		rollback bool
		want     string
	}{
		{status: types.OperationStatusSuccess, want: "done"},
		{status: types.OperationStatusInProgress, want: "waits for earlier"},
		{status: types.OperationStatusFailed, want: "fails, and forgets the token"},
		{status: types.OperationStatusFailed, rollback: true, want: "done"},
	} {
		s := &scripted{event: event(types.OperationUpdate, c.status, "id"), model: disabled}
		req := provider.Request{
			Type: "AWS::Athena::WorkGroup", PhysicalID: "id", Previous: decoded(t, disabled), Properties: decoded(t, disabled),
			Undoing: c.rollback, Unfinished: &provider.Unfinished{Partial: true, Request: "earlier"},
		}

		progress, err := with(s).Update(t.Context(), req)

		got := "done"
		if failure, ok := errors.AsType[*provider.Error](err); ok && *failure.Unfinished == (provider.Unfinished{}) {
			got = "fails, and forgets the token"
		} else if !progress.Done {
			got = "waits for " + progress.Handle.Request
		}
		if got != c.want {
			t.Errorf("after the status %s, the update %s, want: %s", c.status, got, c.want)
		}
		if want := []string{"get id", "status earlier"}; !slices.Equal(s.calls, want) {
			t.Errorf("the calls are %q, want %q", s.calls, want)
		}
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
		"a rollback has arrived":       {`{"State":"ENABLED"}`, `{"State":"DISABLED"}`, `{"State":"DISABLED"}`, true},
		"the property is write-only": {
			previous: `{"RecursiveDeleteOption":false}`, desired: `{"RecursiveDeleteOption":true}`, live: `{"RecursiveDeleteOption":false}`,
		},
	} {
		req := provider.Request{Type: "AWS::Athena::WorkGroup", Undoing: c.rollback}

		done, waited := updateUnheeded(t, req, c.previous, c.desired, c.live, nil)

		if done.Warning != "" {
			t.Errorf("%s: the warning is %q, want none", name, done.Warning)
		}
		if done.NotInForce != nil || waited > 0 {
			t.Errorf("%s: %+v is not in force after %s, want one read", name, done.NotInForce, waited)
		}
	}
}
