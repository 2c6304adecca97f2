package draft_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
)

var byName = tasks.ImportInput{ByName: true}

func selecting(key string, s tasks.Selector) tasks.ImportInput {
	return tasks.ImportInput{Resources: map[string]tasks.Selector{key: s}}
}

func (w *world) tag(id, team string) {
	w.cloud.Live[id].Properties["Tags"] = []any{object{"Key": "team", "Value": team}}
}

func TestAnImportFindsItsResource(t *testing.T) {
	web := map[string]string{"team": "web"}
	for name, in := range map[string]tasks.ImportInput{
		"by its custom name":     byName,
		"by its physical ID":     selecting("Logs", tasks.Selector{Name: "logs"}),
		"by its identifier":      selecting("Logs", tasks.Selector{Identifier: map[string]string{"BucketName": "logs"}}),
		"by its tags":            selecting("Logs", tasks.Selector{Tags: web}),
		"by the tags of the app": {Tags: web},
		"for a construct path":   selecting("App/Logs", tasks.Selector{Name: "logs"}),
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.addBuckets("logs", "other")
			w.tag("logs", "web")
			w.tag("other", "data")
			app := w.stack("App", resources(object{"Logs": with(bucket("logs"), "Metadata", object{"aws:cdk:path": "App/Logs/Resource"})}))
			for range 2 { // An import is idempotent.
				w.succeeded(w.task(tasks.Import, in, app))
				w.owns("App", ids{"Logs": "logs"})
			}
			w.changed()
		})
	}
}

func TestAnImportIncludesNestedStacksAndOutputs(t *testing.T) {
	w := newWorld(t)
	w.addBuckets("logs", "data")
	w.succeeded(w.task(tasks.Import, byName, w.app()))
	w.isWithSlipway()
}

func TestTheNextDeployCompletesAnImport(t *testing.T) {
	w := newWorld(t)
	w.addBuckets("logs")
	w.cloud.Live["logs"].Properties["VersioningConfiguration"] = object{"Status": "Suspended"}
	versioned := with(bucket(""), "Properties", object{"BucketName": "logs", "VersioningConfiguration": object{"Status": "Enabled"}})
	app := w.stack("App", resources(object{"Logs": versioned, "New": with(bucket("new"), "DependsOn", "Logs")}))
	w.succeeded(w.task(tasks.Import, byName, app))
	w.succeeded(w.deploy(app))
	w.changed("update Logs", "create New")
}

func TestARefusedImportSavesNothing(t *testing.T) {
	for reason, in := range map[string]tasks.ImportInput{
		"there is no AWS::S3::Bucket":        selecting("Any", tasks.Selector{Name: "missing"}),
		"is not identified by Name":          selecting("Any", tasks.Selector{Identifier: map[string]string{"Name": "one"}}),
		"2 resources could be Any":           selecting("Any", tasks.Selector{Tags: map[string]string{"team": "web"}}),
		"it is Owned of stack Other":         selecting("Any", tasks.Selector{Name: "owned"}),
		"CloudFormation has it in stack Old": selecting("Any", tasks.Selector{Name: "managed"}),
		"logs would have two owners":         selecting("Any", tasks.Selector{Name: "logs"}),
		"one has another name":               selecting("Logs", tasks.Selector{Name: "one"}),
		"the template has no resource Typo":  selecting("Typo", tasks.Selector{Name: "one"}),
	} {
		t.Run(reason, func(t *testing.T) {
			w := newWorld(t)
			w.addBuckets("logs", "one", "two", "managed")
			w.tag("one", "web")
			w.tag("two", "web")
			w.deployed(w.stack("Other", resources(object{"Owned": bucket("owned")})))
			w.cfn.Add("Old", w.encode(resources(object{"Managed": bucket("managed")})), ids{"Managed": "managed"})
			in.ByName = true
			w.refused(w.task(tasks.Import, in, w.stack("App", resources(object{"Any": bucket(""), "Logs": bucket("logs")}))), reason)
			w.owns("App", nil)
			w.importsUnlocked()
		})
	}
}

func TestAnImportDoesNotOverwriteAnEntry(t *testing.T) {
	w := newWorld(t)
	w.deployed(w.app())
	w.addBuckets("other")
	w.refused(w.task(tasks.Import, selecting("Logs", tasks.Selector{Name: "other"}), w.app()), "Logs is logs already")
	w.refused(w.task(tasks.Import, selecting("Inner", tasks.Selector{Name: "other"}), w.app()), "Inner is a nested stack")
	w.isWithSlipway()
}

func TestAnOrphanedResourceCanBeImportedAgain(t *testing.T) {
	for _, address := range []string{"Inner/Data", "Inner"} {
		t.Run(address, func(t *testing.T) {
			w := newWorld(t)
			w.deployed(w.app())
			w.refused(w.task(tasks.Orphan, tasks.OrphanInput{Resources: []string{"Logs", "Typo"}}, w.app()), "the state has no resource Typo")
			w.succeeded(w.task(tasks.Orphan, tasks.OrphanInput{Resources: []string{address}}, w.app()))
			w.owns("App", ids{"Logs": "logs"})
			w.owns("App~Inner", nil)
			w.succeeded(w.task(tasks.Import, byName, w.app()))
			w.isWithSlipway()
		})
	}
}
