package facts

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/stored"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// references finds what one stack reads of others: first what its deployment is about to publish, then what records have, and last
// what CloudFormation's stacks have.
type references struct {
	Gatherer
	req     request.Request
	stack   request.Stack
	earlier *Earlier
	set     *Set
	// asked are the answers of other accounts and of CloudFormation, by whose they are.
	asked map[intrinsic.StackOutput]answer
}

// fetchReferences finds the values of Fn::ImportValue and Fn::GetStackOutput.
func (g Gatherer) fetchReferences(ctx context.Context, req request.Request, s request.Stack, needs intrinsic.Needs, earlier *Earlier, f *Set) (diag.Diagnostics, error) {
	if earlier == nil {
		earlier = &Earlier{}
	}
	f.Imports, f.pendingImports = map[string]any{}, map[string]bool{}
	f.StackOutputs, f.pendingOutputs = map[string]any{}, map[string]bool{}
	r := references{Gatherer: g, req: req, stack: s, earlier: earlier, set: f, asked: map[intrinsic.StackOutput]answer{}}
	var diags diag.Diagnostics
	note := func(err error) error {
		if err == nil {
			return nil
		}
		more, err := stored.Refusal(err)
		diags = append(diags, more.InStack(s.Name)...)
		return err
	}
	for _, name := range needs.Imports {
		if err := note(r.export(ctx, name)); err != nil {
			return nil, err
		}
	}
	for _, o := range needs.StackOutputs {
		if err := note(r.output(ctx, o)); err != nil {
			return nil, err
		}
	}
	return diags, nil
}

// export finds the value of an export. Only one that a record has is kept from changing while it is imported.
func (r references) export(ctx context.Context, name string) error {
	f := r.set
	owner, planned := r.earlier.Owners[name]
	if planned {
		f.Reads = append(f.Reads, state.OutermostStack(owner.Name))
	}
	missing := diag.Diagnostic{
		Severity: diag.Error, Summary: "no stack exports " + name, Detail: "the template imports it with Fn::ImportValue",
		Next: "Deploy the stack that exports it first, or together with this one.",
	}
	switch v, known := r.earlier.values[name]; {
	case r.earlier.pending[name]:
		f.pendingImports[name] = true
		return nil
	case r.earlier.Gone[name]:
		return diag.Diagnostics{missing}
	case known:
		f.Imports[name] = r.anchored(v, owner.Region)
		return nil
	}
	found, err := r.States.LookupExport(ctx, r.req.Region, name, state.Ref{Stack: r.stack.Name, Region: r.stack.Region})
	switch {
	case errors.Is(err, state.ErrNotFound):
		if f.Imports[name], err = r.beyond(ctx, intrinsic.StackOutput{Region: r.stack.Region, Output: name}, missing); err != nil {
			return err
		}
	case err != nil:
		return fmt.Errorf("looking up the export %s: %w", name, err)
	default:
		f.Imports[name] = r.anchored(found.Value, found.ProducerRegion)
		f.ImportedFrom = append(f.ImportedFrom, state.Import{SourceStack: found.ProducerStack, SourceRegion: found.ProducerRegion, ExportName: name})
	}
	f.outside = append(f.outside, f.Imports[name])
	return nil
}

// output finds the value of a Fn::GetStackOutput.
func (r references) output(ctx context.Context, o intrinsic.StackOutput) error {
	account, err := r.accountOf(o)
	if err != nil {
		return err
	}
	f, plain := r.set, intrinsic.StackOutput{Stack: o.Stack, Region: o.Region, Output: o.Output}.Key()
	v, known := r.earlier.outputs[plain]
	if pending := r.earlier.unknown[plain]; (known || pending) && (o.RoleARN == "" || r.deploys(o, account)) {
		f.Reads = append(f.Reads, o.Stack)
		if _, hidden := r.earlier.Secrets[intrinsic.OutputPrefix+plain]; hidden && o.RoleARN != "" {
			return staysHome(o)
		}
		if pending {
			f.pendingOutputs[o.Key()] = true
			return nil
		}
	} else {
		if v, err = r.standing(ctx, o, account); err != nil {
			return err
		}
		f.outside = append(f.outside, v)
	}
	if o.RoleARN != "" && isSecret(v) {
		return staysHome(o)
	}
	f.StackOutputs[o.Key()] = r.anchored(v, o.Region)
	return nil
}

// standing is the value that an output has now.
func (r references) standing(ctx context.Context, o intrinsic.StackOutput, account string) (any, error) {
	missing := diag.Diagnostic{
		Severity: diag.Error, Summary: fmt.Sprintf("stack %s in %s has no output %s", o.Stack, o.Region, o.Output),
		Detail: "the template reads it with Fn::GetStackOutput", Next: "Deploy that stack first, or correct the name.",
	}
	if o.RoleARN != "" {
		missing.Detail += ", in account " + account
	}
	rec, err := r.record(ctx, o, account)
	if state.IsNotFound(err) {
		return r.beyond(ctx, o, missing)
	}
	if err != nil {
		return nil, err
	}
	v, ok := rec.Outputs[o.Output]
	if !ok {
		return nil, diag.Diagnostics{missing}
	}
	if o.RoleARN == "" {
		r.set.OutputsFrom = append(r.set.OutputsFrom, state.OutputRead{SourceStack: o.Stack, SourceRegion: o.Region, OutputName: o.Output})
	}
	return v, nil
}
