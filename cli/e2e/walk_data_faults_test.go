package e2e

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// dataFaults makes the operations on some resources fail. They are chosen from the plan, so that each failure is likely to happen.
type dataFaults struct {
	mu sync.Mutex
	// wanted is the number of resources that rng still has to choose from a plan.
	wanted int
	rng    *rand.Rand
	chosen map[shopResource]*dataFault
}

// dataFault says which of the operations on a resource fail.
type dataFault struct {
	// passes is the number of operations that succeed first. With 1, the change succeeds, and its revert or the delete of the old resource
	// fails.
	passes int
	// once makes only one operation fail.
	once bool
	// applied makes an update fail after it has taken effect.
	applied bool
}

// expect drops the present faults, and has the next plan get this many.
func (f *dataFaults) expect(count int, seed uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.wanted = count
	f.rng = rand.New(rand.NewPCG(seed, 0))
	f.chosen = map[shopResource]*dataFault{}
}

// chooseFrom chooses the expected faults among the changes of a plan, and describes them.
func (f *dataFaults) chooseFrom(plans []plan.StackView) (lines []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var changed []shopResource
	for _, v := range plans {
		for _, c := range v.Changes {
			if c.Action != diff.ActionNone && !c.Retain && c.Type != "AWS::CloudFormation::Stack" && c.LogicalID != walkFailing {
				changed = append(changed, shopResource{v.Stack, c.LogicalID, c.Type})
			}
		}
	}
	for ; f.wanted > 0 && len(changed) > 0; f.wanted-- {
		r := changed[f.rng.IntN(len(changed))]
		f.chosen[r] = &dataFault{passes: f.rng.IntN(3) / 2, once: f.rng.IntN(2) == 0, applied: f.rng.IntN(3) == 0}
		lines = append(lines, fmt.Sprintf("%s/%s fails: %+v", r.stack, r.id, *f.chosen[r]))
	}
	return lines
}

func (f *dataFaults) fails(req provider.Request) (fails, applied bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r := shopResource{req.Stack, req.LogicalID, req.Type}
	fault := f.chosen[r]
	switch {
	case fault == nil:
		return req.LogicalID == walkFailing, false
	case fault.passes > 0:
		fault.passes--
		return false, false
	case fault.once:
		delete(f.chosen, r)
	}
	return true, fault.applied
}

type faultyProvider struct {
	provider.Provider
	faults *dataFaults
}

// permanentCode is an error code that Slipway does not retry.
const permanentCode = "InvalidParameterCombination"

func plantedFailure() (provider.Progress, error) {
	return provider.Progress{}, &provider.Error{Kind: provider.KindInvalid, Code: permanentCode, Message: "the walk makes this fail"}
}

func (p faultyProvider) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if fails, _ := p.faults.fails(req); fails {
		return plantedFailure()
	}
	return p.Provider.Create(ctx, req)
}

func (p faultyProvider) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	fails, applied := p.faults.fails(req)
	if fails && !applied {
		return plantedFailure()
	}
	progress, err := p.Provider.Update(ctx, req)
	if fails && err == nil {
		return provider.Progress{}, &provider.Error{Kind: provider.KindFailed, Code: permanentCode, Message: "the walk makes this fail late"}
	}
	return progress, err
}

func (p faultyProvider) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if fails, _ := p.faults.fails(req); fails {
		return plantedFailure()
	}
	return p.Provider.Delete(ctx, req)
}
