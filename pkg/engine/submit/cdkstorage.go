package submit

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/plan/appmoves"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// concurrentSidecars is how many sidecars are read at once.
const concurrentSidecars = 32

// keeping has the stacks that keep their assets in the storage of cdk bootstrap, even where Slipway has its own.
type keeping map[addrs.StackRef]bool

// prepareWithStorage is prepare for the asset storage that each stack uses.
func (d Desk) prepareWithStorage(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) (request.Request, error) {
	kept := keeping{}
	if sub.Command == tasks.Migrate && sub.Options.KeepAssets {
		for _, s := range stacks {
			kept[d.Place(s)] = true
		}
		return d.prepare(ctx, asm, stacks, sub, kept)
	}
	withAssets := slices.DeleteFunc(slices.Clone(stacks), func(s *assembly.Stack) bool { return len(s.Assets) == 0 })
	if !d.OwnStorage || !sub.Deploys() || sub.Options.MoveAssets || len(withAssets) == 0 || d.Engine.States == nil {
		return d.prepare(ctx, asm, stacks, sub, nil)
	}
	var reading errgroup.Group
	reading.Go(func() (err error) {
		kept, err = d.findKeeping(ctx, asm, withAssets, sub)
		return err
	})
	// Few stacks keep that storage. A process that is far from the state bucket assumes that none does, which saves a round trip.
	if d.Engine.Together {
		req, err := d.prepare(ctx, asm, stacks, sub, nil)
		if reading.Wait() == nil && len(kept) == 0 {
			return req, err
		}
		if req.RunID != "" {
			d.RunID = req.RunID // Its vault may have secrets already.
		}
	}
	if err := reading.Wait(); err != nil {
		return request.Request{}, err
	}
	return d.prepare(ctx, asm, stacks, sub, kept)
}

// findKeeping reads the sidecars of the stacks, and adds the new stacks that inherit the storage.
func (d Desk) findKeeping(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) (keeping, error) {
	states := stackstate.New(d.Engine.States, d.Engine.Log)
	keeps := make([]bool, len(stacks))
	var reading errgroup.Group
	reading.SetLimit(concurrentSidecars)
	for i, s := range stacks {
		reading.Go(func() (err error) {
			keeps[i], err = stackstate.ReadCDKStorage(ctx, states, d.Place(s))
			return err
		})
	}
	if err := reading.Wait(); err != nil {
		return nil, err
	}
	kept := keeping{}
	others := request.Request{Command: runlog.CommandDeploy, Options: request.Options{Group: sub.Options.Group}}
	for i, s := range stacks {
		if keeps[i] {
			kept[d.Place(s)] = true
		} else {
			others.Stacks = append(others.Stacks, request.Stack{StackRef: d.Place(s)})
		}
	}
	if asm == nil || len(others.Stacks) == 0 {
		return kept, nil
	}
	if entries, _ := appmoves.Entries(asm); len(entries) == 0 { // A deploy reports a file that it can't read.
		return kept, nil
	}
	if err := d.describeMoves(ctx, &others, asm); err != nil {
		return nil, err
	}
	return kept, kept.addHeirs(ctx, states, others)
}

// addHeirs adds the stacks of a request that have no state yet, and to which the app moves resources from a stack that keeps the storage.
// The move would otherwise change those resources.
func (k keeping) addHeirs(ctx context.Context, states stackstate.Bucket, req request.Request) error {
	resolution := req.Moves.Resolve()
	var heirs []addrs.StackRef
	for _, s := range req.Stacks {
		if len(resolution.Connected([]addrs.StackRef{s.StackRef})) < 2 {
			continue
		}
		deployed, err := hasState(ctx, states, s.StackRef)
		if err != nil {
			return err
		}
		if !deployed {
			heirs = append(heirs, s.StackRef)
		}
	}
	if len(heirs) == 0 {
		return nil
	}
	seen := map[[2]addrs.StackRef]bool{}
	for _, l := range resolution.Links() {
		pair := [2]addrs.StackRef{l.Source(), l.Target()}
		if seen[pair] || !slices.Contains(heirs, l.Target()) {
			continue
		}
		seen[pair] = true
		keeps, err := stackstate.ReadCDKStorage(ctx, states, l.Source())
		if err != nil {
			return err
		}
		if keeps {
			k[l.Target()] = true
		}
	}
	return nil
}
