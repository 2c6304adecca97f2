package migrate

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/aws/cfn"
	"github.com/slipway-cdk/slipway/internal/util/scalar"
	"github.com/slipway-cdk/slipway/pkg/run/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// deployed is what CloudFormation has of a stack and those nested in it. The records are made from that and not from the app, so
// the first diff shows what the app has changed since its last cdk deploy.
type deployed struct {
	*handover
	// stacks and their physical IDs are by the names that Slipway has for them.
	stacks map[string]*cfn.Stack
	ids    map[string]map[string]string
}

// record makes the marked records. It returns none where the stack was taken over before.
func (h *handover) record(ctx context.Context) (family []*statecmd.Stack, err error) {
	old, err := h.cfn.Stack(ctx, h.in.Name)
	switch {
	case err != nil, old == nil && h.root.Ledger.Stands != nil:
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
	from, adopter := deployed{h, map[string]*cfn.Stack{h.root.Name: old}, map[string]map[string]string{}}, NewAdopter(h.Session)
	walk := Walk{Session: h.Session, Deployed: from.read, Claim: func(ctx context.Context, d *Draft, want *Wanted) (*state.Resource, error) {
		return adopter.FromCloudFormation(ctx, d, want, from.ids[d.Name][want.LogicalID])
	}}
	root, err := walk.Stack(ctx, h.root)
	if err != nil {
		return nil, err
	}
	if err := decided(root); err != nil {
		return nil, err
	}
	for _, d := range root.Family() {
		for _, id := range slices.Sorted(maps.Keys(from.ids[d.Name])) {
			if d.Added[id] == nil {
				return nil, d.Refusal(id, "CloudFormation has "+id+", and its template does not", "Deploy the stack with cdk once more, so that it is deleted.")
			}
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
	h.mark = h.root.Ledger.Record.Handover()
	return family, nil
}

// read is drafting.Walk.Deployed.
func (from deployed) read(ctx context.Context, d *Draft) (resolved map[string]string, err error) {
	if in := d.Asked.Passed; in != nil {
		if from.stacks[d.Name], err = from.cfn.Stack(ctx, cmp.Or(from.ids[in.Parent][in.LogicalID], d.Name)); err != nil {
			return nil, err
		}
	}
	old := from.stacks[d.Name]
	if err := from.check(ctx, d, old); err != nil {
		return nil, err
	}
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
	d.Ledger.Record.SetFormer(formerly(old, body))
	if d.Asked.Defaults = nil; d.Asked.Passed != nil {
		return old.Resolved, nil
	}
	given := d.Asked.NoEcho
	d.Asked.Tags, d.Asked.NotificationARNs, d.Asked.Parameters, d.Asked.NoEcho = old.Tags, old.Topics, map[string]string{}, map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(d.Template.Parameters)) {
		p := d.Template.Parameters[name]
		switch usual, has := scalar.Text(p.Default); {
		case given[name] != "":
			d.Asked.NoEcho[name] = given[name]
		case p.NoEcho:
			return nil, valueNeeded(d.Stack, name)
		case !has || usual != old.Parameters[name]:
			d.Asked.Parameters[name] = old.Parameters[name]
		}
	}
	return old.Resolved, nil
}

// formerly are the pseudo parameters that a template has made something of.
func formerly(old *cfn.Stack, body []byte) (f state.Former) {
	if bytes.Contains(body, []byte("AWS::StackId")) {
		f.StackID = old.ID
	}
	if bytes.Contains(body, []byte("AWS::StackName")) {
		f.StackName = old.Name
	}
	return f
}

// check refuses a stack that could not be retired, or that Slipway has too.
func (from deployed) check(ctx context.Context, d *Draft, old *cfn.Stack) error {
	switch {
	case d.Ledger.Stands != nil:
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
