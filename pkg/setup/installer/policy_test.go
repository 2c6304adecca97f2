package installer

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestBootstrapDoesNotReplaceALostPolicyWithAnOpenOne(t *testing.T) {
	for name, c := range map[string]struct {
		before descriptor.Installed
		writes bool
	}{
		"an installation":           {descriptor.Installed{}, true},
		"an upgrade of protocol 8":  {installedWithProtocol(8), true},
		"a bootstrap of protocol 9": {installedWithProtocol(9), false},
	} {
		t.Run(name, func(t *testing.T) {
			states := &state.Store{Objects: &memory.Objects{}}
			in, printed := testInstallation(Options{NoRole: true})
			in.before = c.before

			if err := in.writeAdmissionPolicy(t.Context(), states); err != nil {
				t.Fatal(err)
			}

			if _, err := admission.ReadPolicy(t.Context(), states.Objects); (err == nil) != c.writes {
				t.Errorf("reading the policy: %v, want it to be written: %t", err, c.writes)
			}
			if advised := strings.Contains(printed.String(), "policy put"); advised == c.writes {
				t.Errorf("policy put is advised: %t, in %q", advised, printed.String())
			}
		})
	}
}

func installedWithProtocol(protocol int) descriptor.Installed {
	value := fmt.Sprintf(`{"version": 1, "protocol": %d, "table": "slipway-runs", "uploadsBucket": "uploads",
		"stateMachineArn": "arn:aws:states:us-east-1:123456789012:stateMachine:run",
		"region": "us-east-1", "account": "123456789012", "stateBucket": "state"}`, protocol)
	return descriptor.Installed{Resources: map[string]*state.Resource{
		"Descriptor": {Properties: map[string]any{"Name": descriptor.Parameter("slipway"), "Value": value}},
	}}
}
