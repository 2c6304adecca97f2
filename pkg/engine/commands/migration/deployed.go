package migration

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/imports"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// deployed is a stack and its nested stacks as CloudFormation has them. The state is built from that and not from the app, so the first
// diff shows what the app has changed since its last cdk deploy.
type deployed struct {
	*imports.Adopter
	cfn cfn.Service
	// stacks and ids, the physical IDs of their resources, are keyed by Slipway's names for the stacks.
	stacks map[string]*cfn.Stack
	ids    map[string]map[string]string
	// gone names the stacks of CloudFormation that count as deleted already. reliedOn has those among them that import an export.
	gone     []string
	reliedOn map[string]bool
}

// buildState builds the state of each stack, with its marker. It returns no stacks if the migration has already been completed.
func (h *handover) buildState(ctx context.Context) (family []*task.Stack, err error) {
	old, err := h.cfn.Stack(ctx, h.in.Name)
	if hasReceiverTag(old) {
		old = nil
	}
	switch {
	case err != nil, old == nil && h.root.Working.Persisted != nil:
		return nil, err
	case old == nil && h.in.All:
		h.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: codes.StackNotFound, Stack: h.root.Name,
			Summary: "neither CloudFormation nor Slipway has the stack in " + h.root.Region + " of account " + h.root.Account,
		})
		return nil, nil
	case old == nil:
		return nil, h.root.Refusal("stack_not_found", "", "CloudFormation has no stack "+h.in.Name+" in "+h.root.Region,
			"Name it with --cfn-stack-name, if it is called otherwise.")
	case old.Parent != "":
		return nil, h.root.Refusal("stack_is_nested", "", old.Name+" is nested in "+cfn.Name(old.Parent), "Take over the outermost stack.")
	}
	if err := h.checkReaders(ctx, old); err != nil {
		return nil, err
	}
	from := newChecker(h.Session, h.root)
	from.migrating = true
	from.acceptsUpdates = h.in.UpdateCustom
	from.gone = h.in.After
	root, err := from.examine(ctx, h.root, old)
	from.failed(nil, "", err)
	if cmp.Or(err, from.transient, from.throttled) == nil {
		// The lock is taken this late so that the migrations of several stacks can read their resources at the same time.
		if err := h.AwaitOwners(ctx); err != nil {
			return nil, err
		}
		from.checkOwners(ctx, root)
	}
	h.after = slices.Sorted(maps.Keys(from.reliedOn))
	if err := from.announce(h.root.StackRef); err != nil {
		return nil, err
	}
	for _, d := range root.Family() {
		for id := range d.Added {
			customresource.SetStackID(d.Added[id], from.stacks[d.Name].ID)
		}
		if err := from.Apply(ctx, d); err != nil {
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

func protected(st *task.Stack, old *cfn.Stack) diag.Diagnostics {
	return st.Refusal("termination_protection", "", "CloudFormation protects its stack "+old.Name+" against termination",
		"Turn that off: aws cloudformation update-termination-protection --no-enable-termination-protection --stack-name "+old.Name)
}

func notInTemplate(d *draft.Stack, id string) diag.Diagnostics {
	return d.Refusal("template_differs", id, "CloudFormation has "+id+", and its template does not",
		"Deploy the stack with cdk once more, so that it is deleted.")
}

// load gives a draft its deployed template and parameters. It returns the NoEcho parameters that have no value.
func (from deployed) load(ctx context.Context, d *draft.Stack) (missing []string, err error) {
	if in := d.Requested.Passed; in != nil {
		if from.stacks[d.Name], err = from.cfn.Stack(ctx, cmp.Or(from.ids[in.Parent][in.LogicalID], d.Name)); err != nil {
			return nil, err
		}
	}
	old := from.stacks[d.Name]
	if err := checkSteady(d, old); err != nil {
		return nil, err
	}

	var ids map[string]string
	var listing errgroup.Group
	listing.Go(func() (err error) {
		ids, err = from.cfn.Resources(ctx, old.ID)
		return err
	})
	body, err := withAppText{from.cfn, from.Session, d.Name}.Template(ctx, old.ID)
	if err := cmp.Or(listing.Wait(), err); err != nil {
		return nil, err
	}
	from.ids[d.Name] = ids

	if d.Template, err = template.Parse(body); err != nil {
		return nil, err
	}
	d.Working.Record.SetFormer(formerly(old, body))
	d.Requested.Defaults = nil
	if d.Requested.Passed != nil {
		return nil, nil
	}
	given := d.Requested.NoEcho
	d.Requested.Tags = old.Tags
	d.Requested.NotificationARNs = old.Topics
	d.Requested.Parameters = map[string]string{}
	d.Requested.NoEcho = map[string]string{}
	readByDefault := template.SSMParameters(d.Template, nil)
	for _, name := range slices.Sorted(maps.Keys(d.Template.Parameters)) {
		p := d.Template.Parameters[name]
		_, fromSSM := p.SSMType()
		_, resolved := old.Resolved[name]
		switch defaultValue, has := jsonvalue.ScalarText(p.Default); {
		case given[name] != "":
			d.Requested.NoEcho[name] = given[name]
		case p.NoEcho:
			missing = append(missing, name)
		case fromSSM && !resolved && has && !slices.Contains(readByDefault, defaultValue):
			// CloudFormation returns both the name and the value of an SSM parameter. Some emulators return only the value, in place of the
			// name. The default then serves for a parameter that is never read, such as the CDK's BootstrapVersion.
		case !has || defaultValue != old.Parameters[name]:
			d.Requested.Parameters[name] = old.Parameters[name]
		}
	}
	return missing, nil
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

// checkSteady refuses a stack that CloudFormation can't update, or that already has state in Slipway.
func checkSteady(d *draft.Stack, old *cfn.Stack) error {
	switch {
	case d.Working.Persisted != nil:
		return d.Refusal("stack_exists", "", "stack "+d.Name+" already has state, in addition to the stack in CloudFormation",
			stackgroup.DataOf(d.Working.Persisted).Sentence(), " Destroy it, or remove its state with ", addrs.RemoveCommand(d.StackRef), ".")
	case old == nil:
		return d.Refusal("stack_not_found", "", "CloudFormation has lost the nested stack "+d.Name, "Deploy the app with cdk once more.")
	case !old.Steady():
		return d.Refusal("cloudformation_stack_busy", "", "CloudFormation's stack "+old.Name+" is "+old.Status, "Wait for it, or repair it there.")
	}
	return nil
}

// concurrentListings limits the concurrent requests to CloudFormation, whose rate limits are low.
const concurrentListings = 4

// exportsInUse returns an error for each CloudFormation stack that imports from a stack.
func (from deployed) exportsInUse(ctx context.Context, d *draft.Stack) (diag.Diagnostics, error) {
	exports := from.stacks[d.Name].Exports
	importers := make([][]string, len(exports))
	var group errgroup.Group
	group.SetLimit(concurrentListings)
	for i, export := range exports {
		group.Go(func() (err error) {
			importers[i], err = from.cfn.Importers(ctx, export)
			return err
		})
	}
	err := group.Wait()
	var inUse diag.Diagnostics
	seen := map[string]bool{}
	for i, export := range exports {
		for _, importer := range importers[i] {
			// The name of a nested stack begins with that of its parent.
			gone := false
			for _, name := range from.gone {
				if strings.HasPrefix(importer+"-", name+"-") {
					gone = true
					from.reliedOn[name] = true
				}
			}
			if !seen[importer] && !gone {
				seen[importer] = true
				inUse = append(inUse, d.Refusal(codes.ExportInUse, "", "CloudFormation's stack "+importer+" imports "+export,
					"Migrate "+importer+" first. CloudFormation can't delete a stack while its exports are in use.")...)
			}
		}
	}
	return inUse, err
}

// warnStackPolicy warns that a migration ends the protection of a stack policy. The user sees that before approving the migration.
func (c *checker) warnStackPolicy(ctx context.Context, d *draft.Stack) {
	old := c.stacks[d.Name]
	warning := diag.Diagnostic{
		Severity: diag.Warning, Code: "setting_not_migrated", Stack: d.Name,
		Summary: "the stack policy of " + old.Name + " will no longer protect its resources",
		Next:    "Slipway does not enforce stack policies. Write the rules as a plan policy.",
	}
	policy, err := c.cfn.StackPolicy(ctx, old.ID)
	c.noteThrottling(err)
	if err != nil {
		warning.Summary = "Slipway can't check whether " + old.Name + " has a stack policy"
		warning.Detail = err.Error()
	}
	if strings.Contains(policy, `"Deny"`) && (strings.Contains(policy, `"Update:*"`) || strings.Contains(policy, `"Update:Modify"`)) {
		warning.Detail = "it denies updates, so it may also deny the one that sets the resources to Retain"
		warning.Next += " If the migration fails at that step, allow Update:Modify with `aws cloudformation set-stack-policy`, and repeat it."
	}
	if err != nil || policy != "" {
		c.Session.Note(warning)
	}
}
