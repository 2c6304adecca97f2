package run_test

import (
	"context"
	"fmt"
	"maps"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ignoreUpdates makes AWS accept each update of a topic's display name without applying it.
func ignoreUpdates(w *world) {
	w.cloud.around = func(_ context.Context, verb string, req provider.Request, do try) (provider.Progress, error) {
		if verb != "update" {
			return do()
		}
		missed := &provider.NotInForce{Properties: []string{"DisplayName"}, Reason: "AWS has ignored it"}
		return provider.Progress{Done: true, PhysicalID: req.PhysicalID, NotInForce: missed}, nil
	}
}

func TestAChangeThatIsNotInForceIsSentAgainByEachDeploy(t *testing.T) {
	for depth, stack := range []string{"App", "App~Kid", "App~Kid~Kid"} {
		w := newWorld(t, stack)
		version := func(name string) appStack {
			s := appStack{name: "App", template: one("A", showing(name))}
			for range depth {
				var kid object
				kid, s.nested = w.nesting(s.template, nil, s.nested)
				s.template = one("Kid", kid)
			}
			return s
		}
		live := func() any { return w.cloud.live[w.record(stack).Resources["A"].PhysicalID].Properties["DisplayName"] }
		w.succeeded(w.deployAll(version("old")))

		normal := w.cloud.around
		ignoreUpdates(w)
		for range 2 {
			h := w.partial(w.deployAll(version("new")))
			same(w, "the failure", codes.NotInForce, h.Failure.Code)
			same(w, "the unsettled properties", []string{"DisplayName"}, w.record(stack).Resources["A"].UnsettledProperties)
		}

		w.cloud.around = normal
		w.succeeded(w.deployAll(version("new")))
		same(w, "the live name", "new", live())
		empty(t, w.record(stack).Resources["A"].UnsettledProperties, "%v stay unsettled")
	}
}

// brokenExport is a producer whose export fails once the ID of a new topic is known.
func brokenExport() object {
	template := exporting(object{"Fn::Select": []any{99, object{"Fn::Split": []any{"-", ref("New")}}}}, object{})
	template["Resources"].(object)["New"] = topic(object{})
	return template
}

func TestNoNewStackReadsTheOldValueOfABrokenOutput(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployStack("Producer", exporting("old", object{})))
	readers := []object{importOf("the-id"), {"Fn::GetStackOutput": object{"StackName": "Producer", "OutputName": "Id"}}}

	w.partial(w.deployStack("Producer", brokenExport()), lives(2))
	same(w, "the current outputs", 0, len(w.record("Producer").CurrentOutputs()))
	for _, read := range readers {
		w.failed(w.deployStack("Reader", one("R", showing(read))), says("of stack Producer is out of date"))
	}

	w.succeeded(w.deployStack("Producer", exporting("old", object{})))
	for _, read := range readers {
		w.succeeded(w.deployStack("Reader", one("R", showing(read))))
	}
}

func TestAReaderOfABrokenExportIsDeployedOnlyWithoutItsProducer(t *testing.T) {
	w := newWorld(t)
	reader := func(name string) appStack {
		return appStack{name: "Reader", dependsOn: []string{"Producer"}, template: resources(object{"R": showing(importOf("the-id")), "S": showing(name)})}
	}
	w.succeeded(w.deployAll(appStack{name: "Producer", template: exporting("old", object{})}, reader("one")))

	h := w.failed(w.deployAll(appStack{name: "Producer", template: brokenExport()}, reader("two")))
	same(w, "the failure", "output_outdated", w.children(h.RunID)["Reader"].Failure.Code)

	w.succeeded(w.deployStack("Reader", reader("two").template))
}

func TestAParentDoesNotReadTheOldValueOfABrokenOutput(t *testing.T) {
	w := newWorld(t)
	parent := func(inner object) appStack {
		kid, nested := w.nesting(inner, nil, nil)
		template := one("Kid", kid)
		template["Outputs"] = object{"Passed": object{"Value": att("Kid", "Outputs.Id")}}
		return appStack{name: "App", template: template, nested: nested}
	}
	w.succeeded(w.deployAll(parent(exporting("old", object{}))))

	w.partial(w.deployAll(parent(brokenExport())))

	same(w, "the current outputs", 0, len(w.record("App").CurrentOutputs()))
}

func TestAChangeThatCloudControlWouldNotMakeGoesThroughCloudFormation(t *testing.T) {
	for _, c := range []struct {
		typeName, property string
		stays              object
		was, is            any
	}{
		{"AWS::EC2::TrafficMirrorSession", "NetworkInterfaceId", object{"SessionNumber": 1, "TrafficMirrorFilterId": "f", "TrafficMirrorTargetId": "t"}, "eni-1", "eni-2"},
		{"AWS::Amplify::App", "BasicAuthConfig", object{"Name": "site"}, object{"EnableBasicAuth": true}, nil},
		{"AWS::RDS::DBInstance", "SourceDBInstanceIdentifier", object{"DBInstanceClass": "db.t4g.micro"}, "orders", nil},
	} {
		w := newWorld(t, c.typeName)
		f := withCloudFormation(w)
		deploy := func(value any) runlog.Header {
			properties := c.stays
			if value != nil {
				properties = with(maps.Clone(properties), object{c.property: value})
			}
			return w.deploy(one("It", object{"Type": c.typeName, "Properties": properties}), func(o *request.Options) { o.CloudControl = []string{"all"} })
		}
		w.succeeded(deploy(c.was))

		w.succeeded(deploy(c.is), says("Cloud Control would not apply the change of "+c.property), did(counts{Updated: 1}))

		live := w.cloud.live[w.record("App").Resources["It"].PhysicalID].Properties[c.property]
		same(w, "the live value", fmt.Sprint(c.is), fmt.Sprint(live))
		same(w, "the stacks that are left", 0, len(f.Existing()))
		same(w, "the imports and updates", 2, f.ChangeSets())
	}
}

func TestOnAControlPlaneTheNextRunNamesWhatAnInterruptedOneMayHaveCreated(t *testing.T) {
	w := newWorld(t)
	w.engine.Providers = failingCreates{w.cloud, &provider.Error{Kind: provider.KindInvalid}} // The response dies with the process.
	m := w.submitDeploy(one("Seed", showing("a")))
	m.until(m.atItem("Seed"))
	m.diesIn("Seed", runlog.OpFailed)
	m.stop()
	w.engine.Providers = failingCreates{w.cloud, &provider.Error{Kind: provider.KindUnavailable, Undecided: true}}
	w.settle(w.engine, m.runID)

	w.engine.Providers = w.cloud
	w.engine.Wake = func(context.Context, string) error { return nil }
	w.succeeded(w.deploy(one("Seed", showing("a"))), says("in the interrupted run "+m.runID+", the outcome of its create is unknown"))
	w.succeeded(w.deploy(one("Seed", showing("b"))), silent("interrupted"))
}
