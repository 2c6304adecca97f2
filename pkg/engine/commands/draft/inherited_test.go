package draft_test

import (
	"context"
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/scripted"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
)

// threeZones is an account with the zones a, b and c, whose default VPC has subnets in the given ones.
type threeZones []string

func (threeZones) Zones(context.Context, string, string) ([]string, error) {
	return []string{region + "a", region + "b", region + "c"}, nil
}

func (threeZones) SSMParameter(context.Context, string, string, string) (string, error) {
	return "", errors.New("there is no such parameter")
}

func (z threeZones) DefaultZones(context.Context, string, string) ([]string, error) { return z, nil }

func (w *world) hasDefaultSubnets(zones ...string) {
	w.engine.Facts = threeZones(zones)
	w.engine.Lookups.DefaultSubnets = threeZones(zones)
}

// secondSubnet is a template with a subnet in the second zone of Fn::GetAZs.
func secondSubnet() object {
	return resources(object{"Second": object{"Type": "AWS::EC2::Subnet", "Properties": object{
		"VpcId": "vpc-1", "CidrBlock": "10.0.1.0/24", "AvailabilityZone": object{"Fn::Select": []any{1, object{"Fn::GetAZs": ""}}},
	}}})
}

func importing(id, physicalID string) tasks.ImportInput {
	return tasks.ImportInput{Resources: map[string]tasks.Selector{id: {Name: physicalID}}}
}

func TestAnImportedSubnetHasCloudFormationsZoneForGood(t *testing.T) {
	w := newWorld(t)
	w.hasDefaultSubnets(region+"a", region+"c")
	w.cloud.Live["subnet-1"] = scripted.Resource{Type: "AWS::EC2::Subnet", Properties: object{"VpcId": "vpc-1", "CidrBlock": "10.0.1.0/24", "AvailabilityZone": region + "c"}}
	app := w.stack("App", secondSubnet())
	w.succeeded(w.task(tasks.Import, importing("Second", "subnet-1"), app))
	w.hasDefaultSubnets()
	w.matches(app)
}

func TestAMovedSubnetKeepsItsZone(t *testing.T) {
	for _, first := range [][]string{nil, {region + "a", region + "c"}} {
		w := newWorld(t)
		w.hasDefaultSubnets(first...)
		both := secondSubnet()
		both["Resources"].(object)["Logs"] = bucket("logs")
		w.deployed(w.stack("App", both))
		w.hasDefaultSubnets(region+"b", region+"c")
		moved := []request.Stack{w.stack("App", resources(object{"Logs": bucket("logs")})), w.stack("Network", secondSubnet())}
		w.succeeded(w.task(tasks.Refactor, tasks.RefactorInput{}, moved...))
		w.owns("Network", ids{"Second": "second"})
		w.matches(moved...)
	}
}

func TestAnImportedGroupWithoutAVPCHasItsNameAsItsRef(t *testing.T) {
	w := newWorld(t)
	w.cloud.Live["sg-1"] = scripted.Resource{Type: "AWS::EC2::SecurityGroup", Properties: object{"GroupDescription": "web", "GroupName": "App-Group-1X"}}
	template := resources(object{"Group": object{"Type": "AWS::EC2::SecurityGroup", "Properties": object{"GroupDescription": "web"}}})
	app := w.stack("App", with(template, "Outputs", object{"Group": object{"Value": object{"Ref": "Group"}}}))
	w.succeeded(w.task(tasks.Import, importing("Group", "sg-1"), app))
	if got := w.state("App").Outputs["Group"]; got != "App-Group-1X" {
		t.Errorf("the Ref is %v, want the group's name", got)
	}
	w.matches(app)
}
