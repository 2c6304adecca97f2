// Package constructnames translates what the CDK generates back into the construct paths that the app's author wrote: logical IDs, the
// names of nested stacks, and the outputs, exports and parameters that carry a value between stacks. The terminal, the Markdown reports
// and the console all use it.
//
// The translation is only for display, so it is applied when a text is shown and never stored. A name whose construct is unknown or
// ambiguous stays as it is.
//
// index.go finds the constructs of resources, stacks.go names stacks and whole paths, references.go names values, arns.go recognizes the
// ARNs of other stacks' resources, and messages.go rewords errors and warnings.
package constructnames

import (
	"cmp"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Index knows the constructs of some stacks' resources. The zero value is empty, and its methods may be called concurrently. In a stack's
// reference, an empty account or region matches any.
type Index struct {
	mu sync.Mutex
	// stacks has the origins by a stack's name, its reference and the logical ID.
	stacks map[string]map[addrs.StackRef]map[string]construct.Origin
	// byID has the paths by logical ID, and byHash by the hash of the whole path.
	byID, byHash unambiguous
	// roots has the alphanumeric characters of the first name in a stack's paths, by the stack's name.
	roots map[string]string
	// stackPaths has the construct paths of outermost stacks, by name and by "account/name".
	stackPaths unambiguous
	// byARN has references such as "Dev/Data/Orders.Arn", by their values.
	byARN unambiguous
}

// unambiguous maps keys to construct paths. A key that was added with different paths has none.
type unambiguous map[string]string

func (u unambiguous) add(key, path string) {
	if earlier, found := u[key]; found && earlier != path {
		path = ""
	}
	u[key] = path
}

// OfPlans returns the index of the resources that some plans change.
func OfPlans(plans ...plan.StackView) *Index {
	x := &Index{}
	x.AddPlans(plans)
	return x
}

// AddPlans adds the resources that some plans change. They include the deleted resources, which the app no longer has.
func (x *Index) AddPlans(plans []plan.StackView) {
	for _, v := range plans {
		for _, c := range v.Changes {
			x.Add(plan.StackOf(v), c.LogicalID, c.Origin)
		}
		for _, o := range v.Outputs {
			x.addARN(o.Old, x.Output(plan.StackOf(v), o.Name))
		}
	}
}

// AddTree adds the resources of a stack of the app, and those of its nested stacks.
func (x *Index) AddTree(stack addrs.StackRef, tree *construct.Tree) {
	if tree == nil {
		return
	}
	for id, origin := range tree.Resources {
		x.Add(stack, id, origin)
	}
	for id, inner := range tree.Nested {
		nested := stack
		nested.Name = state.NestedStackName(stack.Name, id)
		x.AddTree(nested, inner)
	}
}

// Add adds one resource. It does nothing if the origin has no path.
func (x *Index) Add(stack addrs.StackRef, logicalID string, origin construct.Origin) {
	path := origin.ConstructPath
	if path == "" {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.stacks == nil {
		x.stacks = map[string]map[addrs.StackRef]map[string]construct.Origin{}
		x.byID = unambiguous{}
		x.byHash = unambiguous{}
		x.roots = map[string]string{}
		x.stackPaths = unambiguous{}
	}
	if x.stacks[stack.Name] == nil {
		x.stacks[stack.Name] = map[addrs.StackRef]map[string]construct.Origin{}
		root, _, _ := strings.Cut(path, "/")
		x.roots[stack.Name] = uniqueid.Alphanumeric(root)
	}
	namesakes := x.stacks[stack.Name]
	if namesakes[stack] == nil {
		namesakes[stack] = map[string]construct.Origin{}
	}
	if namesakes[stack][logicalID].ConstructPath != path {
		x.byID.add(logicalID, path)
		if stackPath := addrs.StackPathOf(stack.Name, logicalID, path); stackPath != "" {
			outermost := state.OutermostStack(stack.Name)
			x.stackPaths.add(outermost, stackPath)
			x.stackPaths.add(stack.Account+"/"+outermost, stackPath)
		}
		x.byHash.add(uniqueid.End(strings.Split(path, "/")), path)
	}
	namesakes[stack][logicalID] = origin
}

// Origin returns the origin of a resource. It is empty if the resource is unknown, or if the stacks that match disagree about it.
func (x *Index) Origin(stack addrs.StackRef, logicalID string) (found construct.Origin) {
	x.mu.Lock()
	defer x.mu.Unlock()
	namesakes := x.stacks[stack.Name]
	if exact, ok := namesakes[stack][logicalID]; ok {
		return exact
	}
	fits := func(a, b string) bool { return a == "" || b == "" || a == b }
	for other, origins := range namesakes {
		origin, ok := origins[logicalID]
		if !ok || !fits(stack.Account, other.Account) || !fits(stack.Region, other.Region) {
			continue
		}
		if found.ConstructPath != "" && found.ConstructPath != origin.ConstructPath {
			return construct.Origin{}
		}
		found = construct.Origin{ConstructPath: origin.ConstructPath, Source: max(found.Source, origin.Source)}
	}
	return found
}

// Label returns a resource's name within its stack, as a plan shows it.
func (x *Index) Label(stack addrs.StackRef, logicalID string) string {
	return addrs.InStack(stack.Name, logicalID, x.Origin(stack, logicalID).ConstructPath)
}

// anywhere returns the origin of a resource of the given stack, or else that of the only resource with this logical ID.
func (x *Index) anywhere(stack addrs.StackRef, logicalID string) construct.Origin {
	if origin := x.Origin(stack, logicalID); origin.ConstructPath != "" {
		return origin
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	return construct.Origin{ConstructPath: x.byID[logicalID]}
}

// withHash returns the origin of the resource whose whole path has a hash.
func (x *Index) withHash(hash string) construct.Origin {
	x.mu.Lock()
	defer x.mu.Unlock()
	return construct.Origin{ConstructPath: x.byHash[hash]}
}

func (x *Index) root(stack string) string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.roots[stack]
}

// stackPath returns the construct path of a stack's outermost stack, or "" if it is not known.
func (x *Index) stackPath(stack addrs.StackRef) string {
	x.mu.Lock()
	defer x.mu.Unlock()
	outermost := state.OutermostStack(stack.Name)
	return cmp.Or(x.stackPaths[stack.Account+"/"+outermost], x.stackPaths[outermost])
}
