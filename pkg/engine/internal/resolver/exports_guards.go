package resolver

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// ExportGuard protects the exports and outputs that other stacks read, and keeps export names unique. It finds readers and owners in the
// state bucket.
type ExportGuard struct {
	Objects objectstore.Store
	States  stackstate.Bucket
	// Documents may be nil.
	Documents *runstore.DocumentCache
}

// Guard rejects a plan that removes or changes an export which another stack imported in its last deploy, because the importer would be
// left with a stale value (docs/maintainers/state-format.md#outputs-and-exports;
// https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/using-cfn-stack-exports.html). If the plan is only displayed, the error is
// a warning. It is one in a revert too, which can't deploy a stack that is newer than its version: see Imported.
//
// An importer in the same deployment does not block the change, and Guard returns it in together. Its new template is checked against the
// new exports, and OrderByExports decides when it is deployed.
func (g ExportGuard) Guard(ctx context.Context, req request.Request, s request.Stack, outputs diff.OutputSet, moved map[string]bool) (together []Importer, _ diag.Diagnostics, _ error) {
	going := removedExports(outputs)
	changing := ChangedExports(outputs, moved)
	importers, unread, err := g.importersOf(ctx, s, slices.Concat(going, changing))
	if err != nil || len(importers)+len(unread) == 0 {
		return nil, nil, err
	}
	severity := req.Options.Severity()
	inside, err := g.DeployedTogether(ctx, req)
	if err != nil {
		return nil, nil, err
	}
	users := map[string][]string{}
	for _, i := range importers {
		if id := importerID(inside, s, i); id != "" {
			together = append(together, Importer{ID: id, LosesExport: slices.Contains(going, i.ExportName)})
		} else {
			users[i.ExportName] = append(users[i.ExportName], fmt.Sprintf("%s (%s)", i.Stack, i.Region))
		}
	}
	diags := warnUnread(s, unread)
	for _, name := range slices.Sorted(maps.Keys(users)) {
		d := diag.Diagnostic{
			Severity: severity, Code: codes.ExportInUse, Path: "Outputs",
			Summary: "the export " + name + " would go, and it is imported",
			Detail:  "by " + strings.Join(users[name], ", "),
			Next:    "Deploy those stacks without the import first, or together with this one.",
		}
		if slices.Contains(changing, name) {
			d.Summary = "the value of the export " + name + " would change, and it is imported"
			d.Next = "Deploy those stacks together with this one, or without the import first."
		}
		if s.Restore.Reverts() {
			d.Severity = diag.Warning
			d.Summary = "the export " + name + " is imported, so the resources behind its present value are not deleted yet"
			d.Next = "Deploy those stacks together with this one, or without the import."
		}
		diags = append(diags, d)
	}
	return together, diags, nil
}

// Imported returns the exports that a plan removes although a stack outside its deployment imports them. A revert keeps them.
func (g ExportGuard) Imported(ctx context.Context, req request.Request, s request.Stack, outputs diff.OutputSet) ([]string, error) {
	importers, _, err := g.importersOf(ctx, s, removedExports(outputs))
	if err != nil || len(importers) == 0 {
		return nil, err
	}
	inside, err := g.DeployedTogether(ctx, req)
	var names []string
	for _, i := range importers {
		if importerID(inside, s, i) == "" {
			names = append(names, i.ExportName)
		}
	}
	return names, err
}

// importerID returns the ID of the stack that an importer of a producer is, or is nested in. It returns "" if that is none of these stacks.
func importerID(stacks []request.Stack, producer request.Stack, i state.Importer) string {
	return Reader{Stack: addrs.StackRef{Account: producer.Account, Region: i.Region, Name: i.Stack}}.idAmong(stacks)
}

func removedExports(outputs diff.OutputSet) []string {
	var names []string
	for _, c := range outputs.Changes {
		if c.Kind == "remove" {
			names = append(names, c.Name)
		}
	}
	return names
}

// ChangedExports returns the exports whose value is certain to change: the new value is known and differs, or the output refers to a
// resource that is replaced.
func ChangedExports(outputs diff.OutputSet, moved map[string]bool) []string {
	var names []string
	for _, c := range outputs.Changes {
		if c.Export && c.Kind == "modify" && (!c.Unknown || moved[outputs.Sources[c.Name]]) {
			names = append(names, c.Name)
		}
	}
	return names
}

// MovedOutputs returns the outputs that refer to a resource which is certain to be replaced.
func MovedOutputs(t *template.Template, changes []diff.Change) map[string]bool {
	replaced := map[string]bool{}
	moved := map[string]bool{}
	for _, c := range changes {
		replaced[c.LogicalID] = c.Action == diff.ActionReplace && !c.Speculative
	}
	for _, ref := range t.OutputReferences() {
		if parts := strings.SplitN(ref.Path, ".", 4); replaced[ref.Target] && len(parts) > 2 && parts[2] == "Value" {
			moved[parts[1]] = true
		}
	}
	return moved
}

// DeployedTogether returns the stacks of the whole deployment that a run belongs to. The caller must not change them.
func (g ExportGuard) DeployedTogether(ctx context.Context, req request.Request) ([]request.Stack, error) {
	if req.Root == "" || req.Root == req.RunID {
		return req.Stacks, nil
	}
	root, err := g.Documents.Request(ctx, g.Objects, req.Root)
	if err != nil && !runstore.IsAbsent(err) {
		return nil, err
	}
	if len(req.Stacks) == 1 && slices.ContainsFunc(root.Stacks, func(s request.Stack) bool { return s.StackRef == req.Stacks[0].StackRef }) {
		return root.Stacks, nil
	}
	return slices.Concat(root.Stacks, req.Stacks), nil
}

func (g ExportGuard) importersOf(ctx context.Context, s request.Stack, exports []string) ([]state.Importer, []state.Unread, error) {
	if len(exports) == 0 {
		return nil, nil, nil
	}
	return g.States.Of(s.State()).FindImporters(ctx, exports)
}

// GuardOwners rejects an export whose name another stack in the account and region already has, because that stack's importers would get
// this stack's value in their next deploy. A stack that gives the name up in the same deployment does not block the export. If that stack
// has not been planned yet, the error is stored in earlier as a claim, and is reported unless its plan drops the export.
func (g ExportGuard) GuardOwners(ctx context.Context, req request.Request, s request.Stack, before *state.Record, outputs diff.OutputSet, earlier *EarlierStacks) (diag.Diagnostics, error) {
	own := map[string]any{}
	if before != nil {
		own = before.Exports()
	}
	var added []string
	for _, name := range slices.Sorted(maps.Keys(outputs.Exports)) {
		if _, had := own[name]; !had {
			added = append(added, name)
		}
	}
	if len(added) == 0 {
		return nil, nil
	}
	severity := req.Options.Severity()
	owners, err := g.States.Of(s.State()).ExportOwners(ctx, added)
	if err != nil {
		return nil, err
	}
	var inside []request.Stack
	if len(owners) > 0 && (req.Command == runlog.CommandDeploy || req.Of == runlog.CommandDeploy) {
		if inside, err = g.DeployedTogether(ctx, req); err != nil {
			return nil, err
		}
	}
	var diags diag.Diagnostics
	for _, name := range added {
		owner, taken := owners[name]
		together := taken && importerID(inside, s, state.Importer{Stack: owner.Stack, Region: owner.Region}) != ""
		if planned := earlier.Export(s.StackRef, name); planned.Owner != nil {
			owner = state.Ref{Stack: planned.Owner.Name, Region: planned.Owner.Region}
			taken = true
			together = false
		} else if planned.Gone {
			taken = false
		}
		if !taken || together && earlier == nil { // the deployment's plan has checked that the owner gives it up
			continue
		}
		rejection := diag.Diagnostic{
			Severity: severity, Code: "export_taken", Path: "Outputs." + outputs.Sources[name] + ".Export.Name",
			Summary: name + " is already exported by stack " + owner.Stack + " (" + owner.Region + ")",
			Detail:  "a name is exported once in an account and region",
			Next:    "Give this export another name, or take it out of that stack and deploy both together.",
		}
		if together {
			rejection.Stack = s.Name
			earlier.Claim(s.StackRef, name, rejection)
		} else {
			diags = append(diags, rejection)
		}
	}
	return diags, nil
}

// warnUnread warns about the stacks whose state can't be read, and which may therefore import from s. This is not an error, because one
// state that is damaged or was written by a newer cdkd would otherwise block every destroy in the bucket.
func warnUnread(s request.Stack, unread []state.Unread) diag.Diagnostics {
	var diags diag.Diagnostics
	for _, u := range unread {
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, Code: "importers_unchecked", Stack: s.Name,
			Summary: fmt.Sprintf("it is not known whether stack %s (%s) imports from %s", u.Stack, u.Region, s.Name),
			Detail:  u.Err.Error(),
		})
	}
	return diags
}
