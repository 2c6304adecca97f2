package e2e

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

// groupWorld runs commands on an app whose stacks change, in a sandbox with a clock that the test advances.
type groupWorld struct {
	inProcess
	plane *local.Plane
	clock *clocktest.Fake
	reads *readWatch
}

func newGroupWorld(t *testing.T) groupWorld {
	t.Parallel()
	return openGroupWorld(t)
}

func openGroupWorld(t *testing.T) groupWorld {
	w := groupWorld{inProcess: newInProcess(t, "{}"), clock: clocktest.NewFake(time.Now()), reads: &readWatch{}}
	w.openSandbox(local.Options{
		Clock: offsetClock{offset: w.clock, zero: w.clock.Now()},
		WrapProvider: func(p provider.Provider) provider.Provider {
			return walkFaults{watchedProvider{p, w.reads}, &walkWorld{}}
		},
	})
	return w
}

// openSandbox opens the sandbox that all commands of the world use.
func (w *groupWorld) openSandbox(o local.Options) {
	o.Dir = filepath.Join(w.dir, "local")
	o.Region = localRegion
	asCaller := w.teamEnvironment() != ""
	if asCaller {
		o.Account = teamsControlAccount
	}
	p, err := local.Open(w.Context(), o)
	if err != nil {
		w.Fatal(err)
	}
	w.Cleanup(func() { _ = p.Close() })
	w.plane = p
	w.open = func(context.Context, command.GlobalFlags) (plane.Plane, error) { return keptOpen{p}, nil }
	if asCaller {
		w.becomeCaller()
	}
}

// offsetClock runs ahead of the real clock by the amount that the test has advanced a fake clock.
type offsetClock struct {
	clock.Real
	offset *clocktest.Fake
	zero   time.Time
}

func (c offsetClock) Now() time.Time { return time.Now().Add(c.offset.Now().Sub(c.zero)) }

// synth replaces the app's cloud assembly. The arguments alternate between a stack and its template. A stack is written as "Web", as
// "Web<Db" if it depends on the stack Db, or as "Web@eu-west-1" if it has a region.
func (w groupWorld) synth(pairs ...string) {
	var stacks []testfiles.Stack
	for pair := range slices.Chunk(pairs, 2) {
		name, dependency, _ := strings.Cut(pair[0], "<")
		name, region, _ := strings.Cut(name, "@")
		w.write(name+".json", pair[1])
		stacks = append(stacks, testfiles.Stack{ID: name, Region: region, DependsOn: strings.Fields(dependency), Protected: strings.HasPrefix(name, "Protected")})
	}
	w.write("manifest.json", testfiles.Manifest(append(stacks, w.twinsOf(stacks)...)...))
}

// expect runs a command and checks that its output contains each of the given strings. A string prefixed with "!" must not appear.
func (w groupWorld) expect(code int, command string, texts ...string) {
	w.Helper()
	args := strings.Fields(command)
	callersDrift := args[0] == "drift" && w.teamEnvironment() != "" // A caller's --all means the stacks of the app.
	if callersDrift || slices.Contains([]string{"deploy", "diff", "plan", "import", "refactor", "rollout"}, args[0]) {
		args = append(args, "--app", w.app)
	}
	out, got := w.execute(args...)
	if got != code {
		w.Fatalf("slipway %s: exit code %d, want %d:\n%s", command, got, code, out)
	}
	for _, text := range texts {
		if unwanted, lacks := strings.CutPrefix(text, "!"); strings.Contains(strings.Join(strings.Fields(out), " "), unwanted) == lacks {
			w.Fatalf("slipway %s: want %q in:\n%s", command, text, out)
		}
	}
}

func (w groupWorld) wantStacks(want ...string) {
	w.Helper()
	list, err := locate.StatesOf(w.plane).List(w.Context())
	list = slices.DeleteFunc(list, func(at addrs.StateAddress) bool { return w.isTwin(at.StackRef) })
	got := collections.Map(list, func(at addrs.StateAddress) string { return at.Name })
	if err != nil || !slices.Equal(got, want) {
		w.Fatalf("the deployed stacks are %q (%v), want %q", got, err, want)
	}
}

// live returns the sorted identifiers of the sandbox's resources.
func (w groupWorld) live() []string {
	list, err := w.plane.Capabilities().Simulation.List(w.Context(), sandbox.Filter{})
	if err != nil {
		w.Fatal(err)
	}
	list = slices.DeleteFunc(list, func(r sandbox.Resource) bool { return w.isTwin(addrs.StackRef{Account: r.Account, Region: r.Region}) })
	return collections.SortUnique(collections.Map(list, func(r sandbox.Resource) string { return r.Identifier }))
}

func (w groupWorld) wantLive(want ...string) {
	w.Helper()
	if got := w.live(); !slices.Equal(got, want) {
		w.Fatalf("the sandbox has %q, want %q", got, want)
	}
}

const (
	oneQueue     = `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}`
	exportsQueue = `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}, "Outputs": {"Url": {"Value": {"Ref": "Queue"}, "Export": {"Name": "url"}}}}`
	importsQueue = `{"Resources": {"Url": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::ImportValue": "url"}}}}}`
	readsOutput  = `{"Resources": {"Url": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String",
		"Value": {"Fn::GetStackOutput": {"StackName": "Data", "OutputName": "Url"}}}}}}`
	failingQueue = `{"Resources": {"Failing": {"Type": "AWS::SQS::Queue"}}}`

	deployShop = "deploy --all --yes --group shop"
	pruneShop  = deployShop + " --prune" + anyLoss
)

func TestAPlanNoticesAStackThatHasLeftItsAppWithoutAGroup(t *testing.T) {
	const note = "stack Cron is still deployed"
	w := newGroupWorld(t)
	w.synth("Api", oneQueue)
	w.expect(0, "deploy --all --yes")
	w.synth("Api", oneQueue, "Cron", oneQueue, "Never", oneQueue)
	w.expect(0, "deploy Api Cron --yes")
	w.expect(0, "diff Api", "!still deployed")

	w.synth("Api", oneQueue)
	w.expect(0, "diff --fail -c env=dev", "!"+note)
	w.expect(0, "diff --fail", note, "!Never", "slipway destroy 123456789012/us-east-1/Cron")
	w.expect(0, "deploy --all --yes", note)
	w.expect(0, "deploy --all --yes", note)
	w.expect(0, "destroy 123456789012/us-east-1/Cron --yes")
	w.expect(0, "diff", "!"+note)
}

func TestAStackThatAnotherAppHasTakenOverIsNotNoticed(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Api", oneQueue, "Cron", oneQueue)
	w.expect(0, "deploy --all --yes")
	w.synth("Cron", oneQueue)
	w.expect(0, "deploy --all --yes")
	w.synth("Api", oneQueue)
	w.expect(0, "diff", "!still deployed")
}

func TestAGroupIsPrunedAfterItsImportersHaveMoved(t *testing.T) {
	for name, after := range map[string][]string{
		"the importer stops importing":          {"Api", oneQueue},
		"the export goes with its importer":     {"Data", oneQueue},
		"both stacks are removed":               {"Other", oneQueue},
		"another stack takes the export's name": {"Api<Store", importsQueue, "Store", exportsQueue},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("Data", exportsQueue, "Api<Data", importsQueue, "Other", oneQueue)
			w.expect(0, deployShop)
			w.synth(after...)
			w.expect(1, "diff --fail-on destructive --group shop --prune", "not in the app any more", "!still deployed")
			w.expect(0, pruneShop)
			if got := w.live(); len(got) != len(after)/2 {
				t.Errorf("the sandbox has %q, want one resource for each stack of the app", got)
			}
			w.expect(0, "diff --fail --group shop --prune", "!not in the app")
			w.expect(0, "destroy --group shop --yes")
			w.wantStacks()
			w.expect(0, "destroy --group shop --yes", "no stack of group shop was found")
		})
	}
}

func TestAGroupIsNotPrunedUnlessItIsKnownToBeSafe(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Api", oneQueue, "Data", exportsQueue, "Far@eu-west-1", oneQueue)
	w.expect(0, deployShop)
	before := w.live()

	w.synth()
	w.expect(1, pruneShop)
	w.synth("Api", importsQueue)
	w.expect(1, pruneShop, "no stack exports url")
	w.synth("Api", readsOutput)
	w.expect(1, pruneShop, "still reads an output of Data")
	w.synth("Api", failingQueue)
	w.expect(1, pruneShop, "the create is refused")
	w.synth("Api", oneQueue)
	w.expect(1, "deploy --all --yes --prune", "only the stacks of a group")
	w.expect(1, "deploy Api --yes --group shop --prune", "needs all stacks")
	w.expect(1, "deploy --all --group shop --prune", "approval is needed")
	w.write("keep.cel", `command != "destroy"`)
	w.expect(1, pruneShop+" --policy "+filepath.Join(w.app, "keep.cel"), "keep")
	w.expect(1, pruneShop+" -c env=dev", "deployed with other context")
	w.expect(0, deployShop+" -c env=dev")
	w.expect(1, pruneShop+" -c env=dev", "stack Data was deployed with other context")
	w.expect(0, deployShop)
	w.wantLive(before...)

	w.synth("Outsider", importsQueue)
	w.expect(0, "deploy --all --yes")
	w.synth("Api", oneQueue)
	w.expect(1, pruneShop, "still imports url")
	w.expect(0, "destroy Outsider --yes")

	saved := filepath.Join(w.dir, "plan.json")
	w.expect(0, "plan --all --group shop --prune --out "+saved)
	w.synth("Protected", oneQueue)
	w.expect(0, deployShop+anyLoss)
	w.synth("Api", oneQueue)
	w.expect(1, pruneShop, "protected against termination")
	w.expect(1, "deploy --plan "+saved)
	w.expect(0, "destroy Protected --yes --remove-protection")
	w.expect(0, "deploy --plan "+saved)
	w.wantStacks("Api", "Far")
}

func TestAStackChangesItsGroupOnlyOnRequest(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Api", oneQueue, "Cron", oneQueue, "Data", oneQueue)
	w.expect(0, "deploy --all --yes")
	w.expect(0, deployShop)
	w.expect(0, "deploy --all --yes")
	w.expect(1, "deploy Cron --yes --group jobs", "belongs to group shop")
	w.expect(0, "deploy Cron --yes --group jobs --change-group")
	w.expect(0, "deploy Data --yes --change-group")
	w.expect(0, "destroy --group shop --yes")
	w.wantStacks("Cron", "Data")
}

func TestARolloutPrunesTheGroupOfItsEnvironment(t *testing.T) {
	w := newGroupWorld(t)
	w.write("flow.yaml", "environments: {prod: {}}\nsteps:\n- {type: com.slipway.steps.deploy, environment: prod, options: {group: shop, prune: true, allowChange: [stateful=Cron/Queue]}}\n")
	w.write("environments.yaml", "prod: {region: us-east-1}\n")
	start := "rollout run --environments " + filepath.Join(w.app, "environments.yaml") + " " + filepath.Join(w.app, "flow.yaml")
	w.synth("Api", oneQueue, "Cron", oneQueue)
	w.expect(0, start)
	w.synth("Api", oneQueue)
	w.expect(1, start+" -c env=dev", "other context")
	w.expect(0, start)
	w.wantStacks("Api")
	w.expect(0, "destroy --group shop-prod --yes")
	w.wantStacks()
}

func TestBadFlagsForGroupsChangeNothing(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Api", oneQueue)
	for command, want := range map[string]string{
		"deploy --preview=":                 "not a valid name for a preview",
		"deploy --preview feature/x":        "not a valid name for a preview",
		"deploy --group=":                   "needs a name",
		"deploy --group ../x":               "not a valid name for a group",
		"deploy --group a --preview b":      "exclude each other",
		"deploy --expires 1d":               "only a preview can expire",
		"deploy --preview a --expires 0s":   "must expire",
		"deploy --preview a --expires 400d": "must expire",
		"deploy --preview a --change-group": "can't be moved into a preview",
		"deploy --markdown-values":          "needs --markdown",
		"destroy --group=":                  "needs a name",
		"destroy Api --group a":             "selects the stacks by itself",
		"gc --previews --older-than 3d":     "excludes",
	} {
		w.expect(1, command+" --yes", want)
	}
	w.wantStacks()
}
