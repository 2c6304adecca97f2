package scheduler

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// CleanupRun returns the ID of the run that does the deferred cleanup of a stack. root is request.Request.SaltedRoot.
func CleanupRun(root string, stack addrs.StackRef) string {
	return runstore.ChildRunID(root, operation.OldID(stack.Name), stack)
}

// PlanDeployment builds the operations of a deployment. cleanups has, for each stack whose cleanup is deferred, the stacks that must be
// deployed before that cleanup.
func PlanDeployment(req request.Request, command runlog.Command, children map[string]string, cleanups map[string][]string) plan.Plan {
	in := plan.DeploymentInput{Destroy: command == runlog.CommandDestroy, Rollback: command == runlog.CommandRollback}
	for _, a := range req.Assets {
		in.Assets = append(in.Assets, plan.DeploymentAsset{ID: a.ID, Name: a.Asset.DisplayName})
	}
	for _, s := range req.Stacks {
		in.Stacks = append(in.Stacks, plan.DeploymentStack{
			ID: s.ID(), Name: s.Name, ChildRun: children[runstore.StackID(s.StackRef)], DependsOn: s.DependsOn, Assets: s.Assets,
		})
	}
	p := plan.BuildDeployment(in)
	stacks := p.Operations[len(p.Operations)-len(req.Stacks):]
	operationOf := map[string]string{}
	for i, s := range req.Stacks {
		operationOf[s.ID()] = stacks[i].ID
	}
	for i, s := range req.Stacks {
		if readers, deferred := cleanups[s.ID()]; deferred {
			op := stacks[i]
			op.ID, op.ChildRun, op.DependsOn = operation.OldID(op.ID), CleanupRun(req.SaltedRoot(), s.StackRef), []string{op.ID}
			for _, id := range readers {
				op.DependsOn = append(op.DependsOn, operationOf[id])
			}
			if id := Displacer(req.Stacks, s); id != "" && !slices.Contains(readers, id) {
				op.DependsOn = append(op.DependsOn, operationOf[id])
			}
			p.Operations = append(p.Operations, op)
		}
	}
	orderCleanups(p)
	orderPrunes(p, req.Stacks, operationOf)
	return p
}

// orderCleanups makes a deferred cleanup wait for those of its readers, whose old resources may use what it deletes. If two stacks read from
// each other, one of them leaves its deletions to the next deploy.
func orderCleanups(p plan.Plan) {
	deferred := map[string]bool{}
	for _, op := range p.Operations {
		deferred[op.ID] = op.Kind == plan.KindStack && op.Role().Old
	}
	for i, op := range p.Operations {
		for _, reader := range op.DependsOn {
			cleanup := operation.OldID(reader)
			if deferred[op.ID] && deferred[cleanup] && !p.WithDependents([]string{op.ID})[cleanup] {
				p.Operations[i].DependsOn = append(p.Operations[i].DependsOn, cleanup)
			}
		}
	}
}
