package draft

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// concurrentReads limits how many resources are read at once.
const concurrentReads = 16

// batches divides a topological order into groups whose resources need no value of each other. Without Prepare, each has one resource.
func (w *Builder) batches(d *Stack, order []string) [][]string {
	if w.Prepare == nil {
		return slices.Collect(slices.Chunk(order, 1))
	}
	var batches [][]string
	after := map[string]int{} // the first batch that can use each resource
	for _, id := range order {
		at := 0
		for _, ref := range d.Input.Dependencies[id] {
			// DependsOn does not matter to a read, but a nested stack may import an export of the one before it.
			if ref.Kind != template.RefDependsOn || resourcetype.IsStack(d.Wanted[id].Type) {
				at = max(at, after[ref.Target])
			}
		}
		if at == len(batches) {
			batches = append(batches, nil)
		}
		batches[at] = append(batches[at], id)
		after[id] = at + 1
	}
	return batches
}

// prepare resolves the properties of a batch, and then calls Prepare for its resources.
func (w *Builder) prepare(ctx context.Context, d *Stack, batch []string) error {
	for _, id := range batch {
		if err := d.Resolve(ctx, d.Wanted[id]); err != nil {
			return err
		}
	}
	var group errgroup.Group
	group.SetLimit(concurrentReads)
	for _, id := range batch {
		if want := d.Wanted[id]; w.Prepare != nil && !resourcetype.IsStack(want.Type) {
			group.Go(func() error {
				w.Prepare(ctx, d, want)
				return nil
			})
		}
	}
	return group.Wait()
}
