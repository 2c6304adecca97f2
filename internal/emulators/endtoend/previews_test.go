//go:build emulators

package endtoend

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sfn"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// previewApp has resources that an ordinary destroy retains or fails to delete.
const previewApp = `{"Resources": {
	"Bucket": {"Type": "AWS::S3::Bucket", "DeletionPolicy": "Retain", "Properties": {"VersioningConfiguration": {"Status": "Enabled"}}},
	"Table": {"Type": "AWS::DynamoDB::Table", "DeletionPolicy": "Retain", "Properties": {"DeletionProtectionEnabled": true, "BillingMode": "PAY_PER_REQUEST",
		"KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}},
	"Role": {"Type": "AWS::IAM::Role", "DependsOn": ["Bucket", "Table"], "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17",
		"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}},
	"Function": {"Type": "AWS::Lambda::Function", "Properties": {"Runtime": "python3.13", "Handler": "index.handler",
		"Role": {"Fn::GetAtt": ["Role", "Arn"]}, "Code": {"ZipFile": "def handler(event, context):\n    print('hello')\n"}}}}}`

// longPreviewApp is previewApp with a long chain of queues at its end. The deploy of previewApp alone can end before the test has killed it.
func longPreviewApp() string {
	var queues strings.Builder
	previous := "Function"
	for i := range 200 {
		id := fmt.Sprint("Queue", i)
		fmt.Fprintf(&queues, `, %q: {"Type": "AWS::SQS::Queue", "DependsOn": %q}`, id, previous)
		previous = id
	}
	return strings.TrimSuffix(previewApp, "}}") + queues.String() + "}}"
}

// TestTenPreviewsLeaveNothingBehind deploys ten previews beside a permanent copy in each mode, and kills three of those deploys. After
// their expiry, the account must be as it was before.
func TestTenPreviewsLeaveNothingBehind(t *testing.T) {
	for _, mode := range []string{"local", "direct", "plane"} {
		t.Run(mode, func(t *testing.T) {
			p := previewUser{world: newWorld(t), mode: mode, app: "Shop" + randomHex(2)}
			p.user = userOf(t, p.prefix)
			if mode != "plane" {
				p.user = p.user.with("SLIPWAY_PLANE=", "SLIPWAY_STATE_BUCKET="+p.descriptor.StateBucket, "SLIPWAY_"+strings.ToUpper(mode)+"=1")
			}
			p.allowPreviews()
			p.user.must(t, "deploy", "--yes", "--app", assemblyDir(t, p.app, previewApp))
			p.use(p.app)
			before := p.everything()

			for i := range 10 {
				name := fmt.Sprintf("%s-%d", mode, i)
				stack := p.app + "-" + name
				deploy := func(template string) []string {
					return []string{"deploy", "--yes", "--app", assemblyDir(t, stack, template), "--preview", name}
				}
				if i%4 == 1 {
					p.kill(stack, deploy(longPreviewApp()))
					continue
				}
				p.user.must(t, deploy(previewApp)...)
				p.use(stack)
			}
			if added := difference(before, p.everything()); len(added) <= 7*4 {
				t.Fatalf("the previews have added %q, want seven whole copies and parts of three", added)
			}
			p.expire()
			if left := difference(before, p.everything()); len(left) > 0 {
				t.Errorf("the previews have left (-before +after):\n%s", strings.Join(left, "\n"))
			}
		})
	}
}

// previewUser is a simulated user who deploys previews of one app, in one of Slipway's modes (such as --local).
type previewUser struct {
	*world
	user      user
	mode, app string
}

func (p previewUser) check(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p previewUser) allowPreviews() {
	rules, err := admission.ParsePolicy(policy(p.descriptor, p.prefix))
	p.check(err)
	rule := rules.Rules[0]
	rule.Stacks = []string{p.app + "-*"}
	rule.Previews = &admission.Previews{MaxLife: "3d", MaxCount: 10}
	rules.Rules = append(rules.Rules, rule)
	body, err := json.Marshal(rules)
	p.check(err)
	p.setPolicy(string(body))
}

// use puts objects into a stack's S3 bucket, and invokes the stack's Lambda function. It does nothing with --local, because that simulation
// supports neither S3 objects nor running code.
func (p previewUser) use(stack string) {
	if p.mode == "local" {
		return
	}
	resources := p.stackState(stack).Resources
	for _, version := range []string{"one", "two"} {
		_, err := s3store.NewClient(p.cfg, "").PutObject(p.Context(), &sdk.PutObjectInput{
			Bucket: &resources["Bucket"].PhysicalID, Key: new("file"), Body: strings.NewReader(version),
		})
		p.check(err)
	}
	function := resources["Function"].PhysicalID
	_, err := lambda.NewFromConfig(p.cfg).Invoke(p.Context(), &lambda.InvokeInput{FunctionName: &function})
	p.check(err)
	if len(p.logGroups(function)) != 1 {
		p.Fatalf("function %s has no log group, want one", function)
	}
}

func (p previewUser) logGroups(function string) (names []string) {
	out, err := cloudwatchlogs.NewFromConfig(p.cfg).DescribeLogGroups(p.Context(), &cloudwatchlogs.DescribeLogGroupsInput{LogGroupNamePrefix: new("/aws/lambda/" + function)})
	p.check(err)
	for _, g := range out.LogGroups {
		names = append(names, *g.LogGroupName)
	}
	return names
}

// everything lists the account's resources and the stacks' files, except for the history files.
func (p previewUser) everything() map[string]bool {
	found := map[string]bool{}
	if p.mode == "local" {
		for _, command := range []string{"sandbox", "state"} {
			for line := range strings.Lines(string(p.user.must(p.T, command, "list"))) {
				found[strings.Join(strings.Fields(line), " ")] = true
			}
		}
		return found
	}
	for _, prefix := range []string{"cdkd/", "slipway/stacks/"} {
		files, err := p.plane.Engine.Objects.List(p.Context(), prefix+p.app, objectstore.Bounds{})
		p.check(err)
		for _, f := range files {
			if !strings.Contains(f.Key, "/deployments/") {
				found[f.Key] = true
			}
		}
	}
	return collections.Merge(found, p.inventory(), collections.Set(p.logGroups(p.app)))
}

// kill starts a stack's first deploy. Once a resource has been created, it kills the deploy's process or execution.
func (p previewUser) kill(stack string, deploy []string) {
	events := filepath.Join(p.TempDir(), "events")
	cmd := exec.CommandContext(p.Context(), p.user.program, append(deploy, "--json-into", events)...)
	cmd.Dir = p.user.dir
	cmd.Env = p.user.env
	if p.mode == "local" {
		cmd.Args = append(cmd.Args, "--sandbox-speed", "10")
	}
	p.check(cmd.Start())
	p.until(stack+" has a resource", func(context.Context) (bool, error) {
		body, _ := os.ReadFile(events) // The file does not exist at first.
		return bytes.Contains(body, []byte(runlog.OpDone)), nil
	})
	p.check(cmd.Process.Kill())
	if cmd.Wait() == nil {
		p.Fatalf("the deploy of %s has succeeded, want it to be killed", stack)
	}
	if p.mode == "plane" {
		runs, err := p.plane.Engine.Log.ListRuns(p.Context(), runlog.Filter{Stack: addrs.StackRef{Name: stack}})
		p.check(err)
		_, err = p.machines.StopExecution(p.Context(), &sfn.StopExecutionInput{ExecutionArn: new(p.descriptor.Execution(runs[0].Execution))})
		p.check(err)
	}
}

// expire makes every preview (a temporary group of stacks) expire, and then destroys the expired previews. On a control plane, the janitor
// function destroys them. In the other modes, `slipway gc` does.
func (p previewUser) expire() {
	states := p.plane.Engine.States
	if p.mode == "local" {
		sandbox, err := local.Open(p.Context(), local.Options{Dir: filepath.Join(p.user.dir, ".slipway")})
		p.check(err)
		defer func() { p.check(sandbox.Close()) }()
		states = sandbox.States()
	}
	index := stackgroup.Index{Objects: states.Objects, States: stackstate.New(states, nil)}
	p.check(index.Update(p.Context(), func(all stackgroup.Groups) error {
		for name, g := range all {
			g.Expires = g.Deployed
			all[name] = g
		}
		return nil
	}))
	if p.mode == "plane" {
		_, err := lambda.NewFromConfig(p.cfg).Invoke(p.Context(), &lambda.InvokeInput{FunctionName: new(p.name("janitor")), Payload: []byte(`{"action":"sweep"}`)})
		p.check(err)
	} else {
		p.user.must(p.T, "gc", "--previews", "--delete", "--yes")
	}
	p.until("the previews are destroyed", func(ctx context.Context) (bool, error) {
		all, err := index.Read(ctx)
		for _, g := range all {
			h, _ := p.plane.Engine.Log.Header(ctx, g.Cleanup.RunID) // The run may not exist yet.
			if h.Result != "" && h.Result != runlog.ResultSucceeded {
				return false, fmt.Errorf("the destroy of %s ended as %s: %+v", g.Name, h.Result, h.Failure)
			}
		}
		if err != nil || len(all) > 0 {
			return false, err
		}
		locks, err := states.Objects.List(ctx, "cdkd/"+p.app, objectstore.Bounds{})
		return !slices.ContainsFunc(locks, func(f objectstore.Info) bool { return layout.StackLock.Matches(f.Key) }), err
	})
}
