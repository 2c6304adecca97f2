//go:build outsidedata

package e2e

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// forgottenWith matches the kinds of reference that AWS is known to lose with a resource. Every sample has them.
var forgottenWith = regexp.MustCompile(`^AWS::IAM::(Role|User) .* principal$|^AWS::ECS::Service |^AWS::Kinesis::Stream .*ResourcePolicy`)

func TestRecreatingUnderTheSameNameLosesNoDependent(t *testing.T) {
	all := referredTo(t)
	for i, kind := range slices.Sorted(maps.Keys(all)) {
		if i%*lawsEvery != 0 && !forgottenWith.MatchString(kind) {
			continue
		}
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			base := newTrial(t, all[kind], all[kind].app, "app")
			base.giveCustomName()
			if problem, _ := base.deploy(); problem != "" {
				t.Skip("not deployable: " + problem)
			}
			before := base.inventory()
			for _, name := range []string{"recreate", "rollback"} {
				t.Run(name, func(t *testing.T) { laws[name](newTrial(t, base.specimen, base.Dir, ""), before) })
			}
		})
	}
}

// giveCustomName makes sure that the resource keeps its name when it is recreated.
func (l trial) giveCustomName() {
	l.edit(func(_, resources map[string]any) {
		r, _ := resources[l.id].(map[string]any)
		typeName, _ := r["Type"].(string)
		properties, _ := r["Properties"].(map[string]any)
		if properties == nil {
			properties = map[string]any{}
		}
		if name := resourcetype.Of(typeName).Name.Property; properties[name] == nil {
			properties[name] = "recreated"
		}
		r["Properties"] = properties
		delete(r, "UpdateReplacePolicy")
	})
}

var (
	referencePattern = regexp.MustCompile(`"(?:Ref":|Fn::GetAtt":\[)"(\w+)"`)
	principalPattern = regexp.MustCompile(`"Principal":(?:\{"AWS":)?\[?\{"Fn::GetAtt":\["(\w+)"`)
)

// referredTo returns a resource for each kind of reference to a type that can have a custom name, from the smallest app that has one. A
// kind consists of the two types and the referring property.
func referredTo(t *testing.T) map[string]specimen { return smallestOfEachKind(t, referenceKinds) }

// referenceKinds returns a target of each kind of reference in a template.
func referenceKinds(template []byte) (map[string]string, error) {
	var parsed struct {
		Resources map[string]struct {
			Type, Condition string
			Properties      map[string]any
		}
	}
	if err := json.Unmarshal(template, &parsed); err != nil {
		return nil, err
	}
	kinds := map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(parsed.Resources)) {
		r := parsed.Resources[id]
		for property, value := range r.Properties {
			text, err := json.Marshal(map[string]any{property: value})
			if err != nil {
				return nil, err
			}
			for use, pattern := range map[string]*regexp.Regexp{"": referencePattern, "principal": principalPattern} {
				for _, m := range pattern.FindAllSubmatch(text, -1) {
					target := parsed.Resources[string(m[1])]
					named := resourcetype.Of(target.Type).Name.Property != ""
					if named && inSandbox(target.Type) && inSandbox(r.Type) && target.Condition+r.Condition == "" {
						kinds[strings.TrimSpace(target.Type+" "+r.Type+" "+property+" "+use)] = string(m[1])
					}
				}
			}
		}
	}
	return kinds, nil
}
