package planner

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// references is the graph of who refers to what in a deployment, as if its stacks were one template. It leads through outputs, exports
// and the parameters of nested stacks. A rule between stacks asks it in one of two ways:
//
//   - walk follows what the templates declare, in both branches of an Fn::If. It finds everything that a node may need.
//   - awaitedBy and node.planned follow an unknown value as the plans have evaluated it. They find what it will come from.
//
// The edges of a node are computed once, when they are first needed. The plans must be final, and the graph is not safe for concurrent use.
// A stack's own run keeps no template in its plan, so only the second way works there.
type references struct {
	// plans has the plans of all stacks, among which a nested stack follows its parent.
	plans []*Stack
	edges map[node][]edge
	// compared has the plans of the nested stacks whose templates are known, by their resources in the parents.
	compared map[node]*Stack
	// pending has the exports and outputs whose values are unknown, by publishedKey.
	pending map[string]node
	// earlierWrites has, for each outermost stack, the edges to the handlerWrites of the families that it depends on.
	earlierWrites map[*Stack][]edge
}

// node is a resource or a value. It belongs to a plan, or else several stacks share it under a scope.
type node struct {
	plan  *Stack
	scope string
	kind  nodeKind
	name  string
}

type nodeKind string

const (
	resourceNode  nodeKind = "resource"
	outputNode    nodeKind = "output"
	parameterNode nodeKind = "parameter"
	// dependsOnNode is what all resources of a nested stack wait for.
	dependsOnNode nodeKind = "depends on"
	// exportNode has an account and a region as its scope.
	exportNode nodeKind = "export"
	// stackOutputNode is an output as Fn::GetStackOutput names it. Its scope is a stack's name, in any environment.
	stackOutputNode nodeKind = "stack output"
)

// These nodes stand for the values of a family that can't be told apart. A family has one of each, with its ID in the request as the
// scope. A stack has one of each too, which leads to those of the families that it reads from.
const (
	// anyOutput is for a reference whose name is an expression.
	anyOutput nodeKind = "any output"
	// anyNamed is for the SSM parameters and secrets, which are read by name.
	anyNamed nodeKind = "any name"
	// anyUndecided is for the stacks whose outputs are unknown.
	anyUndecided nodeKind = "any undecided"
)

// handlerWrites stands for the SSM parameters that the CDK's handlers write in a family, or in the families that it depends on. No plan
// has their names, so a stack that reads by name may read any of those before it.
const handlerWrites nodeKind = "handler writes"

// edge leads to something that a node needs.
type edge struct {
	to   node
	kind edgeKind
}

type edgeKind int

const (
	// orderEdge is a dependency that is not known to carry a value.
	orderEdge edgeKind = iota
	// valueEdge carries a value to its reader.
	valueEdge
	// importEdge is an Fn::ImportValue or Fn::GetStackOutput.
	importEdge
)

const (
	importFunction = "Fn::ImportValue"
	outputFunction = "Fn::GetStackOutput"
)

// references returns the graph of the deployment. It must not be called before the plans are final.
func (d *deployment) references() *references {
	if d.graph == nil {
		d.graph = newReferences(d.req.Stacks, d.plans)
	}
	return d.graph
}

// newReferences returns the graph of some outermost stacks, each of which has the plan at its index.
func newReferences(stacks []request.Stack, plans []*Stack) *references {
	g := &references{edges: map[node][]edge{}, compared: map[node]*Stack{}, pending: map[string]node{}, earlierWrites: map[*Stack][]edge{}}
	for i, root := range plans {
		for _, earlier := range stacks[i].DependsOn {
			g.earlierWrites[root] = append(g.earlierWrites[root], edge{node{scope: earlier, kind: handlerWrites}, orderEdge})
		}
		g.edges[node{scope: stacks[i].ID(), kind: handlerWrites}] = slices.Clone(g.earlierWrites[root])
		for _, p := range withNested([]*Stack{root}) {
			g.add(p, stacks[i].ID())
		}
	}
	return g
}

// add records what other stacks can reach of a stack.
func (g *references) add(p *Stack, family string) {
	g.plans = append(g.plans, p)
	link := func(from, to node) { g.edges[from] = append(g.edges[from], edge{to, valueEdge}) }
	for name := range p.Outputs.UnknownRefs {
		g.pending[publishedKey(p.ref(), resolver.OutputName(p.View.Stack, p.View.Region, name))] = p.node(outputNode, name)
		if p.Outputs.Exports[name] {
			g.pending[publishedKey(p.ref(), intrinsic.ExportPrefix+name)] = p.node(outputNode, name)
		}
	}
	if p.View.Undecided != "" {
		link(node{scope: family, kind: anyUndecided}, p.node(resourceNode, wholeStack))
	}
	t := p.input.Template
	if t == nil {
		return
	}
	if p.parent != nil {
		g.compared[p.resourceInParent()] = p
	}
	for id := range p.desired {
		switch r := t.Resources[id]; {
		case r == nil:
		case resourcetype.Of(r.Type).ReadByName:
			link(node{scope: family, kind: anyNamed}, p.node(resourceNode, id))
		case resourcetype.MayWriteParameters(r.Type, r.Properties):
			link(node{scope: family, kind: handlerWrites}, p.node(resourceNode, id))
		}
	}
	for name := range t.Outputs {
		link(node{scope: p.View.Stack, kind: stackOutputNode, name: name}, p.node(outputNode, name))
		link(node{scope: family, kind: anyOutput}, p.node(outputNode, name))
	}
	for export, output := range p.Outputs.Sources {
		link(p.export(export), p.node(outputNode, output))
	}
}

func (p *Stack) node(kind nodeKind, name string) node { return node{plan: p, kind: kind, name: name} }

func (p *Stack) export(name string) node {
	return node{scope: p.View.Account + "/" + p.View.Region, kind: exportNode, name: name}
}

func (p *Stack) resourceInParent() node { return p.parent.node(resourceNode, p.View.Nested.LogicalID) }

// walk calls visit once for each edge that can be reached from the start nodes. It goes on behind an edge if visit returns true.
func (g *references) walk(start []node, visit func(from node, e edge) bool) {
	seen := map[node]bool{}
	for queue := slices.Clone(start); len(queue) > 0; queue = queue[1:] {
		from := queue[0]
		if seen[from] {
			continue
		}
		seen[from] = true
		for _, e := range g.edgesOf(from) {
			if visit(from, e) {
				queue = append(queue, e.to)
			}
		}
	}
}

func (g *references) edgesOf(n node) []edge {
	edges, known := g.edges[n]
	p := n.plan
	if known || p == nil {
		return edges
	}
	switch n.kind {
	case resourceNode:
		edges = g.ofResource(p, n.name)
	case outputNode:
		if output := p.input.Template.Outputs[n.name]; output != nil {
			edges = g.ofValue(p, output.Value)
		}
	case parameterNode:
		edges = g.ofParameter(p, n.name)
	case dependsOnNode:
		if p.parent != nil {
			edges = append(p.parent.orderOf(p.View.Nested.LogicalID), edge{p.parent.node(dependsOnNode, ""), orderEdge})
		}
	default:
		for _, family := range p.Reads {
			edges = append(edges, edge{node{scope: family, kind: n.kind}, orderEdge})
		}
		if n.kind == anyNamed {
			edges = append(edges, g.earlierWrites[p.outermost()]...)
		}
	}
	g.edges[n] = edges
	return edges
}

func (g *references) ofResource(p *Stack, id string) []edge {
	if id == wholeStack && p.View.Undecided != "" {
		return []edge{{p.node(anyOutput, ""), orderEdge}, {p.node(anyNamed, ""), orderEdge}, {p.node(anyUndecided, ""), orderEdge}}
	}
	if _, desired := p.desired[id]; !desired || p.input.Template == nil || p.input.Template.Resources[id] == nil {
		return nil
	}
	edges := append(g.ofValue(p, p.input.Template.Resources[id].Properties), p.orderOf(id)...)
	if p.parent != nil {
		edges = append(edges, edge{p.node(dependsOnNode, ""), orderEdge})
	}
	if child := g.compared[p.node(resourceNode, id)]; child != nil {
		for inner := range child.desired {
			edges = append(edges, edge{child.node(resourceNode, inner), orderEdge})
		}
	}
	return edges
}

// orderOf returns the dependencies of a resource that are not in its properties.
func (p *Stack) orderOf(id string) (edges []edge) {
	for _, ref := range p.input.Dependencies[id] {
		if ref.OnlyOrders() {
			edges = append(edges, edge{p.node(resourceNode, ref.Target), orderEdge})
		}
	}
	return edges
}

func (g *references) ofParameter(p *Stack, name string) []edge {
	if p.parent == nil {
		return nil
	}
	passed, _ := p.parent.input.Template.Resources[p.View.Nested.LogicalID].Properties["Parameters"].(map[string]any)
	if _, _, computed := template.Intrinsic(passed); computed {
		return g.ofValue(p.parent, passed)
	}
	return g.ofValue(p.parent, passed[name])
}

// ofValue returns the edges to everything that an expression in a stack's template reads.
func (g *references) ofValue(p *Stack, expression any) []edge {
	edges := p.importsIn(expression)
	byName := secret.HasReference(expression)
	foreign := len(edges) > 0
	template.WalkReferences(expression, "", func(ref template.Reference) {
		to := g.attribute(p, ref.Target, ref.Attribute)
		if parameter := p.input.Template.Parameters[ref.Target]; parameter != nil {
			to = p.node(parameterNode, ref.Target)
			_, ssm := parameter.SSMType()
			byName = byName || ssm
		}
		edges = append(edges, edge{to, valueEdge})
	})
	if byName {
		edges = append(edges, edge{p.node(anyNamed, ""), orderEdge})
	}
	if byName || foreign { // The other stack may be undecided, and then has no node for the value.
		edges = append(edges, edge{p.node(anyUndecided, ""), orderEdge})
	}
	return edges
}

// importsIn returns the edges to the exports and outputs of other stacks that an expression reads.
func (p *Stack) importsIn(expression any) (edges []edge) {
	switch e := expression.(type) {
	case []any:
		for _, item := range e {
			edges = append(edges, p.importsIn(item)...)
		}
	case map[string]any:
		for key, value := range e {
			arguments, _ := value.(map[string]any)
			export, namesExport := value.(string)
			stack, namesStack := arguments["StackName"].(string)
			output, namesOutput := arguments["OutputName"].(string)
			switch {
			case key != importFunction && key != outputFunction:
				edges = append(edges, p.importsIn(value)...)
			case namesExport:
				edges = append(edges, edge{p.export(export), importEdge})
			case namesStack && namesOutput:
				edges = append(edges, edge{node{scope: stack, kind: stackOutputNode, name: output}, importEdge})
			default:
				edges = append(edges, edge{p.node(anyOutput, ""), importEdge})
			}
		}
	}
	return edges
}

// attribute returns the node that has an attribute of a resource. That is the resource itself, or the output of a nested stack.
func (g *references) attribute(p *Stack, id, attribute string) node {
	resource := p.node(resourceNode, id)
	if output, isOutput := strings.CutPrefix(attribute, nested.OutputPrefix); isOutput && g.compared[resource] != nil {
		return g.compared[resource].node(outputNode, output)
	}
	return resource
}

// awaitedBy returns the node that one of the Refs of an intrinsic.Unknown waits for, and the attribute that it reads of a resource. The
// node is zero for a value that no plan publishes.
func (g *references) awaitedBy(p *Stack, ref string) (_ node, attribute string) {
	if intrinsic.Foreign(ref) {
		return g.pending[publishedKey(p.ref(), ref)], ""
	}
	if name, isParameter := strings.CutPrefix(ref, secrets.KeptPrefix); isParameter {
		return p.node(parameterNode, name), ""
	}
	id, attribute, _ := strings.Cut(ref, ".")
	return g.attribute(p, id, attribute), attribute
}

// planned returns the value that the plans have for an output or a parameter, or nil. Its unknown parts refer to the stack evaluatedIn.
func (n node) planned() any {
	switch p := n.plan; {
	case n.kind == outputNode:
		return []any{p.Outputs.Values[n.name], intrinsic.Unknown{Refs: p.Outputs.UnknownRefs[n.name]}}
	case n.kind == parameterNode && p.parent != nil:
		passed, _ := p.parent.wanted[p.View.Nested.LogicalID]["Parameters"].(map[string]any)
		return passed[n.name]
	}
	return nil
}

// evaluatedIn returns the stack whose template has the expression of a node.
func (n node) evaluatedIn() *Stack {
	if n.kind == parameterNode && n.plan.parent != nil {
		return n.plan.parent
	}
	return n.plan
}
