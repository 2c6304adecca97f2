package submit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// redirect sends the assets of a stack to a storage. The zero value changes nothing.
type redirect struct {
	assetstore.Redirect
	to assetstore.Storage
}

// redirected returns the stacks with their assets and references redirected to Slipway's own storage, where their account and
// region have one and they are not in kept. It also returns the redirect of each stack.
func (d Desk) redirected(ctx context.Context, stacks []*assembly.Stack, sub run.Submission, kept keeping) ([]*assembly.Stack, []redirect, error) {
	redirects := make([]redirect, len(stacks))
	if !d.OwnStorage || !sub.Deploys() {
		return stacks, redirects, nil
	}
	type user struct {
		account, region string
		role            acting.Role
	}
	known := map[user]assetstore.Storage{}
	out := make([]*assembly.Stack, len(stacks))
	for i, s := range stacks {
		out[i] = s
		at := d.Place(s)
		if len(s.Assets) == 0 || kept[at] {
			continue
		}
		role := *cmp.Or(d.role(s), &acting.Role{})
		own, ok := known[user{at.Account, at.Region, role}]
		var err error
		if !ok {
			checked := d.prefetchOwnBucket(ctx, s, role, sub)
			own, err = d.ownStorage(ctx, at, role)
			checked()
			if err != nil {
				return nil, nil, err
			}
			known[user{at.Account, at.Region, role}] = own
		}
		redirects[i] = redirect{Redirect: assetstore.NewRedirect(s.Assets, at.Account, at.Region, own), to: own}
		redirected := *s
		redirected.Assets = redirects[i].Assets(s.Assets)
		if redirected.Template, err = redirects[i].Template(s.Template); err != nil {
			return nil, nil, diag.From(err).InStack(s.Name)
		}
		out[i] = &redirected
	}
	return out, redirects, nil
}

// noteCustomStorage sets StorageBucket for the assets that go to a storage with custom names. The publisher of a control plane may not read
// the marker that has those names. redirects are in the order of the request's stacks.
func (d Desk) noteCustomStorage(req *request.Request, redirects []redirect) {
	for i, r := range redirects {
		s := req.Stacks[i]
		if s.Account != d.home() || r.to == (assetstore.Storage{}) || r.to == assetstore.OwnNames(s.Account, s.Region) {
			continue
		}
		inStorage := func(to assembly.Destination) bool {
			loc, err := asset.Resolve(to, asset.Env{Account: s.Account, Region: s.Region})
			return err == nil && (loc.Bucket == r.to.Bucket || loc.Repository == r.to.Repository)
		}
		for j, a := range req.Assets {
			if slices.Contains(s.Assets, a.ID) && slices.ContainsFunc(a.Asset.Destinations, inStorage) {
				req.Assets[j].StorageBucket = r.to.Bucket
			}
		}
	}
}

// ownStorage returns Slipway's asset storage for a stack, or the zero value if there is none. In the account of the state bucket, a marker
// object names the storage. Another account can't write that marker, so its storage has well-known names, and is used if the stack's role
// can see it.
func (d Desk) ownStorage(ctx context.Context, at addrs.StackRef, role acting.Role) (assetstore.Storage, error) {
	if at.Account == d.home() {
		return assetstore.Read(ctx, d.Engine.Objects, at.Region)
	}
	if d.Engine.AssetTargets == nil {
		return assetstore.Storage{}, nil
	}
	ctx = acting.With(ctx, acting.Acting{Role: role, RunID: d.RunID, Stack: at})
	if d.Engine.Roles != nil {
		// The planner reports a role that can't be assumed.
		if problem, err := d.Engine.Roles.Check(ctx, at.Account); problem != nil || err != nil {
			return assetstore.Storage{}, err
		}
	}
	own := assetstore.OnboardedNames(at.Account, at.Region)
	err := d.Engine.AssetTargets.CheckTarget(ctx, asset.Target{Account: at.Account, Region: at.Region, Bucket: own.Bucket})
	var missing *asset.MissingTargetError
	var denied *asset.CheckDeniedError
	switch {
	case errors.As(err, &missing), errors.As(err, &denied):
		return assetstore.Storage{}, nil
	case err != nil:
		return assetstore.Storage{}, fmt.Errorf("looking for the asset storage of stack %s: %w", at, err)
	}
	return own, nil
}

// home returns the account of the state bucket.
func (d Desk) home() string {
	if d.Engine.States != nil {
		return cmp.Or(d.Engine.States.Account, d.Account)
	}
	return d.Account
}

// prefetchOwnBucket checks the bucket that the marker of a stack's region usually names, while that marker is read. It returns a function
// that waits for the check. If the guess is right, prefetchDestinations needs no request. A deploy does not repeat the guess of its plan.
func (d Desk) prefetchOwnBucket(ctx context.Context, s *assembly.Stack, role acting.Role, sub run.Submission) (wait func()) {
	var checking sync.WaitGroup
	at := d.Place(s)
	hasFiles := slices.ContainsFunc(s.Assets, func(a assembly.Asset) bool { return a.Kind != assembly.AssetImage })
	if d.Engine.Together && d.Engine.AssetTargets != nil && at.Account == d.home() && hasFiles && sub.PlanRun == "" && !sub.Options.SkipAssets {
		ctx = acting.With(ctx, acting.Acting{Role: role, RunID: d.RunID, Stack: at})
		target := asset.Target{Account: at.Account, Region: at.Region, Bucket: assetstore.OwnNames(at.Account, at.Region).Bucket}
		checking.Go(func() { _ = d.Engine.AssetTargets.CheckTarget(ctx, target) }) // the planner reports a bucket that it needs
	}
	return checking.Wait
}

// prefetchDestinations checks the buckets and repositories of a request's assets while its templates are stored, and returns a
// function that waits for that. It helps only where this process also plans the deploy.
func (d Desk) prefetchDestinations(ctx context.Context, req request.Request) (wait func()) {
	if !d.Engine.Together {
		return func() {}
	}
	return planner.PrefetchDestinations(ctx, d.Engine.AssetTargets, req)
}
