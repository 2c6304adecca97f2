package migration

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/template/signals"
)

// exportPlan has everything that an export sends to CloudFormation. It contains secrets, so it is not stored and every turn rebuilds it.
type exportPlan struct {
	// runID is the run that started the export.
	runID string
	// stacks has the names of the new CloudFormation stacks, outermost first.
	stacks []string
	files  []templateFile
	// steps can be rolled back, but final can't.
	steps   []exportStep
	final   cfn.Change
	secrets []any
}

// exportStep is one change set of an export.
type exportStep struct {
	cfn.Change
	at position
}

// maxImports is the most resources that a change set can import (ResourcesToImport in the API's model).
const maxImports = 200

// templateFile is the template of a nested stack in the app's asset bucket.
type templateFile struct {
	bucket, key string
	body        []byte
}

// exportAction returns what an export does with a resource, or "" if the resource can't be exported. CloudFormation recreates custom
// resources, and the policies and schemas that it can't import.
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
	root, err := (&draft.Builder{Session: h.Session}).Stack(ctx, h.root)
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
	refused = append(refused, h.obstacles(root)...)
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

// obstacles returns the errors of exportObstacles, and reports its warnings. An export that has begun has passed the rules of the release
// that began it, with the flags of that command. It is stopped only if a destructive Create request may still be ahead.
func (h *handover) obstacles(root *draft.Stack) (refused diag.Diagnostics) {
	switch {
	case h.mark == nil:
		for _, problem := range exportObstacles(root, h.in) {
			if problem.Severity == diag.Error {
				refused = append(refused, problem)
			} else {
				h.Note(problem)
			}
		}
	case !h.mark.Decided:
		for _, d := range root.Family() {
			for _, id := range slices.Sorted(maps.Keys(d.Working.Record.Resources)) {
				for _, problem := range destructiveCreate(d, id, d.Working.Record.Resources[id]) {
					problem = problem.WithNext("Roll the export back with ", diag.Slipway("export").On(h.root.StackRef).Flags("--abort"), ". ", problem.Next)
					refused = append(refused, problem)
				}
			}
		}
	}
	return refused
}

// inOwnStacks refuses the resources that are still in CloudFormation stacks of their own, because a resource can be in only one stack.
func (h *handover) inOwnStacks(ctx context.Context, d *draft.Stack) (diag.Diagnostics, error) {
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
func (h *handover) undeployed(ctx context.Context, d *draft.Stack) (refused diag.Diagnostics, failure error) {
	in := d.Input
	in.Record, in.Kept = d.Working.Persisted, func(id string, m intrinsic.Mark) (any, bool) {
		value, same, err := d.Places.Unchanged(ctx, id, m, d.Working.Record.Resources[id])
		failure = errors.Join(failure, err)
		return value, same
	}
	result, _ := h.Planner.Compute(ctx, d.StackRef, in) // Whatever it refuses is also listed as a change.
	// A deploy points the grants for cfn-init at the signal receiver, by the stack's name. They cover the exported stack too.
	granted, err := signals.GrantReceiver(d.Template)
	if err != nil {
		return nil, err
	}
	asGranted := result
	if granted != d.Template {
		in.Template = granted
		asGranted, _ = h.Planner.Compute(ctx, d.StackRef, in)
	}
	for _, c := range result.Changes {
		changes := func(other diff.Change) bool { return other.LogicalID == c.LogicalID && other.Action != diff.ActionNone }
		if c.Action == diff.ActionNone || !slices.ContainsFunc(asGranted.Changes, changes) {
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

// blockers returns an error for each thing that must be done before this export, or that would be lost with the state.
func (h *handover) blockers(d *draft.Stack) (refused diag.Diagnostics) {
	add := func(id, summary, next string) {
		refused = append(refused, d.Refusal(codeNotExportable, id, summary, next)...)
	}
	rec := d.Working.Record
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
			add(old.LogicalID, old.Resource.PhysicalID+" awaits its deletion", "Deploy the stack with --full-wait first.")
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
func (h *handover) planStack(ctx context.Context, p *exportPlan, d *draft.Stack, name string) (c cfn.Change, err error) {
	p.stacks = append(p.stacks, name)
	t := templates{Stack: d, retained: map[string]string{}, final: map[string]string{}}
	order, err := diff.Graph(d.Input).TopologicalOrder()
	if err != nil {
		return c, err
	}
	var own, inner []cfn.Import
	for _, id := range order {
		if r := d.Working.Record.Resources[id]; r != nil && d.Wanted[id] != nil && d.Nested[id] == nil && exportAction(r) == tasks.Exported {
			identifier, _ := physical.Identifier(d.Wanted[id].Schema, r) // exportObstacles has refused an incomplete one.
			own = append(own, cfn.Import{LogicalID: id, Type: r.ResourceType, Identifier: identifier})
		}
	}
	for _, id := range slices.Sorted(maps.Keys(d.Nested)) {
		identifier, err := h.planNested(ctx, p, t, id, nestedName(name, id))
		if err != nil {
			return c, err
		}
		inner = append(inner, cfn.Import{LogicalID: id, Type: d.Wanted[id].Type, Identifier: identifier})
	}
	c = cfn.Change{Stack: name, Parameters: p.parameters(d)}
	if err := p.addImports(t, c, own, inner); err != nil {
		return c, err
	}
	c.Tags = d.Requested.Tags
	c.Topics = d.Requested.NotificationARNs
	at := position{step: p.lastStep() + 1}
	if c.Template, err = t.retainedTemplate(at.stamp(p.runID)); err != nil {
		return c, err
	}
	p.steps = append(p.steps, exportStep{c, at})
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

// addImports adds the steps that import a stack's own resources, which must be in dependency order, and then its nested stacks. A step
// with more than maxImports resources has several change sets.
func (p *exportPlan) addImports(t templates, c cfn.Change, own, inner []cfn.Import) (err error) {
	var batches [][]cfn.Import
	for _, imports := range [][]cfn.Import{own, inner} {
		at := position{step: p.lastStep() + 1, left: (len(imports) + maxImports - 1) / maxImports}
		for batch := range slices.Chunk(imports, maxImports) {
			slices.SortFunc(batch, func(a, b cfn.Import) int { return strings.Compare(a.LogicalID, b.LogicalID) })
			batches = append(batches, batch)
			at.left--
			c.Imports = batch
			if c.Template, err = t.importTemplate(batches, at.stamp(p.runID)); err != nil {
				return err
			}
			p.steps = append(p.steps, exportStep{c, at})
		}
	}
	return nil
}

// planNested plans a nested stack as a standalone stack, and returns the identifier by which its parent imports it.
func (h *handover) planNested(ctx context.Context, p *exportPlan, parent templates, id, name string) (map[string]string, error) {
	final, err := h.planStack(ctx, p, parent.Nested[id], name)
	if err != nil {
		return nil, err
	}
	address := physical.Text(parent.Wanted[id].Record.Properties["TemplateURL"])
	bucket, folder := bucketOf(address)
	if bucket == "" {
		return nil, parent.Refusal(codeNotExportable, id, "its TemplateURL names no bucket", "Create the nested stack with NestedStack of the CDK.")
	}
	publish := func(body []byte) string {
		key := fmt.Sprintf("%x.json", sha256.Sum256(body))
		p.files = append(p.files, templateFile{bucket, key, body})
		return folder + key
	}
	parent.retained[id] = publish(p.steps[len(p.steps)-1].Template)
	written, err := encoded(parent.Nested[id].Written)
	if key, inFolder := strings.CutPrefix(address, folder); inFolder && assetKey.MatchString(key) && bytes.Equal(final.Template, written) {
		// The parent keeps the app's TemplateURL, so that `cdk diff` shows no change. A deploy does not publish this asset.
		p.files = append(p.files, templateFile{bucket, key, final.Template})
	} else {
		parent.final[id] = publish(final.Template)
	}
	return map[string]string{"StackId": name}, err
}

// assetKey matches the S3 key of a nested template that the CDK has named after a hash of its content. No other template has that key.
var assetKey = regexp.MustCompile(`[0-9a-f]{64}\.json$`)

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
func (p *exportPlan) parameters(d *draft.Stack) map[string]string {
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

// lastStep returns the number of the last step that has been planned, or 0.
func (p *exportPlan) lastStep() int {
	if len(p.steps) == 0 {
		return 0
	}
	return p.steps[len(p.steps)-1].at.step
}

// batched reports whether a step has several change sets.
func (p *exportPlan) batched() bool {
	return slices.ContainsFunc(p.steps, func(s exportStep) bool { return s.at.left > 0 })
}
