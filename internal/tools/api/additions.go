package main

import (
	"errors"
	"fmt"
	"go/types"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/version"
)

// publicPackages lists the packages intended for use by other programs. A name that is newly exported from one of them needs no reason in
// additions.txt. A name from one of their subpackages does.
var publicPackages = []string{"pkg/app/assembly", "pkg/plan/diff", "pkg/plan/graph", "pkg/aws/iampolicy", "pkg/state", "pkg/template"}

// additionsFile lists the newly exported names outside publicPackages, each with the reason for exporting it.
const additionsFile = "internal/tools/api/additions.txt"

// relative removes the module's path from a package path or a qualified name. It reports whether the name belongs to the module.
func relative(name string) (string, bool) { return strings.CutPrefix(name, version.Module+"/") }

// additions returns a sorted list of the names that other modules can use now, but could not use before. It ignores publicPackages. For a
// new type, it lists only the type, without its fields and methods.
func additions(before, now []*types.Package) []string {
	scopes := map[string]*types.Scope{}
	for _, p := range before {
		scopes[p.Path()] = p.Scope()
	}
	finder := additionFinder{visited: map[string]bool{}}
	for _, p := range now {
		path, _ := relative(p.Path())
		if slices.Contains(publicPackages, path) {
			continue
		}
		for _, name := range p.Scope().Names() {
			var old types.Object
			if scope := scopes[p.Path()]; scope != nil {
				old = scope.Lookup(name)
			}
			finder.compareObject(path+"."+name, old, p.Scope().Lookup(name))
		}
	}
	slices.Sort(finder.names)
	return finder.names
}

// additionFinder compares a Go declaration in the last release with the same declaration now. It collects the exported names that have been
// added, such as new fields and methods.
type additionFinder struct {
	names []string
	// visited has the internal and unexported types that have been compared.
	visited map[string]bool
}

// compareObject compares the released and current forms of a package-level declaration. old is nil if the declaration is new.
func (f *additionFinder) compareObject(name string, old, now types.Object) {
	declared, isType := now.(*types.TypeName)
	switch {
	case !now.Exported():
	case old == nil:
		f.names = append(f.names, name)
	case isType && !declared.IsAlias():
		f.compareMembers(name, old.Type(), now.Type())
	default:
		f.follow(name, old.Type(), now.Type())
	}
}

func (f *additionFinder) compareMembers(name string, old, now types.Type) {
	before := membersOf(old)
	for member, t := range membersOf(now) {
		if before[member] == nil {
			f.names = append(f.names, name+"."+member)
		} else {
			f.follow(name+"."+member, before[member], t)
		}
	}
	if _, isStruct := now.Underlying().(*types.Struct); !isStruct {
		f.follow(name, old.Underlying(), now.Underlying())
	}
}

// follow compares the internal and unexported types that are reachable from an exported name. Other modules can't refer to these types by
// name, but can use their fields and methods.
func (f *additionFinder) follow(name string, old, now types.Type) {
	type container interface{ Elem() types.Type }
	switch now := types.Unalias(now).(type) {
	case *types.Named:
		if now.Obj().Pkg() == nil {
			return
		}
		own, ours := relative(fullName(now.Obj()))
		hidden := isInternal(now.Obj().Pkg().Path()) || !now.Obj().Exported()
		if ours && hidden && !f.visited[own] {
			f.visited[own] = true
			f.compareMembers(own, old, now)
		}
	case *types.Struct:
		f.compareMembers(name, old, now)
	case *types.Signature:
		if old, ok := old.Underlying().(*types.Signature); ok {
			for i := range min(old.Results().Len(), now.Results().Len()) {
				f.follow(name, old.Results().At(i).Type(), now.Results().At(i).Type())
			}
		}
	case container:
		if old, ok := old.Underlying().(container); ok {
			f.follow(name, old.Elem(), now.Elem())
		}
	}
}

// checkReasons returns an error if an added name has no reason in list, or if list has a name that was not added. The argument list is the
// text of additionsFile.
func checkReasons(added []string, list string) error {
	var problems []error
	listed := map[string]bool{}
	for line := range strings.Lines(list) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		name, reason, _ := strings.Cut(line, ":")
		listed[name] = true
		if reason == "" {
			problems = append(problems, fmt.Errorf("%s: listed without a reason", name))
		}
	}
	for _, name := range added {
		if !listed[name] {
			problems = append(problems, fmt.Errorf("%s: newly exported", name))
		}
		delete(listed, name)
	}
	for _, name := range slices.Sorted(maps.Keys(listed)) {
		problems = append(problems, fmt.Errorf("%s: listed, but not a new name; remove its line", name))
	}
	return errors.Join(problems...)
}
