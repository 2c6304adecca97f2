package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// exporting exports a value under the-id, of a resource or as it is written.
func exporting(value any, topicProperties object) object {
	return object{
		"Resources": object{"P": topic(topicProperties)},
		"Outputs":   object{"Id": object{"Value": value, "Export": object{"Name": "the-id"}}},
	}
}

func TestAnExportedValueStaysWhileItIsImported(t *testing.T) {
	for what, change := range map[string][2]object{
		"another text":         {exporting("one", object{}), exporting("two", object{})},
		"a resource's new id":  {exporting(ref("P"), object{}), exporting(ref("P"), object{"FifoTopic": true})},
		"inside of an unknown": {exporting(object{"Fn::Sub": "id-${P}"}, object{}), exporting(object{"Fn::Sub": "id-${P}"}, object{"FifoTopic": true})},
	} {
		w := newWorld(t, what)
		w.deployStack("Producer", change[0])
		w.deployStack("Consumer", consumer())
		w.cloud.forget()
		w.failed(w.deployStack("Producer", change[1]), says("the value of the export the-id would change", "Consumer"), calls())
		// Together with its importer it may: that gets the new value after it.
		h := w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{
			{name: "Producer", template: change[1]}, {name: "Consumer", template: consumer(), dependsOn: []string{"Producer"}},
		}}))
		if h.Result != runlog.ResultSucceeded || w.record("Consumer").Resources["C"].Properties["KmsMasterKeyId"] != w.record("Producer").Outputs["the-id"] {
			t.Errorf("%s, together: %s", what, w.story(h.RunID))
		}
	}
}

func TestAnExportHasOneOwner(t *testing.T) {
	w := newWorld(t)
	w.deployStack("Owner", exporting("one", object{}))
	h := w.deployStack("Rival", exporting("two", object{}))
	if h.Result != runlog.ResultFailed || !told(h, "the-id is already exported by stack Owner") || w.record("Rival") != nil {
		t.Errorf("got %s with %v, want a failure that names the export's owner, and no state for Rival", h.Result, h.Diagnostics)
	}
	both := []appStack{{name: "Left", template: exporting("l", object{})}, {name: "Right", template: exporting("r", object{})}}
	for i := range both {
		both[i].template["Outputs"].(object)["Id"].(object)["Export"] = object{"Name": "new-id"}
	}
	w.failed(w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: both})), says("new-id is already exported by stack Left"))
	// Another region has exports of its own, and one that is gone is free.
	w.destroyStacks("Owner")
	w.succeeded(w.deployStack("Rival", exporting("two", object{})))
}
