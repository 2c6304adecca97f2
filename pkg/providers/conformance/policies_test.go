//go:build emulators

package conformance

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
)

// lifeOf returns a fixture that can create, update and delete the resource of the named test case. The resources that the case depends on
// are already created.
func lifeOf(t *testing.T, name string) *life {
	t.Helper()
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	l := &life{lab: newLab(t), c: cases[slices.IndexFunc(cases, func(c Case) bool { return c.Name == name })]}
	if err := l.prepare(); err != nil {
		t.Fatal(err)
	}
	return l
}

func TestARollingUpdateTerminatesEveryInstanceOnce(t *testing.T) {
	if emulated.Name() != emulated.Moto {
		t.Log("only moto's groups launch instances")
		return
	}
	l := lifeOf(t, "autoscaling-group")
	defer l.cleanUpAfterFailure()
	r, err := l.createResource(l.request(l.c.Type, "Resource", with(l.c.Properties, "DesiredCapacity", "2")))
	if err != nil {
		t.Fatal(err)
	}
	// The test triggers the rolling update with PlacementGroup instead of a new launch template. The moto emulator reports the group's
	// current launch template for every instance, so no instance would appear outdated.
	req := l.change(r, with(r.properties, "PlacementGroup", "near"))
	req.UpdatePolicy = sdktest.Object(`{"AutoScalingRollingUpdate": {"MinInstancesInService": 1, "WaitOnResourceSignals": true, "SuspendProcesses": ["AZRebalance"]}}`)
	_, err = l.runStep(l.provider().Update, req)
	if calls := strings.Join(operations(l.wire.Calls()), " "); err != nil || strings.Count(calls, "TerminateInstanceInAutoScalingGroup") != 2 {
		t.Errorf("%v, after %s", err, calls)
	}
}

func TestAWaitConditionWithTooFewSignalsFails(t *testing.T) {
	if emulated.Name() != emulated.MiniStack {
		t.Log("only MiniStack has wait conditions")
		return
	}
	l := lifeOf(t, "waitcondition")
	defer l.cleanUpAfterFailure()
	if _, err := l.createResource(l.request(l.c.Type, "Resource", with(l.c.Properties, "Count", "2"))); !strings.Contains(fmt.Sprint(err), "timed out") {
		t.Errorf("it ends with %v", err)
	}
}
