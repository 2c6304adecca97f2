//go:build emulators

package everyday

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

const (
	// pinsFile lists the apps that lose a resource in a move, unless they pin a create-only property that the CDK derives from the path.
	pinsFile    = "testdata/pinned-properties.txt"
	prodAccount = "222222222222"
)

// TestOneRefactorMovesAnAppInEveryEnvironment wraps each app in a construct, and then renames that construct, moves it to another stack, or
// renames it together with the app's everyday change. One `refactor --write` in dev must be enough for prod to keep its resources.
func TestOneRefactorMovesAnAppInEveryEnvironment(t *testing.T) {
	chosen := slices.DeleteFunc(everydayapps.Choose(t, slices.Sorted(maps.Keys(readResults(t)))), func(name string) bool { return refusedBySandbox[name] != "" })
	assemblies := synthesizeForms(t, chosen)
	for _, name := range chosen {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			app := &movingApp{name: name, assemblies: filepath.Join(assemblies, name)}
			t.Run("stages", func(t *testing.T) { app.judge(t, asStages) })
			t.Run("names", func(t *testing.T) { app.judge(t, inNames) })
			var listed []string
			for line := range strings.Lines(string(must(os.ReadFile(pinsFile)))) {
				if pin, ours := strings.CutPrefix(strings.TrimSpace(line), name+" "); ours {
					listed = append(listed, pin)
				}
			}
			if pins := collections.SortUnique(app.pins); !slices.Equal(pins, listed) {
				t.Errorf("the app has to pin %q, and %s lists %q", pins, pinsFile, listed)
			}
		})
	}
}

// synthesizeForms builds every form of the chosen apps in one process, and returns their directory. SLIPWAY_TEST_ASSEMBLIES names one
// that is kept between runs.
func synthesizeForms(t *testing.T, chosen []string) string {
	dir := must(filepath.Abs(cmp.Or(os.Getenv("SLIPWAY_TEST_ASSEMBLIES"), t.TempDir())))
	missing := slices.DeleteFunc(slices.Clone(chosen), func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name, "renamed-changed", "prod", "manifest.json")) // It is written last.
		return err == nil
	})
	if len(missing) > 0 {
		everydayapps.RunScript(t, "everyday/moves.ts", dir, missing...)
	}
	return dir
}

// environment is the name of an assembly, and the arguments that select the environment's stacks in it.
type environment struct{ assembly, stacks string }

// layout is a way to have two environments. all deploys both.
type layout struct {
	dev, prod environment
	all       []environment
}

var (
	asStages = layout{environment{"stages", "'Dev/*'"}, environment{"stages", "'Prod/*'"}, []environment{{"stages", "'*/*'"}}}
	inNames  = layout{environment{"dev", "'*'"}, environment{"prod", "'*'"}, []environment{{"dev", "'*'"}, {"prod", "'*'"}}}
)

// commit is a form of the app with its file of moves, which may be nil.
type commit struct {
	form string
	file []byte
}

// harm is what a deploy has cost prod.
type harm struct {
	// stopped has the output of the deploy if it has stopped at the level stateful.
	stopped string
	// lost has the guarded resources that are gone, or have another physical ID.
	lost []string
}

// movingApp is the test of one app.
type movingApp struct {
	name, assemblies string
	// edit has what the everyday change costs without a rename. It is the same in both layouts.
	edit *editAlone
	// pins has the type and the property of each exception that the test has needed.
	pins []string
}

type editAlone struct {
	levels      []string
	there, back harm
}

// trial is an app in one layout and one sandbox.
type trial struct {
	*movingApp
	layout
	workspace
}

func (a *movingApp) judge(t *testing.T, l layout) {
	tr := trial{a, l, newWorkspace(t)}
	first := commit{form: "first"}
	for _, env := range l.all {
		tr.use(first, env)
		tr.succeed("slipway deploy --yes " + env.stacks)
	}
	wrapped, warnings := tr.refactor(first, "wrapped")
	tr.checkOneMoreEntry(first, wrapped)
	tr.checkNoWorse("the wrap", tr.deploy(wrapped), harm{}, warnings)
	tr.branch("older", func(tr trial) { tr.checkOlder(first, harm{}) })
	tr.use(wrapped, l.dev)
	tr.succeed("slipway deploy --yes --force-stateful-recreation " + l.dev.stacks)

	var ofRename []string
	tr.branch("renamed", func(tr trial) {
		renamed, warnings := tr.refactor(wrapped, "renamed")
		tr.checkOneMoreEntry(wrapped, renamed)
		ofRename = tr.levels(renamed)
		tr.checkNoWorse("the rename", tr.deploy(renamed), harm{}, warnings)
		tr.checkOlder(wrapped, harm{})
	})
	tr.branch("moved", func(tr trial) {
		moved, warnings := tr.refactor(wrapped, "moved")
		moved.file = devStack.ReplaceAll(moved.file, []byte(`"$1-*`))
		tr.checkNoWorse("the move", tr.deploy(moved), harm{}, warnings)
		tr.checkOlder(wrapped, harm{})
	})
	if a.edit == nil {
		alone := trial{a, l, tr.fork(t)}
		changed := commit{"changed", wrapped.file}
		a.edit = &editAlone{alone.levels(changed), alone.deploy(changed), alone.deploy(wrapped)}
	}
	tr.branch("renamed-changed", func(tr trial) {
		both, warnings := tr.refactor(wrapped, "renamed-changed")
		for _, level := range tr.levels(both) {
			if !slices.Contains(a.edit.levels, level) && !slices.Contains(ofRename, level) {
				tr.t.Errorf("the plan reaches the level %s, which neither the edit nor the rename reaches alone", level)
			}
		}
		tr.checkNoWorse("the rename with the edit", tr.deploy(both), a.edit.there, warnings)
		tr.checkOlder(wrapped, a.edit.back)
	})
}

// devStack matches the start of an address that names a stack of dev.
var devStack = regexp.MustCompile(`"(Shop|Core)-dev`)

// branch runs a subtest on a copy of the sandbox.
func (tr trial) branch(name string, test func(trial)) {
	tr.t.Run(name, func(t *testing.T) { test(trial{tr.movingApp, tr.layout, tr.fork(t)}) })
}

func (tr trial) use(c commit, env environment) {
	tr.checkOut(filepath.Join(tr.assemblies, c.form, env.assembly), c.file)
}

// refactor changes a commit to another form, and runs `refactor --write` in dev. It returns the new commit and the warnings.
func (tr trial) refactor(from commit, form string) (commit, diag.Diagnostics) {
	tr.t.Helper()
	tr.use(commit{form, from.file}, tr.dev)
	var document struct{ Diagnostics diag.Diagnostics }
	o := tr.succeed("slipway refactor --write --json " + tr.dev.stacks)
	tr.decode(o, &document)
	file, err := os.ReadFile(tr.path(moves.FileName))
	if err != nil {
		tr.t.Fatalf("refactor has recorded no move: %v\n%s", err, o.summary())
	}
	return commit{form, file}, document.Diagnostics
}

func (tr trial) checkOneMoreEntry(before, after commit) {
	tr.t.Helper()
	want := 1
	if before.file != nil {
		want += len(must(moves.Parse(before.file)))
	}
	if got := len(must(moves.Parse(after.file))); got != want {
		tr.t.Errorf("the file of the form %s has %d entries, want %d:\n%s", after.form, got, want, after.file)
	}
}

// levels returns the approval levels, other than stateful, that the plan of a commit reaches in prod.
func (tr trial) levels(c commit) (reached []string) {
	tr.t.Helper()
	tr.use(c, tr.prod)
	var document views.DiffDocument
	tr.decode(tr.succeed("slipway diff --json "+tr.prod.stacks), &document)
	if document.PermissionsBroadened {
		reached = append(reached, "broadening")
	}
	if document.Destructive {
		reached = append(reached, "destructive")
	}
	return reached
}

// deploy deploys a commit to prod at the level stateful, and approves it if it stops there.
func (tr trial) deploy(c commit) harm {
	tr.t.Helper()
	tr.use(c, tr.prod)
	return tr.deployOver(tr.guarded())
}

// deployOver deploys the app to prod. before has the guarded resources that it should keep.
func (tr trial) deployOver(before map[string]guardedResource) (h harm) {
	tr.t.Helper()
	if o := tr.run("slipway deploy --require-approval stateful " + tr.prod.stacks); o.code != 0 {
		h.stopped = o.summary()
		tr.succeed("slipway deploy --yes --force-stateful-recreation " + tr.prod.stacks)
	}
	after := tr.guarded()
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if after[name].physicalID != before[name].physicalID {
			h.lost = append(h.lost, name)
		}
	}
	return h
}

// backCommand matches the command that reverts the recorded moves. The plan may also point out a rename that the app's edit has not recorded.
var backCommand = regexp.MustCompile("move back with `(slipway refactor [^`]*--move [^`]*)`")

// checkOlder runs the command that the plan of an older commit prints, and then deploys that commit to prod.
func (tr trial) checkOlder(older commit, allowed harm) {
	tr.t.Helper()
	tr.use(older, tr.prod)
	before := tr.guarded()
	plan := tr.run("slipway diff " + tr.prod.stacks).summary()
	commands := collections.Map(backCommand.FindAllStringSubmatch(plan, -1), func(m []string) string { return m[1] })
	if len(commands) != 1 {
		tr.t.Fatalf("the plan of the older commit prints %d commands that move back, want one:\n%s", len(commands), plan)
	}
	var document struct{ Diagnostics diag.Diagnostics }
	tr.decode(tr.succeed(commands[0]+" --yes --json"), &document)
	tr.checkNoWorse("the older commit after "+commands[0], tr.deployOver(before), allowed, document.Diagnostics)
}

// pinAdvice matches the property and the value in the advice of the warning replacement_pending.
var pinAdvice = regexp.MustCompile(`set (\S+) to \S`)

// checkNoWorse fails the test if a deploy has done more harm than is allowed. A resource is excused if refactor has said how to keep it.
func (tr trial) checkNoWorse(what string, got, allowed harm, warnings diag.Diagnostics) {
	tr.t.Helper()
	now := tr.guarded()
	excused := false
	for _, name := range got.lost {
		if slices.Contains(allowed.lost, name) {
			continue
		}
		i := slices.IndexFunc(warnings, func(d diag.Diagnostic) bool {
			return d.Code == "replacement_pending" && d.LogicalID == now[name].logicalID && pinAdvice.MatchString(d.Next)
		})
		if i < 0 {
			tr.t.Errorf("%s: %s has lost its physical ID", what, name)
			continue
		}
		excused = true
		for _, m := range pinAdvice.FindAllStringSubmatch(warnings[i].Next, -1) {
			tr.pins = append(tr.pins, now[name].typeName+" "+m[1])
		}
	}
	if got.stopped != "" && allowed.stopped == "" && !excused {
		file, _ := os.ReadFile(tr.path(moves.FileName)) // The first commit has none.
		tr.t.Errorf("%s: the deploy stops at the level stateful:\n%s%s", what, file, got.stopped)
	}
}

// guardedTypes has the types, other than stores, whose physical IDs a move must keep.
var guardedTypes = []string{
	"AWS::ApiGateway::RestApi", "AWS::ApiGatewayV2::Api", "AWS::AppSync::GraphQLApi", "AWS::CloudFront::Distribution", "AWS::EC2::VPC",
	"AWS::ElasticLoadBalancingV2::LoadBalancer", "AWS::Route53::HostedZone",
}

// placeInPath matches the part of a construct path that differs between the forms and the layouts.
var placeInPath = regexp.MustCompile(`^(Prod/)?((Shop|Core)(-prod)?/)?(Wrapper/|Renamed/)?`)

type guardedResource struct{ typeName, logicalID, physicalID string }

// guarded returns the stores and the resources of the guarded types in prod, by a name that is the same in every form.
func (tr trial) guarded() map[string]guardedResource {
	tr.t.Helper()
	found := map[string]guardedResource{}
	for _, stack := range tr.states(prodAccount) {
		for id, r := range stack.Resources {
			if planrisk.IsStore(r.ResourceType) || slices.Contains(guardedTypes, r.ResourceType) {
				found[placeInPath.ReplaceAllString(r.ConstructPath(), "")] = guardedResource{r.ResourceType, id, r.PhysicalID}
			}
		}
	}
	if _, ok := found["Stays/Resource"]; !ok {
		tr.t.Fatalf("the state of prod lacks the queue that stays: %v", found)
	}
	return found
}
