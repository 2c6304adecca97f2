package planner

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
)

// assetsToPublish returns the assets of a deployment without those that it need not even look for. plans has the plan of each of the
// request's stacks, in the same order.
//
// An asset is left out only if it is not disputed, and both of these are known:
//
//   - It has been published. For each of its destinations, the state has a resource whose properties name that destination, and the
//     sidecar lists the asset for that resource. `slipway gc` keeps such an asset.
//   - The deployment does not use it. No resource that changes refers to it, before or after the change, and neither does a resource on
//     which such a resource depends, such as the launch template of an Auto Scaling group.
func assetsToPublish(ctx context.Context, req request.Request, plans []*Stack) []request.Asset {
	if len(req.Assets) == 0 || req.Options.AssetsOnly || req.Options.BuildImages {
		return req.Assets
	}
	needed := map[string]bool{}
	for i, s := range req.Stacks {
		if s.AssetNames == nil { // the request of an earlier release does not say what refers to an asset
			return req.Assets
		}
		for _, name := range plans[i].neededAssets(s) {
			needed[name] = true
		}
	}
	assets := map[string]assembly.Asset{}
	for _, a := range req.Assets {
		assets[a.ID] = a.Asset
	}
	unchanged := map[string]bool{}
	for i, s := range req.Stacks {
		users := plans[i].assetUsers()
		for _, id := range s.Assets {
			if soFar, seen := unchanged[id]; soFar || !seen {
				unchanged[id] = isUnchanged(ctx, assets[id], asset.Env{Account: s.Account, Region: s.Region}, users, needed)
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(req.Assets), func(a request.Asset) bool { return unchanged[a.ID] && !a.Disputed })
}

// markUnchanged sets Present for the omitted assets that assetsToPublish leaves out.
func markUnchanged(ctx context.Context, req *request.Request, plans []*Stack) {
	if !slices.ContainsFunc(req.Assets, func(a request.Asset) bool { return a.Omitted }) {
		return
	}
	toPublish := map[string]bool{}
	for _, a := range assetsToPublish(ctx, *req, plans) {
		toPublish[a.ID] = true
	}
	req.Assets = slices.Clone(req.Assets)
	for i, a := range req.Assets {
		req.Assets[i].Present = a.Omitted && !toPublish[a.ID]
	}
}

// isUnchanged reports whether every destination of an asset has a user and is not needed.
func isUnchanged(ctx context.Context, a assembly.Asset, env asset.Env, users map[string][]string, needed map[string]bool) bool {
	for _, to := range a.Destinations {
		loc, err := asset.Resolve(to, env)
		if err != nil {
			return false
		}
		// The name of a repository does not tell its account and region.
		if _, target, err := asset.TargetOf(ctx, to, env); err != nil || target.Account != env.Account || target.Region != env.Region {
			return false
		}
		name := cmp.Or(loc.Key, loc.Tag)
		storage := cmp.Or(loc.Bucket, loc.Repository)
		if needed[name] || !slices.ContainsFunc(users[name], func(properties string) bool { return mentions(properties, storage) && mentions(properties, name) }) {
			return false
		}
	}
	return len(a.Destinations) > 0
}

// neededAssets returns the names of the assets that the deploy of a stack may use.
func (p *Stack) neededAssets(s request.Stack) []string {
	if p.file.Assets == nil { // the stack could not be compared
		return s.AssetNames
	}
	var open []string
	for _, c := range p.View.Changes {
		open = append(open, c.LogicalID)
	}
	for _, child := range p.Children {
		if child.parent == p && slices.ContainsFunc(withNested([]*Stack{child}), mayChange) {
			open = append(open, child.View.Nested.LogicalID) // that resource lists the assets of all stacks below it
		}
	}
	if len(open) > 0 {
		open = append(open, "") // any resource may read the parameters and mappings
	}
	var names []string
	for seen := map[string]bool{}; len(open) > 0; {
		id := open[0]
		open = open[1:]
		if !seen[id] {
			seen[id] = true
			names = append(append(names, p.file.Assets[id]...), p.recordedAssets[id]...)
			open = append(open, p.file.Dependencies[id]...)
		}
	}
	return names
}

// mayChange reports whether a nested stack has work, or could not be compared.
func mayChange(p *Stack) bool { return p.mustRun || !p.Idle() || len(p.View.Changes) > 0 }

// assetUsers returns, by the name of an asset, the deployed properties of the resources for which a sidecar lists it, as JSON.
func (p *Stack) assetUsers() map[string][]string {
	users := map[string][]string{}
	for _, stack := range withNested([]*Stack{p}) {
		for id, names := range stack.recordedAssets {
			entry := stack.current.Resources[id]
			if entry == nil {
				continue
			}
			if properties, err := json.Marshal(entry.Properties); err == nil {
				text := string(properties)
				for _, name := range names {
					users[name] = append(users[name], text)
				}
			}
		}
	}
	return users
}

// mentions reports whether a text has a name that is not part of a longer one.
func mentions(text, name string) bool {
	continues := func(i int) bool {
		return i >= 0 && i < len(text) && strings.IndexByte("-_0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ", text[i]) >= 0
	}
	for from := 0; from < len(text); from++ {
		i := strings.Index(text[from:], name)
		if i < 0 {
			break
		}
		if from += i; !continues(from-1) && !continues(from+len(name)) {
			return true
		}
	}
	return false
}
