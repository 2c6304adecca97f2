package unused

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const (
	// recent is how long a run counts as possibly still in progress. The assets of such a run are kept.
	recent = 24 * time.Hour
	// clockSkew is how far the clock of a client may differ from that of S3 before S3 rejects its requests.
	clockSkew = 15 * time.Minute
)

// needs describes which assets are still needed, according to the documents in a state bucket.
type needs struct {
	// keys has the assetname.Key of every asset that is needed.
	keys map[string]bool
	// publishedBefore has an entry for each file that describes resources whose assets are unknown. It maps the file's S3 key to a time.
	// Those resources may use any asset that was published before that time.
	publishedBefore map[string]time.Time
	// unrecorded lists the object keys of the state files whose assets are not recorded. locked lists the object keys of the stack locks that
	// are currently held.
	unrecorded, locked []string
	documents          int
}

func (n *needs) add(names []string) {
	for _, name := range names {
		n.keys[assetname.Key(name)] = true
	}
}

func (n *needs) addRetained(key string, r state.RetainedAssets) {
	n.add(r.Names)
	if r.PublishedBefore != 0 {
		n.publishedBefore[key] = time.UnixMilli(r.PublishedBefore).Add(clockSkew)
	}
}

// listing has the objects of the state bucket by key.
type listing map[string]objectstore.Info

func (l listing) has(key string) bool {
	_, ok := l[key]
	return ok
}

// needs determines which assets are needed. It lists the bucket, and reads the documents that can refer to assets.
func (b bucket) needs(ctx context.Context, now time.Time) (*needs, error) {
	withoutHistory := objectstore.Bounds{Folders: []string{layout.RunFolder.Prefix(), layout.LogPrefix}}
	infos, err := b.objects.List(ctx, "", withoutHistory)
	if err != nil {
		return nil, fmt.Errorf("listing the state bucket: %w", err)
	}
	all := listing{}
	for _, info := range infos {
		all[info.Key] = info
	}
	n := &needs{keys: map[string]bool{}, publishedBefore: map[string]time.Time{}}
	wanted := slices.DeleteFunc(slices.Clone(infos), func(info objectstore.Info) bool { return !all.describesUse(info.Key) })
	if err := b.read(ctx, wanted); err != nil {
		return nil, err
	}
	runs := map[string]bool{}
	for _, info := range wanted {
		file := layout.Lookup(info.Key)
		d := b.documents[info.Key]
		if file == layout.StackLock || file == layout.LegacyLock {
			n.locked = append(n.locked, info.Key)
		}
		if d == nil {
			continue
		}
		n.documents++
		n.add(d.names)
		n.addRetained(info.Key, d.retained)
		if d.assets != nil {
			n.addRetained(info.Key, d.assets.Retained)
			for _, names := range d.assets.Resources {
				n.add(names)
			}
		}
		for _, id := range d.runs {
			runs[id] = true
		}
		if file == layout.State || file == layout.LegacyState {
			b.addStack(n, all, info.Key)
		}
	}

	// The runs are most of a bucket, and can only show that a further asset is needed.
	if !slices.ContainsFunc(b.names, func(name string) bool { return !n.keys[assetname.Key(name)] }) {
		return n, nil
	}

	return n, b.addRuns(ctx, n, all, runs, now)
}

// describesUse reports whether the S3 object with this key is of a kind that can refer to assets that are still needed, either directly or
// by naming a past deploy. The files of a rollout (a staged deploy to several environments) count only while the rollout is unfinished.
func (l listing) describesUse(key string) bool {
	file := layout.Lookup(key)
	if file.Keeps.Has(layout.KeepsAssetsWhileOpen) {
		return l.has(layout.OpenRollout.Key(file.Value(key, "rollout")))
	}
	return file.Keeps.Has(layout.KeepsAssets)
}

// ofPlan reports whether an S3 object belongs to a command that saved a deployment plan. Such a command also writes a copy of the plan for
// display (layout.View), so ofPlan checks whether that copy is in the listing.
func (l listing) ofPlan(key string) bool {
	return l.has(layout.View.Key(layout.RunFolder.Value(key, "run")))
}

// addStack checks whether Slipway knows which assets a stack uses. key is the S3 key of the stack's state file. The assets are listed in a
// second file, the sidecar. If that list is missing or out of date, addStack adds the key to n.unrecorded.
//
// If the stack's last deploy can still be rolled back, addStack also marks the assets that the rollback would use as needed.
func (b bucket) addStack(n *needs, all listing, key string) {
	folder := path.Dir(key)
	stack := path.Base(path.Dir(folder))
	region := path.Base(folder)
	store := state.Store{Prefix: path.Dir(path.Dir(folder))}
	outermost := state.OutermostStack(stack)
	d := b.documents[key]
	sidecar := b.documents[store.SidecarKey(stack, region)]
	if sidecar == nil {
		sidecar = &document{}
	}
	if sidecar.assets != nil && (all.has(store.JournalKey(stack, region)) || all.has(store.JournalKey(outermost, region))) {
		for _, names := range sidecar.assets.Previous {
			n.add(names)
		}
	}
	switch {
	case !d.live && !sidecar.leftovers:
	case sidecar.assets.Describes(d.digest) && !sidecar.assets.Incomplete:
	case outermost == stack || !all.has(store.StateKey(outermost, region)) || d.digest == "":
		n.unrecorded = append(n.unrecorded, key)
	case d.leftovers || sidecar.leftovers:
		// This is a nested stack with retained or replaced resources. Its root stack lists the assets that the nested stack's current
		// template uses. That list does not cover resources that are no longer in the template. So keep every asset that was published
		// before the nested stack's state was written.
		n.publishedBefore[key] = all[key].LastModified.Add(clockSkew)
	}
}

// addRuns marks the assets of certain runs (past commands, such as deploys) as needed. These are the runs whose IDs are in the "runs" set,
// all recent runs, and the runs whose saved plans can still be deployed.
func (b bucket) addRuns(ctx context.Context, n *needs, all listing, runs map[string]bool, now time.Time) error {
	infos, err := b.objects.List(ctx, layout.RunFolder.Prefix(), objectstore.Bounds{})
	if err != nil {
		return fmt.Errorf("listing the runs in the state bucket: %w", err)
	}
	for _, info := range infos {
		all[info.Key] = info
	}

	inUse := func(info objectstore.Info) bool {
		return now.Sub(info.LastModified) <= recent || runs[runID().FindString(info.Key)]
	}
	var requests, states []objectstore.Info
	for key, info := range all {
		switch file := layout.Lookup(key); {
		case file == layout.State, file == layout.RemovedPlaneState, file == layout.Retained:
			states = append(states, info)
		case file.Keeps.Has(layout.KeepsAssetsOfRun) && (inUse(info) || all.ofPlan(key)):
			requests = append(requests, info)
		}
	}
	if err := b.read(ctx, requests); err != nil {
		return err
	}
	for _, info := range requests {
		d := b.documents[info.Key]
		if d == nil {
			continue
		}
		n.documents++
		changed := func(s addrs.StateAddress) bool { return b.changedAfter(states, s, info) }
		if inUse(info) || len(d.planned) > 0 && !slices.ContainsFunc(d.planned, changed) {
			n.add(d.names)
		}
	}
	return nil
}

// changedAfter reports whether a stack was deployed or destroyed after a plan was requested. Such a plan can no longer be deployed.
func (b bucket) changedAfter(states []objectstore.Info, s addrs.StateAddress, plan objectstore.Info) bool {
	folder := "/" + s.Name + "/" + partition.Region(s.Region)
	if s.AccountPrefix {
		folder = "/" + layout.AccountsFolder + "/" + s.Account + folder
	}
	return slices.ContainsFunc(states, func(info objectstore.Info) bool {
		later := info.LastModified.After(plan.LastModified)
		// S3's timestamps have a resolution of one second. If the state file and the plan have the same timestamp, compare the more precise
		// times that are stored inside the two files.
		if d := b.documents[info.Key]; d != nil && info.LastModified.Equal(plan.LastModified) {
			later = d.written.After(b.documents[plan.Key].written)
		}
		return later && strings.HasSuffix(path.Dir(info.Key), folder) &&
			strings.Contains(info.Key, "/"+layout.AccountsFolder+"/") == s.AccountPrefix
	})
}
