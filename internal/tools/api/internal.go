package main

import (
	"cmp"
	"fmt"
	"go/types"
	"slices"
	"strings"
)

// internalTypes tracks the types of internal packages that a release exposes through an alias, a field or a signature. Such a type may be
// moved or renamed, because other modules can't import it. Its fields and methods must not be removed, because other modules can still use
// them.
type internalTypes struct {
	names releasedNames
	// current maps an internal type's name in the release to its current name. The field names is the reverse map. Comparing the two maps
	// shows whether two types have been merged into one, or one type has been split into two.
	current map[string]string
	// usable lists the internal types whose values other modules can obtain, for example as a function's result. A type that appears only
	// as a parameter is not listed. Each entry holds the type as it was released and as it is now.
	usable [][2]*types.Named
}

func isInternal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }

// pairPackage matches each internal type that a package's exported names exposed in the release (old) with the type that has its place now.
func (x *internalTypes) pairPackage(old, now *types.Package) {
	for _, name := range old.Scope().Names() {
		from := old.Scope().Lookup(name)
		to := now.Scope().Lookup(name)
		if !from.Exported() || to == nil {
			continue
		}
		if t, isType := from.(*types.TypeName); isType && !t.IsAlias() {
			x.pairMembers(from.Type(), to.Type())
			x.pair(from.Type().Underlying(), to.Type().Underlying(), true)
		} else {
			x.pair(from.Type(), to.Type(), true)
		}
	}
}

// pair walks a Go type as it was released (from) and as it is now (to), side by side. Suppose that both use a type from an internal package
// in the same place, such as a function's first result. pair then records that the two internal types correspond, even if their names
// differ.
func (x *internalTypes) pair(from, to types.Type, usable bool) {
	type container interface{ Elem() types.Type }
	to = types.Unalias(to)
	switch from := types.Unalias(from).(type) {
	case *types.Named:
		if to, ok := to.(*types.Named); ok {
			x.pairNamed(from, to, usable)
		}
	case *types.Signature:
		if to, ok := to.(*types.Signature); ok {
			for i := range min(from.Params().Len(), to.Params().Len()) {
				x.pair(from.Params().At(i).Type(), to.Params().At(i).Type(), false)
			}
			for i := range min(from.Results().Len(), to.Results().Len()) {
				x.pair(from.Results().At(i).Type(), to.Results().At(i).Type(), usable)
			}
		}
	case container:
		if to, ok := to.(container); ok {
			x.pair(from.Elem(), to.Elem(), usable)
		}
	}
}

func (x *internalTypes) pairNamed(from, to *types.Named, usable bool) {
	for i := range min(from.TypeArgs().Len(), to.TypeArgs().Len()) {
		x.pair(from.TypeArgs().At(i), to.TypeArgs().At(i), usable)
	}
	if from.Obj().Pkg() == nil || to.Obj().Pkg() == nil || !isInternal(from.Obj().Pkg().Path()) {
		return
	}
	was := fullName(from.Obj())
	is := fullName(to.Obj())
	if x.current[was] == "" && x.names[is] == "" {
		x.current[was] = is
		x.names[is] = was
	}
	known := slices.ContainsFunc(x.usable, func(p [2]*types.Named) bool { return fullName(p[0].Obj()) == was })
	if usable && !known && x.current[was] == is {
		x.usable = append(x.usable, [2]*types.Named{from, to})
		x.pairMembers(from, to)
		x.pair(from.Underlying(), to.Underlying(), true)
	}
}

func (x *internalTypes) pairMembers(from, to types.Type) {
	now := membersOf(to)
	for name, t := range membersOf(from) {
		if now[name] != nil {
			x.pair(t, now[name], true)
		}
	}
}

// breaks lists the incompatible changes to those internal types whose values other modules can obtain (x.usable).
func (x *internalTypes) breaks() (list []string) {
	for _, p := range x.usable {
		from := p[0]
		to := p[1]
		report := func(member, change string) {
			list = append(list, fmt.Sprintf("%s%s: %s", fullName(from.Obj()), member, change))
		}
		compare := func(member string, was, is types.Type) {
			if a, b := x.names.describe(was), x.names.describe(is); a != b {
				report(member, "changed from "+a+" to "+b)
			}
		}
		before := membersOf(from)
		now := membersOf(to)
		for name, t := range before {
			if now[name] == nil {
				report("."+name, "removed")
			} else {
				compare("."+name, t, now[name])
			}
		}
		for name := range now {
			if types.IsInterface(from) && before[name] == nil {
				report("."+name, "added")
			}
		}
		compare("", from.Underlying(), to.Underlying())
		if types.Comparable(from) && !types.Comparable(to) {
			report("", "no longer comparable")
		}
	}
	slices.Sort(list)
	return list
}

// membersOf returns the types of the exported fields and methods of a type.
func membersOf(t types.Type) map[string]types.Type {
	members := map[string]types.Type{}
	add := func(o types.Object) {
		if o.Exported() {
			members[o.Name()] = o.Type()
		}
	}
	for _, f := range fieldsOf(t, map[types.Type]bool{}) {
		add(f)
	}
	if !types.IsInterface(t) {
		t = types.NewPointer(t)
	}
	for m := range types.NewMethodSet(t).Methods() {
		add(m.Obj())
	}
	return members
}

// fieldsOf returns the fields of a struct. Fields promoted from unexported embedded fields come first.
func fieldsOf(t types.Type, visited map[types.Type]bool) (fields []*types.Var) {
	if p, ok := t.(*types.Pointer); ok {
		t = p.Elem()
	}
	s, ok := t.Underlying().(*types.Struct)
	if !ok || visited[t] {
		return nil
	}
	visited[t] = true
	for f := range s.Fields() {
		if f.Embedded() && !f.Exported() {
			fields = append(fields, fieldsOf(f.Type(), visited)...)
		}
	}
	return slices.AppendSeq(fields, s.Fields())
}

// describe formats a type for comparison. It uses the released type names, resolves aliases, and omits parameter names. For a struct or an
// interface it prints only the kind, because their members are compared one by one.
func (names releasedNames) describe(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		if t.Obj().Pkg() == nil {
			return t.Obj().Name()
		}
		return cmp.Or(names[fullName(t.Obj())], fullName(t.Obj()))
	case *types.Signature:
		tuple := func(vars *types.Tuple) (list []string) {
			for v := range vars.Variables() {
				list = append(list, names.describe(v.Type()))
			}
			return list
		}
		return fmt.Sprintf("func%v%s %v", tuple(t.Params()), map[bool]string{true: "..."}[t.Variadic()], tuple(t.Results()))
	case *types.Pointer:
		return "*" + names.describe(t.Elem())
	case *types.Slice:
		return "[]" + names.describe(t.Elem())
	case *types.Map:
		return "map[" + names.describe(t.Key()) + "]" + names.describe(t.Elem())
	case *types.Struct:
		return "struct"
	case *types.Interface:
		return "interface"
	default:
		return t.String()
	}
}
