// Package appmoves reads the file of moves in a cloud assembly, lists the resources that its entries may name, and finds the moves that
// an app has made without an entry.
package appmoves

import (
	"cmp"
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// Entries returns the entries of an assembly's file of moves, or nil if it has none.
func Entries(asm *assembly.Assembly) ([]moves.Entry, error) {
	body, err := File(asm)
	if body == nil {
		return nil, err
	}
	return moves.Parse(body)
}

// File returns the content of an assembly's file of moves, or nil if it has none.
func File(asm *assembly.Assembly) ([]byte, error) {
	path := filepath.Join(asm.Dir, moves.FileName)
	if !slices.Contains(asm.Documents(), path) {
		return nil, nil
	}
	body, err := asm.ReadFile(path)
	if err != nil {
		return nil, moves.Unreadable(err)
	}
	return append([]byte{}, body...), nil // An empty file is not a missing one.
}

// maxNested bounds the work for templates that refer to each other. A deploy refuses a stack with more nested stacks.
const maxNested = 2500

// Stacks describes stacks of an assembly. place gives a stack its account and region. A template that can't be read counts as empty,
// because a deploy of its stack reports the error.
func Stacks(asm *assembly.Assembly, stacks []*assembly.Stack, place func(*assembly.Stack) addrs.StackRef) []moves.Stack {
	app := make([]moves.Stack, len(stacks))
	for i, s := range stacks {
		app[i] = moves.Stack{StackRef: place(s), Path: s.DisplayName, Stage: s.Stage()}
		nestedStacks := 0
		var read func(name string, body []byte, tree *construct.Tree, nested map[string]string, depth int)
		read = func(name string, body []byte, tree *construct.Tree, nested map[string]string, depth int) {
			var t struct {
				Resources map[string]struct {
					Type     string
					Metadata struct {
						Path string `json:"aws:cdk:path"`
					}
				}
			}
			_ = json.Unmarshal(body, &t)
			for _, id := range slices.Sorted(maps.Keys(t.Resources)) {
				r := t.Resources[id]
				path := cmp.Or(r.Metadata.Path, tree.Of(id).ConstructPath)
				app[i].Resources = append(app[i].Resources, moves.Resource{Stack: name, LogicalID: id, Type: r.Type, Path: path})
				if nested[id] == "" || depth >= limits.Nested || nestedStacks >= maxNested {
					continue
				}
				nestedStacks++
				if inner, err := asm.ReadTemplate(nested[id]); err == nil {
					deeper, _ := asm.Nested(s, nested[id], inner)
					read(state.NestedStackName(name, id), inner, tree.In(id), deeper, depth+1)
				}
			}
		}
		read(s.Name, s.Template, s.Constructs, s.NestedTemplates, 0)
	}
	return app
}
