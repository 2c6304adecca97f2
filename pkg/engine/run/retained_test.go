package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// retainedBucket returns a world whose stack App has retained a bucket, and the deploy of a rollout that uses it again.
func retainedBucket(t *testing.T, revert bool) (*world, order) {
	w := newWorld(t)
	w.strays = true
	withBucket := resources(object{"A": topic(object{}), "Logs": namedBucket("Retain")})
	w.cloud.script("create Logs", script{id: "logs"})
	w.succeeded(w.deploy(withBucket))
	spec := &restore.Spec{Revert: revert, Stacks: map[string]restore.Stack{}}
	spec.Retain("App", "Logs", w.record("App").Resources["Logs"])
	w.succeeded(w.deploy(resources(object{"A": topic(object{})})))
	return w, order{template: withBucket, change: func(req *request.Request) { req.Stacks[0].Restore = spec }}
}

func importsLocked(w *world) bool {
	_, err := w.engine.States.ReadLock(w.Context(), layout.OwnersStack, layout.OwnersRegion)
	return !state.IsNotFound(err)
}

func TestARolloutAndAnImportCantBothTakeARetainedResource(t *testing.T) {
	importing := order{stack: "Other", template: resources(object{"Logs": namedBucket("Retain")}), options: request.Options{ImportExisting: true}}
	for name, revert := range map[string]bool{"a revert": true, "a rollout after a revert": false} {
		t.Run(name+" plans first", func(t *testing.T) {
			w, reusing := retainedBucket(t, revert)
			first, other := w.submit(reusing), w.submit(importing)
			first.open() // Each run plans before either has saved anything.
			other.open()
			w.succeeded(w.finishOnly(first), recorded("A", "Logs"))
			w.failed(w.finish(other), says("can't be imported", "of stack App"))
			equal(t, false, importsLocked(w), "the lock for imports is held: %t")
		})
		t.Run(name+" is overtaken before it has the lock", func(t *testing.T) {
			w, reusing := retainedBucket(t, revert)
			w.faults.meanwhile("put cdkd/"+layout.OwnersStack+"/", func() { w.succeeded(w.finishOnly(w.submit(importing))) })
			w.cloud.script("create Logs", script{fails: fails(provider.KindInvalid)})
			w.failed(w.finish(w.submit(reusing)), recorded("A"))
			equal(t, false, importsLocked(w), "the lock for imports is held: %t")
		})
	}
}

func TestARevertThatDiesBeforeItsFirstDecisionReleasesTheLockForImports(t *testing.T) {
	w, reusing := retainedBucket(t, true)
	m := w.submit(reusing)
	m.open()
	equal(t, true, importsLocked(w), "after the plan, the lock for imports is held: %t")
	m.stop()
	w.settle(w.engine, m.runID)
	equal(t, false, importsLocked(w), "after the recovery, the lock for imports is held: %t")
}

func TestARevertSendsWhatAWSDoesNotReturnOfARetainedResource(t *testing.T) {
	bucket := func(acl string) object {
		return resources(object{"A": topic(object{}), "Logs": object{
			"Type": "AWS::S3::Bucket", "DeletionPolicy": "Retain", "Properties": object{"BucketName": "logs", "AccessControl": acl},
		}})
	}
	w := newWorld(t)
	w.strays = true
	w.succeeded(w.deploy(bucket("Private")))
	entry := *w.record("App").Resources["Logs"]
	entry.ObservedProperties = map[string]any{"BucketName": "logs"}
	spec := &restore.Spec{Revert: true, Stacks: map[string]restore.Stack{}}
	spec.Retain("App", "Logs", &entry)
	w.succeeded(w.deploy(bucket("LogDeliveryWrite")))
	w.succeeded(w.deploy(resources(object{"A": topic(object{})})))

	w.succeeded(w.finish(w.submit(order{template: bucket("Private"), change: func(req *request.Request) { req.Stacks[0].Restore = spec }})))

	same[any](w, "the bucket's ACL", "Private", w.cloud.live[entry.PhysicalID].Properties["AccessControl"])
}

func TestARevertDoesNotReleaseTheStoreThatItUsesAgain(t *testing.T) {
	w := newWorld(t)
	w.strays = true
	w.succeeded(w.deploy(storeAt("one")))
	original := w.storeOf("App")
	version := restore.Take(w.record("App"), nil)
	spec := &restore.Spec{Revert: true, Stacks: map[string]restore.Stack{"App": {Version: &version}}}
	w.failed(w.deploy(failingStoreAt("two"), noRollback))
	replacement := w.storeOf("App")

	revert := func(req *request.Request) {
		req.Stacks[0].Restore = spec
		req.Consented = []plan.Consent{{Stack: req.Stacks[0].StackRef, LogicalID: "Store", AnyPhysicalID: true}}
	}
	h := w.succeeded(w.finish(w.submit(order{template: storeAt("one"), change: revert})), awaits(0))

	var file planner.File
	if err := runstore.Get(t.Context(), w.objects, runstore.PlanKey(h.RunID), &file); err != nil {
		t.Fatal(err)
	}
	var released []string
	for _, op := range file.Plan.Operations {
		if op.Action == plan.ActionForget {
			released = append(released, op.PhysicalID)
		}
	}
	same(w, "the released stores", []string{replacement}, released)
	same(w, "the store", original, w.storeOf("App"))
}
