package sim

import (
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// stack is the model of one stack in the app, from which its templates are generated.
type stack struct {
	name      string
	env       environment
	resources []*resource
	dependsOn []string
	serial    int
	// password selects one of two values for the stack's NoEcho parameter. It is 0 if the stack has no such parameter.
	password int
	// child is this stack's nested stack, and outer is its parent stack.
	child, outer *stack
	// badReader is true if the service rejects the resource that uses the nested stack's output.
	badReader bool
	// customTemplate is a template to use instead of the generated template.
	customTemplate []byte
	// descendants lists the nested stacks that customTemplate may contain, at any depth.
	descendants []*stack
	// everRetained is the set of logical IDs that any version of the template has marked to be retained.
	everRetained map[string]bool
}

// resource is one resource of an app.
type resource struct {
	id, typ string
	// text counts the changes so far that update the resource in place. replacements counts the changes that replace it.
	text, replacements int
	refs               []string // the logical IDs that this resource refers to; all come earlier in the stack
	imports            []string // the exports of other stacks that this resource imports
	values             []any    // further texts and intrinsic functions in its properties
	dependsOn          string
	// policy and replacePolicy are the DeletionPolicy and UpdateReplacePolicy.
	policy, replacePolicy string
	// handler counts the changes of a custom resource's ServiceToken.
	handler int
	// bad is true if the simulated service must reject the resource.
	bad bool
	// hangs is true if this version of a workload does not become stable.
	hangs bool
	// usesParameter is true if the resource refers to the parameter of its nested stack. The last resource always does.
	usesParameter bool
	// pinned is true for a resource that is exported, and is therefore never removed.
	pinned bool
}

func newStack(rng *rand.Rand, name string, before []*stack) *stack {
	s := &stack{name: name, env: home, everRetained: map[string]bool{}}
	for range 2 + rng.IntN(6) {
		s.add(rng)
	}
	s.resources[0].pinned = true
	for _, b := range before {
		if rng.IntN(2) == 0 {
			s.dependsOn = append(s.dependsOn, b.name)
			s.resources[rng.IntN(len(s.resources))].imports = []string{b.name + "-out"}
		}
	}
	return s
}

// add puts another resource into the stack.
func (s *stack) add(rng *rand.Rand) {
	k := kinds[rng.IntN(len(kinds))]
	r := &resource{id: "R" + number(s.serial), typ: k.name}
	s.serial++
	s.connect(rng, r, s.resources)
	if k.named == "" && !k.custom && rng.IntN(8) == 0 {
		r.policy = []string{"Retain", "RetainExceptOnCreate"}[rng.IntN(2)]
		if rng.IntN(2) == 0 {
			r.replacePolicy = "Retain"
		}
	}
	s.resources = append(s.resources, r)
}

func (s *stack) connect(rng *rand.Rand, r *resource, earlier []*resource) {
	r.refs = nil
	r.dependsOn = ""
	for _, other := range earlier {
		if rng.IntN(max(2, len(earlier))) == 0 {
			r.refs = append(r.refs, other.id)
		}
	}
	if len(earlier) > 0 && rng.IntN(4) == 0 {
		r.dependsOn = earlier[rng.IntN(len(earlier))].id
	}
}

// mutate makes random changes to the stack's resources, as a developer would between two deploys.
func (s *stack) mutate(rng *rand.Rand) {
	s.clearFailures()
	for range 1 + rng.IntN(4) {
		i := rng.IntN(len(s.resources))
		r := s.resources[i]
		switch rng.IntN(12) {
		case 0, 1, 2:
			r.text++
		case 3, 4, 10, 11:
			r.replacements++
		case 5:
			s.add(rng)
		case 6:
			s.remove(i)
		case 7:
			if !r.pinned && r.policy == "" && r.replacePolicy == "" {
				r.retype(kinds[rng.IntN(len(kinds))].name)
			}
		case 8:
			s.connect(rng, r, s.resources[:i])
		case 9:
			if kindOf(r.typ).named == "" && !kindOf(r.typ).custom {
				r.policy = []string{"", "Delete", "Retain"}[rng.IntN(3)]
			}
		}
	}
}

// retype changes the type of a resource. The planner rejects a type change for a custom resource, so a custom resource gets a different
// handler instead.
func (r *resource) retype(typ string) {
	if kindOf(r.typ).custom {
		r.handler++
		return
	}
	r.typ = typ
}

func (s *stack) remove(i int) {
	gone := s.resources[i]
	if gone.pinned {
		return
	}
	s.resources = slices.Delete(s.resources, i, i+1)
	for _, r := range s.resources {
		r.refs = slices.DeleteFunc(r.refs, func(id string) bool { return id == gone.id })
		if r.dependsOn == gone.id {
			r.dependsOn = ""
		}
	}
}

// breakResource makes the service reject one resource.
func (s *stack) breakResource(rng *rand.Rand) {
	r := s.resources[rng.IntN(len(s.resources))]
	r.bad = true
	r.text++
}

// failAfterReplacing makes the next deploy replace a resource and then fail. The service rejects the stack's last resource, which depends
// on the replaced resource.
func (s *stack) failAfterReplacing(rng *rand.Rand) {
	last := len(s.resources) - 1
	var can []*resource
	for _, r := range s.resources[:last] {
		if k := kindOf(r.typ); k.createOnly != "" || k.custom {
			can = append(can, r)
			if k.route == provider.RouteSDK {
				// Make resources with an SDK provider likelier to be chosen, because most types use Cloud Control.
				can = append(can, r, r, r)
			}
		}
	}
	if len(can) == 0 {
		return
	}
	replaced := can[rng.IntN(len(can))]
	replaced.replacements++
	s.resources[last].bad = true
	s.resources[last].text++
	s.resources[last].dependsOn = replaced.id
}

func (s *stack) clearFailures() {
	s.badReader = false
	for _, r := range s.resources {
		r.bad = false
		r.hangs = false
	}
}

// template generates the stack's CloudFormation template from its current resources. It also returns the S3 key for the template.
func (s *stack) template() ([]byte, string) {
	if s.customTemplate != nil {
		return s.customTemplate, layout.Template.Key(digestOf(s.customTemplate))
	}
	resources := map[string]any{}
	for _, r := range s.resources {
		resources[r.id] = s.render(r)
		if r.policy != "" && r.policy != "Delete" || r.replacePolicy == "Retain" {
			s.everRetained[r.id] = true
		}
	}
	s.renderChild(resources)
	out := map[string]any{"Value": map[string]any{"Ref": s.resources[0].id}}
	parameters := object{}
	if s.password > 0 {
		parameters[passwordParameter] = object{"Type": "String", "NoEcho": true}
	}
	template := map[string]any{"Parameters": parameters, "Resources": resources, "Outputs": map[string]any{"Out": out}}
	if s.outer == nil {
		// The exported value includes its environment, so that the fake cloud can check where an import comes from.
		out["Value"] = map[string]any{"Fn::Join": []any{"", []any{
			out["Value"], " " + originMark, map[string]any{"Ref": "AWS::AccountId"}, ":", map[string]any{"Ref": "AWS::Region"},
		}}}
		out["Export"] = map[string]any{"Name": s.name + "-out"}
	} else {
		parameters["In"] = object{"Type": "String"}
	}
	body := []byte(encodeJSON(template))
	return body, layout.Template.Key(digestOf(body))
}

func (s *stack) render(r *resource) map[string]any {
	parts := []any{s.name + "/" + r.id + " v" + number(r.text)}
	if r.bad {
		parts = append(parts, "BAD")
	}
	if r.hangs {
		parts = append(parts, hangMark)
	}
	for i, id := range r.refs {
		attribute := s.attributeOf(id)
		if i%2 == 0 || attribute == "" {
			parts = append(parts, map[string]any{"Ref": id})
		} else {
			parts = append(parts, map[string]any{"Fn::GetAtt": []any{id, attribute}})
		}
	}
	if s.outer != nil && (r.usesParameter || r == s.resources[len(s.resources)-1]) {
		parts = append(parts, map[string]any{"Ref": "In"})
	}
	for _, name := range r.imports {
		parts = append(parts, map[string]any{"Fn::ImportValue": name})
	}
	parts = append(parts, r.values...)
	var text any = map[string]any{"Fn::Join": []any{" ", parts}}
	k := kindOf(r.typ)
	props := map[string]any{}
	switch k.text {
	case "Tags":
		props["Tags"] = []any{map[string]any{"Key": "text", "Value": text}}
	case "PolicyDocument":
		props["PolicyDocument"] = map[string]any{"Text": text}
		props["PolicyName"] = "policy"
	default:
		props[k.text] = text
	}
	switch r.typ {
	case "Custom::Thing":
		props["ServiceToken"] = "arn:aws:lambda:eu-west-1:111111111111:function:handler" + number(r.handler)
		props["Revision"] = number(r.replacements)
	case "AWS::SSM::Parameter":
		props["Type"] = "String"
	case groupType:
		props["MinSize"] = "1"
		props["MaxSize"] = "4"
		props["Tags"] = []any{object{"Key": "text", "Value": text, "PropagateAtLaunch": true}}
	}
	if r.replacements > 0 {
		switch k.createOnly {
		case "FifoQueue":
			props["FifoQueue"] = r.replacements%2 == 1
		case "DomainName":
			props["DomainName"] = "d" + number(r.replacements) + ".example.com"
		case "Value":
			props["Value"] = strings.Repeat("v", 20) + number(r.replacements)
		case "TopicName", "Name", "Role", "Family":
			props[k.createOnly] = s.customName(r)
		}
	}
	s.renderSecret(r, props)
	out := map[string]any{"Type": r.typ, "Properties": props}
	if r.typ == groupType {
		out["UpdatePolicy"] = object{"AutoScalingRollingUpdate": object{"MaxBatchSize": 1}}
	}
	if r.dependsOn != "" {
		out["DependsOn"] = r.dependsOn
	}
	if r.policy != "" {
		out["DeletionPolicy"] = r.policy
		// Give the resource a CDK asset. If the resource is retained, its asset must be kept too.
		out["Metadata"] = object{"Asset": "code-" + s.env.artifactID(s.name)}
	}
	if r.replacePolicy != "" {
		out["UpdateReplacePolicy"] = r.replacePolicy
	}
	return out
}

// customName returns the name that a template gives to a resource once it has been replaced.
func (s *stack) customName(r *resource) string {
	return strings.ReplaceAll(s.name, "~", "-") + "-" + r.id + "-fixed" + number(r.replacements)
}

func (s *stack) attributeOf(id string) string {
	for _, r := range s.resources {
		if r.id == id && !s.returnsSecret(r) {
			return kindOf(r.typ).attribute
		}
	}
	return ""
}
