package planner

import (
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/stability"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// links are the dependencies between the resources of all stacks, as if they were one template. They lead through outputs, exports and the
// parameters of nested stacks. A name with a space is not a logical ID.
type links map[stability.Node][]stability.Node

// These nodes stand for the values of a family that can't be told apart. A family has one of each under its ID in the request. A stack has
// one of each too, which leads to those of the families that it reads from.
const (
	// anyOutput is for a reference whose name is an expression.
	anyOutput = "any output"
	// anyNamed is for the SSM parameters and secrets, which are read by name.
	anyNamed = "any name"
	// anyUndecided is for the stacks whose outputs are unknown.
	anyUndecided = "any undecided"
)

func (l links) add(from, to stability.Node) { l[from] = append(l[from], to) }

func (p *Stack) node(name string) stability.Node {
	return stability.Node{Stack: runstore.StackID(p.ref()), Name: name}
}

func familyNode(id, name string) stability.Node {
	return stability.Node{Stack: "family " + id, Name: name}
}

func (p *Stack) exportNode(name string) stability.Node {
	return stability.Node{Stack: "exports " + p.View.Account + "/" + p.View.Region, Name: name}
}

// stackOutputNode is an output as Fn::GetStackOutput names it. Stacks of the same name in other environments share the node.
func stackOutputNode(stack, output string) stability.Node {
	return stability.Node{Stack: "outputs " + stack, Name: output}
}

func (d *deployment) links() links {
	l := links{}
	for i, root := range d.plans {
		for _, p := range withNested([]*Stack{root}) {
			l.addStack(p, d.req.Stacks[i].ID())
		}
	}
	return l
}

func (l links) addStack(p *Stack, family string) {
	for _, id := range p.Reads {
		for _, kind := range []string{anyOutput, anyNamed, anyUndecided} {
			l.add(p.node(kind), familyNode(id, kind))
		}
	}
	if p.View.Undecided != "" {
		l.add(familyNode(family, anyUndecided), p.node(wholeStack))
		l[p.node(wholeStack)] = []stability.Node{p.node(anyOutput), p.node(anyNamed), p.node(anyUndecided)}
	}
	t := p.input.Template
	if t == nil {
		return
	}
	k := linker{links: l, plan: p, compared: map[string]*Stack{}}
	for _, child := range p.Children {
		if child.parent == p && child.input.Template != nil {
			k.compared[child.View.Nested.LogicalID] = child
		}
	}
	for id := range p.desired {
		if r := t.Resources[id]; r != nil {
			k.addResource(id, r, family)
		}
	}
	for name, output := range t.Outputs {
		from := p.node("output " + name)
		k.addValue(from, output.Value)
		l.add(stackOutputNode(p.View.Stack, name), from)
		l.add(familyNode(family, anyOutput), from)
	}
	for export, output := range p.Outputs.Sources {
		l.add(p.exportNode(export), p.node("output "+output))
	}
}

// linker adds the links that begin in one stack.
type linker struct {
	links
	plan *Stack
	// compared has the plans of the nested stacks whose templates are known, by logical ID.
	compared map[string]*Stack
}

func (k linker) addResource(id string, r *template.Resource, family string) {
	p := k.plan
	from := p.node(id)
	k.addValue(from, r.Properties)
	if resourcetype.Of(r.Type).ReadByName {
		k.add(familyNode(family, anyNamed), from)
	}
	if p.parent != nil {
		k.add(from, p.node("depends on"))
		k.add(p.parent.node(p.View.Nested.LogicalID), from)
	}
	child := k.compared[id]
	for _, ref := range p.input.Dependencies[id] {
		if ref.Kind != template.RefDependsOn && ref.Kind != template.RefImplicit {
			continue
		}
		k.add(from, p.node(ref.Target))
		if child != nil {
			k.add(child.node("depends on"), p.node(ref.Target))
		}
	}
	if child == nil {
		return
	}
	k.add(child.node("depends on"), p.node("depends on"))
	passed, _ := r.Properties["Parameters"].(map[string]any)
	_, _, computed := template.Intrinsic(passed)
	for name := range child.input.Template.Parameters {
		value := passed[name]
		if computed {
			value = passed
		}
		k.addValue(child.node("parameter "+name), value)
	}
}

// addValue links a node to everything that an expression reads.
func (k linker) addValue(from stability.Node, expression any) {
	p := k.plan
	template.WalkReferences(expression, "", func(ref template.Reference) {
		output, isOutput := strings.CutPrefix(ref.Attribute, nested.OutputPrefix)
		switch parameter := p.input.Template.Parameters[ref.Target]; {
		case parameter != nil:
			k.add(from, p.node("parameter "+ref.Target))
			if _, ssm := parameter.SSMType(); ssm {
				k.addForeign(from, p.node(anyNamed))
			}
		case isOutput && k.compared[ref.Target] != nil:
			k.add(from, k.compared[ref.Target].node("output "+output))
		default:
			k.add(from, p.node(ref.Target))
		}
	})
	if secret.HasReference(expression) {
		k.addForeign(from, p.node(anyNamed))
	}
	k.addImports(from, expression)
}

// addImports links a node to the exports and outputs of other stacks that an expression reads.
func (k linker) addImports(from stability.Node, expression any) {
	switch e := expression.(type) {
	case []any:
		for _, item := range e {
			k.addImports(from, item)
		}
	case map[string]any:
		for key, value := range e {
			arguments, _ := value.(map[string]any)
			export, namesExport := value.(string)
			stack, namesStack := arguments["StackName"].(string)
			output, namesOutput := arguments["OutputName"].(string)
			switch {
			case key != importFunction && key != "Fn::GetStackOutput":
				k.addImports(from, value)
			case namesExport:
				k.addForeign(from, k.plan.exportNode(export))
			case namesStack && namesOutput:
				k.addForeign(from, stackOutputNode(stack, output))
			default:
				k.addForeign(from, k.plan.node(anyOutput))
			}
		}
	}
}

// addForeign links a node to a value from another stack. That stack may be undecided, and then has no node for the value.
func (k linker) addForeign(from, value stability.Node) {
	k.add(from, value)
	k.add(from, k.plan.node(anyUndecided))
}
