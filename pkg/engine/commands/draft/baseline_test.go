package draft_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
)

func withPath(resource object, path string) object {
	return with(resource, "Metadata", object{"aws:cdk:path": path})
}

func TestAMigrationLeavesAChangeByHandAsDrift(t *testing.T) {
	function := func(timeout int, variables object) object {
		return object{"Role": "arn:aws:iam::111111111111:role/r", "Code": object{"ZipFile": "x"}, "Timeout": timeout, "Environment": object{"Variables": variables}}
	}
	w := newWorld(t)
	live := function(60, object{"MODE": "a", "KEY": "typed-by-hand"})
	_, app := w.applied(resources(object{"Fn": declared("AWS::Lambda::Function", function(3, object{"MODE": "a"}))}), map[string]object{"Fn": live})
	w.checked(tasks.VerdictDiffers, "Timeout", "Environment.Variables.KEY")
	w.migrated(app)
	entry := w.state("App").Resources["Fn"]
	if stored := string(w.encode(entry)); strings.Contains(stored, "typed-by-hand") {
		t.Errorf("the state has the typed value: %s", stored)
	}
	found, _ := drift.Subject{Resource: entry}.Compare(live)
	if got := strings.Join(drift.Properties(found), " "); got != "Environment Timeout" {
		t.Errorf("the drift is %v, want it in Environment and Timeout", found)
	}
	w.matches(app)
}

func TestMigratedAndImportedResourcesHaveTheirPaths(t *testing.T) {
	w := newWorld(t)
	_, app := w.applied(resources(object{"News": withPath(topic("a"), "App/News/Resource")}), nil)
	w.migrated(app)
	w.addBuckets("logs")
	w.succeeded(w.task(tasks.Import, tasks.ImportInput{ByName: true}, w.stack("Other", resources(object{"Logs": withPath(bucket("logs"), "Other/Logs/Resource")}))))
	if got := w.state("App").Resources["News"].ConstructPath(); got != "App/News/Resource" {
		t.Errorf("the migrated resource has the path %q", got)
	}
	if got := w.state("Other").Resources["Logs"].ConstructPath(); got != "Other/Logs/Resource" {
		t.Errorf("the imported resource has the path %q", got)
	}
}
