package planner

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
)

// PendingDeletion is a resource that a run does not delete, because it still has users. The resource stays in the state or on the sidecar's
// cleanup list, so every later plan finds it and looks for its users again.
type PendingDeletion struct {
	LogicalID  string `json:"logicalId"`
	PhysicalID string `json:"physicalId,omitempty"`
	Users      []User `json:"users"`
	// Possible is true if the resource is the old one of a replacement that may not happen.
	Possible bool `json:"possible,omitempty"`
	// Access is true if the resource grants access until it is deleted. It is set only if the deletion has Services.
	Access bool `json:"access,omitempty"`
}

// Services returns the names of the users that have not been seen stable.
func (d PendingDeletion) Services() (names []string) {
	for _, user := range d.Users {
		if user.Reason == stillServes {
			names = append(names, user.Name)
		}
	}
	return names
}

// User is something that a deletion waits for.
type User struct {
	Reason Reason `json:"reason"`
	// Name is the logical ID of a service, its path if it is in another stack, or the name of a stack.
	Name string `json:"name,omitempty"`
}

// Reason says why a user needs a resource.
type Reason string

const (
	// stillServes is a resource, such as an ECS service, that may serve its old configuration. A later deploy reads it.
	stillServes Reason = "service"
	// stillImports is a stack that may have a value from the resource. A later deploy reads its state.
	stillImports Reason = "importer"
	// deployedLater stands for the readers in the same deployment. A second run of the stack follows them.
	deployedLater Reason = "deployment"
	// mayRollBack is the parent of a nested stack. Its own cleanup performs the deletion.
	mayRollBack Reason = "parent"
)

// postponeDeletions decides which deletions are due, and takes the others out of the plan.
func (c *comparison) postponeDeletions(ctx context.Context, importers []resolver.ExportUser) error {
	file := &c.plan.file
	c.planReleases(importers)
	services := c.postponeForUnstable()
	users := map[string][]User{}
	add := func(user User, deletes []plan.Operation) {
		for id := range c.waitingWith(deletes) {
			users[id] = append(users[id], user)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(services)) {
		add(User{stillServes, id}, services[id])
	}
	for _, importer := range importers {
		add(User{stillImports, importer.Stack.Name}, slices.DeleteFunc(slices.Clone(file.Plan.Operations), func(op plan.Operation) bool {
			removes := op.Action == plan.ActionDelete || finishesRelease(op)
			return !isCleanup(op) || !removes || !importer.Export.Protects(crossstack.Path(c.stack.Name, op.LogicalID))
		}))
	}
	readers, err := c.heldByParameterReaders(ctx)
	if err != nil {
		return err
	}
	for _, stack := range slices.Sorted(maps.Keys(readers)) {
		add(User{stillImports, stack}, readers[stack])
	}
	postponed := file.postpone(func(op plan.Operation) []User { return users[op.ID] })
	if err := c.markAccess(ctx, postponed); err != nil {
		return err
	}

	// Each nested stack decides on its own deletions, so only a user of the whole stack postpones their cleanups.
	file.Plan = c.withNestedCleanups(file.Plan)
	if c.req.DeferCleanup {
		file.postpone(func(plan.Operation) []User { return []User{{Reason: deployedLater}} })
	}
	file.KeepsImports = c.req.DeferCleanup || len(file.Pending) > 0 || len(importers) > 0 || len(services) > 0
	if passed := c.stack.Passed; passed != nil && passed.Hold {
		file.Held = file.postpone(func(plan.Operation) []User { return []User{{mayRollBack, passed.Parent}} })
	}
	return nil
}

// postpone turns the cleanup operations that have users into pending deletions, and returns them.
func (f *File) postpone(usersOf func(plan.Operation) []User) (postponed []plan.Operation) {
	var due []plan.Operation
	for _, op := range f.Plan.Operations {
		users := usersOf(op)
		if !isCleanup(op) || len(users) == 0 {
			due = append(due, op)
			continue
		}
		postponed = append(postponed, op)
		f.Pending = append(f.Pending, PendingDeletion{LogicalID: op.LogicalID, PhysicalID: op.PhysicalID, Users: users, Possible: op.Speculative})
		for _, user := range users {
			if user.Reason == stillServes && !slices.Contains(f.InUse[op.LogicalID], user.Name) {
				f.InUse = collections.Merge(f.InUse, map[string][]string{op.LogicalID: append(f.InUse[op.LogicalID], user.Name)})
			}
		}
	}
	f.Plan.Operations = due
	return postponed
}

// Postpones reports whether the plan leaves a resource for a later run on purpose.
func (f File) Postpones(logicalID string) bool {
	return f.InUse[logicalID] != nil || slices.ContainsFunc(f.Pending, func(d PendingDeletion) bool {
		return d.LogicalID == logicalID && d.Users[0].Reason == stillImports
	})
}

// findReaders returns the readers of what a stack's own run deletes. In the plan of a deployment, protectExports finds them.
func (c *comparison) findReaders(ctx context.Context) ([]resolver.ExportUser, error) {
	if c.at.pass == deploymentPass || c.req.DeferCleanup {
		return nil, nil
	}
	deletions := c.plan.deletionPaths()
	exports := slices.DeleteFunc(slices.Clone(c.req.Forecast.Exports), func(e crossstack.Export) bool {
		return e.NoReaders || (len(e.Deletions) == 0 && !slices.ContainsFunc(deletions, e.Protects))
	})
	return c.Exports.Users(ctx, c.req, c.stack, exports)
}

// deletionPaths returns the paths of the resources that a plan deletes or may delete, and of the stores that it releases.
func (p *Stack) deletionPaths() []string {
	var paths []string
	for _, c := range p.View.Changes {
		if mayDelete(c) || releasesStore(c) {
			paths = append(paths, crossstack.Path(p.View.Stack, c.LogicalID))
		}
	}
	return paths
}

func mayDelete(c diff.Change) bool {
	return !c.Retain && (c.Action == diff.ActionDelete || c.Action == diff.ActionReplace || c.MayReplace && c.UpdateReplacePolicy != "Retain")
}

// physicalID returns the physical ID of the existing resource that a change concerns, or "".
func (p *Stack) physicalID(c diff.Change) string {
	if current := workingstate.Entry(p.current, c.LogicalID); current != nil && c.Leftover == "" {
		return current.PhysicalID
	}
	return c.Leftover
}
