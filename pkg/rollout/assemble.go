package rollout

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.starlark.net/resolve"
	"go.starlark.net/syntax"
)

// ClashError reports that a driver (a Starlark module that adds step types) defines names that are already taken. Assemble returns it,
// because all the modules that it combines share one namespace.
type ClashError struct {
	Driver string
	Names  []string
}

// Error implements error.
func (e *ClashError) Error() string {
	return fmt.Sprintf("driver %s binds names of the engine or of another driver: %s. Give them other names, or use the engine's", e.Driver, strings.Join(e.Names, ", "))
}

// Assemble combines the Starlark script that runs a rollout (engine.star) and the drivers (Starlark modules that add step types) into one
// source file. That is for systems that can run only a single file. Each driver's deploy() function is renamed: in "web.star", it becomes
// web_deploy(). The combined file calls the renamed functions when it loads.
//
// The combined file has one namespace. Assemble therefore fails if two source files define the same name (*ClashError), or if a driver uses
// a name that no file defines.
func Assemble(drivers []Driver) (string, error) {
	taken, err := reserved(drivers)
	if err != nil {
		return "", err
	}
	for _, d := range drivers {
		names, err := bound(d.Name, d.Source)
		if err != nil {
			return "", fmt.Errorf("driver %s: %w", d.Name, err)
		}
		if _, ok := names["deploy"]; !ok {
			return "", fmt.Errorf("driver %s: %w", d.Name, ErrNoDeploy)
		}
		delete(names, "deploy")
		var clashes []string
		for name := range names {
			if taken[name] {
				clashes = append(clashes, name)
			}
			taken[name] = true
		}
		if len(clashes) > 0 {
			slices.Sort(clashes)
			return "", &ClashError{Driver: d.Name, Names: clashes}
		}
	}
	parts := []string{engineSource}
	for _, d := range drivers {
		file, err := resolved(d, func(name string) bool { return taken[name] })
		if err != nil {
			return "", fmt.Errorf("driver %s: %w", d.Name, err)
		}
		own := Identifier(strings.TrimSuffix(d.Name, ".star")) + "_deploy"
		parts = append(parts, renamed(d.Source, file, "deploy", own), own+"()")
	}
	return strings.Join(parts, "\n"), nil
}

// reserved returns the global Starlark names that are taken before any driver (a module that adds step types) is loaded. Drivers may not
// redefine them.
func reserved(drivers []Driver) (map[string]bool, error) {
	engine, err := bound(engineFile, engineSource)
	if err != nil {
		return nil, err
	}
	names := map[string]bool{}
	for _, name := range slices.Concat(slices.Collect(maps.Keys(engine)), universe.Keys(), syntaxUniverse) {
		names[name] = true
	}
	// A user's Starlark module that was written for Slipway 0.2.0 may define its own poll or derived_action. So reserve each of these two
	// names only if some source file uses the built-in function with that name.
	names["poll"], names["derived_action"] = false, false
	for _, d := range append([]Driver{{engineFile, engineSource}}, drivers...) {
		_, err := resolved(d, func(name string) bool {
			names[name] = names[name] || universe.Has(name)
			return true
		})
		if err != nil {
			return nil, fmt.Errorf("driver %s: %w", d.Name, err)
		}
	}
	return names, nil
}

// resolved parses a driver and resolves its names. The `defined` callback is called for each name that the driver uses but does not
// define. The error lists every problem with its position.
func resolved(d Driver, defined func(name string) bool) (*syntax.File, error) {
	file, err := options.Parse(d.Name, d.Source, 0)
	if err != nil {
		return nil, err
	}
	err = resolve.File(file, defined, func(string) bool { return false })
	if list, ok := errors.AsType[resolve.ErrorList](err); ok {
		err = nil
		for _, problem := range list {
			err = errors.Join(err, problem)
		}
	}
	return file, err
}

// syntaxUniverse lists Starlark's built-in names. Assemble puts all modules into one file, so a module that redefined one of these names
// would change it for all the others.
var syntaxUniverse = []string{
	"None", "True", "False", "abs", "all", "any", "bool", "bytes", "chr", "dict", "dir", "enumerate", "fail", "float", "getattr",
	"hasattr", "hash", "int", "len", "list", "max", "min", "ord", "print", "range", "repr", "reversed", "set", "sorted", "str",
	"tuple", "type", "zip",
}

// bound returns the top-level names that a program defines, with their positions.
func bound(name, source string) (map[string]syntax.Position, error) {
	file, err := options.Parse(name, source, 0)
	if err != nil {
		return nil, err
	}
	out := map[string]syntax.Position{}
	for _, statement := range file.Stmts {
		switch s := statement.(type) {
		case *syntax.DefStmt:
			out[s.Name.Name] = s.Name.NamePos
		case *syntax.LoadStmt:
			for _, id := range s.To {
				out[id.Name] = id.NamePos
			}
		case *syntax.AssignStmt:
			syntax.Walk(s.LHS, func(n syntax.Node) bool {
				if id, ok := n.(*syntax.Ident); ok {
					out[id.Name] = id.NamePos
				}
				return true
			})
		}
	}
	return out, nil
}

// renamed returns the Starlark source with every occurrence of the global name from changed to to. The argument file is the parsed source,
// with its names already resolved.
func renamed(source string, file *syntax.File, from, to string) string {
	var at []syntax.Position
	syntax.Walk(file, func(n syntax.Node) bool {
		if id, ok := n.(*syntax.Ident); ok && id.Name == from {
			// Skip parameters, attributes and locals with the same name.
			if b, known := id.Binding.(*resolve.Binding); known && b.Scope == resolve.Global {
				at = append(at, id.NamePos)
			}
		}
		return true
	})
	lines := strings.Split(source, "\n")
	slices.SortFunc(at, func(a, b syntax.Position) int { return int(b.Col) - int(a.Col) }) // rename from right to left, so that an edit does not shift the remaining columns
	for _, pos := range at {
		line := []rune(lines[pos.Line-1])
		start := int(pos.Col) - 1
		lines[pos.Line-1] = string(line[:start]) + to + string(line[start+len(from):])
	}
	return strings.Join(lines, "\n")
}

// Identifier converts a driver's name to a unique identifier. "_" becomes "__", "-" becomes "_d", and "." becomes "_p". Any other invalid
// character becomes "_x", its code, and "_".
func Identifier(name string) string {
	var b strings.Builder
	for i, r := range name {
		switch {
		case r == '_':
			b.WriteString("__")
		case r == '-':
			b.WriteString("_d")
		case r == '.':
			b.WriteString("_p")
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z':
			b.WriteRune(r)
		case r >= '0' && r <= '9':
			if i == 0 {
				b.WriteString("_")
			}
			b.WriteRune(r)
		default:
			fmt.Fprintf(&b, "_x%x_", r)
		}
	}
	return b.String()
}
