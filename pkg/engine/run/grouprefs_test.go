package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// usingGroup is a template with a security group, and a topic that shows its Ref.
func usingGroup(properties object) object {
	properties["GroupDescription"] = "web"
	return resources(object{"G": typed("EC2::SecurityGroup", properties), "T": topic(object{"DisplayName": ref("G")})})
}

func (w *world) showsRef(want string) {
	w.Helper()
	same(w, "the Ref of the group", any(want), w.record("App").Resources["T"].Properties["DisplayName"])
}

func TestRefOfASecurityGroupIsItsNameOnlyWithoutAVPC(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(usingGroup(object{"GroupName": "web"})))
	w.showsRef("web")
	w.succeeded(w.deploy(usingGroup(object{"GroupName": "web", "Tags": []any{object{"Key": "k", "Value": "v"}}})), did(counts{Updated: 1, Unchanged: 1}))
	w.showsRef("web")
	w.succeeded(w.deploy(usingGroup(object{"GroupName": "other"})))
	w.showsRef("other")
	w.succeeded(w.deploy(usingGroup(object{"GroupName": "inside", "VpcId": "vpc-1"})))
	w.showsRef(w.record("App").Resources["G"].PhysicalID)
}

func TestAGroupOfAnEarlierReleaseAndItsReplacementKeepTheIDAsTheirRef(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(usingGroup(object{"GroupName": "web"})))
	w.editUnderSidecar(func(rec *state.Record) {
		rec.Resources["G"].Extensions.Ref.Clear()
		rec.Resources["T"].Properties["DisplayName"] = rec.Resources["G"].PhysicalID
	})
	w.succeeded(w.deploy(usingGroup(object{"GroupName": "web"})), did(counts{Unchanged: 2}))
	w.cloud.script("create B", script{fails: fails(provider.KindInvalid)})
	failing := usingGroup(object{"GroupName": "other"})
	failing["Resources"].(object)["B"] = topic(object{"DisplayName": ref("T")})
	w.failed(w.deploy(failing))
	w.showsRef(w.record("App").Resources["G"].PhysicalID)
	w.succeeded(w.deploy(usingGroup(object{"GroupName": "other"})))
	w.showsRef(w.record("App").Resources["G"].PhysicalID)
}
