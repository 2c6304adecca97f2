package moves

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/lazy"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Stack is a stack of the app.
type Stack struct {
	runlog.StackRef
	// Path is the stack's construct path, and Stage is that of the innermost Stage around it.
	Path, Stage string
	// Resources includes those of its nested stacks.
	Resources []Resource
}

// Relative returns the stack's name in an entry.
func (s Stack) Relative() string { return strings.TrimPrefix(s.Path, s.Stage+"/") }

// Link is an entry in one Stage, account and region of an app.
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
func (l Link) Source() runlog.StackRef {
	return runlog.StackRef{Account: l.Account, Region: l.Region, Name: l.From.Stack}
}

// Target returns the outermost stack of the link's target.
func (l Link) Target() runlog.StackRef {
	return runlog.StackRef{Account: l.Account, Region: l.Region, Name: state.OutermostStack(l.To.Stack)}
}

// Links resolves entries in each Stage, account and region of an app. It leaves out an entry whose chain has no address of the app, or
// crosses one of those boundaries.
func Links(entries []Entry, app []Stack) (links []Link) {
	for _, sc := range scopesOf(app) {
		links = append(links, sc.links(entries)...)
	}
	return links
}

// InApp returns a function that reports whether any Stage of an app has an address.
func InApp(app []Stack) func(address string) bool {
	scopes := scopesOf(app)
	return func(address string) bool {
		return slices.ContainsFunc(scopes, func(sc *scope) bool {
			_, found := sc.find(sc.resolve(address, false))
			return found
		})
	}
}

// scope has the stacks between which a resource can move.
type scope struct {
	stage, account, region string
	// named has the app's stacks by each name that an entry may give them here. A stack of another scope is nil.
	named   map[string]*Stack
	indexes map[string]Index
}

func scopesOf(app []Stack) (scopes []*scope) {
	byKey := map[[3]string]*scope{}
	byStage := map[string][]*Stack{}
	for i, s := range app {
		byStage[s.Stage] = append(byStage[s.Stage], &app[i])
		if key := [3]string{s.Stage, s.Account, s.Region}; byKey[key] == nil {
			byKey[key] = &scope{stage: s.Stage, account: s.Account, region: s.Region, named: map[string]*Stack{}, indexes: map[string]Index{}}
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
		}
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
		if rest[0] == '/' {
			return Address{Stack: stack, Path: short("S" + rest)[2:]}
		}
		return Address{Stack: stack, ID: rest}
	}
	for i := len(text) - 2; i > 0; i-- {
		s, known := sc.named[text[:i]]
		switch {
		case !known || (text[i] != '/' && !idForm().MatchString(text[i:])):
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
	i := strings.IndexByte(rest, '/')
	if i < 0 {
		i = strings.IndexAny(rest, "~.")
	}
	if i <= 0 {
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

func (sc *scope) links(entries []Entry) (links []Link) {
	from := make([]side, len(entries))
	to := make([]side, len(entries))
	startsAt := map[Address][]int{}
	for i, e := range entries {
		to[i] = sc.resolve(e.To, false)
		from[i] = sc.resolve(e.From, to[i].exact)
		if !from[i].foreign && !to[i].foreign {
			startsAt[from[i].Address] = append(startsAt[from[i].Address], i)
		}
	}
	// next returns the entry that continues another. An address can be used several times, so that is the nearest later one, if any.
	next := func(i int) (int, bool) {
		candidates := startsAt[to[i].Address]
		if len(candidates) == 0 {
			return 0, false
		}
		later, _ := slices.BinarySearch(candidates, i)
		return candidates[min(later, len(candidates)-1)], true
	}
	for first, source := range from {
		if source.foreign || to[first].foreign {
			continue
		}
		l := Link{Account: sc.account, Region: sc.region, From: source.Address, StackPath: source.stackPath, Next: to[first].Address}
		found := false
		for i, goesOn := first, true; goesOn && !found && l.Steps < len(entries); i, goesOn = next(i) {
			l.Steps++
			l.To, found = sc.find(to[i])
			if !source.inApp && to[i].inApp {
				l.Left = cmp.Or(l.Left, sc.naming(source, to[i]))
			}
		}
		kept, reused := sc.find(source)
		if reused {
			l.Reused = kept.String()
		}
		// A new version or deployment has the path of the one before it. It follows its function or API if that is unchanged.
		if found && kept != l.To && !resourcetype.Of(l.To.Type).HashedLogicalID {
			links = append(links, l)
		}
	}
	return links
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
