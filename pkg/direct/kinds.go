package direct

import (
	"net/url"

	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/pkg/objectstore/behind"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog/objects"
)

// Kind classifies a key of the state bucket, or the prefix of a listing. The store that writes objects in the background uses the kind to
// decide which writes must come first. Kind also returns the run or stack that the object belongs to.
func Kind(key string) (k behind.Kind, of string) {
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
		return objects.Kind(key) // the run log has its own encoding of run IDs
	}
	return k, entry.Group(key)
}

// runIDLength is the length of a run ID. Execution names end with a run ID.
const runIDLength = len("20261129T213124236Z-9d519276")
