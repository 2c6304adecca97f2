package run_test

import (
	"context"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// layer is the cloud behind one route. It keeps the requests of creates and updates.
type layer struct {
	*cloud
	asked []provider.Request
}

func (l *layer) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	l.asked = append(l.asked, req)
	return l.cloud.Create(ctx, req)
}

func (l *layer) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	l.asked = append(l.asked, req)
	return l.cloud.Update(ctx, req)
}

// declining is a direct provider that leaves a change of Cooldown to Cloud Control.
type declining struct{ *layer }

func (d declining) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.Properties["Cooldown"] != req.Previous["Cooldown"] {
		return provider.Progress{}, &provider.Error{Kind: provider.KindImmutable, Code: provider.CodeHandOver}
	}
	return d.layer.Update(ctx, req)
}

// layered gives a world both routes: groups and aliases have a direct provider, which can't set Context.
func layered(w *world) (own, control *layer) {
	own, control = &layer{cloud: w.cloud}, &layer{cloud: w.cloud}
	w.engine.Providers = &provider.Registry{
		Direct: map[string]provider.Provider{"AWS::AutoScaling::AutoScalingGroup": declining{own}, "AWS::Lambda::Alias": own}, CloudControl: control, Provisionable: func(string) bool { return true },
		Unhandled: func(_ string, given []string) []string {
			return slices.DeleteFunc(slices.Clone(given), func(p string) bool { return p != "Context" })
		},
	}
	return own, control
}

func scalingGroup(launches string, policy object, more ...string) object {
	properties := object{"MinSize": "1", "MaxSize": "2", "LaunchConfigurationName": launches}
	for _, name := range more {
		properties[name] = "1"
	}
	return object{"Type": "AWS::AutoScaling::AutoScalingGroup", "Properties": properties, "UpdatePolicy": policy}
}

func rollingBy(members object) object { return object{resourcepolicy.RollingUpdate: members} }

func refreshBy(members object) object { return object{resourcepolicy.InstanceRefresh: members} }

func TestAnInstanceRefreshReachesTheUpdateAndItsRollback(t *testing.T) {
	w := newWorld(t)
	own, _ := layered(w)
	policy := refreshBy(object{"Strategy": "Rolling"})
	w.succeeded(w.deploy(resources(object{"G": scalingGroup("one", policy)})))
	w.failed(w.deploy(resources(object{"G": scalingGroup("two", policy), "Bad": topic(object{"DisplayName": ref("G")})})), silent("not followed"))
	if len(own.asked) != 3 || !own.asked[2].Undoing {
		t.Fatalf("the requests are %v, want a create, an update and its rollback", own.asked)
	}
	same(w, "the policies", []object{policy, policy}, []object{own.asked[1].UpdatePolicy, own.asked[2].UpdatePolicy})
}

func TestARollingUpdateReachesAGroupThatCloudControlHasMadeAndItsRollback(t *testing.T) {
	w := newWorld(t)
	own, control := layered(w)
	policy := rollingBy(object{"WaitOnResourceSignals": true})
	w.succeeded(w.deploy(resources(object{"G": scalingGroup("one", policy)})))
	w.editUnderSidecar(func(rec *state.Record) { rec.Resources["G"].ProvisionedBy = string(provider.RouteCloudControl) })
	w.cloud.script("create B", script{fails: fails(provider.KindInvalid)})
	balanced := scalingGroup("two", policy)
	balanced["Properties"].(object)["TargetGroupARNs"] = []any{"arn:aws:elasticloadbalancing:eu-west-1:111111111111:targetgroup/web/1"}
	w.failed(w.deploy(resources(object{"G": balanced, "B": topic(object{"DisplayName": ref("G")})})), says("waits for health checks"))
	if len(own.asked) != 3 || len(control.asked) != 1 {
		t.Fatalf("directly %v, through Cloud Control %v", own.asked, control.asked)
	}
	for i, launches := range []any{"two", "one"} {
		same(w, "launches", launches, own.asked[i+1].Properties["LaunchConfigurationName"])
		same(w, "the policy", policy, own.asked[i+1].UpdatePolicy)
		same(w, "undoing", launches == "one", own.asked[i+1].Undoing)
	}
}

func TestAChangeThatTheSDKProviderCannotMakeGoesToCloudControl(t *testing.T) {
	for _, property := range []string{"Context", "Cooldown"} {
		w := newWorld(t, property)
		own, control := layered(w)
		w.deploy(resources(object{"G": scalingGroup("one", object{})}))
		w.succeeded(w.deploy(resources(object{"G": scalingGroup("one", object{}, property)})))
		w.succeeded(w.deploy(resources(object{"G": scalingGroup("two", object{}, property)})))
		same(w, "requests", []int{1, 2}, []int{len(own.asked), len(control.asked)})
	}
}

func TestARollingUpdateThatCloudControlWouldLeaveOutIsRefused(t *testing.T) {
	w := newWorld(t)
	layered(w)
	w.deploy(one("G", scalingGroup("one", object{})))
	w.cloud.forget()

	h := w.deploy(one("G", scalingGroup("two", rollingBy(object{}), "Context")))

	w.failed(h, says("the instances would keep their old configuration"), calls())
	w.succeeded(w.deploy(one("G", scalingGroup("two", object{}, "Context"))), calls("update G"))
}

func TestThePlanExplainsTheEffectOfAnUpdatePolicy(t *testing.T) {
	for _, c := range []struct {
		next    object
		says    string
		touches bool
	}{
		{scalingGroup("two", rollingBy(object{"PauseTime": "5 minutes"})), "is not a duration", false},
		{scalingGroup("two", rollingBy(object{"MaxBatch": 1})), "has no MaxBatch", false},
		{scalingGroup("two", rollingBy(object{"MinInstancesInService": 2})), "less than the group's MaxSize", false},
		{scalingGroup("two", object{"UseOnlineResharding": true}), "UseOnlineResharding of the UpdatePolicy is not followed", true},
		{scalingGroup("two", refreshBy(object{})), "needs the Strategy Rolling or ReplaceRootVolume", false},
		{scalingGroup("two", refreshBy(object{"Strategy": "Rolling", "Preferences": object{"Warmup": 1}})), "Preferences has no Warmup", false},
		{scalingGroup("two", refreshBy(object{"Strategy": "Rolling", "Preferences": object{"MinHealthyPercentage": 50, "MaxHealthyPercentage": 200}})), "differ by at most 100", false},
		{scalingGroup("two", object{resourcepolicy.InstanceRefresh: object{}, resourcepolicy.RollingUpdate: object{}}), "exclude each other", false},
	} {
		w := newWorld(t, c.says)
		layered(w)
		w.deploy(resources(object{"G": scalingGroup("one", object{})}))
		w.cloud.forget()
		h := w.deploy(resources(object{"G": c.next}))
		if c.touches {
			w.succeeded(h, says(c.says), calls("update G"))
		} else {
			w.failed(h, says(c.says), calls())
		}
	}
}

func TestAReplacingUpdateMakesANewGroupUnderItsCreationPolicy(t *testing.T) {
	w := newWorld(t)
	own, _ := layered(w)
	signal := object{resourcepolicy.ResourceSignal: object{"Timeout": "PT1M"}}
	deploy := func(launches string) runlog.Header {
		g := scalingGroup(launches, object{"AutoScalingReplacingUpdate": object{"WillReplace": true}})
		g["CreationPolicy"] = signal
		w.cloud.forget()
		return w.deploy(resources(object{"G": g}))
	}
	deploy("one")
	w.succeeded(deploy("two"), calls("create G", "delete G"))
	same(w, "the policy", signal, own.asked[1].CreationPolicy)
}

func TestThePolicyOfAnAliasIsResolvedWhenItsTurnHasCome(t *testing.T) {
	w := newWorld(t)
	own, _ := layered(w)
	for _, version := range []string{"1", "2"} {
		w.succeeded(w.deploy(resources(object{"App" + version: topic(object{}), "A": object{
			"Type": "AWS::Lambda::Alias", "Properties": object{"FunctionName": "f", "Name": "live", "FunctionVersion": version},
			"UpdatePolicy": object{resourcepolicy.AliasUpdate: object{"ApplicationName": ref("App" + version), "DeploymentGroupName": "g"}},
		}})))
	}
	if shift, err := resourcepolicy.ShiftOf(own.asked[1].UpdatePolicy); err != nil || !slices.Contains(w.cloud.exists(), shift.ApplicationName) {
		t.Errorf("%+v, %v; there are %v", shift, err, w.cloud.exists())
	}
}

func TestNoWaitAppliesToACertificateOnlyIfNothingDependsOnIt(t *testing.T) {
	w := newWorld(t)
	_, control := layered(w)
	certificate := object{"Type": "AWS::CertificateManager::Certificate", "Properties": object{"DomainName": "www.example.com"}}
	w.succeeded(w.deploy(resources(object{"Alone": certificate, "Used": certificate, "User": topic(object{"DisplayName": ref("Used")})}),
		func(o *request.Options) { o.Wait = provider.WaitNone }))
	modes := map[string]provider.WaitMode{}
	for _, req := range control.asked {
		modes[req.LogicalID] = req.Wait
	}
	same(w, "modes", map[string]provider.WaitMode{"Alone": provider.WaitNone, "Used": provider.WaitDefault, "User": provider.WaitNone}, modes)
}

func TestAWaitConditionThatNothingCanSignalIsRefused(t *testing.T) {
	w := newWorld(t)
	w.failed(w.deploy(resources(object{"W": object{"Type": "AWS::CloudFormation::WaitCondition"}})), says("without a Handle"), calls())
}

func TestTheUpdateOfAWaitConditionIsRefused(t *testing.T) {
	w := newWorld(t)
	waitFor := func(seconds string) object {
		return one("Wait", typed("CloudFormation::WaitCondition", object{"Handle": "https://example.com/handle", "Timeout": seconds}))
	}
	w.succeeded(w.deploy(waitFor("60")))
	w.cloud.forget()
	w.failed(w.deploy(waitFor("120")), warns("Wait", "can't be updated"), calls())
}
