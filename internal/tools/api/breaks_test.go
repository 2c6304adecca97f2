package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// source lists packages as pairs of path and source text. Each package comes after the packages that it imports.
type source [][2]string

type importer map[string]*types.Package

func (i importer) Import(path string) (*types.Package, error) {
	if p := i[path]; p != nil {
		return p, nil
	}
	return nil, fmt.Errorf("no package %s", path)
}

func (s source) check(t *testing.T) []*types.Package {
	t.Helper()
	known := importer{}
	var list []*types.Package
	for _, p := range s {
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, p[0]+".go", p[1], 0)
		if err != nil {
			t.Fatal(err)
		}
		checked, err := (&types.Config{Importer: known}).Check(p[0], fset, []*ast.File{file}, nil)
		if err != nil {
			t.Fatal(err)
		}
		known[p[0]] = checked
		list = append(list, checked)
	}
	return list
}

func TestBreaks(t *testing.T) {
	released := source{
		{"m/stack", `package stack
			const FormatVersion = 1
			const Limit = 500
			type Part struct { Size int }
			type Record struct { Name string; Part Part; secret int }
			func (*Record) Save(Part) error { return nil }
			type Store interface { Load(name string) (*Record, error) }`},
		{"m/run", `package run
			import "m/stack"
			type Run struct { Of *stack.Record }
			func Start(r stack.Record, more ...stack.Part) map[string]stack.Record { return nil }`},
	}
	run := released[1]
	for _, c := range []struct {
		name string
		now  source
		want []string
	}{
		{"nothing has changed", released, nil},
		{"names, fields, methods and packages are added, private ones go, and a version grows", source{
			{"m/stack", `package stack
				const FormatVersion = 2
				const Limit = 500
				type Part struct { Size, Weight int }
				type Record struct { Name string; Part Part }
				func (*Record) Save(Part) error { return nil }
				func (*Record) Drop() {}
				type Store interface { Load(name string) (*Record, error) }
				func New() *Record { return nil }`},
			run, {"m/more", `package more`},
		}, nil},
		{"a package is gone", released[:1], []string{"m/run: the package is gone"}},
		{"a name is gone, a value, a field and an interface are others", source{
			{"m/stack", `package stack
				const FormatVersion = 1
				const Limit = 400
				type Part struct { Size string }
				type Record struct { Name string; Part Part }
				type Store interface { Load(name string) (*Record, error); Close() }`},
			run,
		}, []string{
			"m/stack.(*Record).Save: removed",
			"m/stack.Limit: value changed from 500 to 400",
			"m/stack.Part.Size: changed from int to string",
			"m/stack.Store.Close: added",
		}},
		{"types have moved, one under another name, and aliases are left", source{
			{"m/record", `package record
				type Part struct { Size int }
				type V2 struct { Name string; Part Part }
				func (*V2) Save(Part) error { return nil }`},
			{"m/stack", `package stack
				import "m/record"
				const FormatVersion = 1
				const Limit = 500
				type Part = record.Part
				type Record = record.V2
				type Store interface { Load(name string) (*Record, error) }`},
			{"m/run", `package run
				import ("m/record"; "m/stack")
				type Run struct { Of *record.V2 }
				func Start(r record.V2, more ...stack.Part) map[string]stack.Record { return nil }`},
		}, nil},
		{"a type has moved and lost something on the way", source{
			{"m/record", `package record
				type V2 struct { Name string }`},
			{"m/stack", `package stack
				import "m/record"
				const FormatVersion = 1
				const Limit = 500
				type Part struct { Size int }
				type Record = record.V2
				type Store interface { Load(name string) (*Record, error) }`},
			run,
		}, []string{
			"m/stack.(*Record).Save: removed",
			"m/stack.Record.Part: removed",
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := breaks(released.check(t), c.now.check(t))
			slices.Sort(got)
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("breaks (-want +got):\n%s", diff)
			}
		})
	}
}

func TestAnInternalTypeMayMoveButKeepsItsMembers(t *testing.T) {
	const members = `
		type Part struct { Size int }
		type Turn struct { Number int }
		type Source interface { Load() Part }
		func (*Memory) Keep(*Turn) {}`
	module := func(path, memory, rest string) []*types.Package {
		return source{
			{path, "package inner\n" + memory + rest},
			{"m/run", `package run
				import inner "` + path + `"
				type Memory = inner.Memory
				func Open(...inner.Source) (inner.Source, *inner.Memory) { return nil, nil }`},
		}.check(t)[1:]
	}
	const memory = "type Memory struct { Last Part }"
	for _, c := range []struct {
		name, memory, from, to string
		want                   []string
	}{
		{name: "it has only moved", memory: memory},
		{name: "a type is renamed", memory: "type Memory struct { Last Piece }", from: "Part", to: "Piece"},
		{name: "a type that is only a parameter loses a field", memory: memory, from: "Number", to: "Count"},
		{"a field is renamed", memory, "Size", "Bytes", []string{"m/internal/old.Part.Size: removed"}},
		{"a field has another type", memory, "Size int", "Size string", []string{"m/internal/old.Part.Size: changed from int to string"}},
		{"a method is renamed", memory, "Keep", "Store", []string{"m/internal/old.Memory.Keep: removed"}},
		{"an interface has another method", memory, "Load()", "Close(); Load()", []string{"m/internal/old.Source.Close: added"}},
		{name: "it is not comparable", memory: "type Memory struct { Last Part; all []Part }", want: []string{"m/internal/old.Memory: no longer comparable"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := breaks(module("m/internal/old", memory, members), module("m/internal/group/now", c.memory, strings.ReplaceAll(members, c.from, c.to)))
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("breaks (-want +got):\n%s", diff)
			}
		})
	}
}

func TestNamesAreReadAsWritten(t *testing.T) {
	list := source{{"m/stack", `package stack
		type Record struct { Name string }`}}.check(t)
	body, err := write(list)
	if err != nil {
		t.Fatal(err)
	}
	again, err := read(body)
	if err != nil {
		t.Fatal(err)
	}
	if len(again) != 1 || len(breaks(list, again)) != 0 || len(breaks(again, list)) != 0 {
		t.Errorf("read %v", again)
	}
	if _, err := read(body[:len(body)/2]); err == nil {
		t.Error("half a file was read")
	}
}
