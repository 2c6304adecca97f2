package moves

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// scope has the stacks between which a resource can move.
type scope struct {
	stage, account, region string
	// named has the app's stacks by each name that an entry may give them here. A stack of another scope is nil.
	named   map[string]*Stack
	stacks  []*Stack
	indexes map[string]Index
	// population has the app's resources at or below each address.
	population map[Address][]*Resource
	// departed has the names of the stacks that have left the app's group.
	departed []string

	// rules are in the order of the file. The maps have their indexes: by their two addresses, and by the resource that their target names.
	rules            []rule
	startsAt, endsAt map[Address][]int
	leadsTo          map[Resource][]int
	// spellings has for an address of a rule those that other rules give the same resource: a path, or the logical ID derived from it.
	spellings map[Address][]Address
	// targets has the names of the stacks that a rule leads to.
	targets map[string]bool
}

func (sc *scope) ref(stack string) addrs.StackRef {
	return addrs.StackRef{Account: sc.account, Region: sc.region, Name: stack}
}

func scopesOf(app []Stack) (scopes []*scope) {
	byKey := map[[3]string]*scope{}
	byStage := map[string][]*Stack{}
	for i, s := range app {
		byStage[s.Stage] = append(byStage[s.Stage], &app[i])
		if key := [3]string{s.Stage, s.Account, s.Region}; byKey[key] == nil {
			byKey[key] = &scope{
				stage: s.Stage, account: s.Account, region: s.Region,
				named: map[string]*Stack{}, indexes: map[string]Index{}, population: map[Address][]*Resource{},
			}
			scopes = append(scopes, byKey[key])
		}
	}
	for _, sc := range scopes {
		var own []*Stack
		for _, s := range byStage[sc.stage] {
			sc.named[s.Relative()] = nil
			if s.Account == sc.account && s.Region == sc.region {
				own = append(own, s)
			}
		}
		for _, s := range app {
			sc.named[s.Path] = nil
			if s.Account == sc.account && s.Region == sc.region {
				sc.named[s.Name] = nil
			}
		}
		for _, s := range own {
			sc.named[s.Name] = s
			sc.indexes[s.Name] = NewIndex(s.Resources, s.Path)
			for i, r := range s.Resources {
				for a := range s.addressOf(r).ancestors {
					sc.population[a] = append(sc.population[a], &s.Resources[i])
				}
			}
		}
		sc.stacks = own
		for _, s := range own {
			sc.named[s.Path] = s
			sc.named[s.Relative()] = s
		}
	}
	return scopes
}

// side is an address of an entry in a scope.
type side struct {
	Address
	stackPath string
	// inApp is true if the app has the stack. foreign is true if that is in another scope.
	inApp, foreign bool
	// exact is true if the entry determines the stack's name without the Stage.
	exact bool
}

var (
	idForm    = lazy.Regexp(`^(~[A-Za-z0-9]+)*\.[A-Za-z0-9]+$`)
	stackName = lazy.Regexp(`^[A-Za-z][A-Za-z0-9-]{0,127}$`)
)

// resolve divides an address into its stack and the rest. If exact is true, an unknown stack has the name that the address begins with.
func (sc *scope) resolve(text string, exact bool) side {
	at := func(stack, rest string) Address {
		if strings.HasPrefix(rest, "/") {
			return Address{Stack: stack, Path: short("S" + rest)[2:]}
		}
		return Address{Stack: stack, ID: rest}
	}
	for i := len(text); i > 0; i-- {
		s, known := sc.named[text[:i]]
		switch {
		case !known || (i < len(text) && text[i] != '/' && !idForm().MatchString(text[i:])):
		case s == nil:
			return side{foreign: true}
		default:
			return side{Address: at(s.Name, text[i:]), stackPath: s.Path, inApp: true, exact: defaultName(text[:i]) == s.Name}
		}
	}
	prefix := ""
	if sc.stage != "" {
		prefix = sc.stage + "/"
	}
	rest, hasStage := strings.CutPrefix(text, prefix)
	stack, _ := cutStack(rest)
	i := len(stack)
	if i == 0 {
		return side{foreign: true}
	}
	left := side{Address: at(defaultName(prefix+rest[:i]), rest[i:]), stackPath: prefix + rest[:i], exact: hasStage}
	if !hasStage && (exact || strings.HasPrefix(rest, defaultName(prefix))) {
		left = side{Address: at(rest[:i], rest[i:]), exact: true}
	}
	_, taken := sc.named[left.Stack]
	left.foreign = taken || !stackName().MatchString(left.Stack)
	return left
}

func (sc *scope) find(s side) (Resource, bool) {
	if !s.inApp {
		return Resource{}, false
	}
	return sc.indexes[s.Stack].Find(s.Address)
}

// has reports whether the app has something at or below an address.
func (sc *scope) has(s side) bool {
	_, found := sc.find(s)
	return found || (s.inApp && len(sc.population[s.Address]) > 0)
}

// addressOf returns a resource's address by its construct path, or by its logical ID if it has no path.
func (s Stack) addressOf(r Resource) Address {
	if below, found := r.below(s.Path); found {
		return Address{Stack: s.Name, Path: below}
	}
	return r.Address()
}

// rule is an entry in a scope. An entry with a * has a rule for each stack that it matches.
type rule struct {
	from, to side
	entry    Entry
	position int
	circular bool
}

// maxLeftStacks bounds the stacks outside the app that a * is tried on. Each entry could double their number.
const maxLeftStacks = 1000

func (sc *scope) addRules(entries []Entry) {
	// A * also serves a stack that a later entry renames, so that an environment can skip commits.
	var left []string
	for position, e := range slices.Backward(entries) {
		for _, instance := range slices.Backward(sc.instances(e, left)) {
			to := sc.resolve(instance.To, false)
			from := sc.resolve(instance.From, to.exact)
			if from.foreign || to.foreign {
				continue
			}
			if e.HasWildcard() && defaultName(to.stackPath) == to.Stack {
				from.exact = true
				to.exact = true
			}
			sc.rules = append(sc.rules, rule{from: from, to: to, entry: e, position: position})
			if name, _ := cutStack(instance.From); !from.inApp && len(left) < maxLeftStacks && !slices.Contains(left, name) {
				left = append(left, name)
			}
		}
	}
	slices.Reverse(sc.rules)
	sc.startsAt = map[Address][]int{}
	sc.endsAt = map[Address][]int{}
	sc.leadsTo = map[Resource][]int{}
	sc.targets = map[string]bool{}
	for i, r := range sc.rules {
		sc.startsAt[r.from.Address] = append(sc.startsAt[r.from.Address], i)
		sc.endsAt[r.to.Address] = append(sc.endsAt[r.to.Address], i)
		sc.targets[r.to.Stack] = true
		if resource, found := sc.find(r.to); found {
			sc.leadsTo[resource] = append(sc.leadsTo[resource], i)
		}
	}
	sc.findSpellings()
	sc.markCircles()
}

func (sc *scope) findSpellings() {
	var paths []Address
	byStack := map[string][]Resource{}
	seen := map[Address]bool{}
	for _, r := range sc.rules {
		for _, a := range []Address{r.from.Address, r.to.Address} {
			switch {
			case seen[a]:
			case a.ID != "":
				byStack[a.Stack] = append(byStack[a.Stack], Named(a.String()))
			case a.Path != "":
				paths = append(paths, a)
			}
			seen[a] = true
		}
	}
	indexes := map[string]Index{}
	for stack, list := range byStack {
		indexes[stack] = NewIndex(list, "")
	}
	sc.spellings = map[Address][]Address{}
	for _, a := range paths {
		if byStack[a.Stack] == nil {
			continue
		}
		if r, derived := indexes[a.Stack].Find(a); derived {
			sc.spellings[a] = append(sc.spellings[a], r.Address())
			sc.spellings[r.Address()] = append(sc.spellings[r.Address()], a)
		}
	}
}

// instances returns an entry with its * replaced, once for each stack of the scope that its target matches, and for each name of left.
func (sc *scope) instances(e Entry, left []string) (list []Entry) {
	if !e.HasWildcard() {
		return []Entry{e}
	}
	pattern, _ := cutStack(e.To)
	add := func(names ...string) {
		for _, name := range names {
			if text, ok := matchWildcard(pattern, name); ok {
				list = append(list, Entry{From: strings.Replace(e.From, "*", text, 1), To: strings.Replace(e.To, "*", text, 1)})
				return
			}
		}
	}
	for _, s := range sc.stacks {
		add(s.Relative(), s.Name)
	}
	for _, name := range left {
		add(name)
	}
	return list
}

// matchWildcard returns the text that the * of a pattern stands for in a name.
func matchWildcard(pattern, name string) (text string, ok bool) {
	before, after, wild := strings.Cut(pattern, "*")
	text, begins := strings.CutPrefix(name, before)
	text, ends := strings.CutSuffix(text, after)
	return text, wild && begins && ends && text != ""
}

// markCircles marks the rules that remain when those are removed, again and again, which no other rule leads to or continues.
func (sc *scope) markCircles() {
	entering := map[Address]int{}
	leaving := map[Address]int{}
	queue := make([]int, len(sc.rules))
	for i, r := range sc.rules {
		sc.rules[i].circular = true
		leaving[r.from.Address]++
		entering[r.to.Address]++
		queue[i] = i
	}
	for ; len(queue) > 0; queue = queue[1:] {
		r := &sc.rules[queue[0]]
		if !r.circular || (entering[r.from.Address] > 0 && leaving[r.to.Address] > 0) {
			continue
		}
		r.circular = false
		leaving[r.from.Address]--
		entering[r.to.Address]--
		if leaving[r.from.Address] == 0 {
			queue = append(queue, sc.endsAt[r.from.Address]...)
		}
		if entering[r.to.Address] == 0 {
			queue = append(queue, sc.startsAt[r.to.Address]...)
		}
	}
}

// hasSource reports whether the app has something that a rule would move.
func (sc *scope) hasSource(r rule) bool {
	if _, wraps := r.from.covers(r.to.Address); wraps {
		return len(sc.population[r.from.Address]) > len(sc.population[r.to.Address])
	}
	return sc.has(r.from)
}

// reached reports for each rule whether the app has its target, or that of a later rule which moves this target or something around it.
func (sc *scope) reached() []bool {
	reached := make([]bool, len(sc.rules))
	for i, r := range slices.Backward(sc.rules) {
		reached[i] = sc.has(r.to)
		for around := range r.to.ancestors {
			for _, k := range sc.startsAt[around] {
				next := sc.rules[k]
				if moved, ok := Translate(r.to.Address, next.from.Address, next.to.Address); ok && k > i && reached[k] {
					reached[i] = reached[i] || around == r.to.Address || !sc.has(next.to) || sc.has(side{Address: moved, inApp: true})
				}
			}
		}
	}
	return reached
}

func (sc *scope) naming(source, target side) Naming {
	switch {
	case source.exact && target.exact:
		return Exactly
	case defaultName(target.stackPath) == target.Stack:
		return ByStage
	}
	return ByPath
}
