package command

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func newStateShow(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show STACK",
		Short: "Show a stack's resources and outputs",
		Long: `Show lists the resources and outputs in a stack's state. On a terminal it names each resource by its construct path,
and --verbose adds the logical ID. In a pipe it prints one line for each resource, which starts with the logical ID.

With --json it prints the state file with all property values, but hides the stack's instance ID, from which the names
of future resources can be predicted.
For a backup use "slipway state pull", and for the outputs alone "slipway outputs".`,
		Example: `  slipway state show guestbook-web --local
  slipway state show guestbook-web --json --local`,
		Args:              oneArgument("the name of a STACK"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runStateShow(cmd.Context(), inv, args) },
	}
	jsonFlag(cmd, new(bool), "print the state file, without the stack's instance ID")
	hidden(cmd.Flags(), func(fs *pflag.FlagSet) {
		fs.Bool("resources", false, "with --json: print only the resources, as cdkd state resources does")
	})
	return cmd
}

func runStateShow(ctx context.Context, inv *invocation, args []string) (err error) {
	b, stack, err := inv.connectToStack(ctx, args[0])
	if err != nil {
		return err
	}
	defer b.close(&err)
	if b.plane.Capabilities().Reports != nil {
		ref := addrs.StackRef{Account: b.selector.Scope.Account, Region: b.selector.Scope.Region, Name: stack}
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "unsupported_in_mode", Summary: "state show reads the state bucket, which callers of a control plane can't read",
		}}.WithNext("Run ", diag.Slipway("state browse").On(ref).With("resources"),
			", which asks the control plane and needs a rule with the command state-pull. ",
			"If you have permissions for the state bucket, add --direct instead.")
	}

	reportInterrupted(ctx, inv.Streams, b.plane, func(h runlog.Header) bool { return h.Stack.Name == stack && b.selector.Scope.Has(h.Stack) })
	states := locate.StatesOf(b.plane)
	files, err := b.selector.Scope.Find(ctx, states, stack)
	if err != nil {
		return err
	}
	onlyResources, _ := inv.cmd.Flags().GetBool("resources")
	if inv.json && !onlyResources {
		body, err := files.Stored(ctx)
		if err != nil {
			return err
		}
		return views.WriteStored(inv.Streams.Out, redactInstanceID(body))
	}
	rec, _, warnings, err := files.LoadLenient(ctx)
	if err != nil {
		return err
	}
	inv.Streams.Diagnostics(warnings)
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, resourcesAsCdkd(rec))
	}
	var list []views.RecordResource
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		r := rec.Resources[id]
		route := r.ProvisionedBy
		if ownstack.Of(r) != nil {
			route = string(provider.RouteCloudFormation)
		}
		list = append(list, views.RecordResource{
			LogicalID: id, ConstructPath: r.ConstructPath(), Type: r.ResourceType, PhysicalID: r.PhysicalID, ProvisionedBy: route,
		})
	}
	entry := views.StateEntry{Stack: files.Name, Region: files.Region, LastModified: time.UnixMilli(rec.LastModified).UTC()}
	if files.Account != states.Account() || b.selector.Scope.Account != "" {
		entry.Account, entry.StatePrefix = files.Account, files.Prefix()
	}
	inv.Streams.Record(entry, list, rec.Outputs)
	noticeUnfinished(ctx, inv.Streams, files, rec)
	for _, o := range rec.Orphans {
		inv.Streams.Notice("Orphan: a rollback has retained %s %s.", o.Resource.ResourceType, o.Resource.PhysicalID)
	}
	return nil
}

// noticeUnfinished names the resources that a stopped or failed run has left unfinished, and the ways out.
func noticeUnfinished(ctx context.Context, streams *views.Streams, files stackstate.Files, rec *state.Record) {
	var names []string
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		if r := rec.Resources[id]; unfinished.Of(r) != nil {
			names = append(names, addrs.InStack(files.Name, id, r.ConstructPath()))
		}
	}
	if len(names) == 0 {
		return
	}

	ways := diag.Say("The next deploy waits for it.")
	journal, _, err := files.LoadJournal(ctx) // Without a journal, no rollback is advised.
	if err == nil && slices.ContainsFunc(journal.Segments, func(seg state.Segment) bool { return len(seg.Operations) > 0 }) {
		ways = diag.Say(ways, " To go back, run ", diag.Slipway("rollback").On(addrs.Outermost(files.StackRef)), ".")
	}
	streams.Notice("Unfinished: %s. AWS has accepted a change that is not known to be stable. %s", strings.Join(names, ", "), ways)
}

// cdkdResource is an item of the list that `cdkd state resources --json` prints.
type cdkdResource struct {
	LogicalID    string         `json:"logicalId"`
	ResourceType string         `json:"resourceType"`
	PhysicalID   string         `json:"physicalId"`
	Dependencies []string       `json:"dependencies"`
	Attributes   map[string]any `json:"attributes"`
}

func resourcesAsCdkd(rec *state.Record) []cdkdResource {
	list := []cdkdResource{}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		r := rec.Resources[id]
		list = append(list, cdkdResource{
			LogicalID: id, ResourceType: r.ResourceType, PhysicalID: r.PhysicalID,
			Dependencies: append([]string{}, r.Dependencies...), Attributes: r.Attributes,
		})
	}
	return list
}
