package run_test

import (
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func (w *world) deployApp(options request.Options, stacks ...appStack) runlog.Header {
	w.Helper()
	w.cloud.forget()
	return w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: stacks, options: options}))
}

// planOf returns the ID of a plan run that has succeeded, and what it has stored.
func (w *world) planOf(stacks ...appStack) (runID string, stored runstore.PlanViews) {
	w.Helper()
	h := w.succeeded(w.finish(w.submitApp(app{command: runlog.CommandPlan, of: runlog.CommandDeploy, stacks: stacks})))
	if err := runstore.Get(w.Context(), w.objects, runstore.ViewsKey(h.RunID), &stored); err != nil {
		w.Fatal(err)
	}
	return h.RunID, stored
}

func allowingLossOf(paths ...string) (o request.Options) {
	for _, path := range paths {
		o.AllowChange = append(o.AllowChange, "stateful="+path)
	}
	return o
}

// refusesLoss checks that a run has failed for a loss without consent.
func refusesLoss(_ *world, h runlog.Header) string {
	if h.Failure == nil || h.Failure.Code != codes.DataLoss {
		return fmt.Sprintf("the failure is %+v, want one with the code %s", h.Failure, codes.DataLoss)
	}
	return ""
}

// queues is the stack App with some queues, and a topic that keeps it from being empty.
func queues(ids ...string) appStack {
	all := object{"Stays": topic(object{})}
	for _, id := range ids {
		all[id] = queue(object{})
	}
	return taker(all)
}

func retainedQueue(properties object) object {
	return with(queue(properties), object{"DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain"})
}

func TestALossInALaterStackStopsTheDeployBeforeItsFirstStack(t *testing.T) {
	w := newWorld(t)
	stacks := func(version string, ids ...string) []appStack {
		last := queues(ids...)
		last.dependsOn = []string{"First"}
		return []appStack{{name: "First", template: one("T", showing(version))}, last}
	}
	w.succeeded(w.deployAll(stacks("1", "Jobs")...))

	w.failed(w.deployAll(stacks("2")...), refusesLoss, unbegun, calls(), says("App/Jobs is deleted"), advises("`--allow-change stateful=App/Jobs`"))

	w.succeeded(w.deployApp(allowingLossOf("App/Jobs"), stacks("2")...), calls("update T", "delete Jobs"))
}

func TestAValueCoversOnlyItsOwnLossAndOnlyWithItsCheck(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployAll(queues("Jobs", "Orders")))

	w.failed(w.deployApp(allowingLossOf("App/Jobs"), queues()), refusesLoss, calls(), says("App/Orders"), silent("App/Jobs"))
	w.failed(w.deployApp(request.Options{AllowChange: []string{"**", "destructive=**"}}, queues()), refusesLoss, calls())

	w.succeeded(w.deployApp(allowingLossOf("App/Jobs", "App/Orders"), queues()), lives(1))
}

func TestAValueDoesNotAllowAReplacementThatDeletesData(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployAll(taker(object{"Jobs": queue(object{"QueueName": "old"})})))

	h := w.deployApp(allowingLossOf("**"), taker(object{"Jobs": queue(object{"QueueName": "new"})}))

	w.failed(h, refusesLoss, calls(), advises("--force-stateful-recreation"))
}

func TestConsentCoversOnlyTheLossesOfItsPlan(t *testing.T) {
	w := newWorld(t)
	deploy := func(consented []plan.Consent, s appStack) runlog.Header {
		w.cloud.forget()
		return w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{s}, consented: consented}))
	}
	w.succeeded(w.deployAll(queues("Jobs", "Orders")))
	_, shown := w.planOf(queues("Orders"))
	consented := planrisk.ConsentTo(shown.Views)

	w.failed(deploy(consented, queues()), refusesLoss, calls(), says("App/Orders"), silent("App/Jobs"))
	w.succeeded(deploy(consented, queues("Orders")), calls("delete Jobs"))

	// Another queue with the same logical ID has other data.
	w.succeeded(w.deployAll(queues("Jobs", "Orders")))
	w.failed(deploy(consented, queues("Orders")), refusesLoss, calls())
}

func TestOnlyThePlanOfAnEarlierReleaseIsConsentInItself(t *testing.T) {
	for _, isOld := range []bool{false, true} {
		w := newWorld(t, "old ", isOld)
		w.succeeded(w.deployAll(queues("Jobs")))
		planRun, stored := w.planOf(queues())
		if isOld {
			stored.Views[0].Losses = nil
			w.put(runstore.ViewsKey(planRun), stored)
		}

		h := w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{queues()}, planRun: planRun}))

		if isOld {
			w.succeeded(h, lives(1))
		} else {
			w.failed(h, refusesLoss, lives(2))
		}
	}
}

func TestARenameIsFirstAdvisedToBeRecorded(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployAll(taker(object{"Jobs": retainedQueue(object{"DelaySeconds": 7})})))

	h := w.deployAll(taker(object{"Tasks": retainedQueue(object{"DelaySeconds": 7})}))

	w.failed(h, refusesLoss, advises("run `slipway refactor --write` first. If the loss is meant, deploy with `--allow-change stateful=App/Jobs`."))
}

func TestARetainedStoreIsALossIfItsReaderGoesOnWithAnother(t *testing.T) {
	w := newWorld(t)
	w.strays = true
	w.succeeded(w.deployAll(taker(object{"Old": retainedQueue(object{}), "Other": queue(object{}), "Reader": showing(att("Old", "Arn"))})))
	next := taker(object{"Other": queue(object{}), "Reader": showing(att("Other", "Arn"))})

	w.failed(w.deployAll(next), refusesLoss, calls(), advises("stateful=App/Old`"))

	w.succeeded(w.deployApp(allowingLossOf("App/Old"), next), calls("update Reader"))
}

func TestTheValueOfAStoreCoversItsReadersInOtherStacks(t *testing.T) {
	stacks := func(name string) []appStack {
		data := with(one("Jobs", retainedQueue(object{"QueueName": name})), object{"Outputs": object{"Jobs": object{"Value": att("Jobs", "Arn")}}})
		read := object{"Fn::GetStackOutput": object{"StackName": "Data", "OutputName": "Jobs"}}
		return []appStack{{name: "Data", template: data}, {name: "App", template: one("Reader", showing(read)), dependsOn: []string{"Data"}}}
	}
	for _, planned := range []bool{false, true} {
		w := newWorld(t, "planned ", planned)
		w.strays = true
		w.succeeded(w.deployAll(stacks("old")...))

		refused := w.failed(w.deployAll(stacks("new")...), refusesLoss, unbegun, says("App/Reader switches away from Data/Jobs"))
		same(w, "the advised values", []string{"stateful=Data/Jobs"}, advisedValues(refused))

		next := app{command: runlog.CommandDeploy, stacks: stacks("new"), options: allowingLossOf("Data/Jobs")}
		if planned {
			next.planRun, _ = w.planOf(next.stacks...)
		}
		w.succeeded(w.finish(w.submitApp(next)), did(counts{Replaced: 1, Updated: 1}))
	}
}

func TestTheRemovalOfANestedStackIsJudgedByItsResources(t *testing.T) {
	w := newWorld(t)
	outer := queues()
	outer.template["Resources"].(object)["Kid"], outer.nested = w.nesting(queues("Jobs").template, nil, nil)
	w.succeeded(w.deployAll(outer))

	refused := w.failed(w.deployAll(queues()), refusesLoss, unbegun, calls())
	same(w, "the advised values", []string{"stateful=App~Kid/Jobs"}, advisedValues(refused))

	w.succeeded(w.deployApp(allowingLossOf("App~Kid/Jobs"), queues()), lives(1))
}

func TestAStacksOwnRunRefusesALossThatThePlanCouldNotCompare(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployAll(taker(object{"T": topic(object{"TopicName": "old"})})))
	oldTopic := w.record("App").Resources["T"].PhysicalID
	// The condition of the nested stack depends on a topic that its parent replaces.
	stack := func(name string) appStack {
		inner := with(resources(object{"Stays": topic(object{}), "Jobs": with(queue(object{}), object{"Condition": "Wanted"})}), object{
			"Parameters": object{"P": object{"Type": "String"}},
			"Conditions": object{"Wanted": object{"Fn::Equals": []any{ref("P"), oldTopic}}},
		})
		all := object{"T": topic(object{"TopicName": name})}
		s := taker(all)
		all["Kid"], s.nested = w.nesting(inner, object{"P": ref("T")}, nil)
		return s
	}
	w.succeeded(w.deployAll(stack("old")), lives(3))

	w.failed(w.deployAll(stack("new")), lives(3), because("Kid", "Jobs is deleted"), because("Kid", "--allow-change stateful=App~Kid/Jobs"))

	w.succeeded(w.deployApp(allowingLossOf("App~Kid/Jobs"), stack("new")), lives(2))
}

func TestAStacksOwnRunRefusesAFirstPruneThatThePlanCouldNotCompare(t *testing.T) {
	w := newWorld(t)
	// The condition of the nested stack depends on a topic that does not exist yet.
	upload := object{"Type": "Custom::CDKBucketDeployment", "Condition": "Wanted", "Properties": object{
		"ServiceToken": "arn:aws:lambda:eu-west-1:1:function:f", "DestinationBucketName": "site", "Prune": true,
	}}
	inner := with(resources(object{"Upload": upload}), object{
		"Parameters": object{"P": object{"Type": "String"}},
		"Conditions": object{"Wanted": object{"Fn::Not": []any{object{"Fn::Equals": []any{ref("P"), "none"}}}}},
	})
	all := object{"T": topic(object{})}
	s := taker(all)
	all["Kid"], s.nested = w.nesting(inner, object{"P": ref("T")}, nil)

	w.failed(w.deployAll(s), lives(0), because("Kid", "--allow-change stateful=App~Kid/Upload"))

	w.succeeded(w.deployApp(allowingLossOf("App~Kid/Upload"), s), lives(2))
}

func TestADeleteThatHasFailedNeedsNoNewConsent(t *testing.T) {
	for _, returns := range []bool{false, true} {
		w := newWorld(t, "returns ", returns)
		w.succeeded(w.deployAll(queues("Jobs", "Orders")))
		w.cloud.script("delete Jobs", script{fails: fails(provider.KindInvalid)})
		w.partial(w.deployApp(allowingLossOf("App/Jobs"), queues("Orders")))
		w.partial(w.deployAll(queues("Orders")), calls("delete Jobs"))
		w.cloud.script("delete Jobs", script{})

		if returns { // The queue is in use again, so its next removal is another loss.
			w.succeeded(w.deployAll(queues("Jobs", "Orders")), calls())
			w.failed(w.deployAll(queues("Orders")), refusesLoss, calls())
			continue
		}
		w.failed(w.deployAll(queues()), refusesLoss, says("App/Orders"), silent("App/Jobs is deleted"))
		w.succeeded(w.deployAll(queues("Orders")), calls("delete Jobs"))
		empty(w, w.sidecar().Extensions.ConsentedDeletes.Get(), "the sidecar still has consent for %v")
	}
}

func TestADeleteThatWaitsForAnotherStackNeedsConsentOnce(t *testing.T) {
	w := newWorld(t)
	data := func(id string) appStack {
		return appStack{name: "Data", template: with(queues(id).template, object{"Outputs": object{"Out": object{"Value": att(id, "Arn")}}})}
	}
	reader := taker(object{"Reader": showing(object{"Fn::GetStackOutput": object{"StackName": "Data", "OutputName": "Out"}})})
	w.succeeded(w.deployAll(data("Jobs")))
	w.succeeded(w.deployAll(reader))

	w.failed(w.deployAll(data("Tasks")), refusesLoss, calls(), says("Data/Jobs is deleted"))
	w.succeeded(w.deployApp(allowingLossOf("Data/Jobs"), data("Tasks")), calls("create Tasks"))

	w.succeeded(w.deployApp(allowingLossOf("Data/Jobs"), reader), calls("update Reader"))
	w.succeeded(w.deployAll(data("Tasks")), calls("delete Jobs"))
}

func TestAStackThatADeployDestroysNeedsConsentOnce(t *testing.T) {
	w := newWorld(t)
	other := appStack{name: "Other", template: one("T", topic(object{}))}
	emptied := appStack{name: "App", part: stackgroup.Part{Pruned: true, Emptied: true}}
	w.succeeded(w.deployAll(other, queues("Jobs")))

	w.failed(w.deployAll(other, emptied), refusesLoss, unbegun, says("App/Jobs is deleted"))

	w.cloud.script("delete Jobs", script{fails: fails(provider.KindInvalid)})
	w.holds(w.deployApp(allowingLossOf("App/Jobs"), other, emptied), recorded("Jobs"))
	w.cloud.script("delete Jobs", script{})
	w.succeeded(w.deployAll(other, emptied), calls("delete Jobs"), unrecorded)
}

func TestAFailedDeployKeepsConsentOnlyForItsOldResources(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployAll(taker(object{"Jobs": queue(object{"QueueName": "old"}), "Orders": queue(object{})})))
	replaced := queue(object{"QueueName": "new"})
	failing := taker(object{"Jobs": replaced, "Bad": with(topic(object{}), object{"DependsOn": "Jobs"})})
	w.failed(w.deployApp(request.Options{ForceStatefulRecreation: true, NoRollback: true}, failing), awaits(1))

	w.failed(w.deployAll(taker(object{"Jobs": replaced})), refusesLoss, says("App/Orders"), silent("App/Jobs"))

	w.succeeded(w.deployAll(taker(object{"Jobs": replaced, "Orders": queue(object{})})), calls("delete Jobs"))
}

func TestACopyOfAStackOfCloudFormationIsALoss(t *testing.T) {
	w := newWorld(t)
	w.engine.CloudFormation = &cloudFormation{stacks: map[string]string{"App": "UPDATE_COMPLETE"}}

	for _, options := range []request.Options{{}, {NoCloudFormation: true}} {
		w.failed(w.deployApp(options, queues("Jobs")), refusesLoss, calls(), advises("instead, run `slipway migrate", "`--allow-change stateful=App`"))
	}

	w.succeeded(w.deployApp(allowingLossOf("App"), queues("Jobs")))
}

func TestAControlPlaneRefusesALossUnlessAnApproverAgrees(t *testing.T) {
	inCompany(t, 1000, whenStateful, func(c *company) {
		for _, stack := range []string{"api", "web"} {
			c.succeeds(c.requestDeploy(admin, stack, queues("Jobs").template))
		}

		// The administrator's rule has no approval.
		c.fails(c.requestDeploy(admin, "api", queues().template), "nobody has agreed")
		allowed := run.Submission{Command: runlog.CommandDeploy, Options: allowingLossOf("api/Jobs")}
		c.succeeds(c.request(admin, "api", queues().template, allowed))

		id := c.requestDeploy(ann, "web", queues().template)
		c.waiting(id)
		must(c.review(olivia, id, approval.Approve))(c)
		c.succeeds(id)
	})
}
