package moves

import (
	"iter"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Stack is a stack of the app.
type Stack struct {
	addrs.StackRef
	// Path is the stack's construct path, and Stage is that of the innermost Stage around it.
	Path  string `json:"path,omitempty"`
	Stage string `json:"stage,omitempty"`
	// Resources includes those of its nested stacks.
	Resources []Resource `json:"resources,omitempty"`
}

// Relative returns the stack's name in an entry.
func (s Stack) Relative() string { return strings.TrimPrefix(s.Path, s.Stage+"/") }

// Link leads from an earlier address to a resource of the app, in one Stage, account and region.
type Link struct {
	Account string  `json:"account"`
	Region  string  `json:"region"`
	From    Address `json:"from"`
	// StackPath is the construct path of the source's stack.
	StackPath string `json:"stackPath,omitempty"`
	// Next is the entry's own target. To is the first resource of the chain that the app has, and Steps counts the entries up to there.
	Next  Address  `json:"next"`
	To    Resource `json:"to"`
	Steps int      `json:"steps"`
	// Reused names the resource that the app has at From, if it has one.
	Reused string `json:"reused,omitempty"`
	// Left is set if the source's stack is not in the app.
	Left Naming `json:"left,omitempty"`
	// Entry is the first entry of the chain, and Position its index in the file.
	Entry    Entry `json:"-"`
	Position int   `json:"-"`
	// Expanded is true if an entry of the chain names only a construct or a stack around the resource.
	Expanded bool `json:"-"`
	// Circular is true if an entry of the chain is part of a circle.
	Circular bool `json:"-"`
}

// Naming says how an entry names a source stack that has left the app. Such a stack may also belong to another variant of the app.
type Naming string

const (
	// Exactly means that the entry has the names of both stacks.
	Exactly Naming = "exactly"
	// ByStage means that the CDK derives both names from the entry and the Stage.
	ByStage Naming = "stage"
	// ByPath means that only the construct path is known, because the app chooses the names of its stacks.
	ByPath Naming = "path"
)

// Source returns the outermost stack of the link's source.
func (l Link) Source() addrs.StackRef {
	return addrs.StackRef{Account: l.Account, Region: l.Region, Name: l.From.Stack}
}

// Target returns the outermost stack of the link's target.
func (l Link) Target() addrs.StackRef {
	return addrs.StackRef{Account: l.Account, Region: l.Region, Name: state.OutermostStack(l.To.Stack)}
}

// IsConfirmedBy reports whether a resource that a state has at the link's source is in the right stack. Unless the entry determines the name
// of a stack that has left the app, the resource's path must show that.
func (l Link) IsConfirmedBy(source Resource) bool {
	return l.Left != ByPath || strings.HasPrefix(source.Path, l.StackPath+"/")
}

// Resolution has the rules of a file in each Stage, account and region of an app. It leaves out an entry that crosses one of those boundaries.
type Resolution struct {
	scopes  []*scope
	byStack map[addrs.StackRef]*scope
}

// Resolve applies entries to an app. departed has the stacks that have left the app's group. A source stack whose name the entry does not
// determine may be any of them.
func Resolve(entries []Entry, app []Stack, departed []addrs.StackRef) *Resolution {
	r := &Resolution{scopes: scopesOf(app), byStack: map[addrs.StackRef]*scope{}}
	for _, sc := range r.scopes {
		sc.addRules(entries)
		for _, s := range sc.stacks {
			r.byStack[s.StackRef] = sc
		}
		for _, ref := range departed {
			if ref.Account == sc.account && ref.Region == sc.region {
				sc.departed = append(sc.departed, ref.Name)
			}
		}
	}
	return r
}

// LinksAlone returns the links that an entry would give if it were the only one, in no order. It visits only the resources at or below
// the entry's targets, so it suits a caller that tries many entries on one app.
func (r *Resolution) LinksAlone(e Entry) (links []Link) {
	for _, whole := range r.scopes {
		sc := *whole
		sc.rules = nil
		sc.addRules([]Entry{e})

		targets := map[Resource]bool{}
		for resource := range sc.leadsTo {
			targets[resource] = true
		}
		for _, one := range sc.rules {
			for _, resource := range sc.population[one.to.Address] {
				targets[*resource] = true
			}
		}
		for resource := range targets {
			if declared, found := sc.indexes[resource.Address().Stack].Find(resource.Address()); found {
				links = append(links, sc.linksTo(declared, true)...)
			}
		}
	}
	return links
}

// Targets yields the resources of the stacks that a rule leads to, each with its outermost stack.
func (r *Resolution) Targets() iter.Seq2[addrs.StackRef, Resource] {
	return func(yield func(addrs.StackRef, Resource) bool) {
		for _, sc := range r.scopes {
			for _, s := range sc.stacks {
				for _, resource := range s.Resources {
					if sc.targets[s.Name] && !yield(s.StackRef, resource) {
						return
					}
				}
			}
		}
	}
}

// LinksTo returns the links that lead to a resource of the app. Without expand, it follows only the entries that name the resource itself.
func (r *Resolution) LinksTo(stack addrs.StackRef, to Resource, expand bool) []Link {
	if sc := r.byStack[stack]; sc != nil && sc.targets[stack.Name] {
		if declared, found := sc.indexes[stack.Name].Find(to.Address()); found {
			return sc.linksTo(declared, expand)
		}
	}
	return nil
}

// Links returns all links, in the order in which they compete for a resource.
func (r *Resolution) Links() (links []Link) {
	for stack, resource := range r.Targets() {
		links = append(links, r.LinksTo(stack, resource, true)...)
	}
	Sort(links)
	return links
}

// Sort puts the links that name their resource first, and otherwise keeps the order of the file.
func Sort(links []Link) {
	slices.SortStableFunc(links, func(a, b Link) int {
		switch {
		case a.Expanded == b.Expanded:
			return a.Position - b.Position
		case a.Expanded:
			return 1
		}
		return -1
	})
}

// Connected returns the stacks between which and one of the given stacks a resource could move, including those that have left the app.
func (r *Resolution) Connected(stacks []addrs.StackRef) map[addrs.StackRef]bool {
	neighbours := map[addrs.StackRef][]addrs.StackRef{}
	for _, sc := range r.scopes {
		for _, one := range sc.rules {
			sources := []string{one.from.Stack}
			if !one.from.inApp && !one.from.exact {
				sources = append(sources, sc.departed...)
			}
			for _, name := range sources {
				from := sc.ref(name)
				to := sc.ref(one.to.Stack)
				neighbours[from] = append(neighbours[from], to)
				neighbours[to] = append(neighbours[to], from)
			}
		}
	}
	connected := map[addrs.StackRef]bool{}
	for queue := slices.Clone(stacks); len(queue) > 0; queue = queue[1:] {
		if next := queue[0]; !connected[next] && neighbours[next] != nil {
			connected[next] = true
			queue = append(queue, neighbours[next]...)
		}
	}
	return connected
}

// NeedsGroup reports whether a source stack has left the app, and only the app's group can tell whether it belongs to this app.
func (r *Resolution) NeedsGroup() bool {
	return slices.ContainsFunc(r.scopes, func(sc *scope) bool {
		return slices.ContainsFunc(sc.rules, func(one rule) bool {
			return !one.from.inApp && (!one.to.inApp || sc.naming(one.from, one.to) != Exactly)
		})
	})
}

// Use says what an app has of an entry in the entry's source stack.
type Use struct {
	Stack addrs.StackRef
	Entry Entry
	Span  Span
	// StackPath is the construct path of the source stack, if the entry or the app shows it.
	StackPath string
	// HasTarget is true if the app has something at the entry's target, or at the end of a chain from there. HasSource is true if the app
	// still has something that the entry would move.
	HasSource, HasTarget bool
	// NamesResource is true if the app has a resource at exactly the target.
	NamesResource bool
}

// Uses returns a Use for each rule.
func (r *Resolution) Uses() (uses []Use) {
	for _, sc := range r.scopes {
		hasTarget := sc.reached()
		for i, one := range sc.rules {
			_, namesResource := sc.find(one.to)
			uses = append(uses, Use{
				Stack: sc.ref(one.from.Stack), Entry: one.entry, Span: Span{one.from.Address, one.to.Address}, StackPath: one.from.stackPath,
				HasSource: sc.hasSource(one), HasTarget: hasTarget[i], NamesResource: namesResource,
			})
		}
	}
	return uses
}

// InApp returns a function that reports whether any Stage of an app has something at or below an address.
func InApp(app []Stack) func(address string) bool {
	scopes := scopesOf(app)
	return func(address string) bool {
		return slices.ContainsFunc(scopes, func(sc *scope) bool {
			return slices.ContainsFunc(sc.instances(Entry{From: address, To: address}, nil), func(e Entry) bool { return sc.has(sc.resolve(e.To, false)) })
		})
	}
}
