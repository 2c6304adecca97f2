package main

import (
	"fmt"
	"go/types"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/lib/version"
)

func TestAdditions(t *testing.T) {
	// module returns the importable packages of a small test module. It first replaces the placeholder that place names, such as /*Entry*/,
	// with the given code.
	module := func(t *testing.T, place, code string) []*types.Package {
		all := source{
			{"internal/cache", `package cache
				type Memory struct { Next *Memory; /*Memory*/ }
				type Entry struct { /*Entry*/ }
				type Private struct { /*Private*/ }`},
			{"pkg/state", `package state; type Record struct { /*Record*/ }; /*state*/`},
			{"pkg/state/lock", `package lock; /*lock*/`},
			{"pkg/engine/run", `package run
				import ("MODULE/internal/cache"; "MODULE/pkg/state")
				type Memory = cache.Memory
				type Record = state.Record
				type base struct { /*base*/ }
				type result struct { /*result*/ }
				type Engine struct { *base; private cache.Private; Options struct { /*Options*/ }; /*Engine*/ }
				func (Engine) Entries() ([]*cache.Entry, result, error) { return nil, result{}, nil }
				/*run*/`},
		}
		fill := strings.NewReplacer("MODULE", version.Module, "/*"+place+"*/", code)
		for i, p := range all {
			all[i] = [2]string{version.Module + "/" + p[0], fill.Replace(p[1])}
		}
		return all.check(t)[1:]
	}
	for _, c := range []struct{ name, place, code, want string }{
		{"a function", "run", "func New() {}", "pkg/engine/run.New"},
		{"a constant and a variable", "run", "const A = 1; var B int", "pkg/engine/run.A pkg/engine/run.B"},
		{"a type stands for its fields", "run", "type Mode struct { Name string }", "pkg/engine/run.Mode"},
		{"a method", "run", "func (*Engine) Stop() {}", "pkg/engine/run.Engine.Stop"},
		{"a field", "Engine", "Mode int", "pkg/engine/run.Engine.Mode"},
		{"a promoted field", "base", "Mode int", "pkg/engine/run.Engine.Mode"},
		{"a field of an anonymous struct", "Options", "Fast bool", "pkg/engine/run.Engine.Options.Fast"},
		{"a field behind an alias", "Memory", "Size int", "internal/cache.Memory.Size"},
		{"a field of an internal result", "Entry", "Size int", "internal/cache.Entry.Size"},
		{"a field of an unexported result", "result", "Size int", "pkg/engine/run.result.Size"},
		{"a subpackage of a public package", "lock", "func Take() {}", "pkg/state/lock.Take"},
		{"unexported names are free", "run", "func start() {}; func (Engine) stop() {}", ""},
		{"an internal type that nothing exposes is free", "Private", "Size int", ""},
		{"a function of a public package is free", "state", "func Load() {}", ""},
		{"a field of a public package is free", "Record", "Size int", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := strings.Join(additions(module(t, "", ""), module(t, c.place, c.code)), " ")
			if got != c.want {
				t.Errorf("the additions are %q, want %q", got, c.want)
			}
		})
	}
	t.Run("a new package", func(t *testing.T) {
		want := []string{"pkg/engine/run.Engine", "pkg/engine/run.Memory", "pkg/engine/run.Record"}
		if diff := cmp.Diff(want, additions(nil, module(t, "", ""))); diff != "" {
			t.Errorf("additions (-want +got):\n%s", diff)
		}
	})
}

func TestEveryAdditionNeedsAReason(t *testing.T) {
	for list, want := range map[string]string{
		"# A comment.\n\npkg/run.New: The modes call it.\n": "<nil>",
		"# pkg/engine/run.New: The modes call it.":          "pkg/engine/run.New: newly exported",
		"pkg/engine/run.New: \n":                            "pkg/engine/run.New: listed without a reason",
		"pkg/engine/run.New":                                "pkg/engine/run.New: listed without a reason",
		"pkg/engine/run.New: Needed.\npkg/run.Old: Needed.": "pkg/engine/run.Old: listed, but not a new name; remove its line",
	} {
		if got := fmt.Sprint(checkReasons([]string{"pkg/engine/run.New"}, list)); got != want {
			t.Errorf("with the list %q the error is %q, want %q", list, got, want)
		}
	}
}
