//go:build outsidedata

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// specimen is a resource in one of the CDK's test apps.
type specimen struct {
	app, stack, template, id string
	size                     int
}

// specimens returns a resource of each type, from the smallest app that has one.
func specimens(t *testing.T) map[string]specimen { return smallestOfEachKind(t, resourceTypes) }

// resourceTypes returns the first unconditional resource of each type in a template.
func resourceTypes(template []byte) (map[string]string, error) {
	var parsed struct {
		Resources map[string]struct{ Type, Condition string }
	}
	if err := json.Unmarshal(template, &parsed); err != nil {
		return nil, err
	}
	first := map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(parsed.Resources)) {
		if r := parsed.Resources[id]; inSandbox(r.Type) && r.Condition == "" && first[r.Type] == "" {
			first[r.Type] = id
		}
	}
	return first, nil
}

// smallestOfEachKind returns a resource of each kind, from the smallest app that has one. kindsOf returns a logical ID for each kind in a
// template.
func smallestOfEachKind(t *testing.T, kindsOf func(template []byte) (map[string]string, error)) map[string]specimen {
	apps, err := filepath.Glob(filepath.Join(outsidedata.Corpus(t), "cdk-tests", "apps", "*"))
	if err != nil || len(apps) == 0 {
		t.Fatalf("%d apps, %v", len(apps), err)
	}
	smallest := map[string]specimen{}
	for _, app := range apps {
		asm, err := assembly.Read(app)
		if err != nil {
			continue
		}
		size := 0
		for _, s := range asm.Stacks {
			size += len(s.Template)
		}
		for _, s := range asm.Stacks {
			file, err := asm.Rel(s.TemplatePath)
			kinds, unreadable := kindsOf(s.Template)
			if errors.Join(err, unreadable) != nil {
				continue
			}
			for kind, id := range kinds {
				if best := smallest[kind]; best.size == 0 || size < best.size {
					smallest[kind] = specimen{app: app, stack: s.Name, template: file, id: id, size: size}
				}
			}
		}
	}
	return smallest
}

func inSandbox(typeName string) bool {
	return strings.HasPrefix(typeName, "AWS::") && !strings.HasPrefix(typeName, "AWS::CloudFormation::") && !resourcetype.IsMetadata(typeName)
}

// trial is a copy of an app with a sandbox of its own.
type trial struct {
	project
	specimen
	// said is the standard error of the last command. Only a trial from newTrial keeps it.
	said *string
}

func newTrial(t *testing.T, s specimen, from, to string) trial {
	p := projectIn(t, t.TempDir())
	if err := os.CopyFS(filepath.Join(p.Dir, to), os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(filepath.Join(p.Dir, ".slipway", "vault.key"), 0o600); err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	return trial{p, s, new(string)}
}

// try runs a command. problem is empty if it has succeeded, and refused is true if it has stopped before any operation.
func (l trial) try(args ...string) (problem string, refused bool) {
	if args[0] != "rollback" {
		args = append(args, "--app", "app")
	}
	if args[0] == "deploy" { // The laws judge for themselves what is lost.
		args = append(args, "--allow-change", "stateful=**")
	}
	x := l.Begin(append(args, "--yes")...)
	x.Wait()
	said := x.Stderr()
	if l.said != nil {
		*l.said = said
	}
	if x.Cmd.ProcessState.ExitCode() == command.ExitDone {
		return "", false
	}
	lines := regexp.MustCompile(`(?m)(FAILED (create|update|replace|delete|cleanup).*|^Error: .*|could not revert.*|can't bring back.*)`).FindAllString(said, 4)
	return "exit: " + strings.Join(lines, "; "), !strings.Contains(x.Stdout(), "Plan:")
}

func (l trial) deploy(more ...string) (problem string, refused bool) {
	return l.try(append([]string{"deploy", "**", "--skip-assets"}, more...)...)
}

// must skips the rest of a trial after a refusal, which satisfies the laws, and fails it after any other problem.
func (l trial) must(problem string, refused bool) {
	l.Helper()
	if refused {
		l.Skip("refused: " + problem)
	}
	l.succeeds(problem, refused)
}

func (l trial) succeeds(problem string, _ bool) {
	l.Helper()
	if problem != "" {
		l.Fatal(problem)
	}
}

func (l trial) rewrite(file string, edit func(text string) string) {
	body, err := os.ReadFile(filepath.Join(l.Dir, "app", file))
	if err != nil {
		l.Fatal(err)
	}
	l.Write(file, edit(string(body)))
}

func (l trial) edit(change func(template, resources map[string]any)) {
	l.rewrite(l.template, func(text string) string {
		var template map[string]any
		err := format.Unmarshal([]byte(text), &template)
		resources, _ := template["Resources"].(map[string]any)
		change(template, resources)
		body, encoding := json.Marshal(template)
		if err := errors.Join(err, encoding); err != nil {
			l.Fatal(err)
		}
		return string(body)
	})
}

// failAtTheEnd adds a resource that passes the plan, and fails after all others.
func (l trial) failAtTheEnd() {
	l.edit(func(_, resources map[string]any) {
		all := slices.DeleteFunc(slices.Collect(maps.Keys(resources)), func(id string) bool {
			r, _ := resources[id].(map[string]any)
			return r["Condition"] != nil
		})
		resources["Late"] = map[string]any{"Type": "AWS::SNS::Topic", "DependsOn": all}
		resources["Boom"] = json.RawMessage(`{"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "v", "Tier": {"Ref": "Late"}}}`)
	})
}

// inventory has the entries of all stacks by "stack.ID", and the live resources by their type and ID.
type inventory struct {
	entries map[string]*state.Resource
	live    map[string]bool
	// stale has those of the live resources whose policy names a deleted principal.
	stale map[string]bool
}

// uniqueID matches what a policy shows in place of a deleted role or user.
var uniqueID = regexp.MustCompile(`\bA(ROA|IDA)[0-9A-Z]{17}`)

func (l trial) inventory() inventory {
	all := inventory{entries: map[string]*state.Resource{}, live: map[string]bool{}, stale: map[string]bool{}}
	l.eachStack(func(plane *local.Plane, files stackstate.Files) error {
		rec, _, err := files.Load(l.Context())
		if err != nil {
			return err
		}
		for id, r := range rec.Resources {
			all.entries[files.Name+"."+id] = r
		}
		live, err := plane.Sandbox().List(l.Context(), sandbox.Filter{})
		for _, r := range live {
			all.live[r.Type+" "+r.Identifier] = true
			all.stale[r.Type+" "+r.Identifier] = uniqueID.MatchString(fmt.Sprint(collections.Omit(r.Properties, "RoleId")))
		}
		return err
	})
	return all
}

func (i inventory) has(r *state.Resource) bool { return i.live[r.ResourceType+" "+r.PhysicalID] }

// wantSound checks that every resource that existed before has an entry that exists now, and that none refers to a deleted one.
func (l trial) wantSound(before inventory) {
	l.Helper()
	now := l.inventory()
	for at, was := range before.entries {
		r := now.entries[at]
		if r == nil || (before.has(was) && !now.has(r)) {
			l.Errorf("%s (%s) is gone", at, was.ResourceType)
			continue
		}
		if now.stale[r.ResourceType+" "+r.PhysicalID] && !before.stale[was.ResourceType+" "+was.PhysicalID] {
			l.Errorf("%s (%s) names a deleted principal", at, r.ResourceType)
		}
		for _, id := range r.Dependencies {
			used := before.entries[at[:strings.LastIndex(at, ".")+1]+id]
			if used != nil && before.has(used) && !now.has(used) && strings.Contains(fmt.Sprint(r.Properties), used.PhysicalID) && !l.mustReplace(at) {
				l.Errorf("%s (%s) refers to the deleted %s", at, r.ResourceType, used.PhysicalID)
			}
		}
	}
}

// mustReplace reports whether the last command has said that only a replacement can make a resource refer to a recreated one.
func (l trial) mustReplace(at string) bool {
	r := l.inventory().entries[at]
	for _, m := range regexp.MustCompile(`Warning: (.*) refers to a recreated resource.*\n.*has to be replaced`).FindAllStringSubmatch(*l.said, -1) {
		if strings.HasSuffix(at, "."+m[1]) || strings.HasSuffix("/"+strings.TrimSuffix(r.ConstructPath(), "/Resource"), "/"+m[1]) {
			return true
		}
	}
	return false
}
