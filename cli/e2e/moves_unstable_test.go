//go:build unix && !localonly

package e2e

import (
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// newRolloutWorld returns a world whose services are stable only after a full wait.
func newRolloutWorld(t *testing.T) groupWorld {
	t.Parallel()
	w := groupWorld{inProcess: newInProcess(t, "{}")}
	ended := &atomic.Bool{}
	w.openSandbox(local.Options{WrapProvider: func(p provider.Provider) provider.Provider { return rollingOut{p, t, ended} }})
	return w
}

// withService returns a template with a topic, a service and further resources.
func withService(image, more string) string {
	return `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"},
		"Service": {"Type": "AWS::ECS::Service", "Properties": {"ServiceName": "web", "TaskDefinition": "` + image + `"}}` + more + `}}`
}

const unusedTopic = `, "Unused": {"Type": "AWS::SNS::Topic"}`

func TestAMovedServiceIsStillRemembered(t *testing.T) {
	w := newRolloutWorld(t)
	w.synth("Old", withService("web:1", ""), "New", `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}`+unusedTopic+`}}`)
	w.expect(0, deployAll+" --no-wait")

	w.synth("Old", oneTopic, "New", withService("web:1", ""))
	w.moves("Old.Service", "New.Service")

	w.expect(0, deployAll+" --no-wait", "1 moved", "does not delete Unused yet")
	w.expect(0, "state show New", "Unused")
}

func TestAServiceDoesNotLeaveTheDeletesThatWaitForIt(t *testing.T) {
	w := newRolloutWorld(t)
	w.synth("Old", withService("web:1", unusedTopic), "New", oneTopic)
	w.expect(0, deployAll)
	w.synth("Old", withService("web:2", ""), "New", oneTopic)
	w.expect(0, deployAll+" --no-wait", "does not delete Unused yet")

	w.synth("Old", oneTopic, "New", withService("web:2", ""))
	w.moves("Old.Service", "New.Service")
	advised := w.advised(1, deployAll, "--full-wait")

	w.synth("Old", withService("web:2", ""), "New", oneTopic)
	w.moves()
	w.expect(0, advised+" --yes", "1 deleted")

	w.synth("Old", oneTopic, "New", withService("web:2", ""))
	w.moves("Old.Service", "New.Service")
	w.expect(0, deployAll, "1 moved")
}
