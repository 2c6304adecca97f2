package plan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
)

// DeploymentInput is what a deployment's plan is built from.
type DeploymentInput struct {
	// Destroy plans the removal of the stacks, dependents first. No assets are published.
	Destroy bool
	// Rollback plans a rollback of each stack, in the same order as a destroy.
	Rollback bool
	Assets   []DeploymentAsset
	Stacks   []DeploymentStack
}

// DeploymentAsset is an asset to publish.
type DeploymentAsset struct {
	// ID is the asset's hash, or another key that is unique to the asset.
	ID   string
	Name string // the display name
}

// DeploymentStack is one stack of a deployment.
type DeploymentStack struct {
	// ID identifies the stack in the deployment. It defaults to Name.
	ID   string
	Name string
	// ChildRun is the ID of the separate run that works on this stack. The stack's operation in the deployment starts that run.
	ChildRun string
	// DependsOn lists the IDs or names of the stacks to wait for. Stacks that are not in the deployment are ignored.
	DependsOn []string
	// Assets lists the IDs of the assets that must be published before the stack is deployed.
	Assets []string
}

// BuildDeployment plans a deployment. Each asset gets an operation "asset.{id}". Each stack gets an operation "stack.{id}", which waits
// for the stack's assets and for the stacks that it depends on.
//
// A destroy has only stack operations, in reverse dependency order. They are in the cleanup phase, so that one failure does not keep
// unrelated stacks from being destroyed.
//
// Two stacks with the same name in different environments become "stack.{name}" and "stack.{name}~2". A stack that depends on that name
// waits for both.
func BuildDeployment(in DeploymentInput) Plan {
	p := Plan{Version: Version}
	backward := in.Destroy || in.Rollback
	assets := map[string]bool{}
	if !backward {
		for _, a := range in.Assets {
			if assets[a.ID] {
				continue
			}
			assets[a.ID] = true
			name := cmp.Or(a.Name, a.ID)
			p.Operations = append(p.Operations, Operation{
				ID: assetname.Operation(a.ID), Kind: KindAsset, Action: ActionPublish, Phase: PhaseForward, LogicalID: name,
			})
		}
	}
	ids := make([]string, len(in.Stacks))
	// A stack's DependsOn may name another stack by ID or by name. The map "called" translates either to operation IDs.
	called := map[string][]string{}
	taken := map[string]bool{}
	for i, s := range in.Stacks {
		name := cmp.Or(s.ID, s.Name)
		id := "stack." + name
		for n := 2; taken[id]; n++ {
			id = fmt.Sprintf("stack.%s~%d", name, n)
		}
		taken[id] = true
		ids[i] = id
		called[name] = append(called[name], id)
		if s.Name != name {
			called[s.Name] = append(called[s.Name], id)
		}
	}
	first := len(p.Operations)
	for i, s := range in.Stacks {
		op := Operation{
			ID: ids[i], Kind: KindStack, Action: ActionDeploy, Phase: PhaseForward, LogicalID: s.Name, ChildRun: s.ChildRun,
		}
		if in.Destroy {
			op.Action = ActionDestroy
			op.Phase = PhaseCleanup
		}
		if in.Rollback {
			op.Action = ActionRollback
			op.Phase = PhaseRollback
		}
		for _, a := range s.Assets {
			if assets[a] {
				op.DependsOn = appendNew(op.DependsOn, assetname.Operation(a))
			}
		}
		p.Operations = append(p.Operations, op)
	}
	for i, s := range in.Stacks {
		for _, d := range s.DependsOn {
			for _, id := range called[d] {
				from := id
				to := first + i
				if backward {
					from = ids[i]
					to = first + slices.Index(ids, id)
				}
				if p.Operations[to].ID != from {
					p.Operations[to].DependsOn = appendNew(p.Operations[to].DependsOn, from)
				}
			}
		}
	}
	return p
}

func appendNew(list []string, s string) []string {
	if slices.Contains(list, s) {
		return list
	}
	return append(list, s)
}
