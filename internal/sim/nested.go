package sim

import (
	"context"
	"math/rand/v2"
	"path"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// nestedStack is the resource type of nested stacks.
const nestedStack = "AWS::CloudFormation::Stack"

// nest adds a nested stack in some simulations, sometimes two levels deep. Nested stacks use their own random source, so they don't affect
// the simulation's other random choices.
func (w *world) nest(rng *rand.Rand) {
	w.nestedRand = rng
	if rng.IntN(3) > 0 {
		return
	}
	parent := w.stacks[rng.IntN(len(w.stacks))]
	for range 1 + rng.IntN(3)/2 {
		child := newStack(rng, state.NestedStackName(parent.name, "Kid"), nil)
		parent.child = child
		child.outer = parent
		parent = child
	}
}

// all returns the stacks of the app, each followed by its nested stacks.
func (w *world) all() []*stack {
	var out []*stack
	for _, s := range w.stacks {
		for ; s != nil; s = s.child {
			out = append(out, s)
			out = append(out, s.descendants...)
		}
	}
	return out
}

// mutateNested changes the nested stacks, and sometimes makes one of their resources fail.
func (w *world) mutateNested() {
	for _, s := range w.all() {
		if s.outer == nil {
			continue
		}
		s.mutate(w.nestedRand)
		if w.nestedRand.IntN(5) == 0 && !w.manualRollback {
			s.breakResource(w.nestedRand)
		}
	}
}

// nestedTemplates writes the templates of the stacks that are nested in s to the object store. It returns their object keys by logical ID.
func (w *world) nestedTemplates(s *stack) map[string]request.Nested {
	if s.child == nil {
		return nil
	}
	body, key := s.child.template()
	if _, err := w.objects.Put(context.Background(), key, body, objectstore.Condition{}); err != nil {
		panic(err) // the in-memory store never fails
	}
	return map[string]request.Nested{"Kid": {TemplateKey: key, Nested: w.nestedTemplates(s.child)}}
}

// renderChild adds the nested stack to a template. The nested stack gets the first resource's ID as a parameter. Another resource reads
// the nested stack's output.
func (s *stack) renderChild(resources map[string]any) {
	if s.child == nil {
		return
	}
	_, key := s.child.template()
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
