package run_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// producer exports "id" unless it is told not to; consumer imports it.
func producer(exports bool) object {
	t := object{"Resources": object{"P": topic(object{})}}
	if exports {
		t["Outputs"] = object{"Id": object{"Value": ref("P"), "Export": object{"Name": "the-id"}}}
	}
	return t
}

func consumer() object {
	return resources(object{"C": queue(object{"KmsMasterKeyId": importOf("the-id")})})
}

func (w *world) deployStack(name string, template object) runlog.Header {
	w.Helper()
	return w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{{name: name, template: template}}}))
}

func (w *world) destroyStacks(names ...string) runlog.Header {
	w.Helper()
	a := app{command: runlog.CommandDestroy}
	for _, name := range names {
		a.stacks = append(a.stacks, appStack{name: name})
	}
	return w.finish(w.submitApp(a))
}

func imported(t *testing.T) *world {
	w := newWorld(t)
	w.succeeded(w.deployStack("Producer", producer(true)))
	w.succeeded(w.deployStack("Consumer", consumer()))
	return w
}

// indexedExports returns the entries of the stored exports index, or nil if there is no index.
func (w *world) indexedExports() map[string]state.Export {
	obj, err := w.states.Objects.Get(w.Context(), w.states.ExportsKey(region))
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	return must(state.DecodeExports(must(obj, err)(w).Body))(w).Exports
}

// exported: there are so many exports.
func exported(n int) so {
	return func(w *world, _ runlog.Header) string {
		return unlike("exports", n, len(w.indexedExports()))
	}
}

func TestAnImportedStackIsNotDestroyed(t *testing.T) {
	w := imported(t)
	w.failed(w.destroyStacks("Producer"), says("Consumer"), lives(2))
	// In the right order it is, although the app does not say that one depends on the other.
	w.succeeded(w.destroyStacks("Producer", "Consumer"), lives(0), exported(0))
}

// TestAProducerStaysIfItsConsumerCannotBeDestroyed: the consumer's destroy leaves something behind.
func TestAProducerStaysIfItsConsumerCannotBeDestroyed(t *testing.T) {
	w := imported(t)
	w.cloud.script("delete C", script{fails: fails("AccessDenied")})
	w.cloud.forget()
	w.failed(w.destroyStacks("Consumer", "Producer"), calls("delete C"))
}

func TestAnExportThatIsImportedDoesNotVanish(t *testing.T) {
	w := imported(t)
	w.failed(w.deployStack("Producer", producer(false)), says("the export the-id would go", "Consumer"))
	// For a plan that is only looked at it is a warning.
	h := w.finish(w.submitApp(app{
		command: runlog.CommandPlan, of: runlog.CommandDeploy, stacks: []appStack{{name: "Producer", template: producer(false)}},
		options: request.Options{Lenient: true},
	}))
	w.succeeded(h, says("the-id"))
	together := app{command: runlog.CommandDeploy, stacks: []appStack{
		{name: "Producer", template: producer(false)},
		{name: "Consumer", template: resources(object{"C": queue(object{})}), dependsOn: []string{"Producer"}},
	}}
	w.cloud.forget()
	// The consumer comes after the producer, so the export goes in a second run of the producer.
	h = w.succeeded(w.finish(w.submitApp(together)), exported(0), calls("update C"))
	same(w, "counts", counts{Updated: 1, Unchanged: 1, Outputs: 2}, h.Counts)
}

func TestAStackThatDropsAnImportIsDeployedFirst(t *testing.T) {
	other := appStack{name: "Other", template: resources(object{"O": queue(object{})})}
	from := appStack{name: "Producer", template: producer(false)}
	to := appStack{name: "Consumer", template: resources(object{"C": queue(object{})})}
	for _, stacks := range [][]appStack{{from, to}, {to, from}, {from, to, other}, {other, from, to}, {to, other, from}} {
		w := imported(t)
		h := w.succeeded(w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: stacks})))
		runs := w.children(h.RunID)
		if began, ended := runs["Producer"].StartedAt, runs["Consumer"].FinishedAt; began.Before(ended) {
			t.Errorf("the producer has begun at %s, and its consumer ended at %s", began, ended)
		}
	}
}

func TestAnImportThatNobodyExportsIsRefused(t *testing.T) {
	w := newWorld(t)
	w.failed(w.deployStack("Consumer", consumer()), says("no stack exports the-id"))
}

func TestOutputsFollowTheTemplate(t *testing.T) {
	w := newWorld(t)
	template := func(value string) object {
		return object{
			"Parameters": object{"Size": object{"Type": "Number", "Default": 3}, "Names": object{"Type": "CommaDelimitedList", "Default": "a,b"}},
			"Resources":  object{"P": topic(object{})},
			"Outputs":    object{"V": object{"Value": value}, "Id": object{"Value": ref("P")}, "Size": object{"Value": ref("Size")}},
		}
	}
	w.deploy(template("one"))
	w.succeeded(w.deploy(template("two")), did(counts{Unchanged: 1, Outputs: 1}))
	rec := w.record("App")
	equal(t, "two", rec.Outputs["V"], "V is %v")
	equal(t, rec.Resources["P"].PhysicalID, rec.Outputs["Id"], "Id is %v")
}

func TestTheSidecarHasTheInputsOfTheState(t *testing.T) {
	w := newWorld(t)
	m := w.submit(order{template: object{
		"Parameters": object{"Size": object{"Type": "Number", "Default": 3}, "Name": object{"Type": "String"}},
		"Resources":  object{"P": topic(object{"DisplayName": ref("Name")})},
	}, change: func(r *request.Request) { r.Stacks[0].Parameters = map[string]string{"Name": "given"} }})
	w.succeeded(w.finish(m))
	c := w.sidecar()
	if c.Next.Parameters["Name"] != "given" || c.Next.RunID != m.runID || c.Next.TemplateDigest == "" {
		t.Errorf("the sidecar has %+v, want the given parameter, the run ID and a template digest", c.Next)
	}
}

func TestAStackThatCdkdHasDeployedKeepsItsStackID(t *testing.T) {
	w := newWorld(t)
	stackID := "arn:aws:cloudformation:" + region + ":" + account + ":stack/App/cdkd"
	template := func(name string) object {
		return one("P", topic(object{"DisplayName": object{"Fn::Sub": name + "${AWS::StackId}"}}))
	}
	w.putRecord("App", `"outputs":{},"lastModified":1,"resources":{"P":{"physicalId":"P-0","resourceType":"AWS::SNS::Topic",`+
		`"properties":{"DisplayName":"`+stackID+`"},"attributes":{},"provisionedBy":"sdk"}}`)
	w.cloud.live["P-0"] = thing{Type: "AWS::SNS::Topic", LogicalID: "P"}
	w.succeeded(w.deploy(template("")), did(counts{Unchanged: 1}))
	w.deploy(template("more"))
	equal(t, "more"+stackID, w.record("App").Resources["P"].Properties["DisplayName"], "the update has sent %v")
	other := newWorld(t)
	other.deploy(template(""))
	if got := other.record("App").Resources["P"].Properties["DisplayName"].(string); strings.HasSuffix(got, "/cdkd") {
		t.Errorf("a new stack has the id %s", got)
	}
}

func TestADamagedStateIsRefusedAndATransientFaultIsNot(t *testing.T) {
	w := newWorld(t)
	w.putRecord("App", `"resources":"none"`)
	m := w.submitDeploy(before())
	w.failed(w.finish(m), calls())
	equal(t, nil, m.failed, "the execution has failed: %v")
	w = newWorld(t)
	m = w.submitDeploy(before())
	w.faults.killAt("get cdkd/App/eu-west-1/state.json", false)
	w.faults.dies = false
	w.succeeded(w.finish(m))
}
