package sim

import (
	"context"
	"math/rand/v2"
	"path"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// nestedStack is the resource type of nested stacks.
const nestedStack = "AWS::CloudFormation::Stack"

// nest gives the stacks of some histories one that is nested in them, and that one now and then another. They change by draws of their own:
// histories are the same but for that.
func (w *world) nest(rng *rand.Rand) {
	w.kids = rng
	if rng.IntN(3) > 0 {
		return
	}
	parent := w.stacks[rng.IntN(len(w.stacks))]
	for range 1 + rng.IntN(3)/2 {
		kid := newStack(rng, state.NestedStackName(parent.name, "Kid"), nil)
		parent.kid, kid.outer = kid, parent
		parent = kid
	}
}

// all are the stacks of the app, each with those that are nested in it behind it.
func (w *world) all() []*stack {
	var out []*stack
	for _, s := range w.stacks {
		for ; s != nil; s = s.kid {
			out = append(out, s)
			out = append(out, s.descendants...)
		}
	}
	return out
}

// mutateNested changes the nested stacks, and now and then has the service refuse something in one.
func (w *world) mutateNested() {
	for _, s := range w.all() {
		if s.outer == nil {
			continue
		}
		s.mutate(w.kids)
		if w.kids.IntN(5) == 0 && !w.byHand {
			s.spoil(w.kids)
		}
	}
}

// nestedTemplates stores the templates of the stacks nested in one.
func (w *world) nestedTemplates(s *stack) map[string]run.NestedTemplate {
	if s.kid == nil {
		return nil
	}
	body, key := s.kid.template()
	if _, err := w.objects.Put(context.Background(), key, body, objectstore.Condition{}); err != nil {
		panic(err) // memory does not fail
	}
	return map[string]run.NestedTemplate{"Kid": {TemplateKey: key, Nested: w.nestedTemplates(s.kid)}}
}

// renderKid puts the nested stack into a template. It is passed what the first resource is, and something reads what it gives back.
func (s *stack) renderKid(resources map[string]any) {
	if s.kid == nil {
		return
	}
	_, key := s.kid.template()
	parameters := object{"In": object{"Ref": s.resources[0].id}}
	if s.password > 0 {
		parameters[passwordParameter] = object{"Ref": passwordParameter}
	}
	resources["Kid"] = object{
		"Type":       nestedStack,
		"Metadata":   object{"aws:asset:path": path.Base(key)},
		"Properties": object{"TemplateURL": "https://s3.eu-west-1.amazonaws.com/assets/" + path.Base(key), "Parameters": parameters},
	}
	text := s.name + "/Reader"
	if s.badReader {
		text += " BAD"
	}
	resources["Reader"] = map[string]any{"Type": "AWS::SSM::Parameter", "Properties": map[string]any{
		"Type": "String", "Value": map[string]any{"Fn::Join": []any{" ", []any{text, map[string]any{"Fn::GetAtt": []any{"Kid", "Outputs.Out"}}}}},
	}}
}
