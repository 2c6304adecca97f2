package local

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// familyStacks are the stacks of familyApp, the outermost first.
var familyStacks = []string{"Parent", "Parent~Kid", "Parent~Kid~Grand"}

// familyApp returns an app with a parent stack, a nested child and a nested grandchild. Each version changes something in all three
// stacks, and removes a resource.
func familyApp(t *testing.T, version int) *assembly.Assembly {
	t.Helper()
	v := fmt.Sprint("v", version)
	output := func(value any) object { return object{"Value": value} }
	nested := func(template string, parameters object) object {
		r := nestedIn(template, parameters)
		r["Properties"].(object)["TemplateURL"] = "https://s3.us-east-1.amazonaws.com/assets/" + template + v + ".json"
		return r
	}
	only := fmt.Sprint("Only", version)
	return nestedApp(t, map[string]object{
		"Parent": {
			"Resources": object{
				"Own":    topicNamed(v),
				"Kid":    nested("Child", object{"Name": att("Own", "TopicName"), "List": []any{"a", v}}),
				"Reader": ssmParameterWith(object{"Fn::GetAtt": []any{"Kid", "Outputs.Deep"}}),
				only:     topicNamed("parent " + v),
			},
			"Outputs": object{"Deep": output(object{"Fn::GetAtt": "Kid.Outputs.Deep"})},
		},
		"Child": {
			"Parameters": object{"Name": object{"Type": "String"}, "List": object{"Type": "CommaDelimitedList"}},
			"Resources": object{
				"T":      topicNamed(object{"Fn::Join": []any{"+", ref("List")}}),
				"Grand":  nested("Grandchild", object{"Of": att("T", "TopicName")}),
				"InKid":  ssmParameterWith(att("Grand", "Outputs.Name")),
				only:     topicNamed("child " + v),
				"Linked": ssmParameterWith(ref("Name")),
			},
			"Outputs": object{"Deep": output(object{"Fn::Sub": "${Grand.Outputs.Name}/" + v})},
		},
		"Grandchild": {
			"Parameters": object{"Of": object{"Type": "String"}},
			"Resources":  object{"G": topicNamed(object{"Fn::Sub": "${Of} " + v}), only: topicNamed("grandchild " + v)},
			"Outputs":    object{"Name": output(att("G", "TopicName"))},
		},
	})
}

// ssmParameterWith returns an SSM parameter with the given value.
func ssmParameterWith(value any) object {
	return resource("AWS::SSM::Parameter", object{"Type": "String", "Value": value})
}

// familySnapshot returns a snapshot of everything in familyApp that a command may change.
func familySnapshot(t *testing.T, p *Plane) map[string]any {
	t.Helper()
	all := map[string]any{"journals": must(p.States().ListJournals(context.Background()))(t)}
	for _, stack := range familyStacks {
		w := snapshotOf(t, p, stack)
		all[stack], all["live"] = w.Record, w.Live
	}
	return all
}

func loadStackState(t *testing.T, p *Plane, stack string) *state.Record {
	t.Helper()
	rec, _, err := p.States().Load(context.Background(), stack, p.region)
	if err != nil {
		t.Fatal(err)
	}
	return rec
}

func TestNestedStacksAreDeployedChangedAndDestroyed(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir()})
	for _, version := range []int{1, 1, 2, 2, 1} {
		app := familyApp(t, version)
		h := deployWith(t, p, app, request.Options{})
		if h.Result != runlog.ResultSucceeded || len(h.Diagnostics) > 0 {
			t.Fatalf("version %d: %s", version, describeRun(t, p, h))
		}
		checkConsistent(t, p, fmt.Sprint("version ", version))
		unchanged(t, p, app, fmt.Sprint("version ", version))
		v := fmt.Sprint("v", version)
		grand := loadStackState(t, p, "Parent~Kid~Grand")
		deep := fmt.Sprint(grand.Outputs["Name"], "/", v)
		parent, kid := loadStackState(t, p, "Parent"), loadStackState(t, p, "Parent~Kid")
		if got := parent.Outputs["Deep"]; got != deep || parent.Resources["Reader"].Properties["Value"] != deep {
			t.Errorf("version %d: the parent reads %v, want %s", version, got, deep)
		}
		if got := kid.Resources["T"].Properties["DisplayName"]; got != "a+"+v {
			t.Errorf("version %d: the list arrives as %v", version, got)
		}
		for i, rec := range []*state.Record{kid, grand} {
			if rec.ParentStack != familyStacks[i] || rec.ParentRegion != p.region || rec.ParentLogicalID != []string{"Kid", "Grand"}[i] {
				t.Errorf("%s belongs to %s %s", rec.StackName, rec.ParentStack, rec.ParentLogicalID)
			}
			if gone := fmt.Sprint("Only", 3-version); rec.Resources[gone] != nil {
				t.Errorf("version %d: %s still has %s", version, rec.StackName, gone)
			}
		}
		if n := len(liveKeys(t, p)); n != 9 {
			t.Errorf("version %d: %d resources live", version, n)
		}
	}
	destroyAll(t, p, familyApp(t, 1))
}

// A failure at any nesting level rolls back all the stacks.
func TestAFailureAtAnyDepthRollsBackAllStacks(t *testing.T) {
	sample.Slow(t)
	for _, first := range sample.Few(t, []bool{true, false}) {
		for _, step := range []string{
			"create Own", "create Only1", "create Only2", "create Reader", "create Linked", "create InKid", "create G",
			"update Own", "update Reader", "update T", "update G",
		} {
			if first != strings.HasPrefix(step, "create") && step != "create Only2" || first && step == "create Only2" {
				continue
			}
			t.Run(fmt.Sprintf("first %t, %s", first, step), func(t *testing.T) {
				f := &faults{}
				p := openPlane(t, Options{Dir: t.TempDir(), WrapProvider: f.decorator()})
				version := 1
				if !first {
					if h := deployWith(t, p, familyApp(t, 1), request.Options{}); h.Result != runlog.ResultSucceeded {
						t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
					}
					version = 2
				}
				before := familySnapshot(t, p)
				f.once(step, provider.KindInvalid)
				h := deployWith(t, p, familyApp(t, version), request.Options{})
				if h.Result != runlog.ResultFailed || f.called(step) == 0 {
					t.Fatalf("%d calls of %s: %s", f.called(step), step, describeRun(t, p, h))
				}
				after := familySnapshot(t, p)
				delete(before, "journals")
				delete(after, "journals")
				if d := cmp.Diff(before, after); d != "" {
					t.Errorf("it is not as before (-before +after):\n%s\n%s", d, describeRun(t, p, h))
				}
				f.set(nil)
				if h := deployWith(t, p, familyApp(t, version), request.Options{}); h.Result != runlog.ResultSucceeded {
					t.Errorf("the next deploy: %s", describeRun(t, p, h))
				}
				if left := familySnapshot(t, p)["journals"].([]state.Ref); len(left) > 0 {
					t.Errorf("journals are left: %v", left)
				}
				destroyAll(t, p, familyApp(t, version))
			})
		}
	}
}

// Rolling back the parent reverts the nested stacks' changes. Deploying the parent again resumes those changes instead.
func TestFailedNestedStacksCanBeRolledBackOrResumedLater(t *testing.T) {
	sample.Slow(t)
	for _, step := range sample.Few(t, []string{"update Reader", "update G", "create Only2", "update T"}) {
		for _, first := range []bool{false, true} {
			if first && strings.HasPrefix(step, "update") {
				step = strings.Replace(strings.Replace(step, "update", "create", 1), "create T", "create Linked", 1)
			}
			t.Run(fmt.Sprintf("first %t, %s", first, step), func(t *testing.T) {
				f := &faults{}
				p := openPlane(t, Options{Dir: t.TempDir(), WrapProvider: f.decorator()})
				if !first {
					if h := deployWith(t, p, familyApp(t, 1), request.Options{}); h.Result != runlog.ResultSucceeded {
						t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
					}
				}
				before := familySnapshot(t, p)
				fails := func() {
					t.Helper()
					f.once(step, provider.KindInvalid)
					if h := deployWith(t, p, familyApp(t, 2), request.Options{NoRollback: true}); h.Result != runlog.ResultFailed || f.called(step) == 0 {
						t.Fatalf("%d calls of %s: %s", f.called(step), step, describeRun(t, p, h))
					}
					checkConsistent(t, p, "after the failure")
				}
				fails()
				app := familyApp(t, 2)
				h := submit(t, p, app, run.Submission{Command: runlog.CommandRollback})
				if h.Result != runlog.ResultSucceeded {
					t.Errorf("the rollback: %s", describeRun(t, p, h))
				}
				if d := cmp.Diff(before, familySnapshot(t, p)); d != "" {
					t.Errorf("the rollback has not brought back what was (-before +after):\n%s", d)
				}
				fails()
				if h := deployWith(t, p, app, request.Options{}); h.Result != runlog.ResultSucceeded {
					t.Errorf("the next deploy: %s", describeRun(t, p, h))
				}
				checkConsistent(t, p, "after the next deploy")
				if left := familySnapshot(t, p)["journals"].([]state.Ref); len(left) > 0 {
					t.Errorf("journals are left: %v", left)
				}
				name := loadStackState(t, p, "Parent~Kid~Grand").Resources["G"].Properties["DisplayName"]
				if text := fmt.Sprint(name); !strings.HasSuffix(text, "v2") {
					t.Errorf("the grandchild is still %s", text)
				}
				destroyAll(t, p, app)
			})
		}
	}
}

func TestASecretReachesANestedStackAndNothingElse(t *testing.T) {
	const one, other = "correct-horse-battery", "staple-of-the-horse"
	app := func(note string) *assembly.Assembly {
		kid := nestedIn("Child", object{"P": object{"Fn::Sub": "is ${Secret}"}, "Q": note})
		return nestedApp(t, map[string]object{
			"Parent": {
				"Parameters": object{"Secret": object{"Type": "String", "NoEcho": true}},
				"Resources":  object{"Kid": kid, "Late": with(ssmParameterWith(note), "DependsOn", "Kid")},
			},
			// The nested template does not declare its parameter P as NoEcho.
			"Child": {
				"Parameters": object{"P": object{"Type": "String"}, "Q": object{"Type": "String"}},
				"Resources":  object{"T": topicNamed(ref("P")), "U": topicNamed(ref("Q"))},
				"Outputs":    object{"O": object{"Value": ref("Q")}},
			},
		})
	}
	f := &faults{}
	p := openPlane(t, Options{Dir: t.TempDir(), WrapProvider: f.decorator()})
	deploy := func(note, secret string) runlog.Header {
		t.Helper()
		asm := app(note)
		h := submit(t, p, asm, run.Submission{Command: runlog.CommandDeploy, Parameters: given(asm, map[string]string{"Secret": secret})})
		for _, info := range must(p.engine.Objects.List(context.Background(), "", objectstore.Bounds{}))(t) {
			body := must(p.engine.Objects.Get(context.Background(), info.Key))(t).Body
			if strings.Contains(string(body), one) || strings.Contains(string(body), other) {
				t.Errorf("%s has the secret", info.Key)
			}
		}
		if text := describeRun(t, p, h); strings.Contains(text, "horse") {
			t.Errorf("it is told: %s", text)
		}
		return h
	}
	arrives := func(want string) {
		t.Helper()
		if got := live(t, p, "Parent~Kid", "T")["DisplayName"]; got != "is "+want {
			t.Errorf("the nested stack has %v", got)
		}
	}
	if h := deploy("a", one); h.Result != runlog.ResultSucceeded {
		t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
	}
	arrives(one)
	if h := deploy("b", other); h.Result != runlog.ResultSucceeded {
		t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
	}
	arrives(other)
	f.once("update Late", provider.KindInvalid)
	if h := deploy("c", other); h.Result != runlog.ResultFailed || live(t, p, "Parent~Kid", "U")["DisplayName"] != "b" {
		t.Errorf("it is not undone: %s", describeRun(t, p, h))
	}
	arrives(other)
}

func TestUnsafeMovesBetweenAParentAndItsNestedStackAreRefused(t *testing.T) {
	sample.Slow(t)
	named := resource("AWS::SNS::Topic", object{"TopicName": "fixed"})
	table := resource("AWS::DynamoDB::Table", object{
		"KeySchema":            []any{object{"AttributeName": "id", "KeyType": "HASH"}},
		"AttributeDefinitions": []any{object{"AttributeName": "id", "AttributeType": "S"}}, "BillingMode": "PAY_PER_REQUEST",
	})
	for _, c := range []struct {
		name  string
		moves object
		force bool
		says  string // "" if the move is allowed
	}{
		{"something with a name", named, true, "both have the same name"},
		{"something with data", table, false, "without the data"},
		{"something with data, and it is meant", table, true, ""},
		{"something without either", topicNamed("x"), false, ""},
		{"something whose parent has a name", resource("AWS::ECS::Service", object{"Cluster": "main", "TaskDefinition": "web:1"}), false, ""},
		{"something with a name within its parent", resource("AWS::Logs::LogStream", object{"LogGroupName": "app", "LogStreamName": "web"}), true, "both have the same name"},
	} {
		for _, up := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, up %t", c.name, up), func(t *testing.T) {
				p := openPlane(t, Options{Dir: t.TempDir()})
				app := func(inside bool) *assembly.Assembly {
					outer := object{"Other": topicNamed("outer")}
					inner := object{"Else": topicNamed("inner")}
					if inside {
						inner["Moves"] = c.moves
					} else {
						outer["Moves"] = c.moves
					}
					kid := nestedIn("Child", nil)
					kid["Properties"].(object)["TemplateURL"] = fmt.Sprint("https://s3.us-east-1.amazonaws.com/assets/", inside)
					outer["Kid"] = kid
					return nestedApp(t, map[string]object{"Parent": {"Resources": outer}, "Child": {"Resources": inner}})
				}
				if h := deployWith(t, p, app(up), request.Options{}); h.Result != runlog.ResultSucceeded {
					t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
				}
				before := liveKeys(t, p)
				h := submit(t, p, app(!up), run.Submission{Command: runlog.CommandDeploy, Options: request.Options{ForceStatefulRecreation: c.force}})
				if c.says == "" {
					if h.Result != runlog.ResultSucceeded {
						t.Errorf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
					}
					checkConsistent(t, p, "after the move")
					return
				}
				if text := describeRun(t, p, h); h.Result != runlog.ResultFailed || !strings.Contains(text, c.says) || !strings.Contains(text, "Moves") {
					t.Errorf("it says %s", text)
				}
				if d := cmp.Diff(before, liveKeys(t, p)); d != "" {
					t.Errorf("something was touched: %s", d)
				}
			})
		}
	}
}

func TestTheDestroyOfAStackShowsWhatIsNestedInIt(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir()})
	app := familyApp(t, 1)
	if h := deployWith(t, p, app, request.Options{}); h.Result != runlog.ResultSucceeded {
		t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
	}
	h := submit(t, p, app, run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDestroy})
	want := "Parent: delete Kid delete Only1 delete Own delete Reader 0 same\n" +
		"Parent~Kid: delete Grand delete InKid delete Linked delete Only1 delete T 0 same\n" +
		"Parent~Kid~Grand: delete G delete Only1 0 same\n"
	if got := brief(must(p.PlanViews(context.Background(), h.RunID))(t)); got != want {
		t.Errorf("got\n%swant\n%s%s", got, want, describeRun(t, p, h))
	}
}

// The export is imported either by another top-level stack, or by one of that stack's nested stacks.
func TestExportsOfNestedStacksAreKeptWhileTheyAreImported(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir()})
	nested := func(stack string, inner object) *assembly.Assembly {
		app := writeApp(t, map[string]object{stack: {"Resources": object{}}}, nil)
		write(t, filepath.Join(app.Dir, "Child.template.json"), inner)
		write(t, filepath.Join(app.Dir, stack+".template.json"), object{"Resources": object{"Kid": nestedIn("Child", nil)}})
		return readAssembly(t, app.Dir)
	}
	exports := nested("Producer", object{
		"Resources": object{"T": topicNamed(object{"Ref": "AWS::StackName"})},
		"Outputs":   object{"O": object{"Value": att("T", "TopicName"), "Export": object{"Name": "shared"}}},
	})
	imports := nested("Consumer", object{"Resources": object{"U": topicNamed(object{"Fn::ImportValue": "shared"})}})
	for _, app := range []*assembly.Assembly{exports, imports} {
		if h := deployWith(t, p, app, request.Options{}); h.Result != runlog.ResultSucceeded {
			t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
		}
	}
	if got := live(t, p, "Producer~Kid", "T")["DisplayName"]; got != "Producer-Kid" {
		t.Errorf("the nested stack is called %v", got)
	}
	h := submit(t, p, exports, run.Submission{Command: runlog.CommandDestroy})
	if text := describeRun(t, p, h); h.Result != runlog.ResultFailed || !strings.Contains(text, "still imports shared") || len(liveKeys(t, p)) != 2 {
		t.Errorf("it is destroyed: %s", text)
	}
	if h := submit(t, p, imports, run.Submission{Command: runlog.CommandDestroy}); h.Result != runlog.ResultSucceeded {
		t.Errorf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
	}
	destroyAll(t, p, exports)
}

func TestStacksThatAreNestedTooDeeplyAreRefused(t *testing.T) {
	templates := map[string]object{"Parent": {"Resources": object{"Kid": nestedIn("L0", nil)}}, "L8": {"Resources": object{"T": topicNamed("x")}}}
	for i := range 8 {
		templates[fmt.Sprint("L", i)] = object{"Resources": object{"Kid": nestedIn(fmt.Sprint("L", i+1), nil)}}
	}
	p := openPlane(t, Options{Dir: t.TempDir()})
	deep := nestedApp(t, templates)
	if _, err := p.Submit(context.Background(), deep, deep.Stacks, run.Submission{Command: runlog.CommandDeploy}); err == nil || !strings.Contains(err.Error(), "nested too deeply") {
		t.Errorf("it says %v", err)
	}
	templates["L7"] = templates["L8"]
	if h := deployWith(t, p, nestedApp(t, templates), request.Options{}); h.Result != runlog.ResultSucceeded {
		t.Errorf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
	}
}

func TestOutputsThatANestedStackCanNotGiveAreRefused(t *testing.T) {
	for output, says := range map[string]string{"Missing": "the nested stack has no output Missing", "Hidden": "reads a secret back from a resource"} {
		p := openPlane(t, Options{Dir: t.TempDir()})
		app := nestedApp(t, map[string]object{
			"Parent": {"Resources": object{
				"Own": topicNamed("x"), "Kid": nestedIn("Child", object{"P": "passed"}), "Reader": ssmParameterWith(object{"Fn::GetAtt": []any{"Kid", "Outputs." + output}}),
			}},
			"Child": {
				"Parameters": object{"P": object{"Type": "String", "NoEcho": true}}, "Resources": object{"T": topicNamed("x")},
				"Outputs": object{"Hidden": object{"Value": "has ***"}},
			},
		})
		h := deployWith(t, p, app, request.Options{})
		if text := describeRun(t, p, h); h.Result != runlog.ResultFailed || !strings.Contains(text, "Parent/Kid") || !strings.Contains(text, says) || len(liveKeys(t, p)) > 0 {
			t.Errorf("%s: got %s, want a failure that names Parent/Kid, says %q and leaves no resources", output, text, says)
		}
	}
}
