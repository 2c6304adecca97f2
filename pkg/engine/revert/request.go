package revert

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// selected is a stack that the caller has selected.
type selected struct {
	*History
	requested request.Stack
	at        addrs.StateAddress
	working   *workingstate.State

	// converted is the stack's part of Chosen.Converted.
	converted map[string]*File

	// present describes the stack's state as the file of a version would, and family has that state. Both are nil until load has run.
	present *File
	family  Family
	// files has the version that the stack returns to, and then the later ones that can be read. It is empty if the stack stays.
	files []*File
}

// Complete turns a request with Options.Revert and the selected stacks into the deploy of their earlier versions. It copies their secrets
// into the run's vault, and changes nothing else. chosen is nil unless a rollout has chosen the versions. The error is diag.Diagnostics
// if the revert is refused.
func (s Store) Complete(ctx context.Context, req *request.Request, chosen *Chosen) error {
	stacks, err := parallel.Map(req.Stacks, func(stack request.Stack) (*selected, error) {
		return s.observe(ctx, stack, req.CreatedAt, chosen)
	})
	if err != nil {
		return err
	}

	var c *choice
	histories := collections.Map(stacks, func(one *selected) *History { return one.History })
	if chosen != nil {
		c, err = chosen.among(histories)
	} else {
		c, err = choose(histories, req.Options.Revert.To)
	}
	if err != nil {
		return err
	}

	if err := parallel.Each(stacks, func(one *selected) error { return s.load(ctx, one, c) }); err != nil {
		return err
	}
	if err := s.addSourcesOfMoves(ctx, stacks, c); err != nil {
		return err
	}

	match := matchOf(stacks)
	if len(match.Releases) > 0 && (chosen == nil || !chosen.automatic()) {
		return needsOrphans(match)
	}
	if chosen == nil {
		if err := c.check(match); err != nil {
			return err
		}
	}

	returning := inOrder(slices.DeleteFunc(stacks, func(one *selected) bool { return len(one.files) == 0 }))
	req.Stacks, err = parallel.Map(returning, func(one *selected) (request.Stack, error) {
		return s.stackOf(ctx, one, c, match, req.RunID)
	})
	if err != nil {
		return err
	}

	describe(req, returning, c)
	req.Moves.Prepared = collections.Map(match.Moves, Move.Task)
	if chosen != nil {
		chosen.describe(req, returning, match)
	}
	return nil
}

// check refuses a choice that the resources of the stacks don't allow.
func (c *choice) check(match Match) error {
	if len(match.Obstacles) > 0 {
		return cannotMoveBack(match.Obstacles)
	}

	for _, h := range c.received {
		if !slices.ContainsFunc(match.Moves, func(m Move) bool { return m.From.Outermost() == h.StackRef }) {
			return c.notKept(h)
		}
	}
	if len(c.returns) == 0 {
		return onlyAdded(c)
	}
	return nil
}

// observe reads a stack's state. Unless a rollout has chosen the versions, it also reads the stack's record and its lock.
func (s Store) observe(ctx context.Context, stack request.Stack, now time.Time, chosen *Chosen) (*selected, error) {
	files, err := s.Records.States.Find(ctx, stack.StackRef)
	if err != nil {
		return nil, err
	}

	one := &selected{History: &History{StackRef: stack.StackRef}, requested: stack, at: files.StateAddress}
	if chosen != nil {
		one.History = chosen.Histories[stack.StackRef]
		one.converted = chosen.Converted[stack.StackRef]
		one.working, err = workingstate.Load(files.AheadOfLoad(ctx), files)
		return one, err
	}

	var record *deployed.Record
	var reading errgroup.Group
	reading.Go(func() (err error) {
		record, err = s.Records.Record(ctx, stack.StackRef)
		return err
	})
	reading.Go(func() (err error) {
		one.working, err = workingstate.Load(files.AheadOfLoad(ctx), files)
		return err
	})
	reading.Go(func() error {
		held, err := files.ReadLock(ctx)
		if state.IsNotFound(err) {
			return nil
		}
		return cmp.Or(err, locked(stack.StackRef, held.Owner))
	})
	if err := reading.Wait(); err != nil {
		return nil, err
	}

	one.ETag = one.working.StateETag
	if saved := one.working.Persisted; saved != nil {
		one.Modified = time.UnixMilli(saved.LastModified)
	}
	if record != nil && !record.Expired(now) {
		one.Record = *record
		one.Unrecorded = record.Overtaken(one.ETag, one.working.Inputs())
	}
	return one, nil
}

// load reads the nested stacks of a stack that takes part in the revert, and the files of the versions that it returns to or crosses.
func (s Store) load(ctx context.Context, one *selected, c *choice) error {
	at, returns := c.returns[one.History]
	if !returns && !slices.Contains(c.added, one.History) && !slices.Contains(c.received, one.History) && !one.MayHaveReceived() {
		return nil
	}

	var reading errgroup.Group
	reading.Go(func() error { return s.loadFamily(ctx, one) })
	if returns {
		reading.Go(func() error { return s.loadFiles(ctx, one, at) })
	}
	return reading.Wait()
}

func (s Store) fileOf(ctx context.Context, one *selected, v deployed.Version) (*File, error) {
	if v.File == "" {
		return one.converted[v.Version], nil
	}
	return s.get(ctx, one.StackRef, v)
}

func (s Store) loadFamily(ctx context.Context, one *selected) error {
	one.present = &File{Snapshots: map[string]restore.Snapshot{}, Entries: map[string]*state.Resource{}}
	one.family = Family{}
	if one.working.Persisted == nil {
		return nil
	}

	all, err := workingstate.LoadNested(ctx, s.Records.States, one.at, one.working.Persisted)
	if err != nil {
		return err
	}

	all[one.Name] = one.working
	for name, ws := range all {
		one.family[name] = ws.Persisted
		one.present.Add(name, ws.Persisted, nil)
	}
	return nil
}

func (s Store) loadFiles(ctx context.Context, one *selected, at int) error {
	crossed := slices.Clone(one.Versions[:at+1])
	slices.Reverse(crossed)

	files, err := parallel.Map(crossed, func(v deployed.Version) (*File, error) {
		f, err := s.fileOf(ctx, one, v)
		if _, refused := errors.AsType[diag.Diagnostics](err); refused && v.File != crossed[0].File {
			return nil, nil // A later version only has newer entries of the same resources.
		}
		return f, err
	})
	one.files = slices.DeleteFunc(files, func(f *File) bool { return f == nil })
	return err
}

// addSourcesOfMoves adds the stacks from which a reverted deploy has taken resources without deploying them. Each gets its newest version
// again.
func (s Store) addSourcesOfMoves(ctx context.Context, stacks []*selected, c *choice) error {
	match := matchOf(stacks)
	unwanted := map[resourceKey]bool{}
	for _, one := range stacks {
		for _, rec := range one.family {
			for _, r := range rec.Resources {
				unwanted[keyOf(one.StackRef, restore.ID(r))] = !match.Wants(one.StackRef, restore.ID(r))
			}
		}
	}

	for _, one := range stacks {
		if one.present != nil || len(one.Versions) == 0 || one.Versions[0].File == "" || one.StateETag == one.ETag {
			continue
		}

		newest, err := s.get(ctx, one.StackRef, one.Versions[0])
		if err != nil {
			return err
		}
		if !newest.hasAny(one.StackRef, unwanted) {
			continue
		}

		c.returns[one.History] = 0
		one.files = []*File{newest}
		if err := s.loadFamily(ctx, one); err != nil {
			return err
		}
	}
	return nil
}

func (f *File) hasAny(stack addrs.StackRef, resources map[resourceKey]bool) bool {
	for _, snapshot := range f.Snapshots {
		for _, id := range snapshot.IDs {
			if resources[keyOf(stack, id)] {
				return true
			}
		}
	}
	return false
}

func matchOf(stacks []*selected) Match {
	var taking []Stack
	var left []Left
	for _, one := range stacks {
		switch {
		case len(one.files) > 0:
			taking = append(taking, Stack{StackRef: one.StackRef, Family: one.family, Returns: true, Version: one.files[0].Snapshots})
			left = append(left, lastEntries(one.StackRef, append(slices.Clone(one.files), one.present))...)
		case one.present != nil:
			taking = append(taking, Stack{StackRef: one.StackRef, Family: one.family})
		}
	}
	return MatchResources(taking, left)
}

// inOrder sorts the returning stacks by the dependencies of their versions, and sets those in their requests. The versions may be from
// different deploys, so it drops a dependency that would close a cycle.
func inOrder(stacks []*selected) (sorted []*selected) {
	visited := map[*selected]bool{}
	var visit func(*selected)
	visit = func(one *selected) {
		if visited[one] {
			return
		}
		visited[one] = true

		for _, other := range stacks {
			for _, id := range []string{other.Name, other.String()} {
				if !slices.Contains(one.files[0].DependsOn, id) {
					continue
				}
				visit(other)
				if slices.Contains(sorted, other) {
					one.requested.DependsOn = append(one.requested.DependsOn, idAmong(stacks, other))
				}
			}
		}
		sorted = append(sorted, one)
	}

	for _, one := range stacks {
		one.requested.DependsOn = nil
	}
	for _, one := range stacks {
		visit(one)
	}
	return sorted
}

// idAmong returns the request.Stack.ID that a stack will have in a request.
func idAmong(stacks []*selected, one *selected) string {
	if slices.ContainsFunc(stacks, func(other *selected) bool { return other != one && other.Name == one.Name }) {
		return one.String()
	}
	return one.Name
}

// stackOf returns a returning stack as the request has it.
func (s Store) stackOf(ctx context.Context, one *selected, c *choice, match Match, root string) (request.Stack, error) {
	at := c.returns[one.History]
	v := one.Versions[at]
	f := one.files[0]

	stack := one.requested
	stack.DisplayName = f.DisplayName
	stack.StackSubmitted = f.Stack
	stack.ExpectedState = &one.ETag
	stack.Restore = match.Specs[one.StackRef]
	stack.Return = new(c.returnOf(one.History))
	stack.Return.Inexact = one.inexact(at)
	if v.File == "" { // The conversion has put the secrets into the run's vault, and does not know which assets the version has published.
		return stack, s.restoreKeptSecrets(ctx, one, at, &stack, root)
	}

	stack.Return.Assets = one.neededAssets()
	if err := s.unseal(ctx, one.StackRef, v, f, root, f.vaultEntries()); err != nil {
		return stack, err
	}
	return stack, s.restoreKeptSecrets(ctx, one, at, &stack, root)
}

// inexact returns the clauses of request.Return.Inexact that follow from the record. at is the position of the stack's version.
func (h *History) inexact(at int) (clauses []string) {
	overwrote := slices.ContainsFunc(h.Versions[:at], func(v deployed.Version) bool { return v.Overwrote })
	if overwrote || h.Unrecorded || (h.Partly != nil && h.Partly.Overwrote) {
		clauses = append(clauses, "stack "+h.Name+" has had a later change without a version, such as a deploy by cdkd, and the revert discards it")
	}
	if h.ETag == "" {
		clauses = append(clauses, "stack "+h.Name+" is created again, and belongs to no group until its next deploy")
	}
	return clauses
}

// neededAssets returns request.Return.Assets.
func (one *selected) neededAssets() []request.AssetUse {
	inUse := map[string]bool{}
	if assets := one.working.Sidecar.Assets; assets != nil {
		for _, names := range assets.Resources {
			maps.Copy(inUse, collections.Set(names))
		}
	}

	return slices.DeleteFunc(slices.Clone(one.files[0].Stack.AssetUses), func(use request.AssetUse) bool {
		return inUse[cmp.Or(use.At.Key, use.At.Tag)]
	})
}

// restoreKeptSecrets finds the NoEcho values that the version's deploy has kept from an earlier one, and that have changed since.
func (s Store) restoreKeptSecrets(ctx context.Context, one *selected, at int, stack *request.Stack, root string) error {
	now := cmp.Or(one.working.Generation, &state.Generation{}).NoEcho
	for _, name := range slices.Sorted(maps.Keys(stack.Inherits.NoEcho)) {
		digest := stack.Inherits.NoEcho[name]
		if stack.NoEcho[name] != "" || digest == now[name] {
			continue
		}

		entry, err := s.findSecret(ctx, one, one.Versions[at+1:], name, digest, root)
		if err != nil {
			return err
		}
		if entry != "" {
			stack.NoEcho = collections.Merge(stack.NoEcho, map[string]string{name: entry})
			continue
		}
		stack.Return.Inexact = append(stack.Return.Inexact,
			"the NoEcho parameter "+name+" of stack "+one.Name+" keeps its present value, because no version has the earlier one")
	}
	return nil
}

// findSecret copies the value of a NoEcho parameter with a digest from one of some versions, and returns its vault entry, or "".
func (s Store) findSecret(ctx context.Context, one *selected, versions []deployed.Version, name, digest, root string) (string, error) {
	for _, v := range versions {
		f, err := s.fileOf(ctx, one, v)
		if _, refused := errors.AsType[diag.Diagnostics](err); refused {
			continue
		}
		if err != nil {
			return "", err
		}

		if entry := f.Stack.NoEcho[name]; entry != "" && f.Stack.Inherits.NoEcho[name] == digest {
			return entry, s.unseal(ctx, one.StackRef, v, f, root, []string{entry})
		}
	}
	return "", nil
}

// describe sets the fields of a request that concern all of its stacks.
func describe(req *request.Request, returning []*selected, c *choice) {
	var newest deployed.Version
	for _, one := range returning {
		req.Options = withLasting(req.Options, one.files[0].Options)
		if v := one.Versions[c.returns[one.History]]; !v.Time.Before(newest.Time) {
			newest = v
			req.FirstStack = one.App
		}
	}

	req.Options.SkipAssets = true
	req.Options.AllowHandlerChange = true // Like a rollback, a revert may switch a custom resource back to its earlier handler.
	req.Notes = c.notes()

	req.Audit.Revert = &runlog.Revert{Version: cmp.Or(c.to, newest.ID())}
	req.Audit.Commit = newest.Commit
	req.Audit.Subject = newest.Subject
}
