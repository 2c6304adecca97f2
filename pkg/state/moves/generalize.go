package moves

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Pair is a deployed resource and its place in the app.
type Pair struct{ From, To Resource }

// Span is an entry in one account and region, with the real names of its stacks.
type Span struct{ From, To Address }

// Inventory has the resources of some stacks in one account and region.
type Inventory struct {
	Deployed, Declared []Resource
	// Stateful reports whether the removal of a deployed resource puts data at risk.
	Stateful func(Resource) bool
}

// generalizer holds the indexes of Inventory.Generalize.
type generalizer struct {
	Inventory
	locator Locator
	// below has the deployed resources at or below each address.
	below    map[Address][]Resource
	declared map[Address]Resource
	// These have the resources by Resource.String.
	isDeployed, isDeclared map[string]bool
	partner                map[string]string
	spans                  []Span
}

// member is a pair with the rest of its paths below a span.
type member struct {
	Pair
	rest []string
}

// Generalize returns the fewest spans that give the pairs, and no other move or refusal. Each is as narrow as its pairs allow.
func (inv Inventory) Generalize(pairs []Pair) []Span {
	g := &generalizer{
		Inventory: inv, locator: NewLocator(inv.Declared, inv.Deployed), below: map[Address][]Resource{}, declared: map[Address]Resource{},
		isDeployed: map[string]bool{}, isDeclared: map[string]bool{}, partner: map[string]string{},
	}
	for _, r := range inv.Deployed {
		g.isDeployed[r.String()] = true
		for a := range g.locator.Address(r).ancestors {
			g.below[a] = append(g.below[a], r)
		}
	}
	for _, r := range inv.Declared {
		g.isDeclared[r.String()] = true
		g.declared[g.locator.Address(r)] = r
	}
	var order []Span
	groups := map[Span][]member{}
	for _, p := range pairs {
		g.partner[p.From.String()] = p.To.String()
		widest, rest := g.widest(p)
		if groups[widest] == nil {
			order = append(order, widest)
		}
		groups[widest] = append(groups[widest], member{p, rest})
	}
	for _, widest := range order {
		g.cover(widest, groups[widest])
	}
	return g.spans
}

// widest returns the widest span that gives a pair, and the rest of the pair's paths. A pair without paths has no rest.
func (g *generalizer) widest(p Pair) (Span, []string) {
	from := g.locator.Address(p.From)
	to := g.locator.Address(p.To)
	if from.Path == "" || to.Path == "" || from == to { // Equal addresses differ only in the name of the main resource.
		byID := p.ByID()
		if byID.From.ID == byID.To.ID {
			return Span{Address{Stack: from.Stack}, Address{Stack: to.Stack}}, nil
		}
		return byID, nil
	}
	var widest Span
	widest.From, widest.To = Widest(from, to)
	if rest, _ := widest.From.covers(from); rest != "" {
		return widest, strings.Split(rest, "/")
	}
	return widest, nil
}

// ByID returns the span that names both resources by their logical IDs.
func (p Pair) ByID() Span { return Span{p.From.Address(), p.To.Address()} }

// cover adds one span for the members if it can, and otherwise divides them by the next name of their paths.
func (g *generalizer) cover(s Span, members []member) {
	var own []member
	var names []string
	children := map[string][]member{}
	for _, m := range members {
		if len(m.rest) == 0 {
			own = append(own, m)
			continue
		}
		if children[m.rest[0]] == nil {
			names = append(names, m.rest[0])
		}
		children[m.rest[0]] = append(children[m.rest[0]], member{m.Pair, m.rest[1:]})
	}
	narrower := len(own) == 0 && len(names) == 1
	lone := len(members) == 1 && len(own) == 1 && (s.From.isStack() || !members[0].hasDerivedPaths())
	if !narrower && !lone && g.givesOnlyPairs(s) {
		g.spans = append(g.spans, s)
		return
	}
	for _, m := range own {
		g.spans = append(g.spans, m.ByID())
	}
	for _, name := range names {
		g.cover(Span{s.From.below(name), s.To.below(name)}, children[name])
	}
}

// hasDerivedPaths reports whether the paths of both resources determine their logical IDs, and so name them in every state.
func (p Pair) hasDerivedPaths() bool {
	_, _, from := p.From.SplitPath()
	_, _, to := p.To.SplitPath()
	return from && to
}

// givesOnlyPairs reports whether a span would move nothing but the pairs, and cause no refusal.
func (g *generalizer) givesOnlyPairs(s Span) bool {
	return !slices.ContainsFunc(g.below[s.From], func(r Resource) bool {
		moved, ok := Translate(g.locator.Address(r), s.From, s.To)
		target, declared := g.declared[moved]
		if !ok || !declared || target.Type != r.Type || g.partner[r.String()] == target.String() || !MovesByEntry(r) {
			return false
		}
		return g.Stateful(r) || (!g.isDeclared[r.String()] && !g.isDeployed[target.String()])
	})
}

// MovesByEntry reports whether an entry should be written for a resource. That is not so if the CDK renews or shares it by itself.
func MovesByEntry(r Resource) bool {
	renewed := resourcetype.Of(r.Type).HashedLogicalID || resourcetype.IsMetadata(r.Type) || resourcetype.IsStack(r.Type)
	return !renewed && !IsSharedProvider(r)
}

// singletonName matches the names of the CDK's singleton functions, which end in a UUID, and those of its providers in nested stacks.
var singletonName = lazy.Regexp(`^[A-Za-z]+[0-9a-fA-F]{32}|^@aws-cdk--|^AWSCDK\w+Provider$`)

// IsSharedProvider reports whether a resource belongs to a provider of custom resources that the CDK adds to each stack that needs one. A
// stack may gain or lose that at any time, so an entry for it would soon conflict.
func IsSharedProvider(r Resource) bool {
	return slices.ContainsFunc(strings.Split(r.Path, "/"), func(name string) bool {
		return resourcetype.IsCustom(name) || singletonName().MatchString(name)
	})
}

// hashInName matches the CDK's hashes. That in the name of the role for a schedule's target is shorter than the others.
var hashInName = lazy.Regexp(`[0-9A-F]{8}|[0-9a-f]{8}|RoleForTarget-[0-9a-f]{6}`)

// HasDerivedName reports whether the CDK seems to have written another construct's path, or its hash, into a name of a resource's path. It
// does so for a permission, a rule or an event source. stackPath is the construct path of the resource's stack.
func HasDerivedName(a Address, stackPath string) bool {
	inName := strings.NewReplacer("/", "", "-", "", "_", "").Replace(stackPath)
	return hashInName().MatchString(a.Path) || (inName != "" && strings.Contains(a.Path, ":"+inName))
}
