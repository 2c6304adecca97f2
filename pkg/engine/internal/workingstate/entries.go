package workingstate

import (
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Entry returns a resource's entry in a state. It returns nil if there is none, or if rec is nil.
func Entry(rec *state.Record, id string) *state.Resource {
	if rec == nil {
		return nil
	}
	return rec.Resources[id]
}

// Readable returns the resources of a state in the form that Ref and Fn::GetAtt read.
func Readable(rec *state.Record) map[string]intrinsic.Resource {
	out := make(map[string]intrinsic.Resource, len(rec.Resources))
	for id, r := range rec.Resources {
		out[id] = diff.Readable(r)
	}
	return out
}

// TypeOf returns the type of a resource, or "" if r is nil.
func TypeOf(r *state.Resource) string {
	if r == nil {
		return ""
	}
	return r.ResourceType
}

// SetRecords stores a resource's entries from before and after an operation in op, and sets its physical ID.
func SetRecords(op *runlog.Op, before, after *state.Resource) (err error) {
	if before != nil {
		op.Before, err = runstore.EncodeEntry(before)
	}
	if after != nil && err == nil {
		op.After, err = runstore.EncodeEntry(after)
	}
	if err != nil {
		return fmt.Errorf("encoding the state of %s: %w", op.LogicalID, err)
	}

	if after != nil {
		op.PhysicalID = after.PhysicalID
	} else if before != nil {
		op.PhysicalID = before.PhysicalID
	}
	return nil
}

// LacksAttributes reports whether one of the wanted attributes is newer than the embedded schema, and missing in a resource's entry.
// An update without changes reads it. r may be nil.
func LacksAttributes(t *schema.Type, r *state.Resource, wanted []string) bool {
	return r != nil && slices.ContainsFunc(schemacache.Attributes(t, wanted), func(name string) bool {
		isProperty := t.PropertiesReadable && jsonvalue.Attribute(r.Properties, name) != nil
		return !isProperty && jsonvalue.Attribute(r.Attributes, name) == nil
	})
}
