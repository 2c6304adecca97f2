package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Unlike a topic, an Auto Scaling group stabilizes late, so a deploy only waits for it if something demands that.
func TestTheDeployThatAwaitsTheCutOffUpdateOfAGroupMakesThePostponedDeletes(t *testing.T) {
	groupAt := func(version string) object {
		group := typed("AutoScaling::AutoScalingGroup", object{"MinSize": "1", "MaxSize": "1", "LaunchConfigurationName": version})
		return resources(object{"Image" + version: showing("image"), "Service": with(group, object{"DependsOn": "Image" + version})})
	}
	fully := func(o *request.Options) { o.Wait = provider.WaitFull }
	w, c := newCrashingWorld(t)
	w.succeeded(w.deploy(groupAt("good")))
	c.cancelled(w, w.submitDeploy(groupAt("bad"), fully))
	w.succeeded(w.deploy(groupAt("bad"), noWait), lives(3))
	w.failed(w.forceOut("update Service", groupAt("next")), marked("Service"))
	c.repaired = true

	w.succeeded(w.deploy(groupAt("next"), fully), marked(), lives(2))
}
