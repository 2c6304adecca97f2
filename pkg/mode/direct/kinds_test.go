package direct

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/wiring"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestKindOrdersKeysAndListings(t *testing.T) {
	const id = "20261129T213124236Z-9d519276"
	for _, c := range []struct {
		key  string
		kind behind.Kind
		of   string
	}{
		{"cdkd/web/r/lock.json", behind.Lock, "web/r"},
		{"a/b/web~Kid/r/state.json", behind.Guarded, "web~Kid/r"},
		{"cdkd/web/state.json", behind.Guarded, "web"},
		{"cdkd/_accounts/1/web/state.json", behind.Guarded, "1:web"},
		{"cdkd/_accounts/1/web/r/lock.json", behind.Lock, "1:web/r"},
		{"slipway/prefixes/cdkd/_accounts/1/stacks/web/r/sidecar.json", behind.Guarded, "1:web/r"},
		{"_cdkd-registry/r/web.json", behind.Guarded, "web/r"},
		{"cdkd-bootstrap/r.json", behind.Guarded, ""},
		{"cdkd/web/r/deployments/R.jsonl", behind.Note, ""},
		{"cdkd/web/r/deployments/index.json", behind.Listed, ""},
		{"cdkd/_index/r/exports.json", behind.Shared, ""},
		{"slipway/exported/1/r/lock.json", behind.Shared, ""},
		{"slipway/runs/R/waves/00001.json", behind.Document, "R"},
		{"slipway/runs/R/cancel.json", behind.Sign, "R"},
		{"slipway/runs/R/macros/", behind.Private, "R"},
		{"slipway/log/runs/a%2Fb/run.json", behind.Head, "a/b"},
		{"slipway/log/runs/R/events/", behind.Note, "R"},
		{"slipway/log/runs/R/events/" + runlog.EndID() + ".json", behind.Last, "R"},
		{"slipway/log/open/1~R~root~1~r~web", behind.Note, "R"},
		{"slipway/log/open/", behind.Shared, ""},
		{executionKey("arn:web-" + id), behind.Own, id},
		{runningKey("arn:web-" + id), behind.Note, id},
		{"unknown", behind.Shared, ""},
	} {
		if kind, of := wiring.WriteKind(c.key); kind != c.kind || of != c.of {
			t.Errorf("%s has kind %d of %q, want kind %d of %q", c.key, kind, of, c.kind, c.of)
		}
	}
}
