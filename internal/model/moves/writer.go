package moves

import (
	"path"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Writer turns the moves of one environment into entries that serve all of them.
type Writer struct {
	stacks    map[string][]Stack
	resources map[string]Resource
	inGroup   map[string]bool
}

// NewWriter returns the writer for an app. group has the stacks of the app's group.
func NewWriter(app []Stack, group []runlog.StackRef) Writer {
	w := Writer{stacks: map[string][]Stack{}, resources: map[string]Resource{}, inGroup: map[string]bool{}}
	for _, s := range app {
		w.stacks[s.Name] = append(w.stacks[s.Name], s)
		for _, r := range s.Resources {
			w.resources[r.String()] = r
		}
	}
	for _, s := range group {
		w.inGroup[s.Name] = true
	}
	return w
}

// Entries returns the entries for the move of a deployed resource to one of the app. It returns none for a resource that the CDK renews
// or shares by itself. The error is a diag.Diagnostics.
func (w Writer) Entries(from, to Resource) ([]Entry, error) {
	to, declared := w.resources[to.String()]
	if !declared || resourcetype.Of(to.Type).HashedLogicalID || resourcetype.IsMetadata(to.Type) || isSharedProvider(to) {
		return nil, nil
	}
	old, now := relativeAddresses(from, to)
	for _, target := range w.stacks[now.Stack] {
		sources := w.stacks[old.Stack]
		if len(sources) == 0 {
			return w.fromOutside(from, to, target)
		}
		if i := slices.IndexFunc(sources, func(s Stack) bool { return s.Stage == target.Stage }); i >= 0 {
			return []Entry{{From: old.in(sources[i].Relative()), To: now.in(target.Relative())}}, nil
		}
	}
	return nil, crossesStage(from, to)
}

// fromOutside is Entries for a source stack that has left the app. Outside a group, it needs an entry with the names of both stacks. The
// relative entry then makes a deploy of another Stage stop, until that has its own.
func (w Writer) fromOutside(from, to Resource, target Stack) (entries []Entry, _ error) {
	old, now := relativeAddresses(from, to)
	stackPath, _, known := from.SplitPath()
	stage, name := path.Split(stackPath)
	switch {
	case known && strings.TrimSuffix(stage, "/") == target.Stage:
		entries = []Entry{{From: old.in(name), To: now.in(target.Relative())}}
	case known, target.Stage != "" && !strings.HasPrefix(old.Stack, defaultName(target.Stage+"/")):
		return nil, crossesStage(from, to)
	}
	if exact := (Entry{From: old.String(), To: now.String()}); !known || (!w.inGroup[old.Stack] && exact != entries[0]) {
		entries = append(entries, exact)
	}
	return entries, nil
}

// relativeAddresses returns the two sides of a move, with construct paths where those determine the logical IDs.
func relativeAddresses(from, to Resource) (old, now Address) {
	address := func(r Resource) Address {
		a := r.Address()
		if _, below, derived := r.SplitPath(); derived {
			return Address{Stack: a.Stack, Path: below}
		}
		return a
	}
	if old, now = address(from), address(to); old == now { // Only the name of the main resource differs.
		return from.Address(), to.Address()
	}
	return old, now
}

// in returns the address with another name for its stack.
func (a Address) in(stack string) string {
	a.Stack = stack
	return a.String()
}

// isSharedProvider reports whether a resource belongs to a provider of custom resources that the CDK adds to each stack that needs one,
// under the name of their type. A stack may gain or lose that at any time, so an entry for it would soon conflict.
func isSharedProvider(r Resource) bool {
	return slices.ContainsFunc(strings.Split(r.Path, "/"), resourcetype.IsCustom)
}

func crossesStage(from, to Resource) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "move_crosses_stage", Summary: FileName + " can't move " + from.String() + " to " + to.String(),
		Detail: "an entry serves every Stage, so it can't lead from one Stage to another",
		Next:   "Leave out --write, and run the command in each environment just before you deploy it.",
	}}
}
