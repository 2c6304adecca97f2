package scheduler

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTurnsOrderEveryTwoRunsOfAGroupWithoutACycle(t *testing.T) {
	const stacks = 6
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 0))
		commands := []runlog.Command{runlog.CommandDeploy, runlog.CommandDeploy, runlog.CommandDestroy, runlog.CommandRollback}
		req := request.Request{RunID: "root", Command: commands[rng.IntN(len(commands))]}
		req.Options.Stacks = rng.IntN(3)
		deploys := req.Command == runlog.CommandDeploy
		rank := rng.Perm(stacks) // A stack may depend on a later one.
		children := map[string]string{}
		cleanups := map[string][]string{}
		groups := make([][]addrs.StackRef, 2)
		for i := range stacks {
			s := request.Stack{StackRef: addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: fmt.Sprint("S", i)}}
			s.Part.Pruned = deploys && rank[i] == stacks-1
			for k := range stacks {
				switch {
				case rng.IntN(4) > 0:
				case rank[k] < rank[i]:
					s.DependsOn = append(s.DependsOn, fmt.Sprint("S", k))
				case deploys && rank[k] > rank[i]:
					cleanups[s.ID()] = append(cleanups[s.ID()], fmt.Sprint("S", k))
				}
			}
			for g := range groups {
				if rng.IntN(2) == 0 {
					groups[g] = append(groups[g], s.StackRef)
				}
			}
			children[runstore.StackID(s.StackRef)] = runstore.ChildRunID(req.SaltedRoot(), s.Name, s.StackRef)
			req.Stacks = append(req.Stacks, s)
		}
		p := PlanDeployment(req, req.Command, children, cleanups)
		TakeTurns(p, req, groups)
		for _, group := range groups {
			wantOneAfterAnother(t, seed, p, group)
		}
	}
}

// wantOneAfterAnother checks that of any two runs of some stacks, exactly one waits for the other.
func wantOneAfterAnother(t *testing.T, seed uint64, p plan.Plan, stacks []addrs.StackRef) {
	t.Helper()
	var ids []string
	for _, s := range stacks {
		for _, op := range p.Operations {
			if op.LogicalID == s.Name {
				ids = append(ids, op.ID)
			}
		}
	}
	for i, a := range ids {
		for _, b := range ids[:i] {
			if p.WithDependents([]string{a})[b] == p.WithDependents([]string{b})[a] {
				t.Fatalf("seed %d: %s and %s run side by side, or wait for each other: %+v", seed, a, b, p.Operations)
			}
		}
	}
}
