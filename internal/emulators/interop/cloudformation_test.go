//go:build emulators

package interop

import (
	"cmp"
	"encoding/json"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
)

const (
	migrate = "import App --migrate-from-cloudformation --yes"
	export  = "export App --yes"
	word    = " --parameters Word=" + marker + "word"
)

// create deploys a template with CloudFormation. The parameters are alternating keys and values.
func (w *world) create(name string, body []byte, parameters ...string) {
	in := &cloudformation.CreateStackInput{StackName: &name, TemplateBody: new(string(body)), Capabilities: types.Capability("").Values()}
	for pair := range slices.Chunk(parameters, 2) {
		in.Parameters = append(in.Parameters, types.Parameter{ParameterKey: &pair[0], ParameterValue: &pair[1]})
	}
	must(w.cfn.API.CreateStack(w.Context(), in))
	if !w.await(name).Steady() {
		w.Fatal(w.cfn.Failure(w.Context(), name))
	}
}

func (w *world) await(name string) *cfn.Stack {
	for {
		if s := must(w.cfn.Stack(w.Context(), name)); !s.Busy() {
			return s
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// physicalIDs returns the physical IDs of the resources in CloudFormation stacks, by logical ID.
func (w *world) physicalIDs() map[string][]string {
	ids := map[string][]string{}
	for _, s := range must(w.cfn.API.DescribeStacks(w.Context(), &cloudformation.DescribeStacksInput{})).Stacks {
		if w.await(*s.StackId) == nil {
			continue
		}
		for id, physicalID := range must(w.cfn.Resources(w.Context(), *s.StackId)) {
			ids[id] = append(ids[id], physicalID)
		}
	}
	delete(ids, "Kid")
	return ids
}

// checkSingleOwner checks that each resource in "first" is managed by either CloudFormation or Slipway, but not both. A resource may be in
// both a CloudFormation stack and Slipway's state only while that state is marked as migrating, which stops Slipway from using it.
func (w *world) checkSingleOwner(first map[string][]string, after string) {
	named, root, kid := w.physicalIDs(), w.loadState("App"), w.loadState("App~Kid")
	for id, was := range first {
		recorded := cmp.Or(root.Resources[id], kid.Resources[id])
		owners := named[id]
		if recorded != nil && (len(owners) == 0 || root.Handover() == nil) {
			owners = append(owners, recorded.PhysicalID)
		}
		// Don't compare the physical ID of the inline IAM policy, which has no ID of its own in AWS.
		if len(owners) != 1 || owners[0] != was[0] && id != "Policy" {
			w.Errorf("after %s, %s %v is owned as %v", after, id, was, owners)
		}
	}
	if len(w.policies(first["Role"][0])) == 0 {
		w.Errorf("after %s the role has no policy", after)
	}
}

// checkNothingDestroyed runs `destroy` after a migration to or from CloudFormation was killed. The destroy must fail, because the
// stack's state is still marked as migrating.
//
// The exception is an export to CloudFormation that was killed just before its last step, the removal of Slipway's state. The destroy first
// finishes such an export, and checkNothingDestroyed then returns true.
func (w *world) checkNothingDestroyed(first map[string][]string) (over bool) {
	w.Helper()
	said, err := w.slipway("destroy App").CombinedOutput() // A dry run would not recover the killed run. Without --yes, nothing is deleted.
	over = len(must(w.states.List(w.Context()))) == 0
	if want := map[bool]string{true: "no changes", false: "CloudFormation"}[over]; over != (err == nil) || !strings.Contains(string(said), want) {
		w.Fatalf("destroy: %v, want %q\n%s", err, want, said)
	}
	w.checkSingleOwner(first, "the next command")
	return over
}

// shop uses CloudFormation to deploy an app with a nested stack and a secret.
func shop(t *testing.T) *world {
	w := newWorld(t)
	w.write("shop", 1, 1, nil)
	must(w.cfn.S3.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: new("assets-" + w.account)}))
	w.ok(w.cfn.Publish(t.Context(), "assets-"+w.account, "kid.json", must(os.ReadFile(w.file("kid.json")))))
	w.create("App", must(os.ReadFile(w.file("App.json"))), "Word", marker+"word", "Delay", "7")
	return w
}

func TestTheNextChangeFinishesAnExportKilledBeforeItRemovesState(t *testing.T) {
	w := shop(t)
	first := w.physicalIDs()
	w.mustRun(migrate + word)
	w.interrupted(export+word, func(request string) bool {
		return strings.HasPrefix(request, "DELETE") && strings.Contains(request, "/App~Kid/")
	})
	if w.loadState("App").Handover() == nil || w.loadState("App~Kid").Resources == nil || !w.checkNothingDestroyed(first) {
		t.Error("the records were to stand after the kill, and to go with the next command")
	}
}

func (w *world) policies(role string) []string {
	return must(iam.NewFromConfig(w.cfg).ListRolePolicies(w.Context(), &iam.ListRolePoliciesInput{RoleName: &role})).PolicyNames
}

func TestAStackMovesToSlipwayAndBackThoughItIsKilled(t *testing.T) {
	w := shop(t)
	w.wantFailure(migrate, "NoEcho parameter Word is needed")

	seed := must(strconv.ParseUint(cmp.Or(os.Getenv("SLIPWAY_KILL_SEED"), "0"), 10, 64))
	// The default seed is one that has made this test fail.
	seed = cmp.Or(seed, 11441303656278392762)
	t.Logf("SLIPWAY_KILL_SEED=%d", seed)
	first, random, kills, looks := w.physicalIDs(), rand.New(rand.NewPCG(seed, 0)), 0, 0
	finish := func(line string) {
		for w.interrupted(line+word, func(request string) bool {
			if !writes(request) || strings.HasSuffix(request, "task.json") {
				return kills < 30 && random.IntN(400) == 0
			}
			w.checkSingleOwner(first, request)
			looks++
			return kills < 30 && random.IntN(5) == 0
		}) {
			kills++
			if w.loadState("App").Handover() != nil && len(w.physicalIDs()) > 0 {
				w.checkNothingDestroyed(first)
			}
		}
	}
	for round := 0; kills < 30 && !t.Failed(); round++ {
		finish(migrate)
		if named := w.physicalIDs(); len(named) > 0 {
			t.Fatalf("CloudFormation still has %v", named)
		}
		if round > 0 {
			// Deploy first, because the previous round's `slipway export` to CloudFormation changed the nested stack's TemplateURL.
			w.mustRun("deploy App --yes" + word)
		}
		w.expect(w.slipwayDiff())
		w.wantFailure(export, "NoEcho parameter Word is needed")
		finish(export)
		w.checkSingleOwner(first, "the export")
		s, body := w.await("App"), string(must(w.cfn.Template(t.Context(), "App")))
		if left := must(w.states.List(t.Context())); len(left) > 0 || s.Parameters["Delay"] != "7" || len(s.Exports) != 1 || strings.Count(body, "Retain") != 1 {
			t.Fatalf("the records are %v, the stack is %+v with %s", left, s, body)
		}
		if policies := w.policies(first["Role"][0]); !slices.Equal(policies, []string{"jobs"}) {
			t.Fatalf("the role has the policies %v", policies)
		}
		t.Logf("round %d: %d kills, %d looks at the owners", round+1, kills, looks)
	}
	w.mustRun(migrate + word) // A migration succeeds only if every resource still exists.
	w.checkNoSecretsStored()
}

func TestTheFirstDiffShowsWhatTheAppHasChangedSinceCloudFormation(t *testing.T) {
	w := newWorld(t)
	w.write("wide", 1, 1, nil)
	w.create("Older", must(os.ReadFile(w.file("App.json"))))
	w.write("wide", 2, 1, nil)
	w.mustRun(migrate + " --cfn-stack-name Older")
	w.expect(w.slipwayDiff(), "App Subject update")
	w.mustRun("drift App", "deploy App --yes", "diff --fail")
	w.checkNoSecretsStored()
	w.mustRun("destroy App --yes")
}

func TestAStackThatCannotBeMigratedIsLeftUnchanged(t *testing.T) {
	w := newWorld(t)
	at := func(action string) func(string) bool { return func(request string) bool { return request == action } }
	w.write("plain", 1, 1, nil)
	w.wantFailure(migrate, "CloudFormation has no stack App")
	w.wantFailure("migrate --all --yes", "neither CloudFormation nor Slipway has any of the selected stacks")
	w.wantFailure(export, "no state of stack")
	w.wantFailure(migrate+" --abort", "no unfinished import")
	w.create("App", must(os.ReadFile(w.file("App.json"))))
	w.wantFailure("import App --yes", "CloudFormation has it in stack App")

	w.create("Reader", []byte(`{"Resources": {"Other": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": {"Fn::ImportValue": "jobs"}}}}}`))
	w.wantFailure(migrate, "Reader imports jobs")
	w.ok(w.cfn.Delete(t.Context(), "Reader"))
	w.await("Reader")
	w.ok(w.cfn.Protect(t.Context(), "App"))
	w.wantFailure(migrate, "against termination")
	must(w.cfn.API.UpdateTerminationProtection(t.Context(), &cloudformation.UpdateTerminationProtectionInput{StackName: new("App"), EnableTerminationProtection: new(false)}))

	w.interrupted(migrate, at("ExecuteChangeSet"))
	for _, line := range []string{export, "deploy App --yes", "orphan App Knob --yes", "drift App --revert --yes"} {
		w.wantFailure(line, "being migrated from CloudFormation")
	}
	w.mustRun(migrate+" --abort", migrate+" --dry-run")
	w.expect(slices.Sorted(maps.Keys(w.loadState("App").Resources)))
	w.interrupted(migrate, at("DeleteStack"))
	w.wantFailure(migrate+" --abort", "has let go of the stack")
	w.mustRun(migrate, migrate, "deploy App --yes")

	w.write("plain", 2, 1, nil)
	w.wantFailure(export, "a deploy would update Subject")
	w.write("plain", 1, 1, nil)
	w.create("Taken", []byte(`{"Resources": {"Other": {"Type": "AWS::SNS::Topic"}}}`))
	w.wantFailure(export+" --cfn-stack-name Taken", "has a stack Taken already")
	w.wantFailure(migrate+" --cfn-stack-name Taken", "already has state")
	w.interrupted(export, at("ExecuteChangeSet"))
	w.mustRun(export+" --abort", export+" --dry-run")
	must(ssm.NewFromConfig(w.cfg).DeleteParameter(t.Context(), &ssm.DeleteParameterInput{Name: new("/knob")}))
	w.wantFailure(export, "The stack stays with Slipway")
	w.wantFailure("export --all --yes", "That stack was rolled back")
	if s := w.await("App"); s != nil || w.loadState("App").Handover() != nil {
		t.Fatalf("the export has left %+v, or its mark", s)
	}
	w.parameter("/knob", "low")
	w.mustRun(export, export)
}

func TestAMoveOrAnImportThatIsKilledIsFinishedByTheNextCall(t *testing.T) {
	w := newWorld(t)
	w.write("before", 1, 1, nil)
	w.mustRun("deploy --all --yes")
	topic := w.loadState("App").Resources["Subject"].PhysicalID
	for n, killed := 1, true; killed; n++ {
		killedAt := func(line string) bool {
			left := n
			return w.interrupted(line, func(request string) bool {
				if writes(request) {
					left--
				}
				return left == 0
			})
		}
		w.write("after", 1, 1, nil)
		killed = killedAt("refactor --yes")
		// Unlike a dry run, this recovers the killed run. It then stops for lack of an approval, unless nothing is left to move.
		if said, err := w.slipway("refactor").CombinedOutput(); err != nil && !strings.Contains(string(said), "--yes") {
			t.Fatalf("refactor: %v\n%s", err, said)
		}
		if from, to := w.loadState("App").Resources["Subject"], w.loadState("Base").Resources["Moved"]; (from == nil) == (to == nil) {
			t.Fatalf("killed at write %d, the stacks have %v and %v", n, from, to)
		}
		w.mustRun("refactor --yes", "diff --fail", "orphan Base Moved --yes")
		w.write("before", 1, 1, nil)
		killedAt("import App --yes --resource Subject=" + topic)
		w.mustRun("import App --yes --resource Subject="+topic, "diff --fail")
	}
	w.checkNoSecretsStored()
}

func TestACustomResourceResponseIsRecoveredAndStaysSecret(t *testing.T) {
	w := newWorld(t)
	w.write("custom", 1, 1, nil)
	w.create("App", must(os.ReadFile(w.file("App.json"))))
	w.mustRun(migrate)
	w.checkNoSecretsStored()
	w.expect(w.slipwayDiff())
	w.mustRun("deploy App --yes", "diff --fail")
	w.wantFailure(export+" --recreate-custom-resources", "--recreate-custom-resource Token")
	w.wantFailure(export+" --recreate-custom-resource Token", "it derives from Token is secret")
	w.mustRun("orphan App Subject --yes", "import App --yes")
	w.checkNoSecretsStored()

	w.write("custom", 1, 1, object{"Subject": object{"Type": "AWS::SSM::Parameter", "Properties": object{"Name": "/token", "Type": "String", "Value": object{"Ref": "Token"}}}})
	w.mustRun("deploy App --yes", export+" --recreate-custom-resource Token")
	w.expect(w.physicalIDs()["Token"], "token")
}

func TestStacksThatShareAnExportMoveOneAfterTheOther(t *testing.T) {
	w := newWorld(t)
	w.write("exports", 1, 1, nil)
	for _, stack := range []string{"Base", "App"} {
		w.create(stack, must(os.ReadFile(w.file(stack+".json"))))
	}
	w.mustRun(migrate, "import Base --migrate-from-cloudformation --yes", "diff --fail", "deploy --all --yes")
	w.wantFailure(export, "Export stack Base first")
	w.mustRun("export Base --yes", "diff App --exclusively --fail", export)
	w.expect(must(w.cfn.Importers(t.Context(), "jobs")), "App")
}

// stackIDHandler returns the StackId of its request as the physical ID.
const stackIDHandler = `import json, urllib.request
def main(event, context):
    body = json.dumps({**event, "Status": "SUCCESS", "PhysicalResourceId": event["StackId"]}).encode()
    urllib.request.urlopen(urllib.request.Request(event["ResponseURL"], body, method="PUT"))`

func TestAMigrationKeepsTheStackIDOfHandlersAndWarnsOfAStackPolicy(t *testing.T) {
	w := newWorld(t)
	w.write("plain", 1, 1, nil)
	w.create("App", must(json.Marshal(object{"Resources": object{
		"Handler": object{"Type": "AWS::Lambda::Function", "Properties": object{
			"Runtime": "python3.12", "Handler": "index.main", "Timeout": 30, "Code": object{"ZipFile": stackIDHandler},
			"Role": "arn:aws:iam::" + w.account + ":role/handler",
		}},
		"Thing": object{"Type": "Custom::Thing", "Properties": object{"ServiceToken": object{"Fn::GetAtt": []any{"Handler", "Arn"}}}},
	}})))
	policy := `{"Statement": [{"Effect": "Allow", "Action": "Update:Modify", "Principal": "*", "Resource": "*"}]}`
	must(w.cfn.API.SetStackPolicy(t.Context(), &cloudformation.SetStackPolicyInput{StackName: new("App"), StackPolicyBody: &policy}))
	if _, said := w.run(0, w.slipway(migrate)); !strings.Contains(said, "the stack policy of App") {
		t.Errorf("the migration printed this, want a warning about the stack policy:\n%s", said)
	}
	thing := w.loadState("App").Resources["Thing"]
	if got := customresource.StackID(thing); got != thing.PhysicalID {
		t.Errorf("the handler will get the stack ID %q, want %q", got, thing.PhysicalID)
	}
}
