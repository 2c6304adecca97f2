package runchanges

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// concurrentReads is how many runs are read at once.
const concurrentReads = 16

// Resource says what a run has done, or has tried to do, to one resource. It has no values.
type Resource struct {
	LogicalID     string `json:"logicalId"`
	ConstructPath string `json:"constructPath,omitempty"`
	Action        string `json:"action"`
	// Properties are the names of the changed top-level properties.
	Properties []string `json:"properties,omitempty"`
	Effect     Effect   `json:"effect"`
	// Move has both addresses if the action is "move". LogicalID and ConstructPath are then the new ones.
	Move *runlog.Move `json:"move,omitempty"`
}

// OfResource searches the runs of stacks for a resource, or for all resources of a construct. It returns their operations by run ID.
// The address is looked up in the runs' events, so it may name a resource that no longer exists. It may match in several stacks.
//
// A resource that has moved is followed back to its earlier addresses. That needs all runs, with those of the deployments. The address
// itself is looked up only in the stacks that are selected.
func OfResource(ctx context.Context, log timeline.Log, runs []runlog.Header, selected func(addrs.StackRef) bool, address string) (map[string][]Resource, error) {
	s := &search{log: log, headers: runs, read: map[string]*timeline.Run{}, matched: map[resourceKey]match{}}
	if err := s.readMoves(ctx); err != nil {
		return nil, err
	}

	for _, named := range []bool{true, false} {
		among := func(stack addrs.StackRef) bool { return selected(stack) && beginsWithStack(address, stack) == named }
		if err := s.match(ctx, among, address); err != nil {
			return nil, err
		}
		if len(s.matched) > 0 {
			break
		}
	}

	found := s.followMoves()
	return found, s.addOperations(ctx, found)
}

// beginsWithStack reports whether an address seems to begin with a stack's name or default path. It only decides which runs are read first.
func beginsWithStack(address string, stack addrs.StackRef) bool {
	flat := strings.NewReplacer("/", "-", ".", "-", "~", "-").Replace(addrs.ParseStack(address).Name)
	return strings.HasPrefix(flat+"-", state.OutermostStack(stack.Name)+"-")
}

// search is the state of OfResource.
type search struct {
	log     timeline.Log
	headers []runlog.Header
	read    map[string]*timeline.Run
	// moves has the events of all moves, newest first.
	moves   []runlog.Event
	matched map[resourceKey]match
}

type resourceKey struct {
	stack     addrs.StackRef
	logicalID string
}

// match is an address that the resource has, or has had.
type match struct {
	path string
	// until is when the resource has left an earlier address, which another resource may have taken since. It is zero otherwise.
	until time.Time
}

// runs returns some of the runs with their operations. It reads each only once.
func (s *search) runs(ctx context.Context, wanted func(runlog.Header) bool) ([]*timeline.Run, error) {
	headers := slices.DeleteFunc(slices.Clone(s.headers), func(h runlog.Header) bool { return !wanted(h) })
	runs := make([]*timeline.Run, len(headers))
	var reads errgroup.Group
	reads.SetLimit(concurrentReads)
	for i, h := range headers {
		if runs[i] = s.read[h.RunID]; runs[i] == nil {
			reads.Go(func() (err error) {
				runs[i], err = timeline.Alone(ctx, s.log, h)
				return err
			})
		}
	}
	if err := reads.Wait(); err != nil {
		return nil, err
	}

	for _, run := range runs {
		s.read[run.RunID] = run
	}
	return runs, nil
}

// match finds the resources that an address names in any run or move of some stacks. The events of state commands have no paths, so
// those runs are found by the logical IDs that the other runs give.
func (s *search) match(ctx context.Context, among func(addrs.StackRef) bool, address string) error {
	runs, err := s.runs(ctx, func(h runlog.Header) bool { return h.Kind == runlog.KindStack && among(h.Stack) })
	if err != nil {
		return err
	}

	var lists [][]addrs.Resource
	for _, run := range runs {
		var list []addrs.Resource
		for _, op := range run.Ops {
			list = append(list, addrs.Resource{Stack: run.Stack, LogicalID: op.LogicalID, Path: op.ConstructPath})
		}
		slices.SortFunc(list, func(a, b addrs.Resource) int { return strings.Compare(a.LogicalID, b.LogicalID) })
		lists = append(lists, slices.CompactFunc(list, func(a, b addrs.Resource) bool { return a.LogicalID == b.LogicalID }))
	}
	for _, e := range s.moves {
		for _, end := range []runlog.MoveEnd{e.Move.From, e.Move.To} {
			if key := keyOf(e, end); among(key.stack) {
				lists = append(lists, []addrs.Resource{{Stack: key.stack, LogicalID: end.LogicalID, Path: end.ConstructPath}})
			}
		}
	}

	for _, list := range lists {
		found, err := addrs.FindAll(list, address)
		if err != nil {
			return err
		}
		for _, r := range found {
			key := resourceKey{r.Stack, r.LogicalID}
			s.matched[key] = match{path: cmp.Or(s.matched[key].path, r.Path)}
		}
	}
	return nil
}

// addOperations adds what the runs have done at the matched addresses.
func (s *search) addOperations(ctx context.Context, found map[string][]Resource) error {
	stacks := map[addrs.StackRef]bool{}
	for key := range s.matched {
		stacks[key.stack] = true
	}
	runs, err := s.runs(ctx, func(h runlog.Header) bool { return h.Kind == runlog.KindStack && stacks[h.Stack] })
	if err != nil {
		return err
	}

	effects := NewEffects(s.log, runs...)
	for _, run := range runs {
		for _, op := range Changes(run) {
			m, matched := s.matched[resourceKey{run.Stack, op.LogicalID}]
			began := op.Status != timeline.Pending && op.Status != timeline.Skipped
			ofSuccessor := !m.until.IsZero() && op.Start >= m.until.UnixMilli()
			if !matched || !began || ofSuccessor || IsMove(run, op) {
				continue
			}

			effect, err := effects.Of(ctx, run, op)
			if err != nil {
				return err
			}
			found[run.RunID] = append(found[run.RunID], Resource{
				LogicalID: op.LogicalID, ConstructPath: cmp.Or(op.ConstructPath, m.path), Action: string(op.Action), Properties: PropertiesOf(op), Effect: effect,
			})
		}
	}
	return nil
}
