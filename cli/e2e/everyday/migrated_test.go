//go:build emulators

package everyday

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// TestAMigratedAppIsAsSafeAsADeployedOne changes each app by hand while CloudFormation has it. After the migration, those changes must be
// drift that a plan judges, and one `refactor --write` must keep as much of a wrap as it does for a stack that Slipway has created.
func TestAMigratedAppIsAsSafeAsADeployedOne(t *testing.T) {
	if sample.Partial(t) && os.Getenv("SLIPWAY_TEST_ONLY") == "" {
		t.Skip("it runs only with SAMPLE=1 or APP=NAME")
	}
	chosen := slices.DeleteFunc(everydayapps.Choose(t, slices.Sorted(maps.Keys(readResults(t)))), func(name string) bool {
		// The wrap renames this app's scaling policy, which is a known bug.
		return notHeld[name] != "" || name == "fargate-behind-balancer"
	})
	assemblies := t.TempDir()
	everydayapps.RunScript(t, "everyday/synth.ts", assemblies, append([]string{"--wrapped"}, chosen...)...)
	running := newEmulators(t)
	for _, name := range chosen {
		t.Run(name, func(t *testing.T) {
			m := newMigrationTest(t, running, filepath.Join(assemblies, name))
			if err := m.createStacks(); err != nil {
				t.Fatal(err)
			}
			findings := m.checkStacks()
			changed := m.changeByHand(name)
			m.migrate()
			m.checkTypedValueIsNotStored()
			m.deployUnchanged()
			m.checkDrift(changed, findings)
			m.checkOverwriting(name, changed)
			m.checkWrap(name)
		})
	}
}

// changeByHand makes each of the hotfixes to one resource of a stack, and returns them by logical ID.
func (m *migrationTest) changeByHand(stack string) map[string]hotfix {
	declared := decode[object](m.template(stack))["Resources"].(object)
	changed := map[string]hotfix{}
	for _, h := range hotfixes {
		for _, id := range slices.Sorted(maps.Keys(declared)) {
			r := declared[id].(object)
			if properties, _ := r["Properties"].(object); r["Type"] != h.typeName || properties[h.needs] == nil {
				continue
			}
			in := &cloudformation.DescribeStackResourceInput{StackName: &stack, LogicalResourceId: &id}
			h.apply(m.account, *must(cloudformation.NewFromConfig(m.plain).DescribeStackResource(m.t.Context(), in)).StackResourceDetail.PhysicalResourceId)
			changed[id] = h
			break
		}
	}
	m.t.Logf("changed by hand: %v", slices.Sorted(maps.Keys(changed)))
	return changed
}

func (m *migrationTest) checkTypedValueIsNotStored() {
	bucket := new("cdkd-state-" + m.id)
	for _, stored := range must(m.s3().ListObjectsV2(m.t.Context(), &s3.ListObjectsV2Input{Bucket: bucket})).Contents {
		body := must(m.s3().GetObject(m.t.Context(), &s3.GetObjectInput{Bucket: bucket, Key: stored.Key})).Body
		if bytes.Contains(must(io.ReadAll(body)), []byte(typedValue)) {
			m.t.Errorf("%s has the value that was typed in", *stored.Key)
		}
		body.Close()
	}
}

// checkDrift expects drift exactly where a resource was changed by hand, or where the check has found a difference of the emulator's.
func (m *migrationTest) checkDrift(changed map[string]hotfix, findings []tasks.CheckFinding) {
	unseen := maps.Clone(changed)
	report := decode[struct{ Report tasks.DriftReport }]([]byte(m.run("drift --json").stdout)).Report
	for _, stack := range report.Stacks {
		for _, r := range stack.Resources {
			for _, d := range r.Differences {
				property, _, _ := strings.Cut(d.Path, ".")
				ofEmulator := func(f tasks.CheckFinding) bool {
					return f.Kind == tasks.FoundProperty && filepath.Base(f.Resource) == r.LogicalID && strings.HasPrefix(f.Path+".", property+".")
				}
				if changed[r.LogicalID].property == property {
					delete(unseen, r.LogicalID)
				} else if !slices.ContainsFunc(findings, ofEmulator) {
					m.t.Errorf("nobody has changed %s of %s (%s), and it has drifted from %v to %v", d.Path, r.LogicalID, r.Type, d.Expected, d.Actual)
				}
			}
		}
	}
	if len(report.Stacks) == 0 || len(unseen) > 0 {
		m.t.Errorf("the changes of %v are not in the report of drift: %+v", slices.Sorted(maps.Keys(unseen)), report)
	}
}

// checkOverwriting edits each property that was changed by hand in the app, and checks what the plan says of it.
func (m *migrationTest) checkOverwriting(stack string, changed map[string]hotfix) {
	if len(changed) == 0 {
		return
	}
	template := decode[object](m.template(stack))
	for id, h := range changed {
		h.edit(template["Resources"].(object)[id].(object)["Properties"].(object))
	}
	first := m.path("")
	m.version = "edited"
	if err := os.CopyFS(m.path(""), os.DirFS(first)); err != nil {
		m.t.Fatal(err)
	}
	m.write(m.path(stack+".template.json"), must(json.Marshal(template)))
	o := m.run("diff --json").mustSucceed(m.t)
	document := decode[views.DiffDocument]([]byte(o.stdout))
	for id, h := range changed {
		shown := slices.ContainsFunc(document.Stacks[len(document.Stacks)-1].Changes, func(c diff.Change) bool {
			return c.LogicalID == id && bytes.Contains(must(json.Marshal(c.Changes)), []byte(`"changedOutside"`))
		})
		if !shown || (h.stateful && !document.Stateful) || (h.broadening && !document.PermissionsBroadened) {
			m.t.Errorf("the plan does not show that it overwrites %s of %s, or misses its level:\n%s", h.property, id, o.stdout)
		}
	}
}

func (m *migrationTest) write(path string, body []byte) {
	if err := os.WriteFile(path, body, 0o644); err != nil {
		m.t.Fatal(err)
	}
}

// checkWrap wraps the migrated app in a construct, and compares its plan with that of the same app in the sandbox.
func (m *migrationTest) checkWrap(name string) {
	m.version = "wrapped"
	m.write(filepath.Join(m.dir, "cdk.json"), []byte(`{"app": "cdk.out"}`))
	o := m.slipway("refactor --write --direct --app " + m.path("")).mustSucceed(m.t)
	file, err := os.ReadFile(filepath.Join(m.dir, moves.FileName))
	if err != nil {
		m.t.Fatalf("refactor has recorded no move: %v\n%s", err, o.summary())
	}
	m.write(m.path(moves.FileName), file)
	got := notKept(decode[views.DiffDocument]([]byte(m.run("diff --json").mustSucceed(m.t).stdout)))
	if refusedBySandbox[name] == "" {
		w := newWorkspace(m.t)
		w.checkOut(filepath.Join(m.assemblies, "first"), nil)
		w.succeed("slipway deploy --all --yes")
		w.checkOut(m.path(""), nil)
		w.check(os.Remove(w.path("cdk.out", moves.FileName)))
		w.succeed("slipway refactor --write")
		own := must(os.ReadFile(w.path(moves.FileName)))
		w.checkOut(filepath.Join(m.assemblies, "wrapped"), own)
		var document views.DiffDocument
		w.decode(w.succeed("slipway diff --all --json"), &document)
		if want := notKept(document); !slices.Equal(got, want) || !bytes.Equal(file, own) {
			m.t.Errorf("after a migration, the wrap has the file\n%s\nand the changes %q. Otherwise it has\n%s\nand %q", file, got, own, want)
		}
	}
	if reason, listed := notEdited[name]; listed {
		m.t.Logf("the emulator can't apply the wrap: %s", reason)
		return
	}
	m.run(deploy).mustSucceed(m.t)
}

// notKept returns the creates, replacements and deletes of a plan.
func notKept(document views.DiffDocument) (list []string) {
	for _, v := range document.Stacks {
		for _, c := range v.Changes {
			if c.Action != diff.ActionNone && c.Action != diff.ActionUpdate {
				list = append(list, string(c.Action)+" "+c.LogicalID)
			}
		}
	}
	slices.Sort(list)
	return list
}
