package e2e

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// replacedTable is a test fixture that rolls out two versions of an app. The second version replaces a retained table, and removes a topic
// that has a custom name.
type replacedTable struct {
	*revertWalk
	at            walkPlace
	first, second string
}

func newReplacedTable(t *testing.T) replacedTable {
	t.Parallel()
	w := replacedTable{revertWalk: &revertWalk{walkWorld: newWalkWorld(t), failsLate: true, versions: map[string]revertVersion{}}}
	account, _, err := w.plane.Identity(t.Context())
	w.must(err)
	w.at = walkPlace{account, "B", "Orders"}
	w.changeSetting()
	w.app = map[int]revertResource{1: {stack: "B", id: "Orders", table: true, retain: true, shape: 1}, 2: {stack: "B", id: "Topic", shape: 1, reads: 1}}
	w.rollOut(map[string]string{})
	w.first = w.current[w.at]
	w.app = map[int]revertResource{1: {stack: "B", id: "Orders", table: true, retain: true, shape: 2}}
	w.rollOut(map[string]string{})
	w.second = w.current[w.at]
	return w
}

func (w replacedTable) otherStack(resource revertResource) string {
	return w.writeAssembly("other", map[string]jsonObject{"Other": {"Resources": jsonObject{"Taken": resource.template()}}})
}

func (w replacedTable) wantTable(id string) {
	w.Helper()
	if w.current[w.at] != id {
		w.broken("the stack has the table %s, want %s", w.current[w.at], id)
	}
}

func TestAFailedRevertSwitchesBackToThePresentTable(t *testing.T) {
	w := newReplacedTable(t)
	other := w.otherStack(revertResource{shape: 1})
	w.succeed("deploy", "--yes", "--app", other)
	if code, _, _ := w.run("runs", "watch", w.approveRevert()); code != command.ExitFailed {
		w.broken("the revert has not failed, although the name of its topic is taken")
	}
	w.wantTable(w.second)
	if !strings.Contains(w.succeed("rollout", "list"), "a revert has failed") {
		w.broken("the list does not show that the revert has failed")
	}
	w.succeed("destroy", "--yes", "--app", other)
	w.rollout("runs", "watch", w.approveRevert())
	w.wantTable(w.first)
}

// approveRevert starts a revert, which must ask before it switches back to the first table. It approves the revert and returns its ID.
func (w replacedTable) approveRevert() string {
	w.Helper()
	r := w.rollout("rollout", "revert", "prod", "--until-approval")
	if r.Status != eventlog.Waiting || !strings.Contains(r.Approval.Reason, w.first) || !strings.Contains(r.Approval.Reason, w.second) {
		w.broken("the revert is %s with the request %+v, want one that names both tables", r.Status, r.Approval)
	}
	w.must(w.plane.Capabilities().Rollouts.Decide(w.Context(), r.ID, spec.Decision{Reply: r.Approval.Reply, Result: spec.Approve}))
	return r.ID
}

func TestARevertIsStaleIfItsRetainedTableIsTakenAfterThePlan(t *testing.T) {
	w := newReplacedTable(t)
	r := w.rollout("rollout", "revert", "prod", "--review", "--until-approval")
	w.succeed("import", "--yes", "--resource", "Taken="+w.first, "--app", w.otherStack(revertResource{table: true, retain: true, shape: 1}))
	w.must(w.plane.Capabilities().Rollouts.Decide(w.Context(), r.ID, spec.Decision{Reply: r.Approval.Reply, Result: spec.Approve}))
	if code, _, all := w.run("runs", "watch", r.ID); code != command.ExitFailed || !strings.Contains(all, "stale") {
		w.broken("the revert is not stale")
	}
	w.wantTable(w.second)
}

func TestARevertToAVersionWithoutItsFactsNeedsApproval(t *testing.T) {
	w := newReplacedTable(t)

	// Rewrite the stack's versions in the format of release 0.3.0, which had neither their resources nor their SSM values.
	stack := addrs.StackRef{Account: w.at.account, Region: "us-east-1", Name: "B"}
	records := deployed.Store{States: stackstate.New(w.plane.States(), nil)}
	runs, err := records.Record(w.Context(), stack)
	w.must(err)

	objects := w.plane.States().Objects
	key := layout.RolloutVersions.Key(stack.Account, stack.Region, stack.Name)
	stored, err := objects.Get(w.Context(), key)
	w.must(err)
	var record jsonObject
	w.must(json.Unmarshal(stored.Body, &record))

	target := record["deploy"].(jsonObject)["target"]
	delete(record, "deploy")
	record["versions"] = collections.Map(runs.Versions, func(v deployed.Version) jsonObject {
		return jsonObject{"id": v.ID(), "target": target, "began": v.Time, "deployedAt": v.Time}
	})
	body, err := json.Marshal(record)
	w.must(err)
	_, err = objects.Put(w.Context(), key, body, objectstore.Condition{})
	w.must(err)
	w.must(objects.Delete(w.Context(), records.Key(stack), objectstore.Condition{}))

	r := w.rollout("rollout", "revert", "prod", "--to", runs.Versions[1].ID(), "--until-approval")
	for _, want := range []string{"B/Orders: it is created empty", "no record of the SSM parameter /setting"} {
		if r.Status != eventlog.Waiting || !strings.Contains(r.Approval.Reason, want) {
			w.broken("the revert is %s with the request %+v, which lacks %q", r.Status, r.Approval, want)
		}
	}
	w.wantTable(w.second)
}
