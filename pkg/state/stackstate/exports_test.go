package stackstate_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAnExportUnderTheSharedKeysIsFoundOnlyInItsAccount(t *testing.T) {
	f := newFixture(t)
	exports := map[string]any{"vpc": "vpc-1"}
	rec := &state.Record{StackName: "network", Region: region, Resources: map[string]*state.Resource{}, Outputs: exports}
	_, err := f.store.SaveWithSidecar(t.Context(), state.Save{Record: rec, Next: state.Generation{Account: dev}})
	f.check(err)
	f.check(f.store.UpdateExports(t.Context(), region, "network", region, exports))

	for account, want := range map[string]bool{dev: true, own: false, prod: false} {
		importer := f.Of(addrs.StateAddress{StackRef: web(account), AccountPrefix: account != own})
		_, _, err := importer.LookupExport(t.Context(), "vpc")
		if !state.IsNotFound(err) {
			f.check(err)
		}

		if found := err == nil; found != want {
			t.Errorf("account %s finds the export: %t, want %t", account, found, want)
		}
	}
}
