package e2e

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestGCRemovesARecordWithItsAsset(t *testing.T) {
	a := newAssetApp(t)
	a.deploy("kept unused", userOf("A", "kept", ""))
	eachRecord := func(do func(records assettrust.Records, name string, at assettrust.Place) error) {
		for _, name := range []string{"kept", "unused"} {
			a.withDirectAccess(func(p *local.Plane, _ *state.Record) error {
				return do(assettrust.Records{Objects: p.States().Objects, Clock: clock.Real{}}, name, assettrust.File("assets", assetKey(name)))
			})
		}
	}
	eachRecord(func(records assettrust.Records, name string, at assettrust.Place) error {
		return records.Announce(t.Context(), at, assettrust.Entry{Publisher: "AIDAANN", Digest: name, Source: name})
	})
	a.collectWithVersions("kept")
	eachRecord(func(records assettrust.Records, name string, at assettrust.Place) error {
		r, err := records.Read(t.Context(), at)
		if (len(r.Entries) > 0) != (name == "kept") {
			t.Errorf("the record of asset %s is %+v", name, r)
		}
		return err
	})
}
