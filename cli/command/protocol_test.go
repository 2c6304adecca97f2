//go:build !localonly

package command

import (
	"encoding/json"
	"regexp"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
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
