//go:build emulators

package everyday

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/internal/testsupport/planlaws"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

const (
	resultsFile = "testdata/results.json"
	deploy      = "deploy --yes --json --force-stateful-recreation"
)

// result is the outcome of an app's lifecycle test.
type result struct {
	// Emulator is the AWS emulator that the app is tested on: "ministack" (the faster one) or "moto". It is set by editing the results
	// file.
	Emulator string `json:"emulator"`
	// Resources is the number of resources in the app's first version, not counting nested stacks' resources.
	Resources int `json:"resources"`
	// StandIns lists the resource types that a fake in standins_test.go handled instead of the emulator.
	StandIns []string `json:"standIns,omitempty"`
	// Fails lists the steps that fail. Each failure must be explained in known_test.go. After a failed deploy or destroy, the remaining steps
	// are skipped.
	Fails []string `json:"fails,omitempty"`
}

func readResults(t *testing.T) (results map[string]result) {
	t.Helper()
	if err := json.Unmarshal(must(os.ReadFile(resultsFile)), &results); err != nil {
		t.Fatal(err)
	}
	return results
}

// TestApps deploys, updates and destroys a sample of the apps in examples/everyday. It compares the results with the checked-in ones. It
// also migrates each app from CloudFormation, and exports it again.
func TestApps(t *testing.T) {
	results := readResults(t)
	all := slices.Sorted(maps.Keys(results))
	chosen := everydayapps.Choose(t, all)
	assemblies, written := everydayapps.Synthesize(t, chosen)
	if !slices.Equal(written, all) {
		t.Fatalf("%s has the apps %v, and examples/everyday has %v", resultsFile, all, written)
	}
	running := newEmulators(t)
	for _, name := range chosen {
		t.Run(name+"-migration", func(t *testing.T) {
			newMigrationTest(t, running, filepath.Join(assemblies, name)).runSteps(name)
		})
		t.Run(name, func(t *testing.T) {
			committed := results[name]
			l := lifecycleTest{account: newAccount(t, running.url(t, committed.Emulator)), name: name, assemblies: filepath.Join(assemblies, name)}
			fails := l.runSteps()
			now := result{Emulator: committed.Emulator, Resources: l.resources, StandIns: l.standIns.served(), Fails: fails}
			switch {
			case t.Failed():
				t.Logf("the commands and calls are in %s", l.log.Name())
			case golden.Update():
				updated := readResults(t)
				updated[name] = now
				if err := os.WriteFile(resultsFile, append(must(json.MarshalIndent(updated, "", "  ")), '\n'), 0o644); err != nil {
					t.Fatal(err)
				}
			case !reflect.DeepEqual(now, committed):
				t.Errorf("the result is %+v, and %s has %+v. If the new result is right, run with SLIPWAY_TEST_UPDATE=1.", now, resultsFile, committed)
			}
		})
	}
}

// lifecycleTest is the lifecycle test of one app in its own account.
type lifecycleTest struct {
	*account
	name, assemblies string
	resources        int
	// planned is the plan of the diff before the next deploy. A deploy without one must update nothing.
	planned []plan.StackView
}

// runSteps runs the steps of the app's lifecycle. It returns the steps whose failure or invariant violation has a known cause. Any other
// failure fails the test.
func (l *lifecycleTest) runSteps() (fails []string) {
	var judgeAccess func()
	for _, step := range []struct {
		name string
		run  func() error
	}{
		{"deploy", l.create},
		{"no change, no drift", func() error { return l.checkNoChangesOrDrift("first") }},
		// Try the failing update before the successful one. AWS can't revert some changes once they are complete.
		{"failed update", func() error { judgeAccess = l.invariants.watchAccess(); return l.fail() }},
		{"no change, no drift after the rollback", func() error { return l.checkNoChangesOrDrift("first") }},
		{"update", func() error { defer judgeAccess(); return l.update() }},
		{"no change, no drift after the update", func() error { return l.checkNoChangesOrDrift("changed") }},
		{"destroy", l.destroy},
		{"nothing left", l.nothingLeft},
		{"a missing action", l.missingAction},
	} {
		l.logf("== %s", step.name)
		err := step.run()
		l.invariants.checkForeign(step.name)
		if conflicts := l.parents.Conflicts(); len(conflicts) > 0 {
			l.t.Errorf("%s: writes have collided on %v", step.name, conflicts)
		}
		ends := err != nil && !strings.HasPrefix(step.name, "no change")
		if broken := l.invariants.report(); len(broken) > 0 {
			l.explain(step.name, errors.New("Slipway "+strings.Join(broken, ", and ")))
			fails = append(fails, step.name)
		}
		if err != nil {
			l.explain(step.name, err)
			fails = append(fails, step.name)
		}
		if ends {
			break
		}
	}
	return fails
}

// run runs a command on a version of the app, and expects an exit code.
func (l *lifecycleTest) run(command, version string, code int) (outcome, error) {
	l.writes = nil
	l.invariants.early.needs = typesNeeded(filepath.Join(l.assemblies, version))
	o := l.underPolicy(command, version)
	if o.code != code {
		return o, fmt.Errorf("%s of the %s version ends with exit code %d, want %d:\n%s", strings.Fields(command)[0], version, o.code, code, o.summary())
	}
	return o, nil
}

// deploy deploys a version of the app. It returns the number of resources that were created, updated, replaced or deleted.
func (l *lifecycleTest) deploy(version string) (changes int, err error) {
	events := filepath.Join(l.t.TempDir(), "events.json")
	o, err := l.run(deploy+" --markdown "+deployComment+" --json-into "+events, version, 0)
	if err != nil {
		return 0, err
	}
	var document views.ResultDocument
	if err := json.Unmarshal([]byte(o.stdout), &document); err != nil {
		return 0, fmt.Errorf("reading the result of the deploy: %w", err)
	}
	planlaws.CheckUpdates(l.t, l.planned, events)
	l.planned = nil
	for _, r := range document.Runs {
		changes += r.Counts.Created + r.Counts.Updated + r.Counts.Replaced + r.Counts.Deleted
	}
	return changes, nil
}

func (l *lifecycleTest) create() (err error) {
	if l.resources, err = l.diffAndDeploy("first"); err != nil {
		return err
	}
	if len(l.census.added(l.account)) == 0 {
		return fmt.Errorf("the census sees none of the %d resources", l.resources)
	}
	return nil
}

// checkNoChangesOrDrift checks that, ten minutes after a version was deployed, there are no changes to deploy and there is no drift.
func (l *lifecycleTest) checkNoChangesOrDrift(version string) error {
	l.clock.Advance(10 * time.Minute)
	// This deploy must write nothing, with one exception. It may deregister an old ECS task definition, which the previous deploy kept
	// because its tasks were still draining.
	if _, err := l.deploy(version); err != nil {
		return err
	}
	if writes := slices.DeleteFunc(l.writes, func(call string) bool { return call == "ecs DeregisterTaskDefinition" }); len(writes) > 0 {
		return fmt.Errorf("a deploy without a change calls %v", writes)
	}
	if _, err := l.run("drift", version, 0); err != nil {
		return err
	}
	if open, allowed := l.invariants.openGroups(), l.countOpenEgressGroups(version); open > allowed {
		return fmt.Errorf("%d security groups allow all outbound traffic, and the template has %d such groups", open, allowed)
	}
	return nil
}

// countOpenEgressGroups counts the app's security groups that allow all outbound traffic. It recognizes them by the description that the CDK
// gives to that egress rule.
func (l *lifecycleTest) countOpenEgressGroups(version string) int {
	n := 0
	for _, file := range must(filepath.Glob(filepath.Join(l.assemblies, version, "*.template.json"))) {
		n += bytes.Count(must(os.ReadFile(file)), []byte("Allow all outbound traffic by default"))
	}
	return n
}

// fail deploys the app version named "failing", and checks that the update fails for the intended reason. The test's next step checks the
// rollback.
func (l *lifecycleTest) fail() error {
	o, err := l.run(deploy, "failing", 1)
	if err != nil {
		return err
	}
	var document views.ResultDocument
	if err := json.Unmarshal([]byte(o.stdout), &document); err != nil {
		return fmt.Errorf("reading the result of the deploy: %w", err)
	}
	for _, r := range document.Runs {
		if r.Error != nil && r.Counts.Failed == 1 && intended.MatchString(r.Error.LogicalID+" "+r.Error.Detail) {
			return nil
		}
	}
	return fmt.Errorf("the update does not fail as intended:\n%s", o.summary())
}

// intended matches the logical ID and the reason of each failure that the apps cause deliberately.
var intended = regexp.MustCompile(`^Taken\w+ AlreadyExists|tasks failed to start|All IP addresses in the subnet are in use`)

func (l *lifecycleTest) update() error {
	changes, err := l.diffAndDeploy("changed")
	if err == nil && (changes == 0 || len(l.writes) == 0) {
		return fmt.Errorf("the update has changed %d resources with the calls %v", changes, l.writes)
	}
	return err
}

func (l *lifecycleTest) destroy() error {
	l.invariants.destroying = true
	_, err := l.run("destroy --yes", "changed", 0)
	return err
}

func (l *lifecycleTest) nothingLeft() error {
	// The first deploy with a secret creates the key of --direct, which belongs to the state bucket and not to the app.
	isKey := func(item string) bool { return item == "ssm Name "+direct.KeysParameter("cdkd-state-"+l.id) }
	if left := slices.DeleteFunc(l.census.added(l.account), isKey); len(left) > 0 {
		return fmt.Errorf("these resources are left: %s", strings.Join(left, ", "))
	}
	if now := l.foreign(); !slices.Equal(now, l.invariants.foreignFacts) {
		return fmt.Errorf("the resources of others are %v, and were %v", now, l.invariants.foreignFacts)
	}
	for _, object := range must(l.s3().ListObjectsV2(l.t.Context(), &s3.ListObjectsV2Input{Bucket: new("cdkd-state-" + l.id), Prefix: new("cdkd/")})).Contents {
		if name := path.Base(*object.Key); name == "state.json" || name == "lock.json" {
			return fmt.Errorf("%s is left", *object.Key)
		}
	}
	return nil
}
