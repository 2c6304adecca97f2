package migration

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/template/signals"
)

// A stack whose instances call cfn-init or cfn-signal is not deleted, but becomes their signal receiver. It keeps its name and its ID, so
// the user data and the IAM policies stay valid, and no resource has to change.

// codeInitUnserved is the code of the plan's warning that cfn-init will fail.
const codeInitUnserved = "cfn_init_unserved"

// hasReceiverTag reports whether a CloudFormation stack is tagged as the signal receiver of a stack that Slipway manages. s may be nil.
func hasReceiverTag(s *cfn.Stack) bool { return s != nil && s.Tags[signals.ReceiverTag] == "true" }

// keepInit gives the entries of a draft the metadata that the receiver will serve, and refuses a cfn-init that would fail after the
// migration. It returns the resources whose metadata cfn-init reads.
func (c *checker) keepInit(d *draft.Stack) (read map[string]bool) {
	old := c.stacks[d.Name]
	read = map[string]bool{}
	calls := signals.Calls(d.Template, d.Facts.Conditions)
	for _, id := range slices.Sorted(maps.Keys(calls)) {
		want := d.Wanted[id]
		r := d.Added[id]
		if want == nil || r == nil {
			continue
		}
		read[id] = calls[id].Init && want.Metadata[signals.InitKey] != nil
		refuse := func(why, next string) {
			if read[id] {
				c.add(tasks.FoundRefusal, d, diag.Diagnostics{{
					Code: codeInitUnserved, Stack: d.Name, LogicalID: id, Path: "Metadata." + signals.InitKey,
					Summary: "cfn-init will fail, so the instances start without their configuration", Detail: why, Next: next,
				}})
			}
		}
		switch {
		case !signals.Receives(want.Type):
			refuse("Slipway serves the metadata of instances and Auto Scaling groups only", "Move the metadata to one of those, and deploy that with cdk first.")
			continue
		case d.Name != c.report.Stack || !calls[id].Served():
			continue // Foresee explains it.
		case old.Name != d.Name:
			refuse("the user data asks for the stack "+old.Name, "Give the stack that name in the app, and leave out --cfn-stack-name.")
			continue
		}
		if value, _ := d.Resolver.Resolve(want.Metadata, "Metadata"); c.staysUnknown(value) {
			refuse("the metadata reads a value that only a deploy can determine", "If the value is not a secret, add an output for it and run `cdk deploy` first.")
			continue
		}
		metadata, err := planner.InitMetadata(intrinsic.NewResolver(d.Input.Scope), want.Resource)
		if err != nil {
			c.failed(d, id, err)
			continue
		}
		r.Attributes = collections.Merge(r.Attributes, map[string]any{provider.SignalsAttribute: metadata})
		d.Receiver = old.ID
		c.add(tasks.FoundBehavior, d, diag.Diagnostics{{
			Code: "signal_receiver", Stack: d.Name, Summary: "CloudFormation's stack " + old.Name + " will stay without its resources, to serve cfn-init and cfn-signal",
			Detail: "an instance that starts during the last steps of the migration finds no metadata", Next: "Migrate while no instance is being launched.",
		}})
	}
	return read
}

// becomeReceiver takes one step towards turning a CloudFormation stack into the signal receiver. One update releases its resources, and
// a second one adds the entries under the same logical IDs, because an update can't change the type of a resource.
func (h *handover) becomeReceiver(ctx context.Context, step string, st *task.Stack) (bool, error) {
	rec := st.Working.Record
	old, err := h.cfn.Stack(ctx, rec.SignalReceiver)
	if err != nil || old.Busy() {
		return false, err
	}
	if old == nil {
		rec.SignalReceiver = ""
		st.Working.Changed = true
		h.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: codeInitUnserved, Stack: st.Name, Summary: "cfn-init will fail, because the CloudFormation stack has been deleted",
			Next: "Deploy a change of each instance and Auto Scaling group that calls it, which creates the signal receiver.",
		})
		return true, nil
	}
	update := func(name string, metadata map[string]string) (bool, error) {
		body, err := signals.ReceiverTemplate(metadata)
		if err != nil {
			return false, err
		}
		change := cfn.Change{Stack: old.ID, Template: body, Tags: map[string]string{signals.ReceiverTag: "true"}, Releases: metadata == nil}
		return h.cfn.Apply(ctx, step+"-"+name, change)
	}
	released, entries, err := h.receiverProgress(ctx, old)
	switch {
	case err != nil:
		return false, err
	case released && entries > 0:
		return true, nil
	case !released:
		if retains, err := h.retain(ctx, step, st); !retains { // Someone may have deployed it since.
			return false, err
		}
		if done, err := update("release", nil); !done {
			return false, err
		}
	}
	return update("serve", h.servedMetadata())
}

// receiverProgress reports whether a stack has released its resources, and how many entries it has got since.
func (h *handover) receiverProgress(ctx context.Context, old *cfn.Stack) (released bool, entries int, err error) {
	body, err := h.cfn.Template(ctx, old.ID)
	if err != nil {
		return false, 0, err
	}
	t, err := template.Parse(body)
	if err != nil {
		return false, 0, err
	}
	return t.Resources[signals.ReceiverAnchor] != nil, len(t.Resources) - 1, nil
}
