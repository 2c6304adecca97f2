package scheduler

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// refreshAttributes rereads the attributes that finished operations have changed on other resources, if the template uses them.
// CloudFormation reads an attribute when a template uses it, so it sees those changes.
func (s *StackTurn) refreshAttributes(ctx context.Context, finished []runlog.Op) error {
	stale := map[string][]string{}
	for _, op := range finished {
		if !workingstate.HasChanged(op) {
			continue
		}
		for _, id := range s.File.Dependencies[op.LogicalID] {
			if r := s.working.Record.Resources[id]; r != nil {
				for _, name := range resourcetype.Of(r.ResourceType).AttributesChangedBy[op.Type] {
					if slices.Contains(s.File.Attributes[id], name) {
						stale[id] = append(stale[id], name)
					}
				}
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(stale)) {
		if err := s.refresh(ctx, id, stale[id]); err != nil {
			return err
		}
	}
	return nil
}

// refresh puts the live values of some attributes into the state. A resource that can't be read keeps the values that it has.
func (s *StackTurn) refresh(ctx context.Context, id string, attributes []string) error {
	r := *s.working.Record.Resources[id]
	found, err := s.Writer.Live.Read(ctx, s.Header.Stack, &r, provider.Request{WantAttributes: attributes})
	if provider.Retryable(err) {
		return fmt.Errorf("reading the attributes of %s: %w", id, err)
	}
	now := maps.Clone(r.Attributes)
	for _, name := range attributes {
		if value := found.Attributes[name]; value != nil {
			if now == nil {
				now = map[string]any{}
			}
			now[name] = value
		}
	}
	if !reflect.DeepEqual(now, r.Attributes) {
		r.Attributes = now
		s.working.Record.Resources[id] = &r
		s.working.Changed = true
		s.readable = nil
		s.resolves = nil
	}
	return nil
}
