package moves

import (
	"path"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Writer turns the moves of one environment into entries that serve all of them.
type Writer struct {
	stacks  map[string][]Stack
	inGroup map[string]bool
}

// NewWriter returns the writer for an app. group has the stacks of the app's group.
func NewWriter(app []Stack, group []addrs.StackRef) Writer {
	w := Writer{stacks: map[string][]Stack{}, inGroup: map[string]bool{}}
	for _, s := range app {
		w.stacks[s.Name] = append(w.stacks[s.Name], s)
	}
	for _, s := range group {
		w.inGroup[s.Name] = true
	}
	return w
}

// Spell returns the entries for a span. stackPath is the construct path of its source stack, or "" if that is not known. The error is a
// diag.Diagnostics.
func (w Writer) Spell(s Span, stackPath string) ([]Entry, error) {
	for _, target := range w.stacks[s.To.Stack] {
		sources := w.stacks[s.From.Stack]
		if len(sources) == 0 {
			return w.fromOutside(s, stackPath, target)
		}
		if i := slices.IndexFunc(sources, func(s Stack) bool { return s.Stage == target.Stage }); i >= 0 {
			return []Entry{{From: s.From.in(sources[i].Relative()), To: s.To.in(target.Relative())}}, nil
		}
	}
	return nil, crossesStage(s)
}

// ForEveryStack returns the entry that makes the move of a span in a stack of any name. ok is false unless the span stays within one stack
// outside a Stage.
func (w Writer) ForEveryStack(s Span) (_ Entry, ok bool) {
	outsideStage := slices.ContainsFunc(w.stacks[s.To.Stack], func(own Stack) bool { return own.Stage == "" })
	return Entry{From: s.From.in("*"), To: s.To.in("*")}, outsideStage && s.From.Stack == s.To.Stack
}

// fromOutside is Spell for a source stack that has left the app. Outside a group, it needs an entry with the names of both stacks. The
// relative entry then makes a deploy of another Stage stop, until that has its own.
func (w Writer) fromOutside(s Span, stackPath string, target Stack) (entries []Entry, _ error) {
	known := stackPath != ""
	stage, name := path.Split(stackPath)
	switch {
	case known && strings.TrimSuffix(stage, "/") == target.Stage:
		entries = []Entry{{From: s.From.in(name), To: s.To.in(target.Relative())}}
	case known, target.Stage != "" && !strings.HasPrefix(s.From.Stack, defaultName(target.Stage+"/")):
		return nil, crossesStage(s)
	}
	if exact := s.Entry(); !known || (!w.inGroup[s.From.Stack] && exact != entries[0]) {
		entries = append(entries, exact)
	}
	return entries, nil
}

// Entry returns the entry that has the real names of the span's stacks.
func (s Span) Entry() Entry { return Entry{From: s.From.String(), To: s.To.String()} }

// Flag returns the span as the value of `slipway refactor --move`.
func (s Span) Flag() string { return s.From.String() + "=" + s.To.String() }

// Closest returns the span that names both resources, with construct paths where those determine the logical IDs.
func (p Pair) Closest() Span {
	address := func(r Resource) Address {
		a := r.Address()
		if _, below, derived := r.SplitPath(); derived {
			return Address{Stack: a.Stack, Path: below}
		}
		return a
	}
	if s := (Span{address(p.From), address(p.To)}); s.From != s.To {
		return s
	}
	return p.ByID() // Only the name of the main resource differs.
}

// in returns the address with another name for its stack.
func (a Address) in(stack string) string {
	a.Stack = stack
	return a.String()
}

func crossesStage(s Span) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "move_crosses_stage", Summary: FileName + " can't move " + s.Entry().String(),
		Detail: "an entry applies to every Stage, so it can't move a resource from one Stage to another",
		Next:   "Leave out --write, and run the command in each environment just before you deploy it.",
	}}
}
