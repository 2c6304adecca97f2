package autoscaling

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// refresher is a fake Auto Scaling group that has instance refreshes. A refresh ends after it has been described a few times.
type refresher struct {
	// statuses has the status of each refresh, oldest first. ends is the status with which they end, and is Successful if it is empty.
	statuses []string
	ends     string
	reads    int
	// started has the body of each StartInstanceRefresh that was accepted.
	started   []string
	cancelled int
	// denied is an action that the role lacks. losesResponse is true if the response to the first start is a server error.
	denied        string
	losesResponse bool
	maintenance   string
}

func (f *refresher) respond(call, sent string) (int, string) {
	failure := func(status int, code string) (int, string) {
		return status, "<ErrorResponse><Error><Code>" + code + "</Code></Error></ErrorResponse>"
	}
	last := len(f.statuses) - 1
	running := last >= 0 && f.statuses[last] == "InProgress"
	switch call {
	case f.denied:
		return failure(http.StatusForbidden, "AccessDenied")
	case "StartInstanceRefresh":
		if running {
			return failure(http.StatusBadRequest, "InstanceRefreshInProgress")
		}
		f.statuses = append(f.statuses, "InProgress")
		f.started = append(f.started, sent)
		f.reads = 0
		if f.losesResponse {
			return failure(http.StatusInternalServerError, "InternalFailure")
		}
		return sdktest.Result(call, fmt.Sprintf("<InstanceRefreshId>r-%d</InstanceRefreshId>", last+1))
	case "CancelInstanceRefresh":
		f.cancelled++
		f.statuses[last] = "Cancelled"
	case "DescribeInstanceRefreshes":
		if last < 0 {
			break
		}
		if f.reads++; running && f.reads > 6 {
			f.statuses[last] = cmp.Or(f.ends, "Successful")
		}
		return sdktest.Result(call, fmt.Sprintf(`<InstanceRefreshes><member><InstanceRefreshId>r-%d</InstanceRefreshId><Status>%s</Status>
			<StatusReason>an alarm is on</StatusReason></member></InstanceRefreshes>`, last, f.statuses[last]))
	case "DescribeAutoScalingGroups":
		return sdktest.Result(call, "<AutoScalingGroups><member><AutoScalingGroupName>g</AutoScalingGroupName>"+f.maintenance+"</member></AutoScalingGroups>")
	}
	return sdktest.Result(call, "")
}

func refreshing(policy string) provider.Request {
	return provider.Request{
		Type: "AWS::AutoScaling::AutoScalingGroup", PhysicalID: "g", Previous: launching("1"), Properties: launching("2"), Wait: provider.WaitNone,
		UpdatePolicy: sdktest.Object(`{"AutoScalingInstanceRefresh": ` + policy + `}`),
	}
}

func (f *refresher) follow(t *testing.T, req provider.Request, crashing bool) (provider.Progress, error) {
	return sdktest.Operation{Types: Service(), Answer: f.respond, Crashing: crashing, Request: req}.Follow(t)
}

const plainRefresh = `{"Strategy": "Rolling"}`

func TestOneInstanceRefreshIsStartedAndAwaited(t *testing.T) {
	for name, f := range map[string]refresher{
		"the first refresh":  {},
		"a later one":        {statuses: []string{"Failed"}},
		"behind another one": {statuses: []string{"InProgress"}},
		"a lost response":    {statuses: []string{"Successful"}, losesResponse: true},
	} {
		for _, crashing := range []bool{false, true} {
			f := f
			f.statuses = slices.Clone(f.statuses)
			if _, err := f.follow(t, refreshing(plainRefresh), crashing); err != nil || len(f.started) != 1 || f.statuses[len(f.statuses)-1] != "Successful" || f.cancelled > 0 {
				t.Errorf("%s, crashing %t: %v, %+v", name, crashing, err, f)
			}
		}
	}
}

func TestARefreshThatDoesNotSucceedFailsTheUpdate(t *testing.T) {
	for _, status := range []string{"Failed", "Cancelled", "RollbackSuccessful"} {
		f := refresher{ends: status}
		if _, err := f.follow(t, refreshing(plainRefresh), false); !strings.Contains(fmt.Sprint(err), status+": an alarm is on") {
			t.Errorf("got %v, want the status %s and its reason", err, status)
		}
	}
}

func TestOnlyALaunchSettingStartsARefresh(t *testing.T) {
	var f refresher
	req := refreshing(plainRefresh)
	req.Properties = launching("1")
	req.Properties["HealthCheckGracePeriod"] = "30"
	if _, err := f.follow(t, req, false); err != nil || len(f.started) > 0 {
		t.Errorf("%v, started %q", err, f.started)
	}
}

func TestARoleWithoutTheActionsOfARefreshFails(t *testing.T) {
	for _, action := range []string{"DescribeInstanceRefreshes", "StartInstanceRefresh"} {
		f := refresher{denied: action}

		_, err := f.follow(t, refreshing(plainRefresh), false)

		failure, ok := errors.AsType[*provider.Error](err)
		if !ok || failure.Kind != provider.KindAccessDenied {
			t.Fatalf("%s: got %v, want a denial", action, err)
		}
		if !strings.Contains(failure.Call, action) {
			t.Errorf("the error names the call %q, want %s", failure.Call, action)
		}
	}
}

func TestThePreferencesOfARefresh(t *testing.T) {
	const everything = `{"Strategy": "Rolling", "Preferences": {"MinHealthyPercentage": "50", "MaxHealthyPercentage": 150, "InstanceWarmup": 30,
		"SkipMatching": false, "CheckpointPercentages": [50, 100], "CheckpointDelay": 60, "BakeTime": 600, "AlarmSpecification": {"Alarms": ["errors"]},
		"ScaleInProtectedInstances": "Ignore", "StandbyInstances": "Terminate"}}`
	const kept = "MinHealthyPercentage=50 MaxHealthyPercentage=150 InstanceWarmup=30 SkipMatching=false ScaleInProtectedInstances=Ignore StandbyInstances=Terminate "
	for _, c := range []struct {
		name, policy string
		prepare      func(*refresher, *provider.Request)
		want         string
	}{
		{"CloudFormation's defaults", plainRefresh, nil, "MinHealthyPercentage=100 MaxHealthyPercentage=110 SkipMatching=true"},
		{"those of a root volume", `{"Strategy": "ReplaceRootVolume"}`, nil, "MinHealthyPercentage=90 MaxHealthyPercentage=100"},
		{"a default stays within 100", `{"Strategy": "Rolling", "Preferences": {"MinHealthyPercentage": 0}}`, nil, "MinHealthyPercentage=0 MaxHealthyPercentage=100"},
		{"the group's maintenance policy", plainRefresh, func(f *refresher, _ *provider.Request) {
			f.maintenance = "<InstanceMaintenancePolicy><MinHealthyPercentage>80</MinHealthyPercentage><MaxHealthyPercentage>120</MaxHealthyPercentage></InstanceMaintenancePolicy>"
		}, "MinHealthyPercentage=80 MaxHealthyPercentage=120"},
		{"new subnets match no instance", plainRefresh, func(_ *refresher, req *provider.Request) {
			req.Properties["VPCZoneIdentifier"] = []any{"subnet-2"}
		}, "SkipMatching=false"},
		{"all of them", everything, nil, kept + "CheckpointPercentages.member.2=100 CheckpointDelay=60 BakeTime=600 AlarmSpecification.Alarms.member.1=errors"},
		{"a rollback", everything, func(_ *refresher, req *provider.Request) { req.Undoing = true },
			kept + "CheckpointPercentages.member.1= BakeTime= AlarmSpecification.Alarms.member.1="},
	} {
		t.Run(c.name, func(t *testing.T) {
			var f refresher
			req := refreshing(c.policy)
			if c.prepare != nil {
				c.prepare(&f, &req)
			}
			if _, err := f.follow(t, req, false); err != nil || len(f.started) != 1 {
				t.Fatalf("%v, started %q", err, f.started)
			}
			for pair := range strings.FieldsSeq(c.want) {
				name, want, _ := strings.Cut(pair, "=")
				if got := sdktest.Field(f.started[0], "Preferences."+name); got != want {
					t.Errorf("%s is %q, want %q", name, got, want)
				}
			}
			if desired := sdktest.Field(f.started[0], "DesiredConfiguration.LaunchTemplate.Version"); (desired == "2") != strings.Contains(c.policy, "RootVolume") {
				t.Errorf("the desired version is %q, want one only for a root volume", desired)
			}
		})
	}
}

func TestARollbackCancelsTheRefreshOfTheUpdate(t *testing.T) {
	f := refresher{statuses: []string{"InProgress"}}
	req := refreshing(plainRefresh)
	req.Undoing = true
	if _, err := f.follow(t, req, false); err != nil || fmt.Sprint(f.statuses) != "[Cancelled Successful]" {
		t.Errorf("%v, %+v", err, f)
	}
}
