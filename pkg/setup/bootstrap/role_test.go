package bootstrap

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/commands"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func TestTheFirstPolicyAllowsEveryTaskAndGapsInAnOlderOneAreReported(t *testing.T) {
	const account, role = "111122223333", "arn:aws:iam::111122223333:role/deploy"
	bucket := &memory.Objects{}
	if _, err := WritePolicy(t.Context(), bucket, role); err != nil {
		t.Fatal(err)
	}
	first, err := admission.ReadPolicy(t.Context(), bucket)
	if err != nil || len(UnnamedCommands(first)) > 0 {
		t.Fatal(UnnamedCommands(first), err)
	}
	later := []string{"approve"}
	for _, command := range commands.Names() {
		later = append(later, string(command))
		under, refused := first.Decide(admission.Ask{
			Who: admission.Who{Principal: "AIDA"}, Command: command, Stack: addrs.StackRef{Account: account, Name: "App"}, Own: account, Options: request.Options{Force: true},
		})
		if refused != nil || under.ARN != role {
			t.Errorf("%s: got the role %v and the denial %v, want it allowed under %s", command, under, refused, role)
		}
	}
	released := admission.Policy{Rules: []admission.Rule{{Commands: []string{"deploy", "destroy", "rollback", "plan", "cancel"}}}}
	if got := UnnamedCommands(released); !slices.Equal(got, later) {
		t.Errorf("the released policy is said to lack %v", got)
	}
	if got := UnnamedCommands(admission.Policy{Rules: []admission.Rule{{Commands: []string{"*"}}}}); !slices.Equal(got, []string{"approve"}) {
		t.Errorf("a policy with * is said to lack %v", got)
	}
}
