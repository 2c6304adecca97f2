package planner

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/crossstack"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/stability"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// This file has the three walks that the graph replaces. In the tests of every package, each plan compares their results with the graph's.

func mustAgree[T comparable](what string, walked, queried []T) {
	if !slices.Equal(walked, queried) {
		panic(fmt.Sprintf("%s: the walk finds %v, and the graph %v", what, walked, queried))
	}
}

func compareSources(g *references, p *Stack, output string) {
	if testing.Testing() {
		walked := p.sourcesOf(p.input.Template.Outputs[output].Value, map[string]bool{})
		mustAgree("sources of "+output, collections.SortUnique(walked), collections.SortUnique(g.exportSources(p, output)))
	}
}

func compareStores(v visibleStores, p *Stack, ref string, queried []store) {
	if testing.Testing() {
		mustAgree("stores behind "+ref, v.behind(p, ref), queried)
	}
}

func compareNeeds(d *deployment) {
	if !testing.Testing() {
		return
	}
	// reached returns the nearest resources that a resource needs.
	reached := func(needs map[stability.Node][]stability.Node, from stability.Node) (resources []string) {
		seen := map[stability.Node]bool{}
		for queue := slices.Clone(needs[from]); len(queue) > 0; queue = queue[1:] {
			switch n := queue[0]; {
			case seen[n]:
			case strings.Contains(n.Stack+n.Name, " "):
				seen[n] = true
				queue = append(queue, needs[n]...)
			default:
				resources = append(resources, n.Stack+"/"+n.Name)
			}
		}
		return collections.SortUnique(resources)
	}
	walked := d.links()
	queried := d.references().needs()
	for _, p := range withNested(d.plans) {
		for _, id := range append(slices.Collect(maps.Keys(p.desired)), wholeStack) {
			mustAgree("needs of "+id, reached(walked, p.oldNode(id)), reached(queried, p.oldNode(id)))
		}
	}
}

// sourcesOf returns the paths of the resources that an expression reads. It follows the outputs and parameters of nested stacks. seen has
// the references that have been followed.
func (p *Stack) sourcesOf(expression any, seen map[string]bool) []string {
	var sources []string
	if hasImport(expression) {
		sources = append(sources, p.importsPath())
	}
	template.WalkReferences(expression, "", func(ref template.Reference) {
		path := crossstack.Path(p.View.Stack, ref.Target)
		if seen[path+"."+ref.Attribute] {
			return
		}
		seen[path+"."+ref.Attribute] = true
		child := p.child(ref.Target)
		output := strings.TrimPrefix(ref.Attribute, nested.OutputPrefix)
		switch {
		case child != nil && child.input.Template != nil && child.input.Template.Outputs[output] != nil:
			sources = append(sources, child.sourcesOf(child.input.Template.Outputs[output].Value, seen)...)
		case p.desired[ref.Target] != nil:
			sources = append(sources, path)
		case p.parent != nil:
			passed := p.parent.input.Template.Resources[p.View.Nested.LogicalID].Properties["Parameters"]
			if byName, ok := passed.(map[string]any); ok && byName["Fn::If"] == nil {
				passed = byName[ref.Target]
			}
			sources = append(sources, p.parent.sourcesOf(passed, seen)...)
		}
	})
	return sources
}

func hasImport(expression any) bool {
	switch e := expression.(type) {
	case []any:
		return slices.ContainsFunc(e, hasImport)
	case map[string]any:
		return e[importFunction] != nil || e[outputFunction] != nil || slices.ContainsFunc(slices.Collect(maps.Values(e)), hasImport)
	}
	return false
}

func (v visibleStores) behind(p *Stack, ref string) []store {
	published := map[string]plannedValue{}
	for _, p := range v.graph.plans {
		for name := range p.Outputs.UnknownRefs {
			published[publishedKey(p.ref(), resolver.OutputName(p.View.Stack, p.View.Region, name))] = plannedValue{p, name}
			if p.Outputs.Exports[name] {
				published[publishedKey(p.ref(), intrinsic.ExportPrefix+name)] = plannedValue{p, name}
			}
		}
	}
	output := func(of *Stack, name string) []store {
		return v.named(of, []any{of.Outputs.Values[name], intrinsic.Unknown{Refs: of.Outputs.UnknownRefs[name]}})
	}
	if intrinsic.Foreign(ref) {
		if value, found := published[publishedKey(p.ref(), ref)]; found {
			return output(value.by, value.name)
		}
		return nil
	}
	if name, isParameter := strings.CutPrefix(ref, secrets.KeptPrefix); isParameter {
		if p.parent == nil {
			return nil
		}
		passed, _ := p.parent.wanted[p.View.Nested.LogicalID]["Parameters"].(map[string]any)
		return v.named(p.parent, passed[name])
	}
	id, attribute, _ := strings.Cut(ref, ".")
	declared := p.declared[id]
	switch child := p.child(id); {
	case child != nil:
		return output(child, strings.TrimPrefix(attribute, nested.OutputPrefix))
	case declared == nil:
		return nil
	case isStore(declared.Type):
		return []store{p.plannedStore(id, declared.Type)}
	}
	// The Ref of a setting may be the ID of its resource, as that of a secret's attachment is.
	var stores []store
	for _, slot := range resourcetype.Of(declared.Type).Slots {
		if attribute == "" {
			stores = append(stores, v.named(p, p.wanted[id][slot.On])...)
		}
	}
	return stores
}

// links are the dependencies between the resources of all stacks, as if they were one template. They lead through outputs, exports and the
// parameters of nested stacks. A name with a space is not a logical ID.
type links map[stability.Node][]stability.Node

// These nodes stand for the values of a family that can't be told apart. A family has one of each under its ID in the request. A stack has
// one of each too, which leads to those of the families that it reads from.
const (
	// oldAnyOutput is for a reference whose name is an expression.
	oldAnyOutput = "any output"
	// oldAnyNamed is for the SSM parameters and secrets, which are read by name.
	oldAnyNamed = "any name"
	// oldAnyUndecided is for the stacks whose outputs are unknown.
	oldAnyUndecided = "any undecided"
)

func (l links) add(from, to stability.Node) { l[from] = append(l[from], to) }

func (p *Stack) oldNode(name string) stability.Node {
	return stability.Node{Stack: runstore.StackID(p.ref()), Name: name}
}

func familyNode(id, name string) stability.Node {
	return stability.Node{Stack: "family " + id, Name: name}
}

func (p *Stack) oldExportNode(name string) stability.Node {
	return stability.Node{Stack: "exports " + p.View.Account + "/" + p.View.Region, Name: name}
}

// oldStackOutputNode is an output as Fn::GetStackOutput names it. Stacks of the same name in other environments share the node.
func oldStackOutputNode(stack, output string) stability.Node {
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
		for _, kind := range []string{oldAnyOutput, oldAnyNamed, oldAnyUndecided} {
			l.add(p.oldNode(kind), familyNode(id, kind))
		}
	}
	if p.View.Undecided != "" {
		l.add(familyNode(family, oldAnyUndecided), p.oldNode(wholeStack))
		l[p.oldNode(wholeStack)] = []stability.Node{p.oldNode(oldAnyOutput), p.oldNode(oldAnyNamed), p.oldNode(oldAnyUndecided)}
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
		from := p.oldNode("output " + name)
		k.addValue(from, output.Value)
		l.add(oldStackOutputNode(p.View.Stack, name), from)
		l.add(familyNode(family, oldAnyOutput), from)
	}
	for export, output := range p.Outputs.Sources {
		l.add(p.oldExportNode(export), p.oldNode("output "+output))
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
	from := p.oldNode(id)
	k.addValue(from, r.Properties)
	if resourcetype.Of(r.Type).ReadByName {
		k.add(familyNode(family, oldAnyNamed), from)
	}
	if p.parent != nil {
		k.add(from, p.oldNode("depends on"))
		k.add(p.parent.oldNode(p.View.Nested.LogicalID), from)
	}
	child := k.compared[id]
	for _, ref := range p.input.Dependencies[id] {
		if ref.Kind != template.RefDependsOn && ref.Kind != template.RefImplicit {
			continue
		}
		k.add(from, p.oldNode(ref.Target))
		if child != nil {
			k.add(child.oldNode("depends on"), p.oldNode(ref.Target))
		}
	}
	if child == nil {
		return
	}
	k.add(child.oldNode("depends on"), p.oldNode("depends on"))
	passed, _ := r.Properties["Parameters"].(map[string]any)
	_, _, computed := template.Intrinsic(passed)
	for name := range child.input.Template.Parameters {
		value := passed[name]
		if computed {
			value = passed
		}
		k.addValue(child.oldNode("parameter "+name), value)
	}
}

// addValue links a node to everything that an expression reads.
func (k linker) addValue(from stability.Node, expression any) {
	p := k.plan
	template.WalkReferences(expression, "", func(ref template.Reference) {
		output, isOutput := strings.CutPrefix(ref.Attribute, nested.OutputPrefix)
		switch parameter := p.input.Template.Parameters[ref.Target]; {
		case parameter != nil:
			k.add(from, p.oldNode("parameter "+ref.Target))
			if _, ssm := parameter.SSMType(); ssm {
				k.addForeign(from, p.oldNode(oldAnyNamed))
			}
		case isOutput && k.compared[ref.Target] != nil:
			k.add(from, k.compared[ref.Target].oldNode("output "+output))
		default:
			k.add(from, p.oldNode(ref.Target))
		}
	})
	if secret.HasReference(expression) {
		k.addForeign(from, p.oldNode(oldAnyNamed))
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
				k.addForeign(from, k.plan.oldExportNode(export))
			case namesStack && namesOutput:
				k.addForeign(from, oldStackOutputNode(stack, output))
			default:
				k.addForeign(from, k.plan.oldNode(oldAnyOutput))
			}
		}
	}
}

// addForeign links a node to a value from another stack. That stack may be undecided, and then has no node for the value.
func (k linker) addForeign(from, value stability.Node) {
	k.add(from, value)
	k.add(from, k.plan.oldNode(oldAnyUndecided))
}
