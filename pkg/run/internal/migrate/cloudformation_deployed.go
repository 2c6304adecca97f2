package migrate

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/aws/cfn"
	"github.com/slipway-cdk/slipway/internal/model/customresource"
	"github.com/slipway-cdk/slipway/internal/util/scalar"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// deployed is a stack and its nested stacks as CloudFormation has them. The state is built from that and not from the app, so the first
// diff shows what the app has changed since its last cdk deploy.
type deployed struct {
	*handover
	// stacks and ids, the physical IDs of their resources, are keyed by Slipway's names for the stacks.
	stacks map[string]*cfn.Stack
	ids    map[string]map[string]string
}

// buildState builds the state of each stack, with its marker. It returns no stacks if the migration has already been completed.
func (h *handover) buildState(ctx context.Context) (family []*statecmd.Stack, err error) {
	old, err := h.cfn.Stack(ctx, h.in.Name)
	switch {
	case err != nil, old == nil && h.root.Working.Persisted != nil:
		return nil, err
	case old == nil:
		return nil, h.root.Refusal("", "CloudFormation has no stack "+h.in.Name+" in "+h.root.Region, "Name it with --cfn-stack-name, if it is called otherwise.")
	case old.Parent != "":
		return nil, h.root.Refusal("", old.Name+" is nested in "+cfn.Name(old.Parent), "Take over the outermost stack.")
	case old.Protected:
		return nil, h.root.Refusal("", "CloudFormation protects its stack "+old.Name+" against termination",
			"Turn that off: aws cloudformation update-termination-protection --no-enable-termination-protection --stack-name "+old.Name)
	}
	if err := h.LockOwners(ctx); err != nil {
		return nil, err
	}
	from, adopter := deployed{h, map[string]*cfn.Stack{h.root.Name: old}, map[string]map[string]string{}}, newAdopter(h.Session)
	walk := drafter{Session: h.Session, Deployed: from.read, Claim: func(ctx context.Context, d *stackDraft, want *wantedResource) (*state.Resource, error) {
		return adopter.FromCloudFormation(ctx, d, want, from.ids[d.Name][want.LogicalID])
	}}
	root, err := walk.Stack(ctx, h.root)
	if err != nil {
		return nil, err
	}
	if err := requireTemplates(root); err != nil {
		return nil, err
	}
	for _, d := range root.Family() {
		for _, id := range slices.Sorted(maps.Keys(from.ids[d.Name])) {
			if d.Added[id] == nil {
				return nil, d.Refusal(id, "CloudFormation has "+id+", and its template does not", "Deploy the stack with cdk once more, so that it is deleted.")
			}
			customresource.SetStackID(d.Added[id], from.stacks[d.Name].ID)
		}
		if err := adopter.Apply(ctx, d); err != nil {
			return nil, err
		}
		setMark(d.Stack, &state.Handover{
			Version: state.HandoverVersion, Command: "import", RunID: h.Request.RunID,
			Stacks: []string{from.stacks[d.Name].ID}, Resources: digest(from.ids[d.Name]),
		})
		family = append(family, d.Stack)
	}
	h.mark = h.root.Working.Record.Handover()
	return family, nil
}

// read implements drafter.Deployed.
func (from deployed) read(ctx context.Context, d *stackDraft) (resolved map[string]string, err error) {
	if in := d.Requested.Passed; in != nil {
		if from.stacks[d.Name], err = from.cfn.Stack(ctx, cmp.Or(from.ids[in.Parent][in.LogicalID], d.Name)); err != nil {
			return nil, err
		}
	}
	old := from.stacks[d.Name]
	if err := from.check(ctx, d, old); err != nil {
		return nil, err
	}
	from.warnStackPolicy(ctx, d, old)
	if from.ids[d.Name], err = from.cfn.Resources(ctx, old.ID); err != nil {
		return nil, err
	}
	body, err := from.cfn.Template(ctx, old.ID)
	if err != nil {
		return nil, err
	}
	if d.Template, err = template.Parse(body); err != nil {
		return nil, err
	}
	d.Working.Record.SetFormer(formerly(old, body))
	if d.Requested.Defaults = nil; d.Requested.Passed != nil {
		return old.Resolved, nil
	}
	given := d.Requested.NoEcho
	d.Requested.Tags, d.Requested.NotificationARNs, d.Requested.Parameters, d.Requested.NoEcho = old.Tags, old.Topics, map[string]string{}, map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(d.Template.Parameters)) {
		p := d.Template.Parameters[name]
		switch defaultValue, has := scalar.Text(p.Default); {
		case given[name] != "":
			d.Requested.NoEcho[name] = given[name]
		case p.NoEcho:
			return nil, valueNeeded(d.Stack, name)
		case !has || defaultValue != old.Parameters[name]:
			d.Requested.Parameters[name] = old.Parameters[name]
		}
	}
	return old.Resolved, nil
}

// formerly returns CloudFormation's values of AWS::StackId and AWS::StackName, each only if the template uses it.
func formerly(old *cfn.Stack, body []byte) (f state.Former) {
	if bytes.Contains(body, []byte("AWS::StackId")) {
		f.StackID = old.ID
	}
	if bytes.Contains(body, []byte("AWS::StackName")) {
		f.StackName = old.Name
	}
	return f
}

// check refuses a stack that CloudFormation could not delete, or that already has state in Slipway.
func (from deployed) check(ctx context.Context, d *stackDraft, old *cfn.Stack) error {
	switch {
	case d.Working.Persisted != nil:
		return d.Refusal("", "stack "+d.Name+" already has state, in addition to the stack in CloudFormation", "Destroy it, or remove its state with `slipway state rm`.")
	case old == nil:
		return d.Refusal("", "CloudFormation has lost the nested stack "+d.Name, "Deploy the app with cdk once more.")
	case !old.Steady():
		return d.Refusal("", "CloudFormation's stack "+old.Name+" is "+old.Status, "Wait for it, or repair it there.")
	}
	for _, export := range old.Exports {
		importers, err := from.cfn.Importers(ctx, export)
		if err != nil {
			return err
		}
		if len(importers) > 0 {
			return d.Refusal("", "CloudFormation's stack "+importers[0]+" imports "+export, "Migrate "+importers[0]+" first. CloudFormation can't delete a stack while its exports are in use.")
		}
	}
	return nil
}

// warnStackPolicy warns that a migration ends the protection of a stack policy. The user sees that before approving the migration.
func (from deployed) warnStackPolicy(ctx context.Context, d *stackDraft, old *cfn.Stack) {
	reader, ok := from.cfn.Service.(cfn.PolicyReader)
	if !ok {
		return
	}
	warning := diag.Diagnostic{
		Severity: diag.Warning, Stack: d.Name, Summary: "the stack policy of " + old.Name + " will no longer protect its resources",
		Next: "Slipway does not enforce stack policies. Write the rules as a plan policy.",
	}
	policy, err := reader.StackPolicy(ctx, old.ID)
	if err != nil {
		warning.Summary = "Slipway can't check whether " + old.Name + " has a stack policy"
		warning.Detail = err.Error()
	}
	if err != nil || policy != "" {
		from.Note(warning)
	}
}
