package scheduler

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// finishDeploy resolves the outputs against the final record and saves everything that a successful deploy
// leaves.
func (c Closer) finishDeploy(ctx context.Context, h *runlog.Header, req request.Request, file planner.File, ops map[string]runlog.Op, l *workingstate.State) error {
	t, err := runstore.Template(ctx, c.Objects, file.TemplateKey)
	if err != nil {
		return err
	}
	if err := file.Facts.Open(ctx, c.Sealing.Vault, h.Root); err != nil {
		return fmt.Errorf("reading the parameters of run %s: %w", h.RunID, err)
	}
	v := file.Facts.Places(c.Sealing, req.Stacks[0], t, l.Masked)
	in := diff.Input{Record: l.Record, Template: t, Conditions: file.Facts.Conditions, Scope: v.Scope()}
	in.Dependencies = template.Dependencies(t, file.Facts.Conditions)
	set := diff.EvaluateOutputs(in)
	hidden, err := v.Outputs(ctx, h.Root, set, workingstate.Readable(l.Record), ops)
	if err != nil {
		return err
	}
	if err := (secrets.Relay{States: c.States, Vault: c.Sealing.Vault}).Give(ctx, h.Root, l, hidden); err != nil {
		return err
	}
	outputs, warnings := diff.Carry(in, set)
	h.Diagnostics = append(h.Diagnostics, warnings.InStack(h.Stack.Name)...)
	exports := outputExports(set, l.Stands, outputs)
	dropped := map[string]any{}
	if req.DeferCleanup {
		maps.Copy(dropped, l.Record.Exports())
		maps.DeleteFunc(dropped, func(name string, _ any) bool { return outputs[name] != nil })
		outputs = maps.Clone(outputs)
	}
	for name, value := range dropped {
		outputs[name], exports[name] = value, true
	}
	exported := l.Record.ExportList(exports)
	if !reflect.DeepEqual(l.Record.Outputs, outputs) || !sameImports(l.Record, file.Facts) || l.Stands == nil ||
		exported != nil && !slices.Equal(l.Record.ExportNames, exported) {
		l.Record.Outputs, l.Record.ExportNames = outputs, exported
		l.Record.DropOutputDetails()
		l.Record.Imports, l.Record.OutputReads = file.Facts.ImportedFrom, file.Facts.OutputsFrom
		l.Changed = true
	}
	if l.Record.SetResolved(c.Sealing.Plain(ctx, h.Root, req.Stacks[0].Role, secret.Where{Account: h.Stack.Account, Region: h.Stack.Region}, outputs)) {
		l.Changed = true
	}
	file.EndAssets(l, ops)
	if !maps.EqualFunc(l.Sidecar.InUse, file.InUse, slices.Equal) {
		l.Sidecar.InUse, l.CleanupChanged = file.InUse, true
	}
	if err := c.Save(ctx, l, *h, l.Protect(file.Generation(), req.Stacks[0].TerminationProtection)); err != nil {
		return err
	}
	h.StateETag, h.SidecarETag = l.StateETag, l.SidecarETag
	indexed := maps.Clone(l.Record.ResolvedExports())
	maps.DeleteFunc(indexed, func(name string, _ any) bool { return dropped[name] != nil }) // another stack may have taken the name
	c.indexExports(ctx, h, req, indexed)
	if req.Stacks[0].Passed != nil {
		return nil // the stack around it has not succeeded yet, and removes the journals of both when it has
	}
	c.reportOutputs(ctx, h, req, t, l.Record.Outputs)
	return c.dropJournal(ctx, h, l)
}

// indexExports tells the exports index what the stack exports now. The record has it too, so a failure is a warning.
func (c Closer) indexExports(ctx context.Context, h *runlog.Header, req request.Request, exports map[string]any) {
	if err := c.States.Of(h.State()).UpdateExports(ctx, req.Region, exports); err != nil {
		h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
			Severity: diag.Warning, Stack: h.Stack.Name, Summary: "the exports index was not updated", Detail: err.Error(),
		})
	}
}

// reportOutputs tells the caller the outputs that the template declares. The record has more: the names of exports.
func (c Closer) reportOutputs(ctx context.Context, h *runlog.Header, req request.Request, t *template.Template, all map[string]any) {
	if c.Reports == nil || req.From == "" {
		return
	}
	outputs := map[string]any{}
	for name := range t.Outputs {
		if v, ok := all[name]; ok {
			outputs[name] = diff.OutputText(v)
		}
	}
	if err := c.Reports.Deployed(ctx, req, h.RunID, outputs); err != nil {
		h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
			Severity: diag.Warning, Stack: h.Stack.Name, Summary: "the outputs could not be reported to the caller", Detail: err.Error(),
		})
	}
}

func sameImports(rec *state.Record, f resolver.Facts) bool {
	return (len(rec.Imports) == 0 && len(f.ImportedFrom) == 0 || reflect.DeepEqual(rec.Imports, f.ImportedFrom)) &&
		(len(rec.OutputReads) == 0 && len(f.OutputsFrom) == 0 || reflect.DeepEqual(rec.OutputReads, f.OutputsFrom))
}

// outputExports are the names under which outputs are exported, after a deploy that may have kept recorded ones.
func outputExports(set diff.OutputSet, before *state.Record, outputs map[string]any) map[string]bool {
	exports := map[string]bool{}
	for name := range set.Exports {
		if _, there := outputs[name]; there {
			exports[name] = true
		}
	}
	if len(set.Failed) == 0 || before == nil || before.ExportNames == nil {
		return exports
	}
	for name := range before.Exports() {
		if _, kept := outputs[name]; kept {
			exports[name] = true
		}
	}
	return exports
}
