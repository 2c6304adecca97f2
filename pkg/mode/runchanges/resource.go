package runchanges

import (
	"cmp"
	"context"
	"slices"
	"strings"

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
}

// OfResource searches the runs of stacks for a resource, or for all resources of a construct. It returns their operations by run ID.
// The address is looked up in the runs' events, so it may name a resource that no longer exists. It may match in several stacks.
func OfResource(ctx context.Context, log timeline.Log, runs []runlog.Header, address string) (map[string][]Resource, error) {
	var named, others []runlog.Header
	for _, h := range runs {
		switch {
		case h.Kind != runlog.KindStack:
		case beginsWithStack(address, h.Stack):
			named = append(named, h)
		default:
			others = append(others, h)
		}
	}
	found, err := search(ctx, log, named, address)
	if err != nil || len(found) > 0 {
		return found, err
	}
	return search(ctx, log, others, address)
}

// beginsWithStack reports whether an address seems to begin with a stack's name or default path. It only decides which runs are read first.
func beginsWithStack(address string, stack addrs.StackRef) bool {
	flat := strings.NewReplacer("/", "-", ".", "-", "~", "-").Replace(addrs.ParseStack(address).Name)
	return strings.HasPrefix(flat+"-", state.OutermostStack(stack.Name)+"-")
}

func search(ctx context.Context, log timeline.Log, headers []runlog.Header, address string) (map[string][]Resource, error) {
	runs := make([]*timeline.Run, len(headers))
	var reads errgroup.Group
	reads.SetLimit(concurrentReads)
	for i, h := range headers {
		reads.Go(func() (err error) {
			runs[i], err = timeline.Alone(ctx, log, h)
			return err
		})
	}
	if err := reads.Wait(); err != nil {
		return nil, err
	}
	matched, err := match(runs, address)
	if err != nil {
		return nil, err
	}
	found := map[string][]Resource{}
	for _, run := range runs {
		for _, op := range run.Ops {
			began := op.Status != timeline.Pending && op.Status != timeline.Skipped
			if path, ok := matched[resourceKey{run.Stack, op.LogicalID}]; ok && began && !isPartOfAnother(run, op) {
				found[run.RunID] = append(found[run.RunID], Resource{op.LogicalID, cmp.Or(op.ConstructPath, path), op.Action, op.Properties})
			}
		}
	}
	return found, nil
}

type resourceKey struct {
	stack     addrs.StackRef
	logicalID string
}

// match returns the construct path of each resource that an address names in any run. The events of state commands have no paths, so
// those runs are found by the logical IDs that the other runs give.
func match(runs []*timeline.Run, address string) (map[resourceKey]string, error) {
	matched := map[resourceKey]string{}
	for _, run := range runs {
		var list []addrs.Resource
		for _, op := range run.Ops {
			list = append(list, addrs.Resource{Stack: run.Stack, LogicalID: op.LogicalID, Path: op.ConstructPath})
		}
		slices.SortFunc(list, func(a, b addrs.Resource) int { return strings.Compare(a.LogicalID, b.LogicalID) })
		found, err := addrs.FindAll(slices.CompactFunc(list, func(a, b addrs.Resource) bool { return a.LogicalID == b.LogicalID }), address)
		if err != nil {
			return nil, err
		}
		for _, r := range found {
			key := resourceKey{r.Stack, r.LogicalID}
			matched[key] = cmp.Or(matched[key], r.Path)
		}
	}
	return matched, nil
}
