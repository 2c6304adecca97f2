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
)

// sampledLines samples a quarter of a file's mutants, and returns the lines that contain the sampled mutants.
func sampledLines(t *testing.T, name, source string) (lines []string) {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, source, 0)
	if err != nil {
		t.Fatal(err)
	}
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
	if _, err := new(types.Config).Check("p", files, []*ast.File{file}, info); err != nil {
		t.Fatal(err)
	}
	var p planter
	p.plant(files, info, file, []byte(source))
	for _, m := range sampleOf(p.mutants, 4) {
		lines = append(lines, strings.TrimSpace(strings.Split(source, "\n")[m.at.Line-1]))
	}
	return lines
}

func TestUnrelatedEditsDoNotChangeTheSample(t *testing.T) {
	var body strings.Builder
	for i := range 200 {
		fmt.Fprintf(&body, "n = n + %d\n", i)
	}
	want := sampledLines(t, "/one/a.go", "package p\nfunc f(n int) {\n"+body.String()+"}")
	if len(want) < 30 || len(want) > 70 {
		t.Fatalf("the sample has %d of 200 mutants, want about 50", len(want))
	}
	indented := strings.ReplaceAll(body.String(), "\n", "\n\t")
	got := sampledLines(t, "/other/b.go", "package p\n\nfunc f(n int) {\nn++\n"+indented+"}")
	got = slices.DeleteFunc(got, func(line string) bool { return line == "n++" })
	if !slices.Equal(got, want) {
		t.Errorf("the sample of the moved and edited file is\n%q, want\n%q", got, want)
	}
}
