package wiring

import (
	"net/url"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

// The order of the writes of --direct is here and not in package direct, so that the simulation can use it without linking the providers.

// WriteKind returns the kind of a key or key prefix, and the run or stack that it belongs to.
func WriteKind(key string) (k behind.Kind, of string) {
	entry := layout.Lookup(key)
	k = behind.Kind(entry.Order)
	switch {
	case entry == layout.Execution, entry == layout.Running:
		name, _ := url.PathUnescape(entry.Value(key, "arn"))
		if id := name[max(0, len(name)-runIDLength):]; run.ValidRunID(id) {
			return k, id
		}
		return k, ""
	case entry.Retention == layout.WithLog:
		// This key belongs to the run log (the stored status and events of runs). Its keys encode the run ID in their own way, so let that
		// package parse it.
		return objects.Kind(key)
	}
	return k, entry.Group(key)
}

// runIDLength is the length of a run ID. Execution names end with a run ID.
const runIDLength = len("20261129T213124236Z-9d519276")
