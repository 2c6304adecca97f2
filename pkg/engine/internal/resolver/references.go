package resolver

import (
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// references looks up the values that one stack reads from others. It tries what the deployment is about to publish, then the state bucket,
// and last CloudFormation. An export is visible in one account and region. An output is visible in one account, and to whoever a role of that
// account trusts.
type references struct {
	Gatherer
	req      request.Request
	stack    request.Stack
	earlier  *EarlierStacks
	deployed deployed
	facts    *FactSet
	warnings *diag.Diagnostics
	// responses caches the responses of other accounts and of CloudFormation. The keys have no Output.
	responses map[intrinsic.StackOutput]externalResponse
}

// fetchReferences finds the values of Fn::ImportValue and Fn::GetStackOutput.
func (g Gatherer) fetchReferences(ctx context.Context, req request.Request, s request.Stack, needs intrinsic.Needs, earlier *EarlierStacks, was deployed, f *FactSet) (diag.Diagnostics, error) {
	if earlier == nil {
		earlier = NoEarlierStacks()
	}
	f.Imports = map[string]any{}
	f.pendingImports = map[string]bool{}
	f.StackOutputs = map[string]any{}
	f.pendingOutputs = map[string]bool{}
	f.producers = map[string]producer{}
	r := references{Gatherer: g, req: req, stack: s, earlier: earlier, deployed: was, facts: f, warnings: new(diag.Diagnostics), responses: map[intrinsic.StackOutput]externalResponse{}}
	var diags diag.Diagnostics
	note := func(err error) error {
		if err == nil {
			return nil
		}
		more, err := runstore.AsDiagnostics(err)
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
	return append(diags, *r.warnings...), nil
}

// export looks up the value of an export. Only an export from the state bucket is protected from changes while it is imported.
func (r references) export(ctx context.Context, name string) error {
	f := r.facts
	r.earlier.want(exportEntry, exportKey(r.stack.StackRef, name))
	planned := r.earlier.Export(r.stack.StackRef, name)
	if planned.Owner != nil {
		f.Reads = append(f.Reads, planned.Owner.ID())
		f.plannedReads.Imports = append(f.plannedReads.Imports, state.Import{SourceStack: planned.Owner.Name, SourceRegion: planned.Owner.Region, ExportName: name})
	}
	missing := diag.Diagnostic{
		Severity: diag.Error, Code: "export_not_found", Summary: "no stack exports " + name,
		Detail: fmt.Sprintf("the template imports it with Fn::ImportValue, which sees only account %s and region %s", r.stack.Account, r.stack.Region),
		Next:   "Deploy the stack that exports it first, or together with this one.",
	}
	switch {
	case planned.pending:
		f.pendingImports[name] = true
		return nil
	case planned.Gone:
		return diag.Diagnostics{missing}
	case planned.known:
		f.Imports[name] = planned.value
		f.planned[exportPhrase+name] = true
		return nil
	}
	found, at, err := r.States.Of(r.stack.State()).LookupExport(ctx, name)
	switch {
	case state.IsNotFound(err):
		if f.Imports[name], err = r.external(ctx, intrinsic.StackOutput{Region: r.stack.Region, Output: name}, missing); err != nil {
			return r.keepImport(ctx, name, err)
		}
	case err != nil:
		return fmt.Errorf("looking up the export %s: %w", name, err)
	default:
		if err := r.refusePreview(found.ProducerStack, found.Preview); err != nil {
			return err
		}
		imported := slices.ContainsFunc(r.deployed.state.Record.Imports, func(i state.Import) bool { return i.ExportName == name })
		if err := r.refuseOutdated("the export "+name, found.ProducerStack, found.OutdatedBy, imported); err != nil {
			return err
		}
		f.Imports[name] = found.Value
		f.producers[intrinsic.ExportPrefix+name] = producer{at, name}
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
	f := r.facts
	of := addrs.StackRef{Account: account, Region: o.Region, Name: o.Stack}
	r.earlier.want(outputEntry, outputKey(of, o.Output))
	planned, together := lookUp[plannedOutput](r.earlier, outputEntry, outputKey(of, o.Output))
	if planned.gone {
		missing := missingOutput(o, of)
		missing.Next = "This deploy removes the output. Remove the reference too, or keep the output."
		return diag.Diagnostics{missing}
	}
	v := planned.value
	if together {
		// The deployment may be about to create the role. The stack's own run checks that the role trusts it.
		f.Reads = append(f.Reads, planned.by)
		if o.RoleARN == "" {
			f.plannedReads.Outputs = append(f.plannedReads.Outputs, state.OutputRead{SourceStack: o.Stack, SourceRegion: o.Region, OutputName: o.Output})
		}
		f.planned[outputKeyOf(o.Key())] = true
		if _, hidden := r.earlier.Secret(of, OutputName(o.Stack, o.Region, o.Output)); hidden && o.RoleARN != "" {
			return crossAccountSecretError(o)
		}
		if planned.pending {
			f.pendingOutputs[o.Key()] = true
			return nil
		}
	} else {
		if v, err = r.currentOutput(ctx, o, of); err != nil {
			return err
		}
		f.outside = append(f.outside, v)
	}
	if o.RoleARN != "" && isSecret(v) {
		return crossAccountSecretError(o)
	}
	f.StackOutputs[o.Key()] = anchored(v, o.Region, r.stack.StackRef)
	return nil
}

func missingOutput(o intrinsic.StackOutput, of addrs.StackRef) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Error, Code: "output_not_found", Summary: fmt.Sprintf("stack %s in %s has no output %s", o.Stack, o.Region, o.Output),
		Detail: "the template reads it with Fn::GetStackOutput, in account " + of.Account, Next: "Deploy that stack first, or correct the name.",
	}
}

// currentOutput returns the value that an output has now.
func (r references) currentOutput(ctx context.Context, o intrinsic.StackOutput, of addrs.StackRef) (any, error) {
	missing := missingOutput(o, of)
	files, err := r.States.Find(ctx, of)
	if err != nil {
		return nil, err
	}
	rec, err := files.Look(ctx)
	absent := state.IsNotFound(err)
	if err != nil && !absent {
		return nil, err
	}
	if absent || !r.trustedBy(rec, o.RoleARN) {
		if err := r.assume(ctx, o, rec); err != nil {
			return r.keepOutput(ctx, o, err)
		}
	}
	if absent {
		v, err := r.external(ctx, o, missing)
		if err != nil && o.RoleARN == "" {
			return r.keepOutput(ctx, o, err)
		}
		return v, err
	}
	if err := r.refusePreview(o.Stack, rec.Preview()); err != nil {
		return nil, err
	}
	v, ok := rec.Outputs[o.Output]
	if !ok {
		return nil, diag.Diagnostics{missing}
	}
	read := state.OutputRead{SourceStack: o.Stack, SourceRegion: o.Region, OutputName: o.Output}
	if err := r.refuseOutdated("the output "+o.Output, o.Stack, rec.OutdatedBy(o.Output), slices.Contains(r.deployed.state.Record.OutputReads, read)); err != nil {
		return nil, err
	}
	if o.RoleARN == "" {
		r.facts.producers[OutputName(o.Stack, o.Region, o.Output)] = producer{files.StateAddress, o.Output}
		r.facts.OutputsFrom = append(r.facts.OutputsFrom, read)
	}
	return v, nil
}

// refuseOutdated refuses a value that the deployment outdatedBy could not update. A stack that already reads it can still be deployed, but
// not in that deployment, which was to give it the new value.
func (r references) refuseOutdated(what, producer, outdatedBy string, alreadyRead bool) error {
	if outdatedBy == "" || (alreadyRead && outdatedBy != r.req.Root) {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "output_outdated", Summary: what + " of stack " + producer + " is out of date",
		Detail: "the last deploy of that stack could not resolve its new value", Next: "Correct the output, and deploy that stack again.",
	}}
}
