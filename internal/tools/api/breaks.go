package main

import (
	"go/types"
	"regexp"
	"strings"

	"golang.org/x/exp/apidiff"
)

// breaks compares two versions of the packages, and returns one line for each change that would break existing code.
//
// The lines come from apidiff, but two harmless kinds of change are left out:
//   - A type has moved to another package and left an alias behind. apidiff treats it as a different type.
//   - A version constant has a new value.
//
// apidiff does not look into the types of internal packages, so internalTypes compares those.
func breaks(before, now []*types.Package) []string {
	current := map[string]*types.Package{}
	for _, p := range now {
		current[p.Path()] = p
	}
	moved, names := movesOf(before, current)
	internal := internalTypes{names: names, current: map[string]string{}}
	for _, old := range before {
		if p := current[old.Path()]; p != nil {
			internal.pairPackage(old, p)
		}
	}
	list := internal.breaks()
	for _, old := range before {
		p := current[old.Path()]
		if p == nil {
			list = append(list, old.Path()+": the package is gone")
			continue
		}
		for _, message := range incompatible(old, p) {
			if !newVersion.MatchString(message) && !names.same(message, old, p) {
				list = append(list, old.Path()+"."+message)
			}
		}
	}
	for _, m := range moved {
		list = append(list, m.breaks(current, names)...)
	}
	return list
}

var (
	newVersion = regexp.MustCompile(`^\w*Version: value changed `)
	changed    = regexp.MustCompile(`^.*?: changed from (.*) to (.*)$`)
	typeName   = regexp.MustCompile(`(\w[\w.-]*/)*[\w-]+(\.\w+)?`)
)

func incompatible(old, now *types.Package) []string {
	var list []string
	for _, c := range apidiff.Changes(old, now).Changes {
		if !c.Compatible {
			list = append(list, c.Message)
		}
	}
	return list
}

// move describes a released type that has since moved to another package and left an alias in its old package.
type move struct{ from, to *types.TypeName }

// releasedNames maps the current name of a type to the name that it had in the release being compared. The current name includes the
// package path.
type releasedNames map[string]string

func movesOf(before []*types.Package, now map[string]*types.Package) ([]move, releasedNames) {
	var moved []move
	names := releasedNames{}
	for _, old := range before {
		for _, name := range old.Scope().Names() {
			from, ok := old.Scope().Lookup(name).(*types.TypeName)
			if !ok || !from.Exported() || from.IsAlias() {
				continue
			}
			if _, ok := names[fullName(from)]; !ok {
				names[fullName(from)] = fullName(from)
			}
			if now[old.Path()] == nil {
				continue
			}
			alias, ok := now[old.Path()].Scope().Lookup(name).(*types.TypeName)
			if !ok || !alias.IsAlias() {
				continue
			}
			to, ok := types.Unalias(alias.Type()).(*types.Named)
			if ok && to.Obj().Pkg() != nil && to.Obj().Pkg().Path() != old.Path() {
				moved = append(moved, move{from, to.Obj()})
				names[fullName(to.Obj())] = fullName(from)
			}
		}
	}
	return moved, names
}

func fullName(n *types.TypeName) string { return n.Pkg().Path() + "." + n.Name() }

// same reports whether an apidiff message is a false alarm, caused only by a renamed or moved type.
func (names releasedNames) same(message string, old, now *types.Package) bool {
	m := changed.FindStringSubmatch(message)
	return m != nil && names.in(m[1], old) == names.in(m[2], now)
}

// in returns text with each Go type's current name replaced by the name that the type had in the release. The text is a type expression
// from an apidiff message about package p.
func (names releasedNames) in(text string, p *types.Package) string {
	return typeName.ReplaceAllStringFunc(text, func(name string) string {
		full := name
		if !strings.Contains(name, ".") {
			full = p.Path() + "." + name
		}
		if was, ok := names[full]; ok {
			return was
		}
		return name
	})
}

// breaks lists the incompatible changes to a Go type that has moved to another package since the release.
func (m move) breaks(now map[string]*types.Package, names releasedNames) []string {
	// apidiff looks for the moved type, and the types that it refers to, under their old names. Add those names to the new package as
	// aliases.
	place := m.to.Pkg()
	left := now[m.from.Pkg().Path()].Scope()
	for _, name := range left.Names() {
		if t, ok := left.Lookup(name).(*types.TypeName); ok && t.Exported() {
			alias := types.NewTypeName(t.Pos(), place, name, nil)
			types.NewAlias(alias, t.Type())
			place.Scope().Insert(alias)
		}
	}
	about := regexp.MustCompile(`^(` + m.from.Name() + `|\(\*` + m.from.Name() + `\))[.:,]`)
	var list []string
	for _, message := range incompatible(m.from.Pkg(), place) {
		if about.MatchString(message) && !names.same(message, m.from.Pkg(), place) {
			list = append(list, m.from.Pkg().Path()+"."+message)
		}
	}
	return list
}
