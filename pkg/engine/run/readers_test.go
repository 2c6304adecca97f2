package run_test

import (
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func publishingTopic(properties object) object {
	return with(one("P", topic(properties)), object{"Outputs": object{"Id": object{"Value": ref("P")}}})
}

func readingOutput(stack string) object {
	return one("C", showing(object{"Fn::GetStackOutput": object{"StackName": stack, "OutputName": "Id"}}))
}

// Neither cdkd nor release 0.5.0 records which value a stack has read.
func TestAWeakReaderOfAnotherToolPostponesADeletion(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployStack("Producer", publishingTopic(object{})))
	old := w.record("Producer").Resources["P"].PhysicalID
	w.succeeded(w.deployStack("Consumer", readingOutput("Producer")))
	w.putRecord("Consumer", fmt.Sprintf(`"outputs":{},"lastModified":1,"outputReads":[{"sourceStack":"Producer","sourceRegion":%q,"outputName":"Id"}],
		"resources":{"C":{"physicalId":%q,"resourceType":"AWS::SNS::Topic","properties":{"DisplayName":%q},"attributes":{},"provisionedBy":"sdk"}}`,
		region, w.record("Consumer").Resources["C"].PhysicalID, old))
	replaced := publishingTopic(object{"FifoTopic": true})
	for range 2 {
		h := w.succeeded(w.deployStack("Producer", replaced))
		w.succeeded(w.children(h.RunID)["Producer"], says("is not deleted yet", "Consumer"))
		same(w, "what awaits its cleanup", []string{old}, w.pending("Producer"))
	}
	w.succeeded(w.deployStack("Consumer", readingOutput("Producer")))
	w.succeeded(w.deployStack("Producer", replaced), lives(2))
}

func TestAWeakReaderIsDestroyedBeforeItsProducer(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployStack("Producer", publishingTopic(object{})))
	w.succeeded(w.deployStack("Consumer", readingOutput("Producer")))
	w.cloud.forget()
	w.succeeded(w.destroyStacks("Producer", "Consumer"), calls("delete C", "delete P"))
}

func TestOnlyADeletionBehindAnOutputSearchesForReaders(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployStack("Other", one("O", showing("other"))))
	template := func(properties object, more bool) object {
		t := publishingTopic(properties)
		if more {
			t["Resources"].(object)["Q"] = showing("unpublished")
		}
		return t
	}
	w.succeeded(w.deployStack("Producer", template(object{}, true)))
	for _, c := range []struct {
		template object
		want     int
	}{{template(object{"DisplayName": "new"}, true), 0}, {template(object{"DisplayName": "new"}, false), 0}, {template(object{"FifoTopic": true}, false), 1}} {
		w.faults.names = nil
		w.succeeded(w.deployStack("Producer", c.template))
		reads := 0
		for _, name := range w.faults.names {
			if name == "get "+w.states.StateKey("Other", region) {
				reads++
			}
		}
		equal(t, c.want, reads, "the state of another stack was read %d times")
	}
}

func TestAnApprovalIsDueWhenAReaderSwitchesToAnotherStore(t *testing.T) {
	inCompany(t, 1000, whenStateful, func(c *company) {
		deploy := func(home string) string {
			data := with(one("P", queue(object{})), object{"Outputs": object{"Id": object{"Value": ref("P")}}})
			asm := c.synthesize(map[string]object{home: data, "web": readingOutput(home)})
			return must(c.as(ann).Submit(c.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy}))(c)
		}
		c.succeeds(deploy("data"))
		id := deploy("config")
		c.waiting(id)
		must(c.review(olivia, id, approval.Approve))(c)
		c.succeeds(id)
	})
}
