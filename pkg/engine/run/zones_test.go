package run_test

import (
	"context"
	"errors"
	"testing"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// defaultSubnets is an account whose default VPC has subnets in these zones, or that responds with this error.
type defaultSubnets struct {
	zones []string
	err   error
}

func (d defaultSubnets) DefaultZones(context.Context, string, string) ([]string, error) {
	return d.zones, d.err
}

var onlyInB = defaultSubnets{zones: []string{region + "b"}}

// zoned is a topic that shows all zones of Fn::GetAZs.
func zoned() object {
	return topic(object{"DisplayName": object{"Fn::Join": []any{" ", object{"Fn::GetAZs": ""}}}})
}

func (w *world) hasZones(stack, id string, want string) {
	w.Helper()
	same(w, "the zones of "+stack, any(want), w.record(stack).Resources[id].Properties["DisplayName"])
}

const bothZones = region + "a " + region + "b"

func TestAStackGetsCloudFormationsZonesAndKeepsThem(t *testing.T) {
	for _, c := range []struct {
		name    string
		account defaultSubnets
		want    string
		check   so
	}{
		{"a zone lacks a default subnet", onlyInB, region + "b", silent("ec2:")},
		{"there is no default VPC", defaultSubnets{}, bothZones, silent("ec2:")},
		{"the role is that of an earlier release", defaultSubnets{err: &smithy.GenericAPIError{Code: "UnauthorizedOperation"}}, bothZones, says("ec2:DescribeSubnets is denied")},
	} {
		w := newWorld(t, c.name)
		w.engine.Lookups.DefaultSubnets = c.account
		w.succeeded(w.deploy(one("A", zoned())), c.check)
		w.hasZones("App", "A", c.want)
		for _, later := range []defaultSubnets{{zones: []string{region + "a"}}, {err: errors.New("it must not be asked")}} {
			w.engine.Lookups.DefaultSubnets = later
			w.succeeded(w.deploy(one("A", zoned())), did(counts{Unchanged: 1}), silent("ec2:"))
		}
	}
}

func TestUnreadableDefaultSubnetsRefuseThePlan(t *testing.T) {
	w := newWorld(t)
	w.engine.Lookups.DefaultSubnets = defaultSubnets{err: errors.New("EC2 is down")}
	w.failed(w.deploy(one("A", zoned())), says("EC2 is down"), calls())
}

func TestAStackKeepsTheZonesOfADeployThatHasFailed(t *testing.T) {
	w := newWorld(t)
	w.engine.Lookups.DefaultSubnets = onlyInB
	w.succeeded(w.deploy(one("First", topic(object{}))))
	w.cloud.script("create B", script{fails: fails(provider.KindInvalid)})
	w.failed(w.deploy(resources(object{"A": zoned(), "B": topic(object{"DisplayName": ref("A")})}), noRollback))
	w.hasZones("App", "A", region+"b")
	w.succeeded(w.deploy(one("A", zoned())))
	w.hasZones("App", "A", region+"b")
}

func TestANewStackGetsTheZonesOfItsParentOrOfAStackThatItReads(t *testing.T) {
	w := newWorld(t)
	network := object{"Resources": object{"A": zoned()}, "Outputs": object{"Subnet": object{"Value": ref("A"), "Export": object{"Name": "subnet"}}}}
	w.succeeded(w.deploy(network))
	w.engine.Lookups.DefaultSubnets = onlyInB
	w.succeeded(w.deployStack("Reader", resources(object{"A": zoned(), "B": topic(object{"DisplayName": importOf("subnet")})})))
	w.hasZones("Reader", "A", bothZones)
	w.succeeded(w.deployStack("Stranger", one("A", zoned())))
	w.hasZones("Stranger", "A", region+"b")

	kid, nested := w.nesting(one("A", zoned()), nil, nil)
	network["Resources"] = object{"A": zoned(), "Kid": kid}
	w.succeeded(w.deployAll(appStack{name: "App", template: network, nested: nested}))
	w.hasZones("App~Kid", "A", bothZones)
}

// outage is an account in which only zone b is available.
type outage struct{ run.Facts }

func (outage) Zones(context.Context, string, string) ([]string, error) {
	return []string{region + "b"}, nil
}

func TestAStackAndItsNewRelativesKeepTheirZonesDuringAnOutage(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(one("A", zoned())))
	w.engine.Facts = outage{w.engine.Facts}
	kid, nested := w.nesting(one("A", zoned()), nil, nil)
	w.succeeded(w.deployAll(appStack{name: "App", template: resources(object{"A": zoned(), "Kid": kid}), nested: nested}))
	w.hasZones("App", "A", bothZones)
	w.hasZones("App~Kid", "A", bothZones)
}
