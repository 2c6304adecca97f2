package run_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func importExisting(o *request.Options) { o.ImportExisting = true }

func namedBucket(policy string) object {
	return object{"Type": "AWS::S3::Bucket", "DeletionPolicy": policy, "Properties": object{"BucketName": "logs"}}
}

// worldWithBucket has a bucket that no stack owns.
func worldWithBucket(t *testing.T) *world {
	w := newWorld(t)
	w.strays = true
	w.cloud.live["logs"] = thing{Type: "AWS::S3::Bucket", LogicalID: "Logs", Properties: object{"BucketName": "logs"}}
	return w
}

// bucketOwner is a CloudFormation that has no stacks, but knows the owner of every resource.
type bucketOwner struct {
	cloudFormation
	owner  string
	denied error
}

func (b *bucketOwner) CloudFormation(context.Context, func(context.Context, []byte) (string, error)) cfn.Service {
	return b
}

func (b *bucketOwner) Owner(context.Context, string, string) (string, error) {
	return b.owner, b.denied
}

func TestADeployImportsNothingThatMayHaveAnOwner(t *testing.T) {
	for want, service := range map[string]*bucketOwner{
		"the CloudFormation stack Theirs has it":   {owner: "Theirs"},
		"not known whether a CloudFormation stack": {denied: diag.Errorf("AWS refuses cloudformation:DescribeStackResources", "")},
	} {
		w := worldWithBucket(t)
		w.engine.CloudFormation = service
		w.holds(w.deploy(resources(object{"Logs": namedBucket("Retain")}), importExisting), says(want), calls())
	}
}

func TestADeniedReadOfANameWarnsAndImportsNothing(t *testing.T) {
	w := worldWithBucket(t)
	w.cloud.unread = func(context.Context, provider.Request) *provider.Error {
		return &provider.Error{Kind: provider.KindAccessDenied, Message: "not authorized to perform: s3:GetBucketTagging"}
	}
	a := app{command: runlog.CommandDeploy, options: request.Options{ImportExisting: true}, stacks: []appStack{{name: "App", template: resources(object{"Logs": namedBucket("Retain")})}}}
	h := w.finish(w.submitApp(a))
	w.holds(h, calls("create Logs"), says("s3:GetBucketTagging"))
}

func TestOnlyNewCustomNamesAreRead(t *testing.T) {
	w := newWorld(t)
	var reads atomic.Int32
	w.cloud.unread = func(_ context.Context, req provider.Request) *provider.Error {
		if req.LogicalID == "" {
			reads.Add(1)
		}
		return nil
	}
	w.succeeded(w.deployAll(appStack{name: "App", template: resources(object{"Logs": namedBucket("Retain")})}))
	equal(t, int32(1), reads.Swap(0), "a new custom name takes %d reads")
	w.succeeded(w.deployAll(appStack{name: "App", template: resources(object{"Logs": namedBucket("Retain"), "A": topic(object{})})}))
	equal(t, int32(0), reads.Load(), "a deploy without one takes %d reads")
}

func TestANameThatTheDeploymentFreesIsNotTaken(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create Logs", script{id: "logs"})
	w.succeeded(w.deployAll(appStack{name: "App", template: resources(object{"Logs": namedBucket("Delete")})}))
	other := appStack{name: "Other", template: resources(object{"Moved": namedBucket("Delete")})}
	w.failed(w.deployAll(other), says("the name logs is taken"))
	w.succeeded(w.deployApp(allowingLossOf("App/Logs"), appStack{name: "App", template: resources(object{"A": topic(object{})})}, other))
}

func TestTwoDeploysCantImportOneResource(t *testing.T) {
	importing := func(stack string) order {
		return order{stack: stack, template: resources(object{"Logs": namedBucket("Retain")}), options: request.Options{ImportExisting: true}}
	}
	w := worldWithBucket(t)
	first, second := w.submit(importing("App")), w.submit(importing("Other"))
	results := []runlog.Result{w.finish(first).Result, w.finish(second).Result}
	slices.Sort(results)
	if !slices.Equal(results, []runlog.Result{runlog.ResultFailed, runlog.ResultSucceeded}) {
		t.Errorf("got the results %v, want one success", results)
	}
	if _, err := w.engine.States.ReadLock(t.Context(), layout.OwnersStack, layout.OwnersRegion); !state.IsNotFound(err) {
		t.Errorf("reading the lock for imports returns %v, want that it is released", err)
	}
}

func TestACustomResourceIsRecreatedOnlyWithConsentAndDeletedFirst(t *testing.T) {
	w := newWorld(t)
	stack := resources(object{"C": object{"Type": "Custom::Thing", "Properties": object{"ServiceToken": "arn:aws:lambda:eu-west-1:1:function:f"}}})
	w.succeeded(w.deploy(stack))
	w.cloud.forget()
	recreating := func(o *request.Options) { o.Recreate = []string{"C"} }
	w.failed(w.deploy(stack, recreating, func(o *request.Options) { o.ForceStatefulRecreation = false }), says("may lose data"), calls())
	w.succeeded(w.deploy(stack, recreating), calls("delete C", "create C"))
}
