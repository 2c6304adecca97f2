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
	"github.com/slipway-cdk/slipway/internal/feature/tasks"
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

// exportPlan is all that CloudFormation is told in an export. It has secrets, so every turn makes it anew.
type exportPlan struct {
	// runID is the run that has begun the export.
	runID string
	// stacks are the names of the new ones, the outermost first.
	stacks []string
	files  []file
	// steps can be taken back, final can't.
	steps   []cfn.Change
	final   cfn.Change
	secrets []any
}

// file is the template of a nested stack in the bucket of the app's assets.
type file struct {
	bucket, key string
	body        []byte
}

// fate is what an export does with a resource, "" where it can do nothing. Policies that CloudFormation can't import it can put again.
func fate(r *state.Resource) string {
	t, embedded := schema.Lookup(r.ResourceType)
	switch {
	case provider.IsCustom(r.ResourceType), resourcetype.Of(r.ResourceType).RecreatedOnExport:
		return tasks.Recreated
	case !embedded || t.Provisionable || r.ResourceType == cfn.NestedType:
		return tasks.Exported
	}
	return ""
}

func (h *handover) plan(ctx context.Context) (*exportPlan, error) {
	root, err := (&Walk{Session: h.Session}).Stack(ctx, h.root)
	if err != nil {
		return nil, err
	}
	if kept := root.Facts.NoEcho.Kept; len(kept) > 0 && !intrinsic.Foreign(kept[0]) {
		return nil, valueNeeded(h.root, kept[0])
	}
	if err := decided(root); err != nil {
		return nil, err
	}
	var refused diag.Diagnostics
	for _, d := range root.Family() {
		changes, err := h.undeployed(ctx, d)
		if err != nil {
			return nil, err
		}
		refused = slices.Concat(refused, changes, h.obstacles(d))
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

// undeployed refuses an app that differs from the record: CloudFormation would believe the template.
func (h *handover) undeployed(ctx context.Context, d *Draft) (refused diag.Diagnostics, failure error) {
	in := d.Input
	in.Record, in.Kept = d.Ledger.Stands, func(id string, m intrinsic.Mark) (any, bool) {
		value, same, err := d.Places.Unchanged(ctx, id, m, d.Ledger.Record.Resources[id])
		failure = errors.Join(failure, err)
		return value, same
	}
	result, _ := h.Planner.Compute(ctx, d.StackRef, in) // what it refuses is a change
	for _, c := range result.Changes {
		if c.Action == diff.ActionNone {
			continue
		}
		problem := d.Refusal(c.LogicalID, "the app differs from what is deployed: a deploy would "+string(c.Action)+" "+c.LogicalID, "Deploy it first, or export the version that is deployed.")
		if len(c.Changes) > 0 {
			problem[0].Path = "Properties." + c.Changes[0].Path
		}
		return problem, failure
	}
	return nil, failure
}

// obstacles are what CloudFormation would not take, or what would be lost with the record.
func (h *handover) obstacles(d *Draft) (refused diag.Diagnostics) {
	add := func(id, summary, next string) { refused = append(refused, d.Refusal(id, summary, next)...) }
	rec := d.Ledger.Record
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		switch r := rec.Resources[id]; {
		case fate(r) == "":
			add(id, "CloudFormation can't import "+r.ResourceType, "Deploy the app without it, export, and add it again with cdk deploy.")
		case provider.IsCustom(r.ResourceType) && !h.in.Custom:
			add(id, "CloudFormation can't import a custom resource", "Pass --recreate-custom-resources if its handler can take another Create.")
		case r.ResourceType == cfn.NestedType && d.Asked.Passed != nil:
			// https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/resource-import-nested-stacks.html
			add(id, "CloudFormation imports one level of nested stacks", "Move its resources up with `slipway refactor` first.")
		}
	}
	for _, read := range d.Facts.ImportedFrom {
		if state.OutermostStack(read.SourceStack) != h.root.Name {
			add("", "CloudFormation would not find the export "+read.ExportName, "Export stack "+state.OutermostStack(read.SourceStack)+" first.")
		}
	}
	for _, old := range d.Ledger.Cleanup {
		add(old.LogicalID, old.Resource.PhysicalID+" awaits its deletion", "Deploy the stack first.")
	}
	for _, o := range rec.Orphans {
		h.Note(diag.Diagnostic{Severity: diag.Warning, Stack: d.Name, LogicalID: o.LogicalID, Summary: o.Resource.PhysicalID + ", which a rollback has left, is not handed over"})
	}
	if d.Asked.Passed == nil {
		return refused
	}
	unknown := slices.DeleteFunc(slices.Sorted(maps.Keys(d.Asked.Defaults)), func(name string) bool { return d.Asked.NoEcho[name]+d.Asked.Parameters[name] != "" })
	for _, name := range append(unknown, d.Asked.Passed.Unknown...) {
		add("", "the secret parameter "+name+" of the nested stack can't be handed over", "Pass it from a NoEcho parameter of the stack around it.")
	}
	return refused
}

// planStack adds the steps that make a stack whole, after those of the stacks nested in it, and returns its final change.
func (h *handover) planStack(ctx context.Context, p *exportPlan, d *Draft, name string) (c cfn.Change, err error) {
	p.stacks = append(p.stacks, name)
	t := templates{Draft: d, retained: map[string]string{}, final: map[string]string{}}
	var own, inner []cfn.Import
	for _, id := range slices.Sorted(maps.Keys(d.Wanted)) {
		r := d.Ledger.Record.Resources[id]
		adopted := cfn.Import{LogicalID: id, Type: r.ResourceType}
		switch {
		case d.Nested[id] != nil:
			if adopted.Identifier, err = h.planNested(ctx, p, t, id, nestedName(name, id)); err != nil {
				return c, err
			}
			inner = append(inner, adopted)
		case fate(r) == tasks.Exported:
			var missing string
			if adopted.Identifier, missing = physical.Identifier(d.Wanted[id].Schema, r); missing != "" {
				return c, d.Refusal(id, "the state does not have the "+missing+" that CloudFormation knows it by", "Orphan it and import it again, which reads its attributes.")
			}
			own = append(own, adopted)
		}
	}
	c = cfn.Change{Stack: name, Parameters: p.parameters(d)}
	for i, imports := range [][]cfn.Import{own, inner} {
		if c.Imports = imports; len(imports) == 0 {
			continue
		}
		if c.Template, err = t.importing(own, inner[:i*len(inner)], p.stamp()); err != nil {
			return c, err
		}
		p.steps = append(p.steps, c)
	}
	c.Imports, c.Tags, c.Topics = nil, d.Asked.Tags, d.Asked.NotificationARNs
	if c.Template, err = t.whole(p.stamp()); err != nil {
		return c, err
	}
	p.steps = append(p.steps, c)
	c.Template, err = t.own()
	if read := formerly(&cfn.Stack{ID: name, Name: name}, c.Template); read.StackID != "" || cmp.Or(read.StackName, d.Facts.Pseudo.StackName) != d.Facts.Pseudo.StackName {
		h.Note(diag.Diagnostic{
			Severity: diag.Warning, Stack: d.Name, Summary: "the template reads AWS::StackId or AWS::StackName, which CloudFormation gives another value",
			Next: "Write the names that are derived from them into the app first.",
		})
	}
	return c, err
}

// planNested plans a nested stack as one of its own, and returns what its parent imports it by.
func (h *handover) planNested(ctx context.Context, p *exportPlan, parent templates, id, name string) (map[string]string, error) {
	final, err := h.planStack(ctx, p, parent.Nested[id], name)
	if err != nil {
		return nil, err
	}
	bucket, folder := bucketOf(physical.Text(parent.Wanted[id].Record.Properties["TemplateURL"]))
	if bucket == "" {
		return nil, parent.Refusal(id, "its TemplateURL names no bucket", "Create the nested stack with NestedStack of the CDK.")
	}
	publish := func(body []byte) string {
		key := fmt.Sprintf("%x.json", sha256.Sum256(body))
		p.files = append(p.files, file{bucket, key, body})
		return folder + key
	}
	parent.retained[id], parent.final[id] = publish(p.steps[len(p.steps)-1].Template), publish(final.Template)
	return map[string]string{"StackId": name}, nil
}

// nestedName is what AWS::StackName has been in a nested stack, as far as CloudFormation takes it.
func nestedName(parent, id string) string {
	const longest = 128
	name := parent + "-" + id
	if len(name) > longest {
		name = name[:longest-8] + runstore.Digest(name)[:8]
	}
	return name
}

// bucketOf takes the address of an object apart: its bucket, and all before its key.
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

// parameters are the values of a stack, in clear.
func (p *exportPlan) parameters(d *Draft) map[string]string {
	values := maps.Clone(d.Facts.Given)
	for name, declared := range d.Template.Parameters {
		if _, named := declared.SSMType(); declared.NoEcho && !named {
			values[name] = physical.Text(d.Input.Scope.Parameters[name])
			p.secrets = append(p.secrets, values[name], d.Input.Scope.Parameters[name])
		}
	}
	return values
}

// redacted is what CloudFormation has said, without the values that it was given in secret.
func (p *exportPlan) redacted(refused diag.Diagnostics) diag.Diagnostics {
	redactor := secret.NewRedactor(p.secrets, nil)
	for i := range refused {
		refused[i].Detail = redactor.Text(refused[i].Detail)
	}
	return refused
}

// stamp is that of the next step.
func (p *exportPlan) stamp() string { return p.runID + "/" + strconv.Itoa(len(p.steps)+1) }
