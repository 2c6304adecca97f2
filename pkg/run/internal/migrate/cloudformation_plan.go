package migrate

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/internal/aws/cfn"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/model/ownstack"
	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// exportPlan has everything that an export sends to CloudFormation. It contains secrets, so it is not stored and every turn rebuilds it.
type exportPlan struct {
	// runID is the run that started the export.
	runID string
	// stacks has the names of the new CloudFormation stacks, outermost first.
	stacks []string
	files  []templateFile
	// steps can be rolled back, but final can't.
	steps   []cfn.Change
	final   cfn.Change
	secrets []any
}

// templateFile is the template of a nested stack in the app's asset bucket.
type templateFile struct {
	bucket, key string
	body        []byte
}

// exportAction returns what an export does with a resource, or "" if the resource can't be exported. CloudFormation recreates custom
// resources, and the policies that it can't import.
func exportAction(r *state.Resource) string {
	t, embedded := schema.Lookup(r.ResourceType)
	switch {
	case provider.IsCustom(r.ResourceType), resourcetype.Of(r.ResourceType).RecreatedOnExport:
		return tasks.Recreated
	case !embedded || t.Provisionable || resourcetype.IsStack(r.ResourceType):
		return tasks.Exported
	}
	return ""
}

func (h *handover) plan(ctx context.Context) (*exportPlan, error) {
	root, err := (&drafter{Session: h.Session}).Stack(ctx, h.root)
	if err != nil {
		return nil, err
	}
	if kept := root.Facts.NoEcho.Kept; len(kept) > 0 && !intrinsic.Foreign(kept[0]) {
		return nil, valueNeeded(h.root, kept[0])
	}
	if err := requireTemplates(root); err != nil {
		return nil, err
	}
	var refused diag.Diagnostics
	for _, d := range root.Family() {
		changes, err := h.undeployed(ctx, d)
		if err != nil {
			return nil, err
		}
		owned, err := h.inOwnStacks(ctx, d)
		if err != nil {
			return nil, err
		}
		refused = slices.Concat(refused, changes, h.blockers(d), owned)
	}
	if len(refused) > 0 {
		return nil, refused
	}
	p := &exportPlan{runID: h.Request.RunID}
	if h.mark != nil {
		p.runID = h.mark.RunID
	}
	p.final, err = h.planStack(ctx, p, root, h.in.Name)
	return p, err
}

// inOwnStacks refuses the resources that are still in CloudFormation stacks of their own, because a resource can be in only one stack.
func (h *handover) inOwnStacks(ctx context.Context, d *stackDraft) (diag.Diagnostics, error) {
	var refused diag.Diagnostics
	for _, id := range slices.Sorted(maps.Keys(d.Working.Record.Resources)) {
		r := d.Working.Record.Resources[id]
		mark := ownstack.Of(r)
		if mark == nil || mark.StackID == "" || exportAction(r) == "" {
			continue
		}
		s, err := h.cfn.Stack(ctx, mark.StackID)
		if err != nil {
			return nil, err
		}
		if s != nil {
			refused = append(refused, d.Refusal("managed_by_cloudformation", id, "it is in the CloudFormation stack "+s.Name,
				"Delete that stack, which keeps the resource, and export again.")...)
		}
	}
	return refused, nil
}

// undeployed refuses an app that differs from the state, because CloudFormation would assume that the resources match the template.
func (h *handover) undeployed(ctx context.Context, d *stackDraft) (refused diag.Diagnostics, failure error) {
	in := d.Input
	in.Record, in.Kept = d.Working.Persisted, func(id string, m intrinsic.Mark) (any, bool) {
		value, same, err := d.Places.Unchanged(ctx, id, m, d.Working.Record.Resources[id])
		failure = errors.Join(failure, err)
		return value, same
	}
	result, _ := h.Planner.Compute(ctx, d.StackRef, in) // Whatever it refuses is also listed as a change.
	for _, c := range result.Changes {
		if c.Action == diff.ActionNone {
			continue
		}
		problem := d.Refusal("template_differs", c.LogicalID, "the app differs from what is deployed: a deploy would "+string(c.Action)+" "+c.LogicalID,
			"Deploy it first, or export the version that is deployed.")
		if len(c.Changes) > 0 {
			problem[0].Path = "Properties." + c.Changes[0].Path
		}
		return problem, failure
	}
	return nil, failure
}

// blockers returns an error for everything that CloudFormation would reject, or that would be lost with the state.
func (h *handover) blockers(d *stackDraft) (refused diag.Diagnostics) {
	add := func(id, summary, next string) {
		refused = append(refused, d.Refusal("not_exportable", id, summary, next)...)
	}
	rec := d.Working.Record
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		switch r := rec.Resources[id]; {
		case exportAction(r) == "":
			add(id, "CloudFormation can't import "+r.ResourceType, "Deploy the app without it, export, and add it again with cdk deploy.")
		case provider.IsCustom(r.ResourceType) && !h.in.Custom:
			add(id, "CloudFormation can't import a custom resource", "Pass --recreate-custom-resources if its handler can take another Create.")
		case resourcetype.IsStack(r.ResourceType) && d.Requested.Passed != nil:
			// https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/resource-import-nested-stacks.html
			add(id, "CloudFormation imports one level of nested stacks", "Move its resources up with `slipway refactor --write`, and deploy that first.")
		}
	}
	needs := func(stack, value string) {
		if source := state.OutermostStack(stack); source != h.root.Name && !slices.Contains(h.in.After, source) {
			add("", "CloudFormation would not find the "+value, "Export stack "+source+" first.")
		}
	}
	for _, read := range d.Facts.ImportedFrom {
		needs(read.SourceStack, "export "+read.ExportName)
	}
	for _, read := range d.Facts.OutputsFrom {
		needs(read.SourceStack, "output "+read.OutputName+" of stack "+read.SourceStack)
	}
	for _, old := range d.Working.Cleanup {
		if !old.Retained {
			add(old.LogicalID, old.Resource.PhysicalID+" awaits its deletion", "Deploy the stack first.")
		}
	}
	for _, o := range rec.Orphans {
		h.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: "orphan_retained", Stack: d.Name, LogicalID: o.LogicalID,
			Summary: o.Resource.PhysicalID + ", which a rollback has left, is not handed over",
		})
	}
	if d.Requested.Passed == nil {
		return refused
	}
	unknown := slices.DeleteFunc(slices.Sorted(maps.Keys(d.Requested.Defaults)), func(name string) bool { return d.Requested.NoEcho[name]+d.Requested.Parameters[name] != "" })
	for _, name := range append(unknown, d.Requested.Passed.Unknown...) {
		add("", "the secret parameter "+name+" of the nested stack can't be handed over", "Pass it from a NoEcho parameter of the stack around it.")
	}
	return refused
}

// planStack adds the steps that create a complete stack, after the steps of its nested stacks. It returns the stack's final change.
func (h *handover) planStack(ctx context.Context, p *exportPlan, d *stackDraft, name string) (c cfn.Change, err error) {
	p.stacks = append(p.stacks, name)
	t := templates{stackDraft: d, retained: map[string]string{}, final: map[string]string{}}
	var own, inner []cfn.Import
	for _, id := range slices.Sorted(maps.Keys(d.Wanted)) {
		r := d.Working.Record.Resources[id]
		adopted := cfn.Import{LogicalID: id, Type: r.ResourceType}
		switch {
		case d.Nested[id] != nil:
			if adopted.Identifier, err = h.planNested(ctx, p, t, id, nestedName(name, id)); err != nil {
				return c, err
			}
			inner = append(inner, adopted)
		case exportAction(r) == tasks.Exported:
			var missing string
			if adopted.Identifier, missing = physical.Identifier(d.Wanted[id].Schema, r); missing != "" {
				return c, d.Refusal("not_exportable", id, "the state does not have the "+missing+" that CloudFormation knows it by",
					"Orphan it and import it again, which reads its attributes.")
			}
			own = append(own, adopted)
		}
	}
	c = cfn.Change{Stack: name, Parameters: p.parameters(d)}
	for i, imports := range [][]cfn.Import{own, inner} {
		c.Imports = imports
		if len(imports) == 0 {
			continue
		}
		if c.Template, err = t.importTemplate(own, inner[:i*len(inner)], p.stamp()); err != nil {
			return c, err
		}
		p.steps = append(p.steps, c)
	}
	c.Imports = nil
	c.Tags = d.Requested.Tags
	c.Topics = d.Requested.NotificationARNs
	if c.Template, err = t.retainedTemplate(p.stamp()); err != nil {
		return c, err
	}
	p.steps = append(p.steps, c)
	c.Template, err = t.finalTemplate()
	if read := formerly(&cfn.Stack{ID: name, Name: name}, c.Template); read.StackID != "" || cmp.Or(read.StackName, d.Facts.Pseudo.StackName) != d.Facts.Pseudo.StackName {
		h.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: "stack_reference_changes", Stack: d.Name,
			Summary: "the template reads AWS::StackId or AWS::StackName, which CloudFormation gives another value",
			Next:    "Write the names that are derived from them into the app first.",
		})
	}
	return c, err
}

// planNested plans a nested stack as a standalone stack, and returns the identifier by which its parent imports it.
func (h *handover) planNested(ctx context.Context, p *exportPlan, parent templates, id, name string) (map[string]string, error) {
	final, err := h.planStack(ctx, p, parent.Nested[id], name)
	if err != nil {
		return nil, err
	}
	bucket, folder := bucketOf(physical.Text(parent.Wanted[id].Record.Properties["TemplateURL"]))
	if bucket == "" {
		return nil, parent.Refusal("not_exportable", id, "its TemplateURL names no bucket", "Create the nested stack with NestedStack of the CDK.")
	}
	publish := func(body []byte) string {
		key := fmt.Sprintf("%x.json", sha256.Sum256(body))
		p.files = append(p.files, templateFile{bucket, key, body})
		return folder + key
	}
	parent.retained[id], parent.final[id] = publish(p.steps[len(p.steps)-1].Template), publish(final.Template)
	return map[string]string{"StackId": name}, nil
}

// nestedName returns the value that AWS::StackName had in a nested stack, shortened to CloudFormation's limit.
func nestedName(parent, id string) string {
	const longest = 128
	name := parent + "-" + id
	if len(name) > longest {
		name = name[:longest-8] + runstore.Digest(name)[:8]
	}
	return name
}

// bucketOf returns the bucket of an S3 object URL, and the part of the URL before the key.
func bucketOf(address string) (bucket, folder string) {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" {
		return "", ""
	}
	folder = u.Scheme + "://" + u.Host + "/"
	if bucket, _, inHost := strings.Cut(u.Host, ".s3."); inHost {
		return bucket, folder
	}
	bucket, _, _ = strings.Cut(strings.TrimPrefix(u.Path, "/"), "/")
	return bucket, folder + bucket + "/"
}

// parameters returns the parameter values of a stack in plaintext, and adds the NoEcho values to p.secrets.
func (p *exportPlan) parameters(d *stackDraft) map[string]string {
	values := maps.Clone(d.Facts.Given)
	for name, declared := range d.Template.Parameters {
		if _, named := declared.SSMType(); declared.NoEcho && !named {
			values[name] = physical.Text(d.Input.Scope.Parameters[name])
			p.secrets = append(p.secrets, values[name], d.Input.Scope.Parameters[name])
		}
	}
	return values
}

// redacted removes the values of NoEcho parameters from CloudFormation's errors.
func (p *exportPlan) redacted(refused diag.Diagnostics) diag.Diagnostics {
	redactor := secret.NewRedactor(p.secrets, nil)
	for i := range refused {
		refused[i].Detail = redactor.Text(refused[i].Detail)
	}
	return refused
}

// stamp returns the stamp for the template of the next step.
func (p *exportPlan) stamp() string { return p.runID + "/" + strconv.Itoa(len(p.steps)+1) }
