package ending

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// finishDeploy writes the last files of a deploy that has no work left.
func (c *closing) finishDeploy(ctx context.Context) error {
	switch {
	case c.result != runlog.ResultFailed:
		defer c.startVersion(ctx)()
		return c.finishSuccess(ctx)
	case c.rollsBack():
		return c.finishRolledBack(ctx)
	}
	return c.journalFailure(ctx)
}

// finishSuccess saves the outputs and the other results of a deploy that has succeeded. It then updates the exports index, reports the
// outputs and deletes the rollback journal.
func (c *closing) finishSuccess(ctx context.Context) error {
	t, err := runstore.Template(ctx, c.Objects, c.file.TemplateKey)
	if err != nil {
		return err
	}

	d := &finishedDeploy{closing: c, stack: c.req.Stacks[0], template: t}
	if err := d.resolveOutputs(ctx); err != nil {
		return err
	}

	d.keepDroppedExports()
	d.recordOutputs(ctx)
	d.recordPaths()
	if c.file.IgnoredTags != nil {
		c.ws.SetIgnoredTags(c.file.IgnoredTags.To)
	}
	c.ws.ForgetRefusedDeletes(func(id string) bool { return t.Resources[id] != nil && t.Live(id, c.file.Facts.Conditions) })
	c.ws.SetConsentedDeletes(c.file.ConsentedDeletes)
	d.recordHold()
	if err := d.recordUses(); err != nil {
		return err
	}
	if err := d.convertStates(ctx); err != nil {
		return err
	}

	if err := c.saveGeneration(ctx, d.recordSettings()); err != nil {
		return err
	}
	if c.header.Provenance != nil {
		c.header.Footprint.Inputs = c.ws.Inputs()
	}
	c.indexExports(ctx, d.currentExports())

	if d.stack.Passed != nil {
		return nil // the parent stack deletes both rollback journals once it has succeeded too
	}
	c.reportOutputs(ctx, t, c.ws.Record.CurrentOutputs())
	return c.retireJournal(ctx)
}

// finishedDeploy has what the steps of finishSuccess share.
type finishedDeploy struct {
	*closing
	stack    request.Stack
	template *template.Template

	// outputs has the values to store, and exports says which of its names are exports.
	outputs map[string]any
	exports map[string]bool
	// lost has the outputs and exports whose resources the deploy has deleted.
	lost map[string]bool
	// dropped has the exports that the template no longer has, and that stay in the state for now.
	dropped map[string]any
}

// evaluateOutputs evaluates the template's outputs against the final state, and changes nothing. The plan's facts must be open.
func (d *finishedDeploy) evaluateOutputs(ctx context.Context) (in diff.Input, set diff.OutputSet, hidden secrets.Outputs, err error) {
	facts := &d.file.Facts
	places := facts.Places(d.Sealing, d.stack, d.template, d.ws.Masked)
	if err := places.OpenSealed(ctx); err != nil {
		return in, set, nil, err
	}

	in = diff.Input{Record: places.WithOpened(d.ws.Record), Template: d.template, Conditions: facts.Conditions, Scope: places.Scope()}
	in.Dependencies = template.Dependencies(d.template, facts.Conditions)
	set = diff.EvaluateOutputs(in)
	hidden, err = places.Outputs(ctx, d.header.Root, set, workingstate.Readable(d.ws.Record), d.ops)
	return in, set, hidden, err
}

// resolveOutputs chooses the outputs to store, and publishes the secret ones for other stacks.
func (d *finishedDeploy) resolveOutputs(ctx context.Context) error {
	h := d.header
	if err := d.file.Facts.Open(ctx, d.Sealing.Vault, h.Root); err != nil {
		return fmt.Errorf("reading the parameters of run %s: %w", h.RunID, err)
	}
	in, set, hidden, err := d.evaluateOutputs(ctx)
	if err != nil {
		return err
	}
	if err := (secrets.Relay{States: d.States, Vault: d.Sealing.Vault}).Publish(ctx, h.Root, d.ws, hidden); err != nil {
		return err
	}
	d.warnOfMadeUp(ctx, in, set.Changes)
	outputs, warnings := diff.Carry(in, set)
	reportUnresolved(h, warnings)
	d.outputs, d.lost = withoutDeleted(h, outputs, set, d.req.Forecast)
	if d.ws.Record.SetOutdated(h.Root, outdatedOutputs(d.outputs, set)) {
		d.ws.Changed = true
	}
	d.exports = outputExports(set, d.ws.Persisted, d.outputs)
	return nil
}

// keepDroppedExports keeps the exports that have left the template while other stacks may still import them.
func (d *finishedDeploy) keepDroppedExports() {
	if !d.req.DeferCleanup && len(d.file.KeptExports) == 0 {
		return
	}
	d.dropped = map[string]any{}
	for name, value := range d.ws.Record.Exports() {
		hasLeft := d.outputs[name] == nil && !d.lost[name]
		mayBeImported := d.req.DeferCleanup || slices.Contains(d.file.KeptExports, name)
		if hasLeft && mayBeImported {
			d.dropped[name] = value
			d.exports[name] = true
		}
	}
	d.outputs = maps.Clone(d.outputs)
	maps.Copy(d.outputs, d.dropped)
}

// recordOutputs puts the outputs and the names of the exports into the working state, if they have changed.
func (d *finishedDeploy) recordOutputs(ctx context.Context) {
	ws := d.ws
	exported := ws.Record.ExportList(d.exports)
	otherExports := exported != nil && !slices.Equal(ws.Record.ExportNames, exported)
	if ws.Persisted == nil || otherExports || !reflect.DeepEqual(ws.Record.Outputs, d.outputs) {
		ws.Record.Outputs = d.outputs
		ws.Record.ExportNames = exported
		ws.Record.DropOutputDetails()
		ws.Changed = true
	}
	where := secret.Where{Account: d.header.Stack.Account, Region: d.header.Stack.Region}
	if ws.Record.SetResolved(d.Sealing.Plain(ctx, d.header.Root, d.stack.Role, where, d.outputs)) {
		ws.Changed = true
	}
}

// recordPaths gives their construct paths to the entries that have none.
func (d *finishedDeploy) recordPaths() {
	for id, path := range d.file.Paths {
		if r := d.ws.Record.Resources[id]; r != nil && r.ConstructPath() == "" {
			entry := *r
			entry.SetConstructPath(path)
			d.ws.Record.Resources[id] = &entry
			d.ws.Changed = true
		}
	}
}

// recordUses records the assets, the other stacks and the group that the stack now depends on, and releases what only a rollback needed.
func (d *finishedDeploy) recordUses() error {
	ws := d.ws
	d.file.EndAssets(ws, d.ops)
	d.file.RecordCrossStack(ws, d.req)
	if err := d.file.RecordGroup(ws, d.req); err != nil {
		return err
	}
	ws.MarkOrphansReported()
	parentMayRollBack := d.stack.Passed != nil && d.stack.Passed.Hold
	if !parentMayRollBack {
		ws.DropReplacedSecrets()
		ws.DropReuses()
		releaseImports(ws, d.file, d.ops)
	} else if ws.JournalETag == "" && len(d.ops) > 0 {
		ws.DropSecretsOfOtherRuns(d.header.RunID)
	}
	ws.RememberUnstable(d.file.Journaled) // A deploy without operations has had no turn.
	ws.ForgetUnstable(d.hasSeenStable)
	d.recordPostponed()
	return nil
}

// recordPostponed records the deletes and releases that the deploy has postponed for unstable resources.
func (d *finishedDeploy) recordPostponed() {
	ws := d.ws

	// The plan also postpones the old resource of a possible replacement, which may not have happened.
	postponed := maps.Clone(d.file.InUse)
	maps.DeleteFunc(postponed, func(id string, _ []string) bool {
		stays := d.template.Resources[id] != nil && d.template.Live(id, d.file.Facts.Conditions)
		return stays && !slices.ContainsFunc(ws.Cleanup, func(old state.OldHalf) bool { return old.LogicalID == id })
	})

	if !maps.EqualFunc(ws.Sidecar.InUse, postponed, slices.Equal) {
		ws.Sidecar.InUse = postponed
		ws.CleanupChanged = true
	}
}

// hasSeenStable reports whether the deploy has waited for a resource, or has read it as stable and has not changed it since.
func (d *finishedDeploy) hasSeenStable(logicalID string) bool {
	op := d.ops[logicalID]
	if op.Unstable {
		return false
	}

	awaited := slices.ContainsFunc(d.file.Plan.Operations, func(planned plan.Operation) bool {
		return planned.ID == logicalID && (planned.Await || d.req.Options.Wait == provider.WaitFull)
	})
	return slices.Contains(d.file.Stable, logicalID) || (awaited && op.Status == runlog.OpSucceeded)
}

// recordSettings records the stack's role and termination protection, and returns the deploy's generation.
func (d *finishedDeploy) recordSettings() state.Generation {
	gen := d.file.Generation()
	// Under an approval, a deploy counts as a change until its role and its template are stored.
	d.ws.RecordOrigin(d.stack.Role, gen, d.stack.Approval != nil)
	return d.ws.Protect(gen, d.stack.TerminationProtection)
}

// currentExports returns the exports for the index. One that only waits for the cleanup is left out, because another stack may have taken
// its name.
func (d *finishedDeploy) currentExports() map[string]any {
	exports := maps.Clone(d.ws.Record.ResolvedExports())
	maps.DeleteFunc(exports, func(name string, _ any) bool {
		return d.dropped[name] != nil && !slices.Contains(d.file.KeptExports, name)
	})
	return exports
}

// indexExports writes the stack's current exports to the exports index. The state also has them, so an error is only a warning.
func (c *closing) indexExports(ctx context.Context, exports map[string]any) {
	if err := c.States.Of(c.header.State()).UpdateExports(ctx, c.req.Region, exports); err != nil {
		c.report(diag.Diagnostic{
			Severity: diag.Warning, Code: "exports_index_outdated", Stack: c.header.Stack.Name, Summary: "the exports index was not updated", Detail: err.Error(),
		})
	}
}

// reportOutputs sends the caller the outputs that the template declares. It omits the export names, which the state lists as outputs too.
func (c *closing) reportOutputs(ctx context.Context, t *template.Template, all map[string]any) {
	if c.Reports == nil || c.req.From == "" {
		return
	}
	outputs := map[string]any{}
	for name := range t.Outputs {
		if v, ok := all[name]; ok {
			outputs[name] = diff.OutputText(v)
		}
	}
	if err := c.Reports.Deployed(ctx, c.req, c.header.RunID, outputs); err != nil {
		c.report(diag.Diagnostic{
			Severity: diag.Warning, Code: codes.ReportFailed, Stack: c.header.Stack.Name, Summary: "the outputs could not be reported to the caller", Detail: err.Error(),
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
