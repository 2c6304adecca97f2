package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

// referenceKind writes references between stacks as the CDK does, with exports or with weak references.
type referenceKind struct{ weak bool }

func eachReferenceKind(t *testing.T, test func(groupWorld, referenceKind)) {
	t.Parallel()
	t.Run("exports", func(t *testing.T) { test(newGroupWorld(t), referenceKind{}) })
	t.Run("weak", func(t *testing.T) { test(newGroupWorld(t), referenceKind{weak: true}) })
}

// publishing returns a template that publishes the Ref of the resource id.
func (k referenceKind) publishing(stack, id string, resources ...string) string {
	return k.passing(stack, id, refTo(id), resources...)
}

func (k referenceKind) passing(stack, id, value string, resources ...string) string {
	export := fmt.Sprintf(`, "Export": {"Name": "%s:%s"}`, stack, id)
	if k.weak {
		export = ""
	}
	return fmt.Sprintf(`{"Resources": {%s}, "Outputs": {"Out%s": {"Value": %s%s}}}`, strings.Join(resources, ","), id, value, export)
}

func (k referenceKind) read(stack, id string) string {
	if k.weak {
		return fmt.Sprintf(`{"Fn::GetStackOutput": {"StackName": %q, "Region": "us-east-1", "OutputName": "Out%s"}}`, stack, id)
	}
	return fmt.Sprintf(`{"Fn::ImportValue": "%s:%s"}`, stack, id)
}

func refTo(id string) string { return `{"Ref": "` + id + `"}` }

// inBase64 hides a value from the sandbox, which refuses to delete a resource that another one names.
func inBase64(value string) string { return `{"Fn::Base64": ` + value + `}` }

func topicCalled(id, name string) string {
	return fmt.Sprintf(`%q: {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": %q}}`, id, name)
}

// valueUser returns the resource User, which has a value.
func valueUser(value string) string {
	return `"User": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": ` + value + `}}`
}

const (
	spareTopic   = `"Spare": {"Type": "AWS::SNS::Topic"}`
	failsAtLast  = `"Failing": {"Type": "AWS::SNS::Topic", "DependsOn": "User"}`
	deployEvents = "deploy Events --exclusively --yes"
	deployAll    = "deploy --all --yes"
)

// wantTopics checks which of the topics "old" and "new" exist.
func (w groupWorld) wantTopics(want ...string) {
	w.Helper()
	list, err := w.plane.Capabilities().Simulation.List(w.Context(), sandbox.Filter{Type: "AWS::SNS::Topic"})
	var got []string
	for _, r := range list {
		if name := fmt.Sprint(r.Properties["TopicName"]); name == "old" || name == "new" {
			got = append(got, name)
		}
	}
	slices.Sort(got)
	if err != nil || !slices.Equal(got, want) {
		w.Fatalf("the topics are %q (%v), want %q", got, err, want)
	}
}

func TestADeletionWaitsForAWeakReaderOutsideTheDeployment(t *testing.T) {
	k := referenceKind{weak: true}
	for name, c := range map[string]struct {
		reader, id string
		nested     bool
	}{
		"a replacement":              {reader: "Api", id: "Topic"},
		"a rename":                   {reader: "Api", id: "Renamed"},
		"a reader in another region": {reader: "Api@eu-west-1", id: "Topic"},
		"a reader in a nested stack": {reader: "Api", id: "Topic", nested: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			synth := func(id, topic string) {
				reader := templateWith(valueUser(k.read("Events", id)))
				if c.nested {
					w.write("inner.json", reader)
					reader = templateWith(innerStack)
				}
				w.synth("Events", k.publishing("Events", id, topicCalled(id, topic)), c.reader+"<Events", reader)
			}
			synth("Topic", "old")
			w.expect(0, deployAll)
			synth(c.id, "new")
			for range 2 {
				w.expect(0, deployEvents, "is not deleted yet", "stack Api", "reads an output of this stack")
				w.wantTopics("new", "old")
			}
			w.expect(0, "deploy Api --exclusively --yes")
			w.expect(0, deployEvents, "!is not deleted yet")
			w.wantTopics("new")
		})
	}
}

func TestAResourceOutlivesAReaderThatFails(t *testing.T) {
	eachReferenceKind(t, func(w groupWorld, k referenceKind) {
		for _, rollback := range []string{"", " --no-rollback"} {
			w.synth("Events", k.publishing("Events", "Topic", spareTopic, topicCalled("Topic", "old")), "Api<Events", templateWith(valueUser(k.read("Events", "Topic"))))
			w.expect(0, deployAll)
			w.synth("Events", templateWith(spareTopic), "Api<Events", templateWith(valueUser(`"none"`), failsAtLast))
			w.expect(1, deployAll+rollback)
			w.wantTopics("old")
			if k.weak {
				w.expect(0, deployEvents, "is not deleted yet", "stack Api")
			} else {
				w.expect(1, deployEvents, "it is imported")
			}
			w.wantTopics("old")
			w.synth("Events", templateWith(spareTopic), "Api<Events", templateWith(valueUser(`"none"`)))
			w.expect(0, deployAll)
			w.wantTopics()
		}
	})
}

func TestAFailedFirstReadCountsUntilItIsRolledBack(t *testing.T) {
	w := newGroupWorld(t)
	k := referenceKind{weak: true}
	events := k.publishing("Events", "Topic", topicCalled("Topic", "old"))
	w.synth("Events", events, "Api", templateWith(valueUser(`"none"`)))
	w.expect(0, deployAll)
	w.synth("Events", events, "Api", templateWith(valueUser(k.read("Events", "Topic")), failsAtLast))
	w.expect(1, deployAll+" --no-rollback")
	w.expect(1, "destroy Events --from-state --dry-run", "stack Api still uses Events")
	w.expect(0, "rollback Api --yes")
	w.expect(0, "destroy Events --from-state --dry-run", "!Api")
}

func TestAStackWithAWeakReaderIsDestroyedOnlyExclusively(t *testing.T) {
	k := referenceKind{weak: true}
	reader := templateWith(valueUser(inBase64(k.read("Events", "Topic"))))
	for name, c := range map[string]struct {
		app     []string
		command string
	}{
		"a destroy":      {[]string{"Other", oneQueue}, "destroy Events --from-state --yes"},
		"an empty stack": {[]string{"Events", `{}`, "Api", reader}, deployEvents},
		"a prune":        {[]string{"Other", oneQueue}, "deploy --all --yes --group events --prune"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("Events", k.publishing("Events", "Topic", topicCalled("Topic", "old")), "Api", reader, "Other", oneQueue)
			w.expect(0, "deploy Events Other --yes --group events")
			w.expect(0, "deploy Api --exclusively --yes")
			w.synth(c.app...)

			w.expect(1, c.command, "stack Api still uses Events", "OutTopic")
			w.wantStacks("Api", "Events", "Other")

			w.expect(0, w.advised(1, c.command, "--exclusively")+" --yes --app "+w.app, "stack Api still uses Events")
			w.wantStacks("Api", "Other")
		})
	}
}

func TestAWeakReaderInAPreviewDoesNotStopADestroy(t *testing.T) {
	w := newGroupWorld(t)
	k := referenceKind{weak: true}
	w.synth("Events", k.publishing("Events", "Topic", topicCalled("Topic", "old")))
	w.expect(0, deployAll)
	w.synth("Api-pr-1", templateWith(valueUser(inBase64(k.read("Events", "Topic")))))
	w.expect(0, deployAll+" --preview pr-1")

	w.expect(0, "destroy Events --from-state --yes", "!still uses")

	w.wantStacks("Api-pr-1")
}

func TestStacksThatReadEachOtherWeaklyAreDestroyedTogether(t *testing.T) {
	w := newGroupWorld(t)
	k := referenceKind{weak: true}
	topic := topicCalled("Topic", "one")
	api := k.publishing("Api", "Topic", topicCalled("Topic", "two"), valueUser(k.read("Events", "Topic")))
	w.synth("Events", k.publishing("Events", "Topic", topic), "Api", api)
	w.expect(0, deployAll)
	reads := `"Log": {"Type": "AWS::Logs::LogGroup", "Properties": {"Tags": [{"Key": "api", "Value": ` + k.read("Api", "Topic") + `}]}}`
	w.synth("Events", k.publishing("Events", "Topic", topic, reads), "Api", api)
	w.expect(0, deployEvents)

	w.expect(0, "destroy --all --yes --app "+w.app)

	w.wantStacks()
}

func TestAReplacementThatDeletesFirstNamesItsWeakReaders(t *testing.T) {
	w := newGroupWorld(t)
	k := referenceKind{weak: true}
	w.synth("Events", k.publishing("Events", "Topic", topicCalled("Topic", "old")), "Api<Events", templateWith(valueUser(inBase64(k.read("Events", "Topic")))))
	w.expect(0, deployAll)
	w.expect(0, deployEvents+" --recreate Topic --replace", "can't wait for stack Api", "!is not deleted yet", "1 replaced")
	w.wantTopics("old")
}

func TestAReadOfAnOutputThatTheDeployRemovesIsRefused(t *testing.T) {
	w := newGroupWorld(t)
	k := referenceKind{weak: true}
	reader := templateWith(valueUser(k.read("Events", "Topic")))
	w.synth("Events", k.publishing("Events", "Topic", spareTopic, topicCalled("Topic", "old")), "Api", reader)
	w.expect(0, deployAll)
	w.synth("Events", templateWith(spareTopic), "Api", reader)
	w.expect(1, deployAll, "has no output OutTopic", "This deploy removes the output")
	w.wantTopics("old")
}

func TestAResourceOutlivesTheReadersOfAValueThatIsPassedOn(t *testing.T) {
	w := newGroupWorld(t)
	k := referenceKind{weak: true}
	synth := func(topic string) {
		w.synth("Events", k.publishing("Events", "Topic", topicCalled("Topic", topic)), "Relay", k.passing("Relay", "Topic", k.read("Events", "Topic"), spareTopic),
			"Api", templateWith(valueUser(k.read("Relay", "Topic"))))
	}
	synth("old")
	w.expect(0, deployAll)
	synth("new")
	w.expect(0, "deploy Events Relay --yes", "is not deleted yet")
	w.wantTopics("new", "old")
	w.expect(0, deployAll)
	w.wantTopics("new")
}

func TestTheReadersOfAResourceFollowItsRefactor(t *testing.T) {
	eachReferenceKind(t, func(w groupWorld, k referenceKind) {
		w.synth("Data", k.publishing("Data", "Topic", spareTopic, topicCalled("Topic", "old")), "Api<Data", templateWith(valueUser(k.read("Data", "Topic"))))
		w.expect(0, deployAll)
		synth := func(topic string) {
			w.synth("Data", templateWith(spareTopic), "Events", k.publishing("Events", "Topic", topicCalled("Topic", topic)),
				"Api<Events", templateWith(valueUser(k.read("Events", "Topic"))))
		}
		synth("old")
		w.expect(0, "refactor --yes", "to Events.Topic")
		synth("new")
		w.expect(0, deployEvents, "is not deleted yet", "stack Api")
		w.wantTopics("new", "old")
		w.expect(0, deployAll)
		w.wantTopics("new")
	})
}

func TestAPlanNamesAStackThatUsesAnImportedStore(t *testing.T) {
	const jobs = `"Jobs": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "jobs"}}`
	const named = "stack Api may still use"
	w := newGroupWorld(t)
	k := referenceKind{weak: true}
	word := templateWith(valueUser(`"jobs"`))
	w.synth("Core", templateWith(spareTopic), "Events", k.publishing("Events", "Jobs", jobs), "Api<Events", templateWith(valueUser(k.read("Events", "Jobs"))), "Word", word)
	w.expect(0, deployAll)
	w.expect(0, "state rm Events Jobs --yes")
	w.synth("Core", k.publishing("Core", "Jobs", spareTopic, jobs))
	w.expect(0, "import Core --resource Jobs=jobs --yes")
	w.expect(0, "destroy Core --dry-run", named)
	w.synth("Core", templateWith(spareTopic))
	w.expect(0, "deploy Core --dry-run", named)
}

func TestAResourceThatIsRenamedAfterItsOutputWasDroppedOutlivesItsReaders(t *testing.T) {
	w := newGroupWorld(t)
	k := referenceKind{weak: true}
	reader := templateWith(valueUser(k.read("Events", "Topic")))
	w.synth("Events", k.publishing("Events", "Topic", topicCalled("Topic", "old")), "Api<Events", reader)
	w.expect(0, deployAll)
	synth := func(id, topic string) {
		w.synth("Events", templateWith(topicCalled(id, topic)), "Api", templateWith(spareTopic))
	}
	synth("Topic", "old")
	w.expect(0, deployEvents)
	synth("Renamed", "old")
	w.expect(0, "refactor --yes", "to Events.Renamed")
	synth("Renamed", "new")
	w.expect(0, deployEvents, "is not deleted yet", "stack Api")
	w.wantTopics("new", "old")
	w.expect(0, deployAll)
	w.wantTopics("new")
}

func TestARenamedResourceOutlivesTheReadersOfItsFormerOutput(t *testing.T) {
	w := newGroupWorld(t)
	k := referenceKind{weak: true}
	synth := func(id, topic string) {
		w.synth("Events", k.publishing("Events", id, topicCalled(id, topic)), "Api<Events", templateWith(valueUser(k.read("Events", id))))
	}
	synth("Topic", "old")
	w.expect(0, deployAll)
	synth("Renamed", "old")
	w.expect(0, "refactor --yes", "to Events.Renamed")
	for range 2 {
		w.expect(0, deployEvents)
	}
	synth("Renamed", "new")
	w.expect(0, deployEvents, "is not deleted yet", "stack Api")
	w.wantTopics("new", "old")
	w.expect(0, deployAll)
	w.wantTopics("new")
}
