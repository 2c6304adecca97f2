package planner

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// Importer builds state entries as `slipway import` does.
type Importer interface {
	// ImportEntry returns the state entry for an existing resource that a deploy imports. Diagnostics say why it can't be imported.
	ImportEntry(ctx context.Context, p Planner, in Import) (*state.Resource, error)
}

// Import is an existing resource that a deploy imports instead of creating one.
type Import struct {
	Request    request.Request
	Stack      request.Stack
	PhysicalID string
	Route      provider.Route
	// Change is the create that the import replaces. It is one of Result, whose input was Input.
	Change diff.Change
	Input  diff.Input
	Result diff.Result
	Facts  resolver.FactSet
	Places *secrets.Places
}

// importer implements request.Options.ImportExisting for one comparison. An import is an adoption, like that of an orphan: the plan starts
// from a state that has the resource, so it has no create that a rollback could revert with a delete.
type importer struct {
	*comparison
	adoption *workingstate.OrphanAdoption
	owners   ownerSearch
	// before are the diagnostics from before the comparison, which every repetition starts from.
	before diag.Diagnostics
}

func newImporter(c *comparison, adoption *workingstate.OrphanAdoption) *importer {
	c.plan.notImported = map[string]string{}
	return &importer{comparison: c, adoption: adoption, owners: ownerSearch{comparison: c}, before: c.diags}
}

// next imports the resources that the comparison would create although they exist, and reports whether there were any. The caller then
// compares again, which may reveal further names.
func (im *importer) next(ctx context.Context) (imported bool, _ error) {
	if !im.req.Options.ImportExisting {
		return false, nil
	}
	search := im.names
	if search == nil {
		search = im.newNameSearch()
		defer search.running.Wait()
	}
	retained := func(c diff.Change) bool { return c.Action == diff.ActionCreate && diff.Retained(c.DeletionPolicy) }
	var refused diag.Diagnostics
	for _, n := range im.lookUpNames(ctx, search, wantedIn(im.result), retained) {
		physicalID, err := n.lookup()
		if provider.IsThrottled(err) || provider.IsUnavailable(err) {
			return false, err
		}
		if !n.exists() {
			continue
		}
		obstacle, err := im.adopt(ctx, n.change, physicalID)
		if err != nil {
			return false, err
		}
		im.plan.notImported[n.change.LogicalID] = obstacle
		imported = imported || obstacle == ""
		refused = append(refused, n.taken(physicalID, obstacle))
	}
	if imported {
		im.diags = im.before
	} else if im.at.pass == ownRunPass { // A deployment reports them later, when it knows which names its stacks give up.
		im.add(refused)
	}
	return imported, nil
}

// adopt imports one resource, or returns why it can't.
func (im *importer) adopt(ctx context.Context, change diff.Change, physicalID string) (obstacle string, _ error) {
	id := change.LogicalID
	if why, tried := im.plan.notImported[id]; tried && why == "" || why == wouldReplace {
		return wouldReplace, nil // OrphanAdoption.Release has cancelled the import.
	}
	route, err := im.route(im.req.Options, im.facts.Types, nil, id, change.Type, im.result.Desired[id])
	if err != nil {
		return "", err
	}
	entry, err := im.Importer.ImportEntry(ctx, im.Planner, Import{
		Request: im.req, Stack: im.stack, PhysicalID: physicalID, Route: route, Change: change, Input: im.in, Result: im.result, Facts: im.facts, Places: im.places,
	})
	refused, err := runstore.AsDiagnostics(err)
	if err != nil {
		return "", err
	}
	if len(refused) > 0 {
		return refused[0].Summary, nil
	}
	if obstacle, err = im.owners.obstacle(ctx, entry); err != nil || obstacle != "" {
		return obstacle, err
	}
	entry.Dependencies = slices.DeleteFunc(slices.Clone(entry.Dependencies), func(on string) bool { return workingstate.Entry(im.working.Persisted, on) == nil })
	im.adoption.Import(id, entry)
	im.owners.note(workingstate.Owner{Ref: state.Ref{Stack: im.stack.Name, Region: im.stack.Region}, Label: id}, entry)
	return "", nil
}

const wouldReplace = "the deploy would have to replace it"

// Imports reports whether the run adopts a resource that its state may not list, and that another stack could therefore import: one that
// it imports itself, or a retained one that a rollout uses again.
func (f File) Imports() bool {
	return slices.ContainsFunc(f.Orphans, func(d workingstate.OrphanDecision) bool { return d.Resource != nil })
}

// warnOfUnread says what an importing deploy does with the properties that AWS does not return.
func (c *comparison) warnOfUnread() (diags diag.Diagnostics) {
	for _, change := range c.result.Changes {
		t, known := c.facts.Types.Lookup(change.Type)
		if change.Imported == "" || !known {
			continue
		}
		sent := c.working.Persisted.Resources[change.LogicalID].UnsettledProperties
		for _, name := range physical.Unreadable(t, c.result.Desired[change.LogicalID]) {
			d := diag.Diagnostic{
				Severity: diag.Warning, LogicalID: change.LogicalID, Path: "Properties." + name,
				Summary: "the imported resource keeps its own " + name, Detail: "AWS does not return it, and the template's value is not sent",
			}
			if slices.Contains(sent, name) {
				d.Summary = "a rollback can't restore the " + name + " of the imported resource"
				d.Detail = "AWS does not return it, and this deploy sends the template's value"
			}
			diags = append(diags, d)
		}
	}
	return diags
}

const codeExtraItems = "import_extra_items"

// WarnOfExtraItems reports the list items that the import of a resource has found in AWS, and that its template lacks. It shows no values,
// because somebody may have typed a secret into one.
func WarnOfExtraItems(stack addrs.StackRef, id string, imported *state.Resource) (diags diag.Diagnostics) {
	for _, path := range drift.ExtraPaths(imported) {
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, Code: codeExtraItems, LogicalID: id, Path: "Properties." + path,
			Summary: "AWS has items in " + path + " that the template does not list there",
			Detail:  "they count as drift, unless another resource of your stacks manages them",
		}.WithNext("After the import, ", tasks.DriftCommand(stack), " shows them. Add those that you need to the app."))
	}
	return diags
}

// warnOfExtraItems reports the extra items of the resources that a deploy imports. It also says which update may remove such items, whether
// this deploy or an earlier command has imported the resource.
func (c *comparison) warnOfExtraItems() (diags diag.Diagnostics) {
	for _, change := range c.result.Changes {
		id := change.LogicalID
		entry := workingstate.Entry(c.working.Persisted, id)
		if entry == nil || len(drift.ExtraPaths(entry)) == 0 {
			continue
		}
		if change.Imported != "" {
			diags = append(diags, WarnOfExtraItems(c.stack.StackRef, id, entry)...)
		}
		if change.Action != diff.ActionUpdate {
			continue
		}
		route, err := c.route(c.req.Options, c.facts.Types, c.working.Persisted, id, change.Type, c.result.Desired[id])
		if err != nil {
			continue // checkRoute refuses the change.
		}
		var changed []string
		for _, pc := range change.Changes {
			name, _, _ := strings.Cut(pc.Path, ".")
			changed = append(changed, name)
		}
		for _, path := range (drift.Subject{Resource: entry}).ExtraAtRisk(changed, route) {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Warning, Code: "update_removes_extra_items", LogicalID: id, Path: "Properties." + path,
				Summary: "the update may remove items from " + path + " that only AWS has",
				Detail:  "the import found them, and the update writes the template's list",
			}.WithNext("Add those that you need to the app first. Once the resource is imported, ", tasks.DriftCommand(c.stack.StackRef), " shows them."))
		}
	}
	return diags
}
