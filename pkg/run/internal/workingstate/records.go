package workingstate

import (
	"encoding/json"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Entry is a resource's record, nil when it has none.
func Entry(rec *state.Record, id string) *state.Resource {
	if rec == nil {
		return nil
	}
	return rec.Resources[id]
}

// Readable is what expressions read of the resources of a record.
func Readable(rec *state.Record) map[string]intrinsic.Resource {
	out := make(map[string]intrinsic.Resource, len(rec.Resources))
	for id, r := range rec.Resources {
		out[id] = diff.Readable(r)
	}
	return out
}

// TypeOf is the type of a recorded resource, "" where there is none.
func TypeOf(r *state.Resource) string {
	if r == nil {
		return ""
	}
	return r.ResourceType
}

// SetRecords puts the record before and after into a journal entry.
func SetRecords(op *runlog.Op, before, after *state.Resource) error {
	for _, r := range []struct {
		from *state.Resource
		to   *json.RawMessage
	}{{before, &op.Before}, {after, &op.After}} {
		if r.from == nil {
			continue
		}
		raw, err := format.Marshal(r.from)
		if err != nil {
			return fmt.Errorf("encoding the state of %s: %w", op.LogicalID, err)
		}
		*r.to = raw
	}
	if after != nil {
		op.PhysicalID = after.PhysicalID
	} else if before != nil {
		op.PhysicalID = before.PhysicalID
	}
	return nil
}
