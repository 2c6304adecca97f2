package draft_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/scripted"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/submit"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const cdkBucket = "cdk-hnb659fds-assets-" + account + "-" + region

func (w *world) keepsCDKStorage(stack string, want bool) {
	w.Helper()
	ref := addrs.StackRef{Account: account, Region: region, Name: stack}
	got, err := stackstate.ReadCDKStorage(w.Context(), stackstate.New(w.States(w.clock), nil), ref)
	w.must(err)
	if got != want {
		w.Errorf("stack %s keeps the storage of cdk bootstrap: %t, want %t", stack, got, want)
	}
}

func keeping(s request.Stack) request.Stack {
	s.CDKStorage = true
	return s
}

func TestACrashedMigrationDoesNotLoseItsAssetStorage(t *testing.T) {
	sample.Slow(t)
	// A migration without the flag writes what release 0.6.0 does.
	for name, c := range map[string]struct{ beginsWithFlag, abort bool }{
		"finished without the flag": {true, false}, "aborted": {true, true}, "begun without the flag": {false, false},
	} {
		t.Run(name, func(t *testing.T) {
			atEveryWrite(t, func(w *world) runlog.Header {
				w.inCloudFormation()
				app := w.app()
				app.CDKStorage = c.beginsWithFlag
				return w.submit(tasks.Migrate, w.input(tasks.HandoverInput{}), app)
			}, func(w *world, _ runlog.Header) {
				w.recoverDead()
				mark := w.state("App").Handover()
				begun := len(w.owned("App")) > 0
				w.keepsCDKStorage("App", begun && c.beginsWithFlag)
				if c.abort && mark != nil && w.task(tasks.Migrate, tasks.HandoverInput{Abort: true}, w.app()).Result == runlog.ResultSucceeded {
					w.isWithCloudFormation()
					w.keepsCDKStorage("App", false)
					begun = false
				}
				app := w.app()
				app.CDKStorage = !begun || !c.beginsWithFlag
				h := w.task(tasks.Migrate, tasks.HandoverInput{}, app)
				w.succeeded(h)
				tooLate := begun && mark == nil && !c.beginsWithFlag
				if warned := strings.Contains(w.messages(h), "is not recorded"); warned != tooLate {
					w.Errorf("the migration reports %s, want a warning of the flag: %t", w.messages(h), tooLate)
				}
				w.isWithSlipway()
				w.keepsCDKStorage("App", !tooLate)
			})
		})
	}
}

// site declares a bucket that refers to an asset.
func site() object {
	return object{"Type": "AWS::S3::Bucket", "Properties": object{"BucketName": "logs", "Tags": []any{object{"Key": "code", "Value": cdkBucket + "/code.zip"}}}}
}

// withOwnStorage gives CloudFormation the stack App with the resource Site, in a region that has Slipway's own asset storage.
func (w *world) withOwnStorage() {
	_, err := assetstore.Write(w.Context(), w.States(w.clock).Objects, region, assetstore.OwnNames(account, region), w.clock.Now())
	w.must(err)
	w.cloud.Live["logs"] = scripted.Resource{Type: "AWS::S3::Bucket", Properties: site()["Properties"].(object)}
	w.cfn.Add("App", w.encode(resources(object{"Site": site()})), ids{"Site": "logs"})
}

// prepared returns the request for an app whose only stack has the resource Site. files are further files of the assembly.
func (w *world) prepared(stack string, sub run.Submission, files ...string) request.Request {
	w.Helper()
	all := map[string]string{
		"manifest.json": testfiles.Manifest(testfiles.Stack{ID: stack, Template: "t.json", Assets: "assets.json"}),
		"t.json":        string(w.encode(resources(object{"Site": site()}))),
		"code.zip":      "code",
		"assets.json": `{"version": "36.0.0", "files": {"code": {"source": {"path": "code.zip", "packaging": "file"},
			"destinations": {"d": {"bucketName": "` + cdkBucket + `", "objectKey": "code.zip"}}}}}`,
	}
	for pair := range slices.Chunk(files, 2) {
		all[pair[0]] = pair[1]
	}
	asm, err := assembly.Read(testfiles.Dir(w.T, all))
	w.must(err)
	w.runs++
	sub.Caller = "me@host"
	sub.Options.SkipAssets = !sub.Options.AssetsOnly
	desk := submit.Desk{Engine: w.engine, Account: account, Region: region, OwnStorage: true, RunID: state.DeploymentRunID(w.clock.Now(), uint32(w.runs))}
	req, err := desk.Prepare(w.Context(), asm, asm.Stacks, sub)
	w.must(err)
	return req
}

func (w *world) run(req request.Request) runlog.Header {
	w.Helper()
	h, err := w.engine.Submit(w.Context(), req)
	w.must(err)
	return w.finish(h)
}

func (w *world) handover(command runlog.Command, keep bool) runlog.Header {
	w.Helper()
	options := w.input(tasks.HandoverInput{})
	options.KeepAssets = keep
	return w.run(w.prepared("App", run.Submission{Command: command, Options: options}))
}

func (w *world) reports(h runlog.Header, text string, want bool) {
	w.Helper()
	if got := w.messages(h); strings.Contains(got, text) != want {
		w.Errorf("the %s reports %s, want %q in it: %t", h.Command, got, text, want)
	}
}

var (
	plainDeploy  = run.Submission{Command: runlog.CommandDeploy}
	movingDeploy = run.Submission{Command: runlog.CommandDeploy, Options: request.Options{MoveAssets: true}}
)

func TestAStackKeepsItsAssetStorageUntilTheMoveSucceeds(t *testing.T) {
	const advice = "`slipway deploy " + account + "/" + region + "/App --exclusively --use-cdk-bootstrap-assets=false`"
	plan := run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}
	w := newWorld(t)
	w.withOwnStorage()
	early := w.prepared("App", plainDeploy)
	w.succeeded(w.handover(tasks.Migrate, true))
	w.refused(w.run(early), "the asset storage of the stack has changed")
	w.reports(w.run(w.prepared("App", plan)), advice, true)
	w.succeeded(w.run(w.prepared("App", plainDeploy)))
	w.changed()
	for _, together := range []bool{true, false} {
		w.engine.Together = together
		publishing := w.prepared("App", run.Submission{Command: runlog.CommandDeploy, Options: request.Options{AssetsOnly: true}})
		if got := publishing.Assets[0].Asset.Destinations[0].Bucket; got != cdkBucket {
			t.Errorf("the asset goes to %s, want %s", got, cdkBucket)
		}
	}

	w.cloud.ScriptOf = func(string) scripted.Script {
		return scripted.Script{Fails: func(int) *provider.Error { return &provider.Error{Kind: provider.KindInvalid, Message: "no"} }}
	}
	w.refused(w.run(w.prepared("App", movingDeploy)), "")
	w.keepsCDKStorage("App", true)

	w.cloud.ScriptOf = func(string) scripted.Script { return scripted.Script{} }
	early = w.prepared("App", plainDeploy)
	w.succeeded(w.run(w.prepared("App", movingDeploy)))
	w.keepsCDKStorage("App", false)
	w.refused(w.run(early), "the asset storage of the stack has changed")
	w.reports(w.run(w.prepared("App", plan)), "cdk gc", false)
	w.succeeded(w.run(w.prepared("App", plainDeploy)))
	if got := string(w.encode(w.cloud.Live["logs"].Properties)); !strings.Contains(got, "cdkd-assets-") {
		t.Errorf("the resource has %s, want Slipway's own storage", got)
	}
	w.reports(w.handover(tasks.Export, false), "will move its assets back", true)
}

func TestAMoveWithoutStorageWarnsAndRemovesTheMark(t *testing.T) {
	w := newWorld(t)
	w.withOwnStorage()
	w.succeeded(w.handover(tasks.Migrate, true))
	req := w.prepared("App", plainDeploy)
	req.Options.MoveAssets = true
	req.Stacks[0].CDKStorage = false
	w.reports(w.run(req), "the assets stay in the storage of cdk bootstrap", true)
	w.changed()
	w.keepsCDKStorage("App", false)
}

func TestAnExportFollowsTheAssetStorageOfItsStack(t *testing.T) {
	w := newWorld(t)
	w.withOwnStorage()
	w.succeeded(w.handover(tasks.Migrate, true))
	w.succeeded(w.handover(tasks.Export, false))
	if body := string(w.cfn.Find("App").Body); !strings.Contains(body, cdkBucket) {
		t.Errorf("CloudFormation has the template %s, want that of the app", body)
	}
	w.succeeded(w.handover(tasks.Migrate, false))
	w.refused(w.handover(tasks.Export, false), "repeat the export with --use-cdk-bootstrap-assets")
}

func TestANewStackKeepsTheAssetStorageOfItsMovedResources(t *testing.T) {
	for name, move := range map[string]func(*world){
		"in a deploy": func(w *world) {
			w.succeeded(w.run(w.prepared("New", plainDeploy, moves.FileName, `{"moves": [{"from": "App.Site", "to": "New.Site"}]}`)))
		},
		"in a refactor": func(w *world) {
			old := request.Stack{StackRef: addrs.StackRef{Account: account, Region: region, Name: "App"}}
			in := tasks.RefactorInput{Moves: []tasks.Move{{From: "App.Site", To: "New.Site"}}}
			w.succeeded(w.task(tasks.Refactor, in, old, w.stack("New", resources(object{"Site": site()}))))
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.withOwnStorage()
			w.succeeded(w.handover(tasks.Migrate, true))
			move(w)
			w.owns("New", ids{"Site": "logs"})
			w.keepsCDKStorage("New", true)
			w.succeeded(w.run(w.prepared("New", plainDeploy)))
			w.changed()
		})
	}
}

func TestTheCheckListsWhatTheMoveOfAssetsWillDo(t *testing.T) {
	const body = `{"Resources": {
		"Layer": {"Type": "AWS::Lambda::LayerVersion", "Properties": {"Content": {"S3Bucket": BUCKET, "S3Key": "a.zip"}}},
		"Worker": {"Type": "AWS::Lambda::Function", "Properties": {"Role": ROLE, "Code": {"S3Bucket": BUCKET, "S3Key": "b.zip"}}},
		"Inline": {"Type": "AWS::Lambda::Function", "Properties": {"Role": ROLE, "Code": {"ZipFile": "x"}, "Layers": [{"Ref": "Layer"}]}},
		"Copy": {"Type": "Custom::CDKBucketDeployment", "Properties": {"ServiceToken": {"Fn::GetAtt": ["Worker", "Arn"]}, "SourceBucketNames": [BUCKET]}},
		"Other": {"Type": "Custom::Other", "Properties": {"ServiceToken": {"Fn::GetAtt": ["Worker", "Arn"]}}},
		"Host": {"Type": "AWS::EC2::Instance", "Properties": {"ImageId": "ami-1", "UserData": {"Fn::Base64": BUCKET}}},
		"Launch": {"Type": "AWS::EC2::LaunchTemplate", "Properties": {"LaunchTemplateData": {"UserData": {"Fn::Base64": BUCKET}}}},
		"Group": {"Type": "AWS::AutoScaling::AutoScalingGroup", "Properties": {"MinSize": "1", "MaxSize": "1",
			"LaunchTemplate": {"LaunchTemplateId": {"Ref": "Launch"}, "Version": {"Fn::GetAtt": ["Launch", "LatestVersionNumber"]}}}},
		"Task": {"Type": "AWS::ECS::TaskDefinition", "Properties": {"ContainerDefinitions": [
			{"Name": "web", "Image": {"Fn::Sub": "ecr/cdk-hnb659fds-container-assets-${AWS::AccountId}-${AWS::Region}:1"}}]}},
		"Service": {"Type": "AWS::ECS::Service", "Properties": {"TaskDefinition": {"Ref": "Task"}}},
		"Logs": {"Type": "AWS::S3::Bucket"}}}`
	text := strings.NewReplacer(
		"BUCKET", `{"Fn::Sub": "cdk-hnb659fds-assets-${AWS::AccountId}-${AWS::Region}"}`, "ROLE", `"arn:aws:iam::111111111111:role/r"`,
	).Replace(body)
	w := newWorld(t)
	var declared struct {
		Resources map[string]struct{ Type string }
	}
	w.must(json.Unmarshal([]byte(text), &declared))
	physical := ids{}
	for id := range declared.Resources {
		physical[id] = strings.ToLower(id) // The list does not depend on the live resources.
	}
	w.cfn.Add("App", []byte(text), physical)
	listed := func(s request.Stack) string {
		for _, f := range w.checkMigration(s).Findings {
			if _, effects, found := strings.Cut(f.Summary, "the move will "); found && f.Kind == tasks.FoundBehavior {
				return effects
			}
		}
		return ""
	}
	app := request.Stack{StackRef: addrs.StackRef{Account: account, Region: region, Name: "App"}}
	const want = "restart Group, Host, Service; replace Layer, Task; send an Update to the handler of Copy; upload the app's code to Worker"
	if got := listed(app); got != want {
		t.Errorf("the move will %s, want: %s", got, want)
	}
	if got := listed(keeping(app)); got != "" {
		t.Errorf("with the flag, the move will %s, want no finding", got)
	}
}
