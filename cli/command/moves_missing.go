package command

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/appmoves"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// refuseMissingMoves refuses a deploy of some stacks if the file of moves beside cdk.json would move a stateful resource, and their assembly
// would not. The assembly has no copy or an older one after `cdk synth`, and an older one after `refactor --write`. home has the account
// and the region of environment-agnostic stacks.
func (b *backend) refuseMissingMoves(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, home addrs.StackRef) error {
	copied, err := appmoves.File(asm)
	if err != nil {
		return err
	}

	body, err := input.File(moves.FileName, limits.Settings)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return moves.Unreadable(err)
	}
	if copied != nil && bytes.Equal(copied, body) {
		return nil
	}

	entries, err := moves.Parse(body)
	if err != nil {
		return err
	}
	inAssembly, err := appmoves.Entries(asm)
	if err != nil {
		return err
	}

	search := appmoves.NewPendingSearch(entries, asm, stacks, home)
	if len(inAssembly) > 0 {
		search = search.Without(appmoves.NewPendingSearch(inAssembly, asm, stacks, home))
	}
	stateful := func(l moves.Link) bool { return planrisk.IsStateful(l.To.Type) }
	l, err := search.First(ctx, b.stackViews().Resources, stateful)
	if l == nil {
		return nil
	}

	lacks := moves.FileName
	if copied != nil {
		lacks = "an entry of " + moves.FileName
	}
	dir := asm.Dir
	if here, err := os.Getwd(); err == nil {
		if below, err := filepath.Rel(here, dir); err == nil && filepath.IsLocal(below) {
			dir = below
		}
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "move_missed", Stack: l.Target().Name,
		Summary: "the cloud assembly lacks " + lacks + ", so the deploy would replace a stateful resource with an empty one",
		Detail:  appmoves.DescribePending(l, err),
		Next:    "Copy the file into the assembly: `" + copyMovesCommand(runtime.GOOS, dir) + "`.",
	}}
}

// copyMovesCommand returns the command that copies the file of moves into a directory. Both cmd.exe and PowerShell have copy.
func copyMovesCommand(goos, dir string) string {
	if goos == "windows" {
		return "copy " + moves.FileName + " " + texts.ForShell(dir)
	}
	return "cp " + moves.FileName + " " + texts.ForShell(dir+"/")
}

// refuseRolloutWithoutMoves is refuseMissingMoves for each account and region of a rollout. asm may be nil.
func (b *backend) refuseRolloutWithoutMoves(ctx context.Context, o *spec.Order, asm *assembly.Assembly) error {
	if asm == nil {
		return nil
	}
	account, region, err := b.plane.Identity(ctx)
	if err != nil {
		return err
	}
	targets := map[addrs.StackRef][]spec.Target{}
	for _, t := range o.Targets() {
		home := addrs.StackRef{Account: cmp.Or(t.Place.Account, account), Region: cmp.Or(t.Place.Region, region)}
		targets[home] = append(targets[home], t)
	}
	for _, home := range slices.SortedFunc(maps.Keys(targets), stackgroup.Compare) {
		if err := b.refuseMissingMoves(ctx, asm, spec.Among(asm, targets[home]...), home); err != nil {
			return err
		}
	}
	return nil
}
