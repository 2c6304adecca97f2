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
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// finishDeploy resolves the outputs against the final state and saves them. It then updates the exports index, reports the outputs and
// deletes the rollback journal.
func (c Closer) finishDeploy(ctx context.Context, h *runlog.Header, req request.Request, file planner.File, ops map[string]runlog.Op, ws *workingstate.State) error {
	t, err := runstore.Template(ctx, c.Objects, file.TemplateKey)
	if err != nil {
		return err
	}
	if err := file.Facts.Open(ctx, c.Sealing.Vault, h.Root); err != nil {
		return fmt.Errorf("reading the parameters of run %s: %w", h.RunID, err)
	}
	v := file.Facts.Places(c.Sealing, req.Stacks[0], t, ws.Masked)
	if err := v.OpenSealed(ctx); err != nil {
		return err
	}
	in := diff.Input{Record: v.WithOpened(ws.Record), Template: t, Conditions: file.Facts.Conditions, Scope: v.Scope()}
	in.Dependencies = template.Dependencies(t, file.Facts.Conditions)
	set := diff.EvaluateOutputs(in)
	hidden, err := v.Outputs(ctx, h.Root, set, workingstate.Readable(ws.Record), ops)
	if err != nil {
		return err
	}
	if err := (secrets.Relay{States: c.States, Vault: c.Sealing.Vault}).Publish(ctx, h.Root, ws, hidden); err != nil {
		return err
	}
	c.warnOfMadeUp(ctx, h, req.Stacks[0].Role, file, ops, in, set.Changes)
	outputs, warnings := diff.Carry(in, set)
	h.Diagnostics = append(h.Diagnostics, warnings.InStack(h.Stack.Name)...)
	outputs, lost := withoutDeleted(h, outputs, set, req.Forecast)
	exports := outputExports(set, ws.Persisted, outputs)
	dropped := map[string]any{}
	if req.DeferCleanup || len(file.KeptExports) > 0 {
		maps.Copy(dropped, ws.Record.Exports())
		maps.DeleteFunc(dropped, func(name string, _ any) bool {
			return outputs[name] != nil || lost[name] || !req.DeferCleanup && !slices.Contains(file.KeptExports, name)
		})
		outputs = maps.Clone(outputs)
	}
	for name, value := range dropped {
		outputs[name] = value
		exports[name] = true
	}
	exported := ws.Record.ExportList(exports)
	if !reflect.DeepEqual(ws.Record.Outputs, outputs) || ws.Persisted == nil ||
		exported != nil && !slices.Equal(ws.Record.ExportNames, exported) {
		ws.Record.Outputs = outputs
		ws.Record.ExportNames = exported
		ws.Record.DropOutputDetails()
		ws.Changed = true
	}
	if ws.Record.SetResolved(c.Sealing.Plain(ctx, h.Root, req.Stacks[0].Role, secret.Where{Account: h.Stack.Account, Region: h.Stack.Region}, outputs)) {
		ws.Changed = true
	}
	file.EndAssets(ws, ops)
	recordCrossStack(ws, req, file)
	if err := recordGroup(ws, req, file); err != nil {
		return err
	}
	if err := ws.MarkOrphansReported(); err != nil {
		return err
	}
	if passed := req.Stacks[0].Passed; passed == nil || !passed.Hold { // otherwise the parent can still roll this run back
		ws.DropReplacedSecrets()
		releaseImports(ws, file, ops)
	}
	if !maps.EqualFunc(ws.Sidecar.InUse, file.InUse, slices.Equal) {
		ws.Sidecar.InUse = file.InUse
		ws.CleanupChanged = true
	}
	gen := file.Generation()
	// Under an approval, a deploy counts as a change until its role and its template are stored.
	ws.RecordOrigin(req.Stacks[0].Role, gen, req.Stacks[0].Approval != nil)
	if err := c.Save(ctx, ws, *h, ws.Protect(gen, req.Stacks[0].TerminationProtection)); err != nil {
		return err
	}
	h.StateETag = ws.StateETag
	h.SidecarETag = ws.SidecarETag
	indexed := maps.Clone(ws.Record.ResolvedExports())
	maps.DeleteFunc(indexed, func(name string, _ any) bool {
		return dropped[name] != nil && !slices.Contains(file.KeptExports, name) // another stack may have taken the name
	})
	c.indexExports(ctx, h, req, indexed)
	if req.Stacks[0].Passed != nil {
		return nil // the parent stack deletes both rollback journals once it has succeeded too
	}
	c.reportOutputs(ctx, h, req, t, ws.Record.Outputs)
	return c.retireJournal(ctx, h, ws)
}

// indexExports writes the stack's current exports to the exports index. The state also has them, so an error is only a warning.
func (c Closer) indexExports(ctx context.Context, h *runlog.Header, req request.Request, exports map[string]any) {
	if err := c.States.Of(h.State()).UpdateExports(ctx, req.Region, exports); err != nil {
		h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
			Severity: diag.Warning, Code: "exports_index_outdated", Stack: h.Stack.Name, Summary: "the exports index was not updated", Detail: err.Error(),
		})
	}
}

// reportOutputs sends the caller the outputs that the template declares. It omits the export names, which the state lists as outputs too.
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
			Severity: diag.Warning, Code: "report_failed", Stack: h.Stack.Name, Summary: "the outputs could not be reported to the caller", Detail: err.Error(),
		})
	}
}

// outputExports returns the export names of a stack after a deploy. If some outputs could not be resolved, it includes the earlier exports
// whose values were kept.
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
