package run_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// assetTargets gives the same result for every check.
type assetTargets struct {
	result func(asset.Target) error

	mu      sync.Mutex
	checked []string
}

func (a *assetTargets) CheckTarget(ctx context.Context, t asset.Target) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.checked = append(a.checked, t.String()+" as "+acting.Of(ctx).Role.ARN)
	return a.result(t)
}

func targetIsMissing(t asset.Target) error {
	return &asset.MissingTargetError{Target: t, Next: diag.Say("Create it.")}
}

const (
	assetBucket = "assets-" + account
	assetRole   = "arn:aws:iam::" + account + ":role/deploy"
)

// runWithAssets runs a deployment whose asset "image" goes to a repository, and whose other assets go to one bucket.
func (w *world) runWithAssets(a app, result func(asset.Target) error) (runlog.Header, []string) {
	w.Helper()
	targets := &assetTargets{result: result}
	w.engine.AssetTargets = targets
	req := request.Request{
		Version: request.Version, RunID: w.newRunID(), Command: a.command, Of: a.of, Options: a.options,
		Submitted: request.Submitted{Caller: caller, Region: region, CreatedAt: w.clk.Now()},
	}
	for _, s := range a.stacks {
		req.Stacks = append(req.Stacks, request.Stack{
			StackRef: stackRef(s.name), DisplayName: s.name, DependsOn: s.dependsOn, Role: &acting.Role{ARN: assetRole},
			StackSubmitted: request.StackSubmitted{Assets: s.assets, TemplateKey: w.store(s.template)},
		})
		for _, id := range s.assets {
			to := assembly.Destination{Bucket: "assets-${AWS::AccountId}", Key: id}
			if id == "image" {
				to = assembly.Destination{Repository: "images", Tag: id}
			}
			req.Assets = append(req.Assets, request.Asset{ID: id, Asset: assembly.Asset{ID: id, Destinations: []assembly.Destination{to}}})
		}
	}
	h := must(w.engine.Submit(context.Background(), req))(w)
	h = w.finish(w.start(h.Execution, h.RunID))
	slices.Sort(targets.checked)
	return h, targets.checked
}

// dataAndAPI is a stack without assets, and one with assets that depends on it.
func dataAndAPI(command, of runlog.Command, assets ...string) app {
	return app{command: command, of: of, stacks: []appStack{
		{name: "Data", template: resources(object{"A": topic(object{})})},
		{name: "Api", template: resources(object{"B": topic(object{})}), dependsOn: []string{"Data"}, assets: assets},
	}}
}

func TestAMissingDestinationStopsTheDeployBeforeAnyChange(t *testing.T) {
	w := newWorld(t)
	h, checked := w.runWithAssets(dataAndAPI(runlog.CommandDeploy, "", "code", "data", "image"), targetIsMissing)
	if want := []string{"bucket " + assetBucket + " as " + assetRole, "repository images as " + assetRole}; !slices.Equal(checked, want) {
		t.Errorf("checked %q, want %q", checked, want)
	}
	if h.Result != runlog.ResultFailed || len(h.Diagnostics) != 2 {
		t.Fatalf("got %s with %+v, want a failure with two diagnostics", h.Result, h.Diagnostics)
	}
	for _, d := range h.Diagnostics {
		if d.Stack != "Api" || !strings.Contains(d.Summary, "account "+account) || d.Next != "Create it." {
			t.Errorf("got %+v, want a diagnostic about Api that names the account and the next step", d)
		}
	}
	if stacks := must(w.states.List(t.Context()))(w); len(stacks) > 0 || len(w.published) > 0 {
		t.Errorf("deployed %v and published %v", stacks, w.published)
	}
}

func TestWhatThePlanSaysAboutADestination(t *testing.T) {
	denied := func(t asset.Target) error {
		return &asset.CheckDeniedError{Target: t, Action: "ecr:DescribeRepositories"}
	}
	for _, c := range []struct {
		name     string
		result   func(asset.Target) error
		diff     bool
		severity diag.Severity
		says     string
	}{
		{name: "it exists", result: func(asset.Target) error { return nil }},
		{name: "it is missing", result: targetIsMissing, severity: diag.Error, says: "does not exist"},
		{name: "it is missing in a diff", result: targetIsMissing, diff: true, severity: diag.Warning, says: "does not exist"},
		{name: "the check is denied", result: denied, severity: diag.Warning, says: "Allow ecr:DescribeRepositories on it for role " + assetRole},
		{name: "the check is denied in a diff", result: denied, diff: true},
		{name: "the check fails", result: func(asset.Target) error { return errors.New("timeout") }, severity: diag.Warning, says: "timeout"},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := dataAndAPI(runlog.CommandPlan, runlog.CommandDeploy, "image")
			a.options.Lenient = c.diff
			h, _ := newWorld(t).runWithAssets(a, c.result)
			if c.says == "" && len(h.Diagnostics) == 0 {
				return
			}
			if len(h.Diagnostics) != 1 || h.Diagnostics[0].Severity != c.severity || !strings.Contains(h.Diagnostics[0].Error()+h.Diagnostics[0].Next, c.says) {
				t.Errorf("got %+v, want one diagnostic of severity %v that says %q", h.Diagnostics, c.severity, c.says)
			}
		})
	}

	w := newWorld(t)
	if h, _ := w.runWithAssets(dataAndAPI(runlog.CommandDeploy, "", "image"), denied); h.Result != runlog.ResultSucceeded || w.published["image"] != 1 {
		t.Errorf("a deploy whose check is denied: %s, published %v", h.Result, w.published)
	}
}

func TestNothingIsCheckedWhenNothingIsPublished(t *testing.T) {
	for _, a := range []app{
		dataAndAPI(runlog.CommandDeploy, ""), dataAndAPI(runlog.CommandDestroy, "", "code"), dataAndAPI(runlog.CommandPlan, runlog.CommandDestroy, "code"),
	} {
		if h, checked := newWorld(t).runWithAssets(a, targetIsMissing); h.Result != runlog.ResultSucceeded || len(checked) > 0 {
			t.Errorf("%s: %s, checked %v", a.command, h.Result, checked)
		}
	}
}

// stagedPublisher fails unless the stack that creates the bucket is deployed.
type stagedPublisher struct{ w *world }

func (p stagedPublisher) Publish(ctx context.Context, a assembly.Asset, env asset.Env) (asset.Outcome, error) {
	if stacks, err := p.w.states.List(ctx); err != nil || len(stacks) == 0 {
		return asset.Outcome{}, errors.Join(err, errors.New("the bucket does not exist yet"))
	}
	return p.w.Publish(ctx, a, env)
}

func TestAssetsWaitForTheStackThatCreatesTheirBucket(t *testing.T) {
	staging := resources(object{"Staging": object{"Type": "AWS::S3::Bucket", "Properties": object{"BucketName": object{"Fn::Sub": "assets-${AWS::AccountId}"}}}})
	a := dataAndAPI(runlog.CommandDeploy, "", "code")
	a.stacks[0].template = staging
	w := newWorld(t)
	w.engine.Assets = stagedPublisher{w}
	if h, _ := w.runWithAssets(a, targetIsMissing); h.Result != runlog.ResultSucceeded || w.published["code"] != 1 {
		t.Errorf("%s, published %v: %+v, %+v", h.Result, w.published, h.Failure, h.Diagnostics)
	}

	a = dataAndAPI(runlog.CommandDeploy, "", "code")
	a.stacks[1].template = staging
	h, _ := newWorld(t).runWithAssets(a, targetIsMissing)
	if h.Result != runlog.ResultFailed || len(h.Diagnostics) != 1 || !strings.Contains(h.Diagnostics[0].Detail, "stack Api creates it") {
		t.Errorf("a stack that creates the bucket of its own assets: %s, %+v", h.Result, h.Diagnostics)
	}
}
