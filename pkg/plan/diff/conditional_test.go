package diff

import (
	"slices"
	"testing"
)

func TestAnUpdateIsDestructiveOnlyIfTheDeployMayReplaceTheResource(t *testing.T) {
	launching := func(version, policy string) func(string) string {
		return func(size string) string {
			return `{"Size":{"Type":"Custom::Size","Properties":{"ServiceToken":"handler","Wanted":"` + size + `"}},
				"Template":{"Type":"AWS::EC2::LaunchTemplate","Properties":{"LaunchTemplateData":{"InstanceType":{"Ref":"Size"}}}},
				"R":{"Type":"AWS::AutoScaling::AutoScalingGroup","Properties":{"MinSize":"0","MaxSize":"1","LaunchTemplate":{
					"LaunchTemplateId":{"Ref":"Template"},"Version":{"Fn::GetAtt":` + version + `}}}` + policy + `}}`
		}
	}
	database := func(hour string) string {
		return `{"R":{"Type":"AWS::RDS::DBInstance","Properties":{"PreferredMaintenanceWindow":"sun:0` + hour + `:00-sun:05:00"}}}`
	}
	for _, c := range []struct {
		name                           string
		template                       func(string) string
		serviceDecides, force          bool
		mayNeedReplacement, mayReplace bool
	}{
		{name: "a new version of a launch template", template: launching(`["Template","LatestVersionNumber"]`, "")},
		{name: "the group's policy replaces it", template: launching(`["Size","Version"]`, `,"UpdatePolicy":{"AutoScalingReplacingUpdate":{"WillReplace":true}}`),
			mayNeedReplacement: true, mayReplace: true},
		{name: "an SDK provider changes a maintenance window", template: database, force: true},
		{name: "the service decides, without consent", template: database, serviceDecides: true, mayNeedReplacement: true},
		{name: "the service decides, with consent", template: database, serviceDecides: true, force: true, mayNeedReplacement: true, mayReplace: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			in := resources(t, c.template("2"))
			in.Record = mustDeploy(t, resources(t, c.template("1")))
			in.ServiceDecides = func(string, map[string]any) bool { return c.serviceDecides }
			in.ReplaceStateful = c.force
			result, _ := Compute(in)
			i := slices.IndexFunc(result.Changes, func(c Change) bool { return c.LogicalID == "R" && c.Action == ActionUpdate })
			if i < 0 {
				t.Fatalf("R is not updated: %s", brief(result.Changes))
			}
			got := result.Changes[i]
			if result.MayNeedReplacement(got) != c.mayNeedReplacement || got.MayReplace != c.mayReplace || got.Destructive() != c.mayReplace {
				t.Errorf("MayNeedReplacement is %t, and Destructive is %t for %+v", result.MayNeedReplacement(got), got.Destructive(), got)
			}
		})
	}
}
