package run_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The automatic rollback is planned from the run log, and `slipway rollback` from the rollback journal. Each deploy of this test is rolled
// back in both ways. Their plans, their calls and what they leave must be the same, unless the deploy says why they are not.
// testdata/rollback-differences.txt has those differences.
func TestTheTwoPlannersOfRollbacksAgree(t *testing.T) {
	var known strings.Builder
	for _, d := range slices.Concat(comparedChanges(), comparedReplacements(), comparedReuses(), comparedFailures()) {
		command, deployCalls := d.rollBackByCommand(t)
		automatic := d.rollBackAutomatically(t, deployCalls)

		differences := linesOnlyIn("automatic", automatic, command) + linesOnlyIn("command  ", command, automatic)
		switch {
		case d.differs == "":
			same(t, d.name, automatic, command)
		case differences == "":
			t.Errorf("%s: the rollbacks no longer differ", d.name)
		default:
			fmt.Fprintf(&known, "%s\n%s\n%s\n", d.name, d.differs, differences)
		}
	}

	golden.Check(t, "testdata/rollback-differences.txt", known.String())
}

// comparedDeploy is a deploy that fails. Unless scripts make one of its resources fail, a further resource fails after all of them.
type comparedDeploy struct {
	name string
	// old and next are the resources before the deploy and in it.
	old, next object
	// earlier, if set, are the resources of another failed deploy between the two. That one is rolled back, unless earlierStays is true.
	earlier      object
	earlierStays bool
	option       func(*request.Options)
	// failing lists the steps that fail the first time, and scripts has what else is special about a step.
	failing []string
	scripts map[string]script
	// differs says why the two rollbacks differ, if they do.
	differs string
}

func allowReplacements(o *request.Options) {
	o.Replace = true
	o.ForceStatefulRecreation = true
}

// failingAfterAll returns a template with some resources, and one that fails after them.
func failingAfterAll(all object) object {
	bad := with(topic(object{}), object{"DependsOn": slices.Sorted(maps.Keys(all))})
	return resources(collections.Merge(all, object{"Bad": bad}))
}

// fail runs the deploy in a new world, and returns the ID of its run.
func (d comparedDeploy) fail(t *testing.T, options ...func(*request.Options)) (*world, string) {
	w := newWorld(t, d.name)
	w.strays = true
	w.succeeded(w.deploy(resources(d.old)))
	if d.earlier != nil {
		w.failed(w.deploy(failingAfterAll(d.earlier), allowReplacements, func(o *request.Options) { o.NoRollback = d.earlierStays }))
	}
	w.cloud.forget()

	scripts := collections.Merge(d.scripts)
	for _, step := range d.failing {
		s := scripts[step]
		s.fails = failsFirst()
		scripts[step] = s
	}
	for step, s := range scripts {
		w.cloud.script(step, s)
	}

	if d.option != nil {
		options = append(options, d.option)
	}
	return w, w.failed(w.deploy(failingAfterAll(d.next), append(options, allowReplacements)...)).RunID
}

// rollBackByCommand describes the rollback of the command. It also returns how many calls the deploy has made.
func (d comparedDeploy) rollBackByCommand(t *testing.T) (lines []string, deployCalls int) {
	w, _ := d.fail(t, noRollback)
	deployCalls = len(w.cloud.calls)
	h := w.rollback(revertFailed, allowReplacements)
	if h.Result == runlog.ResultFailed {
		w.Fatalf("the rollback has failed: %s", w.story(h.RunID))
	}

	var file planner.File
	if err := runstore.Get(t.Context(), w.objects, runstore.PlanKey(h.RunID), &file); err != nil {
		w.Fatalf("reading the plan of the rollback: %v", err)
	}
	return w.describeRollback(file.Plan, deployCalls), deployCalls
}

func (d comparedDeploy) rollBackAutomatically(t *testing.T, deployCalls int) []string {
	w, runID := d.fail(t)

	var undo plan.Plan
	if err := runstore.Get(t.Context(), w.objects, runstore.RollbackKey(runID), &undo); err != nil {
		w.Fatalf("reading the plan of the rollback: %v", err)
	}
	return w.describeRollback(undo, deployCalls)
}

// describeRollback has a line for each operation of a rollback, for each of its calls in their order, and for all that it has left.
func (w *world) describeRollback(undo plan.Plan, deployCalls int) []string {
	lines := collections.Map(undo.Operations, describeRevert)
	for _, lost := range undo.Irreversible {
		lines = append(lines, "warns of "+lost.LogicalID+": "+lost.Reason)
	}
	slices.Sort(lines)

	for i, c := range w.cloud.calls[deployCalls:] {
		lines = append(lines, fmt.Sprintf("call %d: %s %q from %v to %v, snapshot %q", i+1, c.step, c.physicalID, c.previous, c.properties, c.snapshot))
	}

	for _, id := range w.cloud.exists() {
		lines = append(lines, fmt.Sprintf("leaves in AWS %s %v", id, w.cloud.live[id].Properties))
	}
	rec := w.record("App")
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		r := rec.Resources[id]
		lines = append(lines, fmt.Sprintf("leaves the entry %s: %s %v, using %v, with the policies %q and %q",
			id, r.PhysicalID, r.Properties, r.Dependencies, r.DeletionPolicy, r.UpdateReplacePolicy))
	}
	for _, o := range rec.Orphans {
		lines = append(lines, "leaves the orphan "+o.Resource.PhysicalID)
	}
	for _, id := range w.pending("App") {
		lines = append(lines, "leaves for a cleanup "+id)
	}
	return lines
}

func describeRevert(op plan.Operation) string {
	line := fmt.Sprintf("plans to %s %s in pass %d", op.Action, op.ID, op.Pass)
	if op.DeleteFirst {
		line += ", deleting first"
	}
	if len(op.DependsOn) > 0 {
		line += ", after the success of " + strings.Join(slices.Sorted(slices.Values(op.DependsOn)), " ")
	}
	if len(op.After) > 0 {
		line += ", after " + strings.Join(slices.Sorted(slices.Values(op.After)), " ")
	}
	return line
}

func linesOnlyIn(label string, lines, others []string) (text string) {
	for _, line := range lines {
		if !slices.Contains(others, line) {
			text += "  " + label + "  " + line + "\n"
		}
	}
	return text
}

// plainTopic is a stack with the topic A, and further resources.
func plainTopic(more object) object { return collections.Merge(object{"A": showing("one")}, more) }

// readBy is a stack with a resource A, and a queue that refers to it.
func readBy(a object) object { return object{"A": a, "B": queue(object{"KmsMasterKeyId": ref("A")})} }

func topicCalled(name any) object { return topic(object{"TopicName": name}) }

// topicWithPart is a stack with a topic whose replacement deletes first, and its subscription.
func topicWithPart(fifo bool) object {
	return object{
		"A":    topic(object{"TopicName": "fixed", "FifoTopic": fifo}),
		"Part": typed("SNS::Subscription", object{"TopicArn": ref("A"), "Protocol": "sqs", "Endpoint": "e"}),
	}
}

func recreateA(o *request.Options) { o.Recreate = []string{"A"} }

const (
	numbersItsReverts = "The command numbers the reverts of a logical ID, and so only the ID of an operation differs."
	hasNoAdoptions    = "Neither the journal nor the sidecar lists an adopted orphan, so the command leaves it in the state. Its policy retains it."
)

func comparedChanges() []comparedDeploy {
	old := plainTopic(nil)
	adding := func(r object, policy string) object {
		return plainTopic(object{"New": with(r, object{"DeletionPolicy": policy})})
	}

	return []comparedDeploy{
		{
			name: "creates and updates", old: old,
			next: object{"A": showing("two"), "New": showing(ref("A")), "User": queue(object{"KmsMasterKeyId": ref("New")})},
		},
		{name: "a retained create", old: old, next: adding(showing("x"), "Retain")},
		{name: "a create that is retained except on create", old: old, next: adding(showing("x"), "RetainExceptOnCreate")},
		{name: "a create with a snapshot", old: old, next: adding(typed("EC2::Volume", object{"AvailabilityZone": "a", "Size": 1}), "Snapshot")},
		{name: "a change of a policy", old: old, next: object{"A": with(showing("one"), object{"DeletionPolicy": "Retain"})}},
		{name: "a new dependency", old: old, next: object{"A": with(showing("one"), object{"DependsOn": "New"}), "New": showing("x")}},
		{name: "a removal", old: plainTopic(object{"Gone": showing("x")}), next: old},
	}
}

func comparedReplacements() []comparedDeploy {
	old := plainTopic(nil)
	chain := func(name string) object { return object{"A": topicCalled(name), "B": topicCalled(ref("A"))} }
	table := func(key string) object {
		schema := []any{object{"AttributeName": key, "KeyType": "HASH"}}
		return object{"A": typed("DynamoDB::Table", object{"TableName": "table", "KeySchema": schema})}
	}
	firewall := func(acl string) object {
		return object{"A": typed("WAFv2::WebACLAssociation", object{
			"ResourceArn": "arn:aws:apigateway:eu-west-1::/restapis/a/stages/p",
			"WebACLArn":   "arn:aws:wafv2:eu-west-1:111111111111:regional/webacl/" + acl,
		})}
	}

	return []comparedDeploy{
		{name: "a replacement", old: readBy(topicCalled("one")), next: readBy(topicCalled("two"))},
		{name: "a chain of replacements", old: chain("one"), next: chain("two")},
		{name: "a replacement with another type", old: old, next: object{"A": queue(object{})}},
		{name: "a retained replacement", old: readBy(retainedStore("one")), next: readBy(retainedStore("two"))},
		{name: "a replacement that deletes first", old: readBy(association("one")), next: readBy(association("two"))},
		{name: "a stateful replacement that deletes first", old: table("one"), next: table("two")},
		{name: "a replacement that takes the old slot", old: firewall("one"), next: firewall("two")},
		{name: "a replacement with a part", old: topicWithPart(false), next: topicWithPart(true), differs: numbersItsReverts},
		{name: "a recreation", old: old, next: old, option: recreateA},
		{name: "a recreation by another provider", old: old, next: old, option: recreate(provider.RouteCloudControl, "A")},
		{
			name: "a recreation with the same ID", old: object{"A": topicCalled("one")}, next: object{"A": topicCalled("one")},
			option: recreateA, scripts: map[string]script{"create A": {id: "A-1"}},
			differs: "The command finds the earlier ID and properties in the state, and takes the change for one that is already reverted.",
		},
		{
			name: "an update that unexpectedly returns another ID", old: old, next: object{"A": showing("two")},
			scripts: map[string]script{"update A": {id: "another"}},
			differs: "The journal's format has no replacements, so the command infers one from the new ID. The run log has an update.",
		},
	}
}

func comparedReuses() []comparedDeploy {
	old := plainTopic(nil)
	retaining := func(text string) object { return plainTopic(object{"New": data(object{"DisplayName": text})}) }

	return []comparedDeploy{
		{name: "the adoption of an orphan", old: old, earlier: retaining("one"), next: retaining("one"), differs: hasNoAdoptions},
		{name: "the adoption and update of an orphan", old: old, earlier: retaining("one"), next: retaining("two"), differs: hasNoAdoptions},
		{
			name: "the reuse of a retained replacement",
			old:  readBy(retainedStore("one")), earlier: readBy(retainedStore("two")), next: readBy(retainedStore("two")),
			differs: "The reuse has changed no property, so the command finds nothing to revert in its entry. Both switch back when they end.",
		},
		{
			name: "the reuse of the original after another failed deploy",
			old:  readBy(topicCalled("one")), earlier: readBy(topicCalled("two")), earlierStays: true, next: readBy(topicCalled("one")),
			differs: "The automatic rollback reverts its own deploy, and the command reverts both.",
		},
	}
}

func comparedFailures() []comparedDeploy {
	old := plainTopic(nil)
	failingPart := func(name, step string) comparedDeploy {
		return comparedDeploy{name: name, old: topicWithPart(false), next: topicWithPart(true), failing: []string{step}, differs: numbersItsReverts}
	}

	return []comparedDeploy{
		{name: "a failed create", old: old, next: plainTopic(object{"New": showing("x")}), failing: []string{"create New"}},
		{
			name: "a failed create whose resource can't be deleted at once", old: old,
			next:    plainTopic(object{"Used": showing("x"), "New": queue(object{"KmsMasterKeyId": ref("Used")})}),
			failing: []string{"create New", "delete New"}, scripts: map[string]script{"create New": {remnant: true}},
			differs: "The command tries the delete again. The automatic rollback, which directly follows its failure, leaves it to a later run.",
		},
		{
			name: "a failed update that was applied", old: old, next: object{"A": showing("two")},
			failing: []string{"update A"}, scripts: map[string]script{"update A": {leaves: object{"DisplayName": "two"}}},
		},
		{
			name: "a failed update that adds a dependency", old: old, next: object{"A": showing(ref("New")), "New": showing("x")},
			failing: []string{"update A"},
			differs: "The journal lacks the dependencies that a failed update has attempted. The passes give the same order.",
		},
		{name: "a failed replacement", old: readBy(topicCalled("one")), next: readBy(topicCalled("two")), failing: []string{"create A"}},
		{
			name: "a failed replacement that has deleted first", old: readBy(association("one")), next: readBy(association("two")),
			failing: []string{"create A"},
		},
		{
			name: "a failed recreation", old: old, next: old, option: recreateA, failing: []string{"create A"},
			differs: "The journal's format has no replacements, and no property shows this one. The command sends an update that changes nothing.",
		},
		failingPart("a failed delete of a resource with a part", "delete A"),
		failingPart("a failed replacement with a part", "create A"),
		failingPart("a failed create of a part", "create Part"),
	}
}
