//go:build outsidedata

package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

var lawsEvery = flag.Int("laws-every", 40, "check the laws for the common types, and for one in this many of the others")

var commonTypes = []string{
	"AWS::Lambda::Function", "AWS::Lambda::Alias", "AWS::Logs::LogGroup", "AWS::S3::Bucket", "AWS::DynamoDB::Table", "AWS::SQS::Queue",
	"AWS::SNS::Topic", "AWS::SecretsManager::Secret", "AWS::IAM::Role",
}

var laws = map[string]func(trial, inventory){
	"recreate": func(l trial, before inventory) { l.recreate(before) },
	"rollback": func(l trial, before inventory) {
		l.failAtTheEnd()
		l.recreate(before)
	},
	"import":  importGivesTheSameEntry,
	"rename":  renameKeepsEverything,
	"release": releaseKeepsTheResource,
}

func TestMovingImportingOrRecreatingLosesNothing(t *testing.T) {
	all := specimens(t)
	for i, typeName := range slices.Sorted(maps.Keys(all)) {
		common := slices.Contains(commonTypes, typeName)
		if i%*lawsEvery != 0 && !common {
			continue
		}
		t.Run(typeName, func(t *testing.T) {
			t.Parallel()
			base := newTrial(t, all[typeName], all[typeName].app, "app")
			if problem, _ := base.deploy(); problem != "" {
				t.Skip("not deployable: " + problem)
			}
			before := base.inventory()
			for name, law := range laws {
				skipped := false
				t.Run(name, func(t *testing.T) {
					defer func() { skipped = t.Skipped() }()
					law(newTrial(t, base.specimen, base.Dir, ""), before)
				})
				if skipped && common {
					t.Errorf("%s is refused for a common type", name)
				}
			}
			t.Run("retry", func(t *testing.T) { aFailedFirstDeployCanBeRepeated(newTrial(t, base.specimen, base.app, "app")) })
		})
	}
}

// recreate checks the stack after the deploy or its rollback. AWS may refuse to delete a resource that is in use.
func (l trial) recreate(before inventory) {
	problem, refused := l.deploy("--recreate", l.id, "--replace", "--force-stateful-recreation")
	if refused || strings.Contains(problem, "could not revert") {
		l.must(problem, refused)
	}
	if problem != "" && !strings.Contains(problem, "Boom") {
		l.Log("failed: " + problem)
	}
	l.wantSound(before)
}

func importGivesTheSameEntry(l trial, before inventory) {
	at := l.stack + "." + l.id
	was := before.entries[at]
	var names []string
	for _, name := range []any{was.PhysicalID, was.Attributes["Arn"], was.ObservedProperties[resourcetype.Of(was.ResourceType).Name.Property]} {
		if text, ok := name.(string); ok && !slices.Contains(names, text) {
			names = append(names, text)
		}
	}
	for i, name := range names {
		l.must(l.try("orphan", l.stack, l.id))
		problem, refused := l.try("import", l.stack, "--resource", l.id+"="+name)
		if refused && i > 0 {
			return // The type does not accept this name.
		}
		l.must(problem, refused)
		now := l.inventory().entries[at]
		if now == nil || now.PhysicalID != was.PhysicalID {
			l.Fatalf("the import of %s gives %+v, want %s", name, now, was.PhysicalID)
		}
		for key, value := range was.Attributes {
			if fmt.Sprint(now.Attributes[key]) != fmt.Sprint(value) {
				l.Errorf("after the import of %s, %s is %v, want %v", name, key, now.Attributes[key], value)
			}
		}
	}
}

// renameKeepsEverything renames the resource and those that refer to it, but tells refactor only of the first.
func renameKeepsEverything(l trial, before inventory) {
	was := before.entries[l.stack+"."+l.id]
	l.edit(func(template, resources map[string]any) {
		var pairs []string
		for _, id := range slices.Sorted(maps.Keys(resources)) {
			if r := before.entries[l.stack+"."+id]; id == l.id || (r != nil && slices.Contains(r.Dependencies, l.id) && physical.IsPart(r, was)) {
				resources["New"+id] = resources[id]
				delete(resources, id)
				for _, form := range []string{`"Ref":"%s"`, `"Fn::GetAtt":["%s"`, `${%s}`, `${%s.`} {
					pairs = append(pairs, fmt.Sprintf(form, id), fmt.Sprintf(form, "New"+id))
				}
			}
		}
		for _, r := range resources {
			object, _ := r.(map[string]any)
			list, _ := object["DependsOn"].([]any)
			for i, id := range list {
				if renamed := fmt.Sprint("New", id); resources[renamed] != nil {
					list[i] = renamed
				}
			}
		}
		for section, content := range template {
			body, _ := json.Marshal(content)
			template[section] = json.RawMessage(strings.NewReplacer(pairs...).Replace(string(body)))
		}
	})
	l.must(l.try("refactor", "**", "--move", l.stack+"."+l.id+"="+l.stack+".New"+l.id))
	l.succeeds(l.deploy())
	now := l.inventory()
	for at, r := range before.entries {
		if before.has(r) && !now.has(r) && !resourcetype.Of(r.ResourceType).HashedLogicalID {
			l.Errorf("%s (%s) was deleted", at, r.ResourceType)
		}
	}
}

// releaseKeepsTheResource removes the resource from the app, with everything that refers to it.
func releaseKeepsTheResource(l trial, before inventory) {
	l.must(l.try("orphan", l.stack, l.id))
	was := before.entries[l.stack+"."+l.id]
	for at, r := range l.inventory().entries {
		if strings.Contains(r.ResourceType, "AutoDelete") && strings.Contains(fmt.Sprint(r.Properties), "Name:"+was.PhysicalID) {
			l.Errorf("%s would empty it", at)
		}
	}
	l.edit(func(template, resources map[string]any) {
		for gone := []string{l.id}; len(gone) > 0; gone = gone[1:] {
			delete(resources, gone[0])
			for id := range resources {
				if r := before.entries[l.stack+"."+id]; r != nil && slices.Contains(r.Dependencies, gone[0]) {
					gone = append(gone, id)
				}
			}
		}
		resources["Rest"] = map[string]any{"Type": "AWS::SNS::Topic"}
		delete(template, "Outputs")
	})
	// AWS refuses to delete what a retained resource uses, as it does under CloudFormation.
	if problem, refused := l.try("deploy", l.stack, "--exclusively", "--skip-assets"); !strings.Contains(problem, "HostedConfigurationVersion refers to it") {
		l.must(problem, refused)
	}
	if before.has(was) && !l.inventory().has(was) {
		l.Error("it was deleted")
	}
}

func aFailedFirstDeployCanBeRepeated(l trial) {
	l.failAtTheEnd()
	if problem, _ := l.deploy(); !strings.Contains(problem, "Boom") {
		l.Fatalf("the first deploy has ended with %q", problem)
	}
	l.edit(func(_, resources map[string]any) { delete(resources, "Boom") })
	l.succeeds(l.deploy())
}
