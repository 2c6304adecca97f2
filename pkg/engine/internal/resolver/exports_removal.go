package resolver

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// GuardDestroy is GuardRemoval for the stacks of a destroy (docs/maintainers/state-format.md#outputs-and-exports). It returns nothing for
// other commands.
func (g ExportGuard) GuardDestroy(ctx context.Context, req request.Request, others OtherAccounts) (diag.Diagnostics, error) {
	if !isDestroy(req) {
		return nil, nil
	}
	return g.GuardRemoval(ctx, req, req.Stacks, others)
}

func isDestroy(req request.Request) bool {
	return req.Command == runlog.CommandDestroy || req.Of == runlog.CommandDestroy
}

// GuardRemoval refuses to remove stacks of a request while a stack outside the request reads them.
func (g ExportGuard) GuardRemoval(ctx context.Context, req request.Request, removed []request.Stack, others OtherAccounts) (diag.Diagnostics, error) {
	g.States = g.States.ListingOnce()
	var diags diag.Diagnostics
	for _, s := range removed {
		readers, unread, err := g.readers(ctx, s.State(), others[s.StackRef])
		if err != nil {
			return nil, err
		}
		diags = append(diags, warnUnread(s, unread)...)

		var weak []Reader
		for _, r := range readers {
			switch {
			case r.idAmong(req.Stacks) != "":
			case r.Weak():
				weak = append(weak, r)
			default:
				diags = append(diags, diag.Diagnostic{
					Severity: diag.Error, Code: codes.ExportInUse, Stack: s.Name,
					Summary: fmt.Sprintf("stack %s (%s) still imports %s from %s", r.Stack.Name, r.Stack.Region, r.Name, s.Name),
					Next:    g.dataOf(ctx, r.Stack) + " Destroy that stack first, or take the import out of it and deploy it.",
				})
			}
		}

		ofWeak, err := g.guardWeakReaders(ctx, req, s, weak)
		if err != nil {
			return nil, err
		}
		diags = append(diags, ofWeak...)
	}
	return diags, nil
}

// guardWeakReaders returns an error for each stack that reads the removed stack s with Fn::GetStackOutput, or a warning if the caller of a
// destroy has overridden that. A stack of a preview does not count. Nor does one of the same deployment, which may come later in a cycle.
func (g ExportGuard) guardWeakReaders(ctx context.Context, req request.Request, s request.Stack, readers []Reader) (diags diag.Diagnostics, _ error) {
	// A nested stack is removed as a resource of its parent, whose plan has judged the readers of the whole family.
	if len(readers) == 0 || state.OutermostStack(s.Name) != s.Name {
		return nil, nil
	}
	together, err := g.DeployedTogether(ctx, req)
	if err != nil {
		return nil, err
	}

	outputs := map[string][]string{}
	stacks := map[string]addrs.StackRef{}
	for _, r := range readers {
		if r.idAmong(together) == "" {
			output, _ := crossstack.ParseOutput(r.Name)
			outputs[r.Label(s.StackRef)] = append(outputs[r.Label(s.StackRef)], output.Name)
			stacks[r.Label(s.StackRef)] = r.Stack
		}
	}

	for _, reader := range slices.Sorted(maps.Keys(outputs)) {
		inPreview, err := g.inPreview(ctx, stacks[reader])
		if err != nil {
			return nil, err
		}
		if inPreview {
			continue
		}

		d := diag.Diagnostic{
			Severity: diag.Warning, Code: "output_in_use", Stack: s.Name, Summary: "stack " + reader + " still uses " + s.Name + ", which would be destroyed",
			Detail: "it reads " + strings.Join(outputs[reader], ", ") + " with Fn::GetStackOutput",
			Next:   g.dataOf(ctx, stacks[reader]) + " Deploy that stack without the reference, or destroy it.",
		}
		if !req.Options.IgnoreWeakReaders || !isDestroy(req) {
			d.Severity = diag.Error
			d = d.WithNext(d.Next, " To destroy ", s.Name, " nevertheless, run ", diag.Slipway("destroy").On(s.StackRef).Flags("--exclusively"), ".")
		}
		diags = append(diags, d)
	}
	return diags, nil
}

// inPreview reports whether a stack is known to belong to a preview.
func (g ExportGuard) inPreview(ctx context.Context, stack addrs.StackRef) (bool, error) {
	stack.Name = state.OutermostStack(stack.Name)
	ws, err := g.load(ctx, stack)
	if err != nil {
		_, transient := runstore.AsDiagnostics(err)
		return false, transient
	}
	return ws.Group.Preview, nil
}

// dataOf says which data a reader has, for a message that advises destroying it.
func (g ExportGuard) dataOf(ctx context.Context, stack addrs.StackRef) string {
	stack.Name = state.OutermostStack(stack.Name)
	return stackgroup.ReadData(ctx, g.States, stack).SentenceOn("Stack " + stack.Name)
}
