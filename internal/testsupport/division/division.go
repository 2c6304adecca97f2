package division

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// Failing is the logical ID of the SNS topic that tests use to make a deploy fail. The topic's display name contains "BAD".
const Failing = "Failing"

// Parents takes the place of a failing stack's name. Each topic then fails whose name contains that of a topic in a stack nested in its own.
const Parents = "(parents)"

// Division says which stack each SNS topic of a Graph goes into. It assigns a stack to each position (index) in the Graph.
type Division struct {
	stacks [size]string
	// direct is true if a nested stack exports its own topics. Otherwise the top-level stack exports them, as with the CDK.
	direct bool
	// relays is true if stack "S3" imports the topics of stack "S1" indirectly, through exports of stack "S2".
	relays bool
	// weak is true if the stacks use Fn::GetStackOutput in place of exports.
	weak bool
}

// Divide randomly assigns the SNS topics of a generated test app to stacks and nested stacks. The same seed gives the same assignment.
func Divide(seed uint64) Division {
	// A topic refers only to topics at earlier positions in the graph. If the positions get their stacks in this order, the stacks never
	// depend on each other in a cycle.
	order := []string{"S1", "S1", "S1~A", "S1~A~C", "S1~A", "S1~B", "S1", "S2", "S2", "S2~A", "S2~B", "S2", "S3", "S3~A"}
	rng := rand.New(rand.NewPCG(seed, 2))
	if rng.IntN(4) == 0 {
		order = []string{"S1", "S2", "S3"}
	}
	var chosen [size]int
	for at := range chosen {
		chosen[at] = rng.IntN(len(order))
	}
	slices.Sort(chosen[:])
	d := Division{direct: rng.IntN(4) == 0}
	for at, i := range chosen {
		d.stacks[at] = order[i]
	}
	d.relays = rng.IntN(3) == 0 && slices.Contains(d.Stacks(), "S2")
	return d
}

// WithWeakReferences returns the same division with Fn::GetStackOutput in place of exports.
func (d Division) WithWeakReferences() Division {
	d.weak = true
	d.direct = false
	return d
}

// Stacks returns the sorted names of all stacks and nested stacks that the division can have.
func (d Division) Stacks() []string {
	all := map[string]bool{}
	for _, name := range d.stacks {
		for ; name != ""; name, _ = split(name) {
			all[name] = true
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// split returns the parent of a nested stack, and the nested stack's logical ID in that parent. For a top-level stack, the parent is "".
func split(stack string) (parent, logicalID string) {
	i := strings.LastIndex(stack, "~")
	return stack[:max(i, 0)], stack[i+1:]
}

func outermost(stack string) string {
	name, _, _ := strings.Cut(stack, "~")
	return name
}

// App is one version of a Graph, divided into stack templates.
type App struct {
	// Templates holds the template of each stack and nested stack. A parent template refers to a nested template by the name that FileName
	// returns.
	Templates map[string][]byte
	// DependsOn maps each top-level stack to the stacks that it depends on.
	DependsOn map[string][]string
}

// FileName returns the file name that a template gets in the cloud assembly. The name is derived from a hash of the template.
func FileName(template []byte) string { return fmt.Sprintf("%x.json", sha256.Sum256(template)) }

type object = map[string]any

// draft is a template under construction. For a nested stack, the field passed holds the parameter values that its parent supplies.
type draft struct {
	Parameters, Resources, Outputs object
	passed                         object
}

type synthesis struct {
	Division
	App
	graph  *Graph
	drafts map[string]*draft
}

// Synthesize divides the current version of a graph among the stacks. If failing is not empty, it names a stack whose deploy should fail.
// That stack gets one more resource at the end, the topic with the logical ID Failing.
func (d Division) Synthesize(g *Graph, failing string) App {
	s := synthesis{Division: d, graph: g, drafts: map[string]*draft{}, App: App{Templates: map[string][]byte{}, DependsOn: map[string][]string{}}}
	for _, name := range d.Stacks() {
		s.drafts[name] = &draft{Parameters: object{}, Resources: object{}, Outputs: object{}, passed: object{}}
		if name == outermost(name) {
			s.DependsOn[name] = []string{}
			s.drafts[name].Resources["Anchor"] = topicOf(name, name+"/Anchor")
		}
	}
	for at, t := range g.topics {
		if t != nil {
			stack := d.stacks[at]
			name := s.join(stack, "-", fmt.Sprint("t", t.generation), t.inName)
			label := fmt.Sprint(stack, "/", t.logicalID, " v", t.revision)
			isNested := func(other int) bool { return strings.HasPrefix(d.stacks[other], stack+"~") }
			if failing == Parents && slices.ContainsFunc(t.inName, isNested) {
				label += "-BAD"
			}
			text := s.join(stack, " ", label, t.inText)
			s.drafts[stack].Resources[t.logicalID] = topicOf(name, text)
		}
	}
	for _, name := range slices.Backward(d.Stacks()) {
		s.finish(name, name == failing)
	}
	return s.App
}

func topicOf(name, text any) object {
	return object{"Type": "AWS::SNS::Topic", "Properties": object{"TopicName": name, "DisplayName": text}}
}

func (s synthesis) join(stack, separator, first string, positions []int) any {
	parts := []any{first}
	for _, at := range positions {
		parts = append(parts, s.reference(stack, at))
	}
	return object{"Fn::Join": []any{separator, parts}}
}

// reference returns the expression that a stack uses to refer to a topic's name. It adds the exports, outputs and parameters that are
// needed to pass the name between stacks.
func (s synthesis) reference(stack string, at int) any {
	owner := s.stacks[at]
	key := fmt.Sprint("P", at)
	below, isBelow := strings.CutPrefix(owner, stack+"~")
	switch {
	case owner == stack:
		return object{"Fn::GetAtt": []any{s.graph.topics[at].logicalID, "TopicName"}}
	case isBelow:
		child := stack + "~" + outermost(below)
		s.drafts[child].Outputs[key] = object{"Value": s.reference(child, at)}
		return object{"Fn::GetAtt": []any{outermost(below), "Outputs." + key}}
	case outermost(owner) != outermost(stack) && (stack == outermost(stack) || at%2 == 0):
		if !s.direct {
			owner = outermost(owner)
		}
		if s.relays && outermost(owner) == "S1" && outermost(stack) == "S3" {
			owner = "S2"
			key = "Relayed" + key
		}
		output := object{"Value": s.reference(owner, at)}
		s.drafts[owner].Outputs["Export"+key] = output
		if reader := outermost(stack); !slices.Contains(s.DependsOn[reader], outermost(owner)) {
			s.DependsOn[reader] = append(s.DependsOn[reader], outermost(owner))
		}
		if s.weak {
			return object{"Fn::GetStackOutput": object{"StackName": owner, "OutputName": "Export" + key}}
		}
		output["Export"] = object{"Name": "export:" + key}
		return object{"Fn::ImportValue": "export:" + key}
	}
	parent, _ := split(stack)
	s.drafts[stack].Parameters[key] = object{"Type": "String"}
	s.drafts[stack].passed[key] = s.reference(parent, at)
	return object{"Ref": key}
}

// finish encodes a stack's template. If the stack is nested and has resources, finish also adds it to the parent's template. Empty nested
// stacks are omitted.
func (s synthesis) finish(name string, fails bool) {
	d := s.drafts[name]
	if len(d.Resources) == 0 {
		return
	}
	if fails {
		failing := topicOf(Failing, name+"/"+Failing+" BAD")
		failing["DependsOn"] = slices.Sorted(maps.Keys(d.Resources))
		d.Resources[Failing] = failing
	}
	s.Templates[name], _ = json.Marshal(d) // A draft contains only maps, lists and strings, so Marshal can't fail.
	if parent, id := split(name); parent != "" {
		file := FileName(s.Templates[name])
		s.drafts[parent].Resources[id] = object{
			"Type": "AWS::CloudFormation::Stack", "Metadata": object{"aws:asset:path": file},
			"Properties": object{"TemplateURL": "https://s3.amazonaws.com/assets/" + file, "Parameters": d.passed},
		}
	}
}
