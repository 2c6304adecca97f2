package tasks

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// This file builds the state commands that messages advise.

// ImportCommand returns the command that imports resources into a stack, which may be a nested one.
func ImportCommand(stack addrs.StackRef, resources ...Finding) diag.Command {
	return diag.Slipway("import").On(addrs.Outermost(stack)).Append(ImportFlags(stack, resources...)...)
}

// ImportFlags returns the arguments of `slipway import` that name some resources of a stack, which may be a nested one.
func ImportFlags(stack addrs.StackRef, resources ...Finding) (args []diag.Arg) {
	_, nested, _ := strings.Cut(stack.Name+"~", "~")
	for _, r := range resources {
		args = append(args, diag.Arg{Flag: "--resource", Value: strings.ReplaceAll(nested, "~", "/") + r.LogicalID + "=" + r.PhysicalID})
	}
	return args
}

// DriftCommand returns the command that checks a stack for drift. A nested stack is checked with its parent.
func DriftCommand(stack addrs.StackRef, flags ...string) diag.Command {
	return diag.Slipway("drift").On(addrs.Outermost(stack)).Flags(flags...)
}

// MoveCommand returns the command that makes the move of a link. from is the link's source, as --move takes it. The command selects the
// link's stacks, because their names alone also mean the stacks of other accounts and regions.
func MoveCommand(l moves.Link, from string) diag.Command {
	command := diag.Slipway("refactor").Option("--move", from+"="+l.To.String()).On(l.Target())
	if l.Left == "" {
		command = command.On(l.Source())
	}
	return command
}

// WarningOfCDKStorage returns the line that warns of stacks which keep the asset storage of cdk bootstrap, with the command that moves their
// assets. The stacks are in one account and region.
func WarningOfCDKStorage(stacks []addrs.StackRef, flags ...string) diag.Text {
	deploy := diag.Slipway("deploy").On(stacks...).Flags("--exclusively", "--use-cdk-bootstrap-assets=false").Flags(flags...)
	return diag.Say("`cdk gc` would delete the assets that stay in the storage of cdk bootstrap until you run ", deploy)
}

// AdviceForDeleted returns the way out for resources that the state has and AWS does not. For a store that can have backups, it begins
// with a restore, because a new one would be empty.
func AdviceForDeleted(stack addrs.StackRef, deleted ...Finding) diag.Text {
	return AdviceForDeletedBeforeMoves(stack, nil, deleted...)
}

// AdviceForDeletedBeforeMoves is AdviceForDeleted for a plan whose moves have not been applied yet. sources has the addresses at which the
// state still has the resources that move, by their new logical IDs.
func AdviceForDeletedBeforeMoves(stack addrs.StackRef, sources map[string]moves.Resource, deleted ...Finding) diag.Text {
	ids := map[string][]string{}
	var storeIDs []string
	var stores []Finding
	for _, f := range deleted {
		at, moving := sources[f.LogicalID]
		if !moving {
			at = moves.Resource{Stack: stack.Name, LogicalID: f.LogicalID}
		}
		ids[at.Stack] = append(ids[at.Stack], at.LogicalID)
		if planrisk.IsStore(f.Type) && !resourcetype.Of(f.Type).NoBackups {
			stores = append(stores, f)
			storeIDs = append(storeIDs, f.LogicalID)
		}
	}

	remove := diag.Join(" and ", collections.Map(slices.Sorted(maps.Keys(ids)), func(name string) diag.Command {
		return addrs.RemoveCommand(addrs.StackRef{Account: stack.Account, Region: stack.Region, Name: name}, ids[name]...)
	})...)
	if len(stores) == 0 {
		return diag.Say("To recreate what was deleted, run ", remove, " and deploy again.")
	}
	return diag.Say("Restore ", strings.Join(storeIDs, ", "), " from a backup. Then run ", remove, " and ", ImportCommand(stack, stores...),
		", and deploy again. If the restored resource has another name, import that one. To get an empty one instead, leave out the import.")
}

// AdviceForDeleted returns the way out for the stack's deleted resources. It is empty if the stack has none.
func (s DriftStack) AdviceForDeleted() diag.Text {
	var deleted []Finding
	for _, f := range s.Resources {
		if f.Status == Deleted {
			deleted = append(deleted, f)
		}
	}
	if len(deleted) == 0 {
		return diag.Text{}
	}
	return AdviceForDeleted(addrs.StackRef{Account: s.Account, Region: s.Region, Name: s.Stack}, deleted...)
}

// Advice says how to resolve the drift of a report, for a deploy that it has stopped.
func (r DriftReport) Advice() diag.Text {
	var sentences []diag.Text
	for _, s := range r.Stacks {
		if s.Count(Modified) > 0 {
			command := DriftCommand(addrs.StackRef{Account: s.Account, Region: s.Region, Name: s.Stack})
			sentences = append(sentences, diag.Say("For the modified resources of ", s.Stack, ", run ", command, " with --revert or --accept."))
		}
		sentences = append(sentences, s.AdviceForDeleted())
	}
	return diag.Join(" ", sentences...)
}
