package plan

import (
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/graph"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// IsNestedCleanup reports whether an operation deletes the old resources inside a nested stack. Its action is ActionDelete, but messages
// call it a cleanup, because the nested stack stays.
func IsNestedCleanup(id, typeName string) bool {
	return resourcetype.IsStack(typeName) && operation.RoleOf(id).CleansUp()
}

// Input is what a stack's plan is built from.
type Input struct {
	// Changes are the results of diff.Compute, in the order returned.
	Changes []diff.Change
	// Dependencies lists the dependencies of every resource in the template. It is diff.Result.Dependencies.
	Dependencies map[string][]string
	// NotAwaited lists those of a resource's dependencies that its create does not wait for. They still order deletions.
	NotAwaited map[string][]string
	// Record is the stack's state, or nil if the stack is not deployed.
	Record *state.Record
	// DeleteEdges are ordering constraints for deletions, in addition to the dependencies in the state. They come from template.DeleteEdges.
	DeleteEdges []template.DeleteEdge
	// Leftovers are the resources that an earlier run did not clean up.
	Leftovers []Leftover
	// Unchanged counts the resources that stay as they are.
	Unchanged int
}

// Leftover is a resource that a replacement or a failed create left behind, and that still has to be cleaned up.
type Leftover struct {
	LogicalID    string
	Type         string
	PhysicalID   string
	Dependencies []string
	Policy       string
	// RunID is the run that left the resource behind.
	RunID string
	// OfThisDeployment is true if that run has deferred its cleanup to this one.
	OfThisDeployment bool
	// DeleteFirst is true if the leftover must be deleted before its logical ID gets a new resource, instead of in the cleanup phase. That is
	// the case if the leftover comes from a failed create, or has the name that the new resource needs.
	DeleteFirst bool
	// Retain is true if the leftover stays in AWS and Slipway only stops tracking it.
	Retain bool
}

// Build turns changes into operations.
//
// The forward phase has the creates, updates, replacements and state-only changes. Each one waits for the operations on its
// dependencies, including indirect dependencies through unchanged resources. The cleanup phase deletes removed resources, replaced
// resources ("{id}.old") and leftovers, each after the resources that depended on it. A retained resource is removed from the state
// instead of deleted. An update that may replace its resource gets a cleanup too, which does nothing if the physical ID stays.
//
// Operations are listed in the order of the changes, with the cleanup last. A leftover with DeleteFirst is deleted before its resource
// is recreated ("{id}.remnant.old").
//
// Build takes O(V+E) for the usual sparse graph.
func Build(in Input) Plan {
	p := Plan{Version: Version, Unchanged: in.Unchanged}
	ops := forward(in)
	first, left := deletedFirst(ops, in.Leftovers)
	in.Leftovers = left
	p.Operations = slices.Concat(first, withEarlyDeletes(ops, in), cleanup(in))
	return p
}

// deletedFirst handles the resources that an earlier run left behind (the leftovers). If a leftover blocks a create or a replacement,
// deletedFirst plans the leftover's deletion and makes the blocked operation wait for it. It returns those deletions, and the remaining
// leftovers, which are deleted in the cleanup phase.
func deletedFirst(ops []Operation, leftovers []Leftover) (first []Operation, rest []Leftover) {
	for _, l := range leftovers {
		i := slices.IndexFunc(ops, func(op Operation) bool {
			return op.LogicalID == l.LogicalID && (op.Action == ActionCreate || op.Action == ActionReplace)
		})
		if !l.DeleteFirst || i < 0 || l.Retain {
			rest = append(rest, l)
			continue
		}
		op := Operation{
			ID: operation.OldID(l.LogicalID + ".remnant"), Kind: KindResource, Phase: PhaseForward, Action: ActionDelete,
			LogicalID: l.LogicalID, Type: l.Type, Policy: l.Policy, PhysicalID: l.PhysicalID, Leftover: !l.OfThisDeployment,
		}
		if slices.Contains(ops[i].DependsOn, op.ID) {
			op.ID = operation.OldID(fmt.Sprintf("%s.remnant%d", l.LogicalID, len(first)+1))
		}
		ops[i].DependsOn = append(slices.Clone(ops[i].DependsOn), op.ID)
		first = append(first, op)
	}
	return first, rest
}

func forward(in Input) []Operation {
	var ops []Operation
	planned := map[string]bool{}
	for _, c := range in.Changes {
		op := Operation{
			ID: c.LogicalID, Kind: KindResource, Phase: PhaseForward, LogicalID: c.LogicalID, Type: c.Type,
			Speculative: c.Speculative, Policy: c.DeletionPolicy,
		}
		switch {
		case c.Action == diff.ActionCreate, c.Action == diff.ActionReplace && len(c.DeletedBefore) > 0:
			op.Action = ActionCreate
		case c.Action == diff.ActionUpdate:
			op.Action = ActionUpdate
			op.MayReplace = c.MayReplace
			op.Retain = c.MayReplace && c.UpdateReplacePolicy == "Retain"
		case c.Action == diff.ActionReplace:
			op.Action = ActionReplace
			op.Retain = c.Retain
			op.DeleteFirst = c.DeleteFirst && !c.Retain
		case c.RecordOnly:
			op.Action = ActionRecord
		default:
			continue
		}
		planned[c.LogicalID] = true
		ops = append(ops, op)
	}
	after := dependencies(in).Contract(func(id string) bool { return planned[id] })
	for i, op := range ops {
		ops[i].DependsOn = after.Dependencies(op.ID)
	}
	return ops
}

// dependencies returns the template's dependency graph. Changed resources come first, in the order of the changes, followed by the other
// resources in sorted order.
func dependencies(in Input) *graph.Graph {
	g := graph.New(len(in.Dependencies))
	for _, c := range in.Changes {
		g.AddNode(c.LogicalID)
	}
	ids := slices.Sorted(maps.Keys(in.Dependencies))
	for _, id := range ids {
		g.AddNode(id)
	}
	for _, id := range ids {
		for _, d := range in.Dependencies[id] {
			if !slices.Contains(in.NotAwaited[id], d) {
				g.AddEdge(d, id)
			}
		}
	}
	return g
}

// cleanup plans the removal of deleted, replaced and leftover resources. It orders the removals mainly by the dependencies in the state,
// because the state describes the old resources. The template's dependencies add further ordering constraints.
func cleanup(in Input) []Operation {
	c := newRemovals()
	for _, change := range in.Changes {
		id := change.LogicalID
		switch {
		case change.Action == diff.ActionReplace && !change.Retain && !change.DeleteFirst:
			typ := change.Type
			if change.OldType != "" {
				typ = change.OldType
			}
			c.add(Operation{
				ID: operation.OldID(id), Action: ActionDelete, LogicalID: id, Type: typ,
				Policy: change.UpdateReplacePolicy, PhysicalID: physicalID(in.Record, id), Speculative: change.Speculative,
			})
		case change.Action == diff.ActionUpdate && change.MayReplace && change.UpdateReplacePolicy != "Retain":
			c.add(Operation{
				ID: operation.OldID(id), Action: ActionDelete, LogicalID: id, Type: change.Type,
				Policy: change.UpdateReplacePolicy, PhysicalID: physicalID(in.Record, id), Speculative: true,
			})
		case change.Action == diff.ActionDelete && len(change.DeletedBefore) == 0:
			c.add(removal(id, change.Type, change.DeletionPolicy, change.Retain, in.Record))
		}
	}
	c.orderByState(in.Record, false)
	ids := make([]string, len(in.Leftovers))
	for i, l := range in.Leftovers {
		op := Operation{
			ID: operation.OldID(l.LogicalID), Action: ActionDelete, LogicalID: l.LogicalID, Type: l.Type,
			Policy: l.Policy, PhysicalID: l.PhysicalID, Leftover: !l.OfThisDeployment,
		}
		if l.Retain {
			op.Action = ActionForget
			op.Retain = true
		}
		if c.has(op.ID) {
			op.ID = operation.OldID(fmt.Sprintf("%s.%d", l.LogicalID, i+1))
		}
		c.add(op)
		ids[i] = op.ID
	}
	for i, l := range in.Leftovers {
		for _, d := range l.Dependencies {
			c.beforeOperation(ids[i], d)
		}
	}
	if len(ids) > 0 {
		// Some of the resources to delete were left behind by earlier runs. Order those deletions by the dependencies in the state too,
		// because another resource may still refer to a resource that was left behind instead of to its replacement.
		c.orderByState(in.Record, true)
	}
	for _, e := range in.DeleteEdges {
		c.before(e.First, e.Then, true)
	}
	for _, id := range slices.Sorted(maps.Keys(in.Dependencies)) {
		for _, d := range in.Dependencies[id] {
			c.before(id, d, true)
		}
	}
	return c.operations()
}

func removal(id, typ, policy string, retain bool, record *state.Record) Operation {
	op := Operation{
		ID: id, Action: ActionDelete, LogicalID: id, Type: typ, Policy: policy, PhysicalID: physicalID(record, id),
	}
	if retain {
		op.Action = ActionForget
		op.Retain = true
	}
	return op
}

func physicalID(record *state.Record, id string) string {
	if record == nil || record.Resources[id] == nil {
		return ""
	}
	return record.Resources[id].PhysicalID
}

// BuildDestroy plans the removal of every resource in a stack's state, in reverse dependency order. The extra argument adds ordering
// constraints (template.DeleteEdges) to the dependencies in the state. Resources with the policy Retain or RetainExceptOnCreate are only
// removed from the state.
func BuildDestroy(record *state.Record, extra []template.DeleteEdge, leftovers ...Leftover) Plan {
	in := Input{Record: record, DeleteEdges: extra, Leftovers: leftovers}
	if record != nil {
		for _, id := range slices.Sorted(maps.Keys(record.Resources)) {
			r := record.Resources[id]
			in.Changes = append(in.Changes, diff.Change{
				LogicalID: id, Type: r.ResourceType, Action: diff.ActionDelete, DeletionPolicy: diff.DeletionPolicy(r),
				Retain: diff.Retained(r.DeletionPolicy) || resourcetype.IsMetadata(r.ResourceType),
			})
		}
	}
	return Plan{Version: Version, Operations: cleanup(in)}
}

// removals collects cleanup operations and their order.
type removals struct {
	ops []Operation
	// byResource has the IDs of the removal operations, by logical ID.
	byResource map[string][]string
	ids        map[string]bool
	g          *graph.Graph
	// soft is the set of ordering constraints that are dropped first if the constraints form a cycle. Each is a pair of operation IDs.
	soft map[[2]string]bool
}

func newRemovals() *removals {
	return &removals{byResource: map[string][]string{}, ids: map[string]bool{}, g: graph.New(0), soft: map[[2]string]bool{}}
}

func (c *removals) add(op Operation) {
	op.Kind = KindResource
	op.Phase = PhaseCleanup
	c.ops = append(c.ops, op)
	c.byResource[op.LogicalID] = append(c.byResource[op.LogicalID], op.ID)
	c.ids[op.ID] = true
	c.g.AddNode(op.ID)
}

func (c *removals) has(id string) bool { return c.ids[id] }

// orderByState makes the removal of each resource come before the removal of the resources that it depends on, according to the state. If
// soft is true, these constraints are the first to be dropped in a cycle.
func (c *removals) orderByState(record *state.Record, soft bool) {
	if record == nil {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(record.Resources)) {
		for _, d := range record.Resources[id].Dependencies {
			c.before(id, d, soft)
		}
	}
}

// before adds an ordering constraint between two logical IDs. The first resource is removed before the second.
func (c *removals) before(first, then string, soft bool) {
	for _, f := range c.byResource[first] {
		for _, t := range c.byResource[then] {
			if f == t || c.g.HasEdge(f, t) {
				continue
			}
			c.g.AddEdge(f, t)
			if soft {
				c.soft[[2]string{f, t}] = true
			}
		}
	}
}

func (c *removals) beforeOperation(op, then string) {
	for _, t := range c.byResource[then] {
		if t != op && !c.g.HasEdge(op, t) {
			c.g.AddEdge(op, t)
			c.soft[[2]string{op, t}] = true
		}
	}
}

// operations returns the operations with their dependencies. State entries from different deploys can contradict each other and form a
// cycle. To break a cycle, it drops a constraint, preferably one in c.soft. If the resulting order is wrong, a delete fails with an "in
// use" error and is retried.
func (c *removals) operations() []Operation {
	for {
		cycles := c.g.Cycles()
		if len(cycles) == 0 {
			break
		}
		for _, cycle := range cycles {
			edge := cycle.Edges[len(cycle.Edges)-1]
			for _, e := range cycle.Edges {
				if c.soft[[2]string{e.From, e.To}] {
					edge = e
				}
			}
			c.g.RemoveEdge(edge.From, edge.To)
		}
	}
	for i, op := range c.ops {
		c.ops[i].DependsOn = c.g.Dependencies(op.ID)
	}
	return c.ops
}
