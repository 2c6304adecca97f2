package submit

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// maxNested is how many nested stacks one stack may contain at all depths together. It needs a limit because a few templates that refer to
// each other can describe any number. CloudFormation allows 2,500 resources in a hierarchy.
const maxNested = 2500

// nestedTemplates stores the templates of the stacks nested in s, at all depths.
func nestedTemplates(ctx context.Context, writer *templateWriter, asm *assembly.Assembly, s *assembly.Stack, to assetstore.Redirect, assets assetname.Set) (map[string]request.Nested, error) {
	w := nestedWalk{writer: writer, asm: asm, stack: s, to: to, assets: assets}
	return w.store(ctx, s.Name, s.NestedTemplates, nil)
}

type nestedWalk struct {
	writer *templateWriter
	asm    *assembly.Assembly
	stack  *assembly.Stack
	to     assetstore.Redirect
	assets assetname.Set
	count  int
}

// store stores the given templates and, recursively, those that they refer to. outer has the paths of the enclosing templates.
func (w *nestedWalk) store(ctx context.Context, parent string, paths map[string]string, outer []string) (map[string]request.Nested, error) {
	var out map[string]request.Nested
	for _, id := range slices.Sorted(maps.Keys(paths)) {
		path := paths[id]
		what := "nested stack " + id + " of " + parent
		refuse := func(summary, detail string) error {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: "invalid_nested_stack", Stack: w.stack.Name, LogicalID: id, Summary: summary, Detail: detail,
				Next: "Correct the app.",
			}}
		}
		if slices.Contains(outer, path) {
			return nil, refuse("a nested stack contains itself", what+" has the template of a stack around it")
		}
		if w.count++; w.count > maxNested {
			return nil, refuse("there are too many nested stacks", fmt.Sprintf("stack %s contains more than %d", w.stack.Name, maxNested))
		}
		if len(outer) >= limits.Nested {
			return nil, refuse("stacks are nested too deeply", fmt.Sprintf("%s is more than %d levels below stack %s", what, limits.Nested, w.stack.Name))
		}
		body, err := w.asm.ReadTemplate(path)
		if err != nil {
			return nil, fmt.Errorf("reading the template of %s: %w", what, err)
		}
		inner, err := w.asm.Nested(w.stack, path, body)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", what, err)
		}
		if body, err = w.to.Template(body); err != nil {
			return nil, diag.From(err).InStack(parent + "/" + id)
		}
		var n request.Nested
		if n.TemplateKey, n.Defaults, err = w.writer.keep(ctx, body, "template of "+what); err != nil {
			return nil, err
		}
		if n.Nested, err = w.store(ctx, parent+"/"+id, inner, append(slices.Clone(outer), path)); err != nil {
			return nil, err
		}
		n.AssetNames = w.assets.In(string(body))
		for _, child := range n.Nested {
			n.AssetNames = assetname.Union(n.AssetNames, child.AssetNames)
		}
		if out == nil {
			out = map[string]request.Nested{}
		}
		out[id] = n
	}
	return out, nil
}
