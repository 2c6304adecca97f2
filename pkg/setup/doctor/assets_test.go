package doctor

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

func TestTheStacksThatKeepTheCDKsStorageShareOneWarning(t *testing.T) {
	objects := &memory.Objects{}
	store := &state.Store{Objects: objects, Account: planeAccount}
	for name, keeps := range map[string]bool{"Api": true, "Data": false, "Web": true} {
		gen := state.Generation{Account: planeAccount}
		if keeps {
			gen = stackstate.WithCDKStorage(gen)
		}
		rec := &state.Record{Version: state.SchemaVersion, StackName: name, Region: "eu-west-1", Resources: map[string]*state.Resource{}}
		if _, err := store.SaveWithSidecar(t.Context(), state.Save{Record: rec, Next: gen}); err != nil {
			t.Fatal(err)
		}
	}
	x := fakeAccounts{}.newCheckRun(t)
	x.keptStorage(t.Context(), objects, false)
	wantChecks(t, x.checks, "warning `slipway deploy "+planeAccount+"/eu-west-1/Api "+planeAccount+"/eu-west-1/Web --exclusively --use-cdk-bootstrap-assets=false --direct`")
}
