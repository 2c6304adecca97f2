package autoscaling

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type fakeInstance struct {
	id, version string
	age         int
	terminating bool
}

// fleet is a fake Auto Scaling group that maintains its size. Instances launch and terminate as it is polled.
type fleet struct {
	minSize, size, launched int
	version, broken         string
	instances               []*fakeInstance
	suspended               bool
	// Statistics of the update: the lowest number of healthy instances, the highest number terminating at once, and the total number
	// terminated.
	minHealthy, maxTerminating, terminated int
}

func newFleet(size int) *fleet {
	f := &fleet{minSize: 1, size: size, version: "1"}
	for range 5 {
		f.tick()
	}
	f.minHealthy = size
	return f
}

func (f *fleet) passing(m *fakeInstance) bool {
	return !m.terminating && m.age > 2 && m.version != f.broken
}

func (f *fleet) count(which func(*fakeInstance) bool) int {
	return len(f.instances) - len(slices.DeleteFunc(slices.Clone(f.instances), which))
}

func (f *fleet) tick() {
	f.instances = slices.DeleteFunc(f.instances, func(m *fakeInstance) bool { m.age++; return m.terminating && m.age > 2 })
	for f.count(func(m *fakeInstance) bool { return !m.terminating }) > f.size {
		oldest := f.instances[slices.IndexFunc(f.instances, func(m *fakeInstance) bool { return !m.terminating })]
		oldest.terminating = true
		oldest.age = 0
	}
	for ; len(f.instances) < f.size; f.launched++ {
		f.instances = append(f.instances, &fakeInstance{id: fmt.Sprint("i-", f.launched), version: f.version})
	}
	f.minHealthy = min(f.minHealthy, f.count(f.passing))
	f.maxTerminating = max(f.maxTerminating, f.count(func(m *fakeInstance) bool { return m.terminating }))
}

func (f *fleet) versions() (all string) {
	for _, m := range f.instances {
		if !m.terminating {
			all += m.version
		}
	}
	return all
}

func (f *fleet) respond(call, sent string) (int, string) {
	content := ""
	switch call {
	case "UpdateAutoScalingGroup", "CreateAutoScalingGroup":
		f.version = cmp.Or(sdktest.Field(sent, "LaunchTemplate.Version"), f.version)
		for name, into := range map[string]*int{"MinSize": &f.minSize, "DesiredCapacity": &f.size} {
			if n, err := strconv.Atoi(sdktest.Field(sent, name)); err == nil {
				*into = n
			}
		}
	case "SuspendProcesses", "ResumeProcesses":
		f.suspended = call == "SuspendProcesses"
	case "TerminateInstanceInAutoScalingGroup":
		m := f.instances[slices.IndexFunc(f.instances, func(m *fakeInstance) bool { return m.id == sdktest.Field(sent, "InstanceId") })]
		m.terminating = true
		m.age = 0
		f.terminated++
		if sdktest.Field(sent, "ShouldDecrementDesiredCapacity") == "true" {
			f.size--
		}
	case "DescribeInstanceStatus":
		for _, m := range f.instances {
			if f.passing(m) {
				content += "<item><instanceId>" + m.id + "</instanceId><instanceStatus><status>ok</status></instanceStatus><systemStatus><status>ok</status></systemStatus></item>"
			}
		}
		return http.StatusOK, "<DescribeInstanceStatusResponse><instanceStatusSet>" + content + "</instanceStatusSet></DescribeInstanceStatusResponse>"
	case "DescribeAutoScalingGroups":
		f.tick()
		for _, m := range f.instances {
			state := map[bool]string{true: "InService", false: "Pending"}[m.age > 2]
			if m.terminating {
				state = "Terminating"
			}
			content += fmt.Sprintf(`<member><InstanceId>%s</InstanceId><LifecycleState>%s</LifecycleState><HealthStatus>Healthy</HealthStatus>
				<LaunchTemplate><LaunchTemplateId>lt-1</LaunchTemplateId><Version>%s</Version></LaunchTemplate></member>`, m.id, state, m.version)
		}
		content = fmt.Sprintf(`<AutoScalingGroups><member><MinSize>%d</MinSize><MaxSize>6</MaxSize><DesiredCapacity>%d</DesiredCapacity>
			<Instances>%s</Instances></member></AutoScalingGroups>`, f.minSize, f.size, content)
	}
	return sdktest.Result(call, content)
}

func launching(version string) map[string]any {
	return sdktest.Object(`{"AutoScalingGroupName": "g", "MinSize": "1", "MaxSize": "6", "LaunchTemplate": {"LaunchTemplateId": "lt-1", "Version": "` + version + `"}}`)
}

func (f *fleet) update(t *testing.T, from, to, policy string, crashing bool) error {
	return sdk.Err(sdktest.Operation{Types: Service(), Answer: f.respond, Crashing: crashing, Request: provider.Request{
		Type: "AWS::AutoScaling::AutoScalingGroup", PhysicalID: "g", Previous: launching(from), Properties: launching(to), Wait: provider.WaitNone,
		UpdatePolicy: sdktest.Object(`{"AutoScalingRollingUpdate": ` + policy + `}`),
	}}.Follow(t))
}

func TestARollingUpdateReplacesEveryInstanceOnceWithinItsBounds(t *testing.T) {
	for _, c := range []struct{ size, batch, inService int }{{1, 1, 0}, {1, 1, 1}, {4, 1, 0}, {5, 2, 2}, {4, 3, 3}, {3, 2, 3}} {
		for _, crashing := range []bool{false, true} {
			f := newFleet(c.size)
			policy := fmt.Sprintf(`{"MaxBatchSize": "%d", "MinInstancesInService": %d, "PauseTime": "PT20S", "SuspendProcesses": ["AZRebalance"]}`, c.batch, c.inService)
			err := f.update(t, "1", "2", policy, crashing)
			if err != nil || f.versions() != strings.Repeat("2", c.size) || f.terminated != c.size || f.maxTerminating > c.batch ||
				f.minHealthy < max(c.inService, c.size-c.batch) || f.suspended || f.minSize != 1 {
				t.Errorf("%+v, crashing %t: %v, versions %s, %+v", c, crashing, err, f.versions(), f)
			}
		}
	}
}

func TestWithoutAPolicyInstancesStay(t *testing.T) {
	if f := newFleet(2); f.update(t, "1", "2", "null", false) != nil || f.versions() != "11" || f.version != "2" {
		t.Errorf("got %s, %+v; want two instances of version 1 in a group of version 2", f.versions(), f)
	}
}

func TestInstancesThatDoNotComeUpStopTheUpdateAndOnlyTheyAreRolledBack(t *testing.T) {
	for _, inService := range []int{2, 3} {
		f := newFleet(3)
		f.broken = "2"
		policy := fmt.Sprintf(`{"MinInstancesInService": %d, "WaitOnResourceSignals": true, "PauseTime": "PT1M", "SuspendProcesses": ["HealthCheck"]}`, inService)
		if err := f.update(t, "1", "2", policy, false); err == nil || !strings.Contains(err.Error(), "the rolling update has stopped") || f.suspended {
			t.Fatalf("got %v, %+v; want a stopped rolling update and no suspended processes", err, f)
		}
		if err := f.update(t, "2", "1", policy, false); err != nil || f.versions() != "111" || f.minHealthy < inService || f.terminated > 2 {
			t.Errorf("%v, versions %s, %+v", err, f.versions(), f)
		}
	}
}

func TestACreationPolicyFailsAGroupWhoseInstancesAreNotHealthy(t *testing.T) {
	for broken, want := range map[string]string{"": "<nil>", "1": "0 of 2 instances are healthy"} {
		f := &fleet{size: 2, broken: broken}
		_, err := sdktest.Operation{Types: Service(), Answer: f.respond, Request: provider.Request{
			Type: "AWS::AutoScaling::AutoScalingGroup", Properties: launching("1"), CreationPolicy: sdktest.Object(`{"ResourceSignal": {"Count": 2, "Timeout": "PT1M"}}`),
		}}.Follow(t)
		if !strings.Contains(fmt.Sprint(err), want) || err == nil && f.count(f.passing) < 2 {
			t.Errorf("%v, want %s", err, want)
		}
	}
}
