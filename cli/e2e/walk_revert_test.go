package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// TestRandomWalksOfReverts rolls out random edits, and reverts to random versions. The edits include renames, retained resources, SSM
// values, new stacks and hotfixes. After a revert, every surviving resource of the target version must have its old physical ID and
// properties, and no table may have lost its data. An exception is allowed only if the revert first asked for approval and listed the
// resource.
func TestRandomWalksOfReverts(t *testing.T) {
	const steps = 12

	seeds := walkSeeds(t)
	if *walkCount == 0 {
		seeds = append(seeds,
			191210, // The version needs a topic that is an orphan under another logical ID.
			191247, // Only an earlier revert still has the version.
		)
	}

	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			w := &revertWalk{walkWorld: newWalkWorld(t), rng: rand.New(rand.NewPCG(seed, 2)), app: map[int]revertResource{}, versions: map[string]revertVersion{}}
			w.changeSetting()
			for range 4 {
				w.add()
			}
			w.release()
			for range steps {
				choices := []func(){w.release, w.release, w.release, w.revert, w.revert, w.changeSetting, w.hotfix}
				choices[w.rng.IntN(len(choices))]()
			}
			w.revert()
		})
	}
}

// revertResource is a resource of the app that TestRandomWalksOfReverts edits. The app is a map with integer keys, and renaming a resource
// does not change its key.
type revertResource struct {
	stack, id     string
	table, retain bool
	// shape is the value of a property that requires replacement. size is the value of a property that is updated in place.
	shape, size int
	// reads selects how the resource, if it is a topic, uses the test's SSM parameter: 0 for not at all, 1 for a template parameter, and 2
	// for a dynamic reference.
	reads int
}

// revertVersion is a snapshot of the test app and its deployed resources after one rollout. The test compares a later revert with it.
type revertVersion struct {
	app      map[int]revertResource
	physical map[walkPlace]string
	live     map[walkPlace]jsonObject
}

type revertWalk struct {
	*walkWorld
	// failsLate makes a name conflict fail during the deploy instead of during planning.
	failsLate bool
	rng       *rand.Rand
	counter   int
	app       map[int]revertResource
	versions  map[string]revertVersion
	// hasExtra is true once a third stack has been added to the app. That stack imports an export that is added at the same time.
	hasExtra bool
}

func (w *revertWalk) next() int {
	w.counter++
	return w.counter
}

func (w *revertWalk) pickStack() string { return []string{"A", "A~N", "B"}[w.rng.IntN(3)] }

func (w *revertWalk) add() {
	n := w.next()
	w.app[n] = revertResource{stack: w.pickStack(), id: fmt.Sprint("R", n), table: w.rng.IntN(2) == 0, retain: w.rng.IntN(3) > 0, shape: n, reads: w.rng.IntN(3)}
}

// edit makes a few random edits to the test app. It returns the renamed resources, as a map from the old to the new name.
func (w *revertWalk) edit() (moves map[string]string) {
	moves = map[string]string{}
	keys := slices.Sorted(maps.Keys(w.app))
	w.rng.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
	for _, key := range keys[:min(len(keys), 2)] {
		r := w.app[key]
		switch w.rng.IntN(5) {
		case 0:
			delete(w.app, key)
			continue
		case 1:
			r.shape = w.next()
		case 2:
			from := r.stack + "." + r.id
			r.stack, r.id = w.pickStack(), fmt.Sprint("R", w.next())
			moves[from] = r.stack + "." + r.id
		default:
			r.size = w.next()
		}
		w.app[key] = r
	}
	if w.rng.IntN(2) == 0 {
		w.add()
	}
	w.hasExtra = w.hasExtra || w.rng.IntN(6) == 0
	return moves
}

func (r revertResource) template() jsonObject {
	out := jsonObject{"Type": "AWS::SNS::Topic"}
	if r.retain {
		out["DeletionPolicy"], out["UpdateReplacePolicy"] = "Retain", "Retain"
	}
	if r.table {
		key := fmt.Sprint("key", r.shape)
		out["Type"], out["Properties"] = "AWS::DynamoDB::Table", jsonObject{
			"KeySchema":             []any{jsonObject{"AttributeName": key, "KeyType": "HASH"}},
			"AttributeDefinitions":  []any{jsonObject{"AttributeName": key, "AttributeType": "S"}},
			"ProvisionedThroughput": jsonObject{"ReadCapacityUnits": r.size + 1, "WriteCapacityUnits": 1},
		}
		return out
	}
	name := fmt.Sprint("size", r.size) + []string{"", "-${Setting}", "-{{resolve:ssm:/setting}}"}[r.reads]
	out["Properties"] = jsonObject{"TopicName": fmt.Sprint("topic", r.shape), "DisplayName": jsonObject{"Fn::Sub": name}}
	return out
}

func (w *revertWalk) writeJSON(name string, document any) string {
	body, err := json.Marshal(document)
	w.must(err)
	file := filepath.Join(w.dir, name)
	w.must(os.MkdirAll(filepath.Dir(file), 0o700))
	w.must(os.WriteFile(file, body, 0o600))
	return file
}

func (w *revertWalk) writeAssembly(folder string, templates map[string]jsonObject) string {
	var stacks []testfiles.Stack
	dependsOn := map[string][]string{"Extra": {"B"}}
	for _, name := range slices.Sorted(maps.Keys(templates)) {
		w.writeJSON(filepath.Join(folder, name+".json"), templates[name])
		if !strings.Contains(name, "~") {
			stacks = append(stacks, testfiles.Stack{ID: name, DependsOn: dependsOn[name]})
		}
	}
	return filepath.Dir(w.writeJSON(filepath.Join(folder, "manifest.json"), json.RawMessage(testfiles.Manifest(stacks...))))
}

func (w *revertWalk) writeApp() string {
	templates := map[string]jsonObject{}
	for _, name := range []string{"A", "A~N", "B"} {
		templates[name] = jsonObject{
			"Parameters": jsonObject{"Setting": jsonObject{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/setting"}},
			"Resources":  jsonObject{"Always": jsonObject{"Type": "AWS::SQS::Queue"}},
		}
	}
	for _, r := range w.app {
		templates[r.stack]["Resources"].(jsonObject)[r.id] = r.template()
	}
	if w.hasExtra {
		templates["B"]["Resources"].(jsonObject)["Shared"] = jsonObject{"Type": "AWS::SNS::Topic"}
		templates["B"]["Outputs"] = jsonObject{"Shared": jsonObject{"Value": jsonObject{"Ref": "Shared"}, "Export": jsonObject{"Name": "Shared"}}}
		user := jsonObject{"Type": "AWS::SSM::Parameter", "Properties": jsonObject{"Type": "String", "Value": jsonObject{"Fn::ImportValue": "Shared"}}}
		templates["Extra"] = jsonObject{"Resources": jsonObject{"User": user}}
	}
	templates["A"]["Resources"].(jsonObject)["N"] = jsonObject{
		"Type": "AWS::CloudFormation::Stack", "Metadata": jsonObject{"aws:asset:path": "A~N.json", "aws:asset:property": "TemplateURL"},
		"Properties": jsonObject{"TemplateURL": fmt.Sprintf("https://s3.amazonaws.com/assets/%d.json", w.next())},
	}
	w.log = append(w.log, fmt.Sprintf("the app is %+v", w.app))
	return w.writeAssembly("app", templates)
}

func (w *revertWalk) succeed(args ...string) string {
	code, stdout, _ := w.run(args...)
	if code != command.ExitDone {
		w.broken("the command has failed")
	}
	return stdout
}

func (w *revertWalk) rollout(args ...string) (r views.RolloutDocument) {
	w.must(json.Unmarshal([]byte(w.succeed(append(args, "--json")...)), &r))
	return r
}

func (w *revertWalk) changeSetting() {
	parameter := jsonObject{"Type": "AWS::SSM::Parameter", "Properties": jsonObject{"Name": "/setting", "Type": "String", "Value": fmt.Sprint("value", w.next())}}
	w.succeed("deploy", "--yes", "--app", w.writeAssembly("settings", map[string]jsonObject{"Settings": {"Resources": jsonObject{"Setting": parameter}}}))
}

func (w *revertWalk) release() { w.rollOut(w.edit()) }

func (w *revertWalk) rollOut(moves map[string]string) {
	options := jsonObject{"forceStatefulRecreation": true, "moves": moves, "disableValidation": w.failsLate}
	flow := w.writeJSON("flow.json", jsonObject{
		"environments": jsonObject{"prod": nil},
		"steps":        []any{jsonObject{"type": "com.slipway.steps.deploy", "environment": "prod", "options": options}},
	})
	r := w.rollout("rollout", "run", flow, "--app", w.writeApp(), "--until-approval")
	if r.Status == eventlog.Waiting {
		if !strings.Contains(r.Approval.Reason, "has been reverted") {
			w.broken("the rollout asks: %s", r.Approval.Reason)
		}
		w.approve(r)
	}

	id := r.ID
	w.versions[id] = revertVersion{app: maps.Clone(w.app), physical: w.current, live: w.live}
	w.log = append(w.log, "that is version "+id)
}

func (w *revertWalk) approve(r views.RolloutDocument) {
	w.must(w.plane.Capabilities().Rollouts.Decide(w.Context(), r.ID, spec.Decision{Reply: r.Approval.Reply, Result: spec.Approve}))
	w.rollout("runs", "watch", r.ID)
}

// hotfix makes random edits to the app, and deploys them with `slipway deploy` instead of a rollout.
func (w *revertWalk) hotfix() {
	moves := w.edit()
	app := w.writeApp()
	for _, from := range slices.Sorted(maps.Keys(moves)) {
		w.succeed("refactor", "--app", app, "--yes", "--move", from+"="+moves[from])
	}

	var listed []views.StackVersions
	w.must(json.Unmarshal([]byte(w.succeed("revert", "--list", "--json")), &listed))
	deploy := []string{"deploy", "--app", app, "--all", "--yes", "--force-stateful-recreation"}
	for _, stack := range listed {
		if stack.HeldBy != "" {
			deploy = append(deploy, "--allow-change", "revert="+stack.HeldBy)
		}
	}
	w.succeed(deploy...)
}

// remembered returns the IDs of the versions to which both of the app's initial stacks can still be reverted. It ignores the stack "Extra",
// which the test may add later.
func (w *revertWalk) remembered() []string {
	deployed, err := w.plane.Capabilities().RolloutQueries.Versions(w.Context())
	w.must(err)
	count := map[string]int{}
	for _, d := range deployed {
		for _, id := range slices.Concat([]string{d.Version}, d.Earlier, d.Reverted) {
			count[id] += len(slices.DeleteFunc(slices.Clone(d.Stacks), func(name string) bool { return name == "Extra" }))
		}
	}
	// Keep only the versions that both of the app's initial stacks can return to. Sort them in the order in which the test created them,
	// because IDs from the same second don't sort by age.
	ids := slices.DeleteFunc(slices.Collect(maps.Keys(count)), func(id string) bool { return count[id] < 2 || w.versions[id].app == nil })
	position := func(id string) int { return slices.Index(w.log, "that is version "+id) }
	slices.SortFunc(ids, func(a, b string) int { return position(a) - position(b) })
	return ids
}

// leavesTable matches the request to take a table out of use, which excuses no difference from the version.
var leavesTable = regexp.MustCompile(`\S+ (leaves \S+ \S+, which is in use|stops using \S+ \S+,)`)

// releaseAdvice matches the command that releases an orphan.
var releaseAdvice = regexp.MustCompile("`slipway (state rm [^`]+)`")

// beginRevert starts the revert to a version. If that is refused because of orphans, it follows the advice.
func (w *revertWalk) beginRevert(id string) (r views.RolloutDocument) {
	args := []string{"rollout", "revert", "prod", "--to", id, "--until-approval"}
	before := maps.Clone(w.live)
	code, stdout, stderr := w.run(append(args, "--json")...)
	if code == command.ExitDone {
		w.must(json.Unmarshal([]byte(stdout), &r))
		return r
	}

	_, refusal, _ := strings.Cut(stderr, "Error:")
	advised := releaseAdvice.FindAllStringSubmatch(refusal, -1)
	if len(advised) == 0 {
		w.broken("the revert has failed")
	}
	if !reflect.DeepEqual(before, w.live) {
		w.broken("the refused revert has changed a resource")
	}

	for _, release := range advised {
		w.succeed(append(strings.Fields(strings.ReplaceAll(release[1], "'", "")), "--yes")...)
	}
	return w.rollout(args...)
}

func (w *revertWalk) revert() {
	ids := w.remembered()
	id := ids[w.rng.IntN(len(ids))]
	existed, asked := w.live, ""
	r := w.beginRevert(id)
	if r.Status == eventlog.Waiting {
		asked = r.Approval.Reason
		w.log = append(w.log, "it asks: "+asked)
		asked = leavesTable.ReplaceAllString(strings.ReplaceAll(asked, " / nested ", "~"), "")
		w.approve(r)
	}
	account, _, err := w.plane.Identity(w.Context())
	w.must(err)
	v := w.versions[id]
	for _, resource := range v.app {
		at := walkPlace{account, resource.stack, resource.id}
		was := walkPlace{account: at.account, id: v.physical[at]}
		switch {
		case v.live[was] == nil:
			w.broken("the walk does not know %s of version %s", resource.id, id)
		case strings.Contains(asked, resource.stack+"/"+resource.id+":") || strings.Contains(asked, resource.stack+"."+resource.id+" "):
		case existed[was] == nil && resource.table && existed[walkPlace{account: account, id: w.current[at]}] == nil:
			w.broken("%s is an empty table, and the revert did not say so", resource.id)
		case existed[was] != nil && w.current[at] != was.id:
			w.broken("%s is %s, although %s still existed", resource.id, w.current[at], was.id)
		case existed[was] != nil && !reflect.DeepEqual(w.live[was], v.live[was]):
			w.broken("%s has the properties %v, and had %v", resource.id, w.live[was], v.live[was])
		}
	}
	if w.hasExtra && w.current[walkPlace{account, "B", "Shared"}] == "" {
		w.broken("the topic that Extra imports is gone")
	}
	w.app = maps.Clone(v.app)
	w.versions[id] = revertVersion{app: v.app, physical: w.current, live: w.live}
}
