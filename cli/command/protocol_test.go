//go:build !localonly

package command

import (
	"encoding/json"
	"errors"
	"regexp"
	"testing"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// setProtocol changes the protocol in the control plane's descriptor. It returns the descriptor's new text.
func (in hangingShop) setProtocol(protocol int) (text string) {
	name := descriptor.Parameter(descriptor.DefaultName)
	in.cloud.With(func(c *fakeaws.Contents) {
		parameter := c.Parameters[name]
		d, err := descriptor.Parse([]byte(parameter.Value))
		in.check(err)

		d.Protocol = protocol
		body, err := json.Marshal(d)
		in.check(err)

		text = string(body)
		parameter.Value = text
		c.Parameters[name] = parameter
	})
	return text
}

func TestAControlPlaneOfALowerProtocolIsRefused(t *testing.T) {
	inIncident(t, "", pendingStream, func(in hangingShop) {
		in.setProtocol(descriptor.Protocol - 1)

		for _, line := range []string{deployIncident, "state list", "runs list", "rollout list"} {
			in.run(ExitFailed, line).Has("too old for this command line", "`slipway bootstrap`", "the tool that has installed it")
		}
	})
}

func TestARunCanBeCancelledUnderALowerProtocol(t *testing.T) {
	inIncident(t, "", pendingStream, func(in hangingShop) {
		deploy := in.hang(deployIncident)
		in.setProtocol(0)

		in.run(ExitDone, "cancel Shop").Has("is being cancelled")

		deploy.ends(ExitFailed).Has("cancelled")
	})
}

func TestARolloutCanBeCancelledUnderALowerProtocol(t *testing.T) {
	inIncident(t, "", pendingStream, func(in hangingShop) {
		testfiles.Write(in, ".", "flow.yaml", `steps: [{type: deploy, environment: staging}]`)
		testfiles.Write(in, ".", "environments.yaml", `staging: {account: "123456789012", region: us-east-1}`)
		rollout := in.hang("rollout run flow.yaml --environments environments.yaml --app app")
		in.setProtocol(0)

		in.run(ExitDone, "cancel "+regexp.MustCompile(`\b\d{18}\b`).FindString(rollout.output().Text))

		rollout.ends(ExitFailed).Has("cancelled")
	})
}

func TestOnlyTheUpgradeOfRelease020WaitsForOpenRuns(t *testing.T) {
	inIncident(t, "", pendingStream, func(in hangingShop) {
		check := func(protocol int, f bootstrapFlags) error {
			stored := map[string]any{"Name": descriptor.Parameter(descriptor.DefaultName), "Value": in.setProtocol(protocol)}
			upgrade := &installation{name: descriptor.DefaultName, f: &f}
			upgrade.before.Resources = map[string]*state.Resource{"Descriptor": {Properties: stored}}
			return upgrade.checkOpenRuns(in.Context(), fakeplane.Config(in.cloud))
		}
		deploy := in.hang(deployIncident)

		if err := check(0, bootstrapFlags{}); !codes.InError(err, "runs_open") {
			in.Errorf("the upgrade of release 0.2.0 has returned %v, want a refusal", err)
		}
		in.check(check(0, bootstrapFlags{Destroy: true}))
		in.check(check(1, bootstrapFlags{}))

		in.run(ExitDone, "cancel Shop")
		deploy.ends(ExitFailed)
		in.check(check(0, bootstrapFlags{}))
	})
}

func TestRelease020IsNotUpgradedIfItsRunsCannotBeListed(t *testing.T) {
	denied := listedRunsOnly{err: errors.New("denied")}
	if err := refuseOpenRuns(t.Context(), denied, "0.2.0"); !codes.InError(err, "unfinished_work_unchecked") {
		t.Errorf("got %v, want a refusal", err)
	}

	lost := listedRunsOnly{err: &smithy.GenericAPIError{Code: "ResourceNotFoundException"}}
	if err := refuseOpenRuns(t.Context(), lost, "0.2.0"); err != nil {
		t.Errorf("a lost table has no runs, but got %v", err)
	}
}
