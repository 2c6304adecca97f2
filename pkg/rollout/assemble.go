package rollout

import (
	"fmt"
	"slices"
	"strings"

	"go.starlark.net/resolve"
	"go.starlark.net/syntax"
)

// ClashError reports names that a driver defines although the surrounding program already has them.
type ClashError struct {
	Driver string
	Names  []string
}

// Error implements error.
func (e *ClashError) Error() string {
	return fmt.Sprintf("driver %s binds names of the engine or of another driver: %s. Give them other names, or use the engine's", e.Driver, strings.Join(e.Names, ", "))
}

// Assemble writes the engine and the drivers as one program, for hosts that take a single one. There all names are in one place, so
// two programs that bind the same name are refused. Each driver's deploy gets a name of its own and is called when the program
// loads.
func Assemble(drivers []Driver) (string, error) {
	taken, err := bound(engineFile, engineSource)
	if err != nil {
		return "", err
	}
	for name := range universe {
		taken[name] = syntax.Position{}
	}
	for _, name := range syntaxUniverse {
		taken[name] = syntax.Position{}
	}
	parts := []string{engineSource}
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
			if _, there := taken[name]; there {
				clashes = append(clashes, name)
			}
			taken[name] = syntax.Position{}
		}
		if len(clashes) > 0 {
			slices.Sort(clashes)
			return "", &ClashError{Driver: d.Name, Names: clashes}
		}
		own := Identifier(d.Name) + "_deploy"
		source, err := renamed(d, "deploy", own)
		if err != nil {
			return "", err
		}
		parts = append(parts, source, own+"()")
	}
	return strings.Join(parts, "\n"), nil
}

// syntaxUniverse are the names that Starlark itself has. To bind one in a single program would change it for the engine, too.
var syntaxUniverse = []string{
	"None", "True", "False", "abs", "all", "any", "bool", "bytes", "chr", "dict", "dir", "enumerate", "fail", "float", "getattr",
	"hasattr", "hash", "int", "len", "list", "max", "min", "ord", "print", "range", "repr", "reversed", "set", "sorted", "str",
	"tuple", "type", "zip",
}

// bound are the names that a program binds at its top, with where it does.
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

// renamed writes a driver with another name for one that it binds, wherever that is used.
func renamed(d Driver, from, to string) (string, error) {
	file, err := options.Parse(d.Name, d.Source, 0)
	if err != nil {
		return "", err
	}
	if err := resolve.File(file, func(string) bool { return true }, func(string) bool { return true }); err != nil {
		return "", err
	}
	var at []syntax.Position
	syntax.Walk(file, func(n syntax.Node) bool {
		if id, ok := n.(*syntax.Ident); ok && id.Name == from {
			// Parameters, members and locals of the name are others.
			if b, known := id.Binding.(*resolve.Binding); known && b.Scope == resolve.Global {
				at = append(at, id.NamePos)
			}
		}
		return true
	})
	lines := strings.Split(d.Source, "\n")
	slices.SortFunc(at, func(a, b syntax.Position) int { return int(b.Col) - int(a.Col) }) // the last of a line first
	for _, pos := range at {
		line := []rune(lines[pos.Line-1])
		start := int(pos.Col) - 1
		lines[pos.Line-1] = string(line[:start]) + to + string(line[start+len(from):])
	}
	return strings.Join(lines, "\n"), nil
}

// Identifier makes an identifier of a driver's name, and of two names never the same: "_" becomes "__", "-" "_d", "." "_p", and any
// other character that no identifier has "_x" with its code and another "_".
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
