package planner

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A migrated stack can keep the asset storage of cdk bootstrap. Package submit prepares the templates for the storage that the sidecar
// names. This file carries that choice over to the next sidecar, and has the rules about it.

func (c *planning) hasKeptCDKStorage() bool {
	return stackstate.KeepsCDKStorage(c.working.Sidecar.Next)
}

// keepsCDKStorage returns File.CDKStorage.
func (c *planning) keepsCDKStorage() bool {
	if c.at.command != runlog.CommandDeploy || c.req.Options.MoveAssets || c.stack.Redirected {
		return false
	}
	return c.stack.CDKStorage || c.hasKeptCDKStorage()
}

// checkAssetStorage refuses templates that were prepared for the other storage. That happens to a run that has waited for a migration or
// for the move of the assets.
func (c *planning) checkAssetStorage() diag.Diagnostics {
	s := c.stack
	wouldMove := s.Redirected && c.hasKeptCDKStorage() && !c.req.Options.MoveAssets
	wouldMoveBack := s.CDKStorage && !c.hasKeptCDKStorage() && c.working.Persisted != nil
	if s.Moved != nil || !(wouldMove || wouldMoveBack) {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Summary: "the asset storage of the stack has changed since this run was requested", Next: "Deploy again.",
	}}
}

// warnOfUnmovedAssets warns of a deploy that is to move the assets, and has no storage to move them to.
func (c *planning) warnOfUnmovedAssets() diag.Diagnostics {
	if !c.req.Options.MoveAssets || !c.hasKeptCDKStorage() || c.stack.Redirected || len(c.stack.AssetNames) == 0 {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Warning, Summary: "the assets stay in the storage of cdk bootstrap, where `cdk gc` would delete them",
		Detail: "Slipway has no storage of its own in this account and region, or cdk.json or the control plane turns it off",
	}}.WithNext(diag.Slipway("doctor"), " says how to set it up. The next deploy after that moves the assets.")
}

// warnOfCDKGarbageCollection returns one warning for each account and region with stacks that keep the storage of cdk bootstrap.
func (d *deployment) warnOfCDKGarbageCollection() (diags diag.Diagnostics) {
	byPlace := map[addrs.StackRef][]addrs.StackRef{}
	for i, s := range d.req.Stacks {
		if d.plans[i].file.CDKStorage {
			place := addrs.StackRef{Account: s.Account, Region: s.Region}
			byPlace[place] = append(byPlace[place], s.StackRef)
		}
	}
	for _, place := range slices.SortedFunc(maps.Keys(byPlace), stackgroup.Compare) {
		diags = append(diags, diag.Diagnostic{Severity: diag.Warning}.WithSummary(tasks.WarningOfCDKStorage(byPlace[place])))
	}
	return diags
}
